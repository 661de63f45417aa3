//! The words of a message, and its JSON form.

use custos_core::Timestamp;
use serde::Serialize;
use serde_json::{Value, json};

use super::tracker::Alarm;
use crate::language::{Language, say};

/// Why a message is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Event {
    Alarm,
    Resolved,
    Reminder,
    /// Nothing is wrong. A server that is down can send nothing, so people notice that this is missing.
    Report,
    Test,
}

pub(super) struct Message<'a> {
    pub(super) event: Event,
    pub(super) server: &'a str,
    pub(super) time: Timestamp,
    pub(super) alarms: Vec<Alarm>,
    pub(super) resolved: Vec<Alarm>,
    pub(super) language: Language,
}

/// Beginnings of kinds, and what they mean in English and Chinese. The first match counts. The
/// advice follows the bar.
#[rustfmt::skip]
const MEANINGS: &[(&[&str], &str, &str)] = &[
    (&["disk-full", "disk-filling"], "Disk space is running out|Add a disk.", "磁盘空间即将用尽|请添加磁盘。"),
    (&["disk-offline", "disk-missing"], "A disk has failed or is not mounted|Mount or replace it.", "磁盘故障或未挂载|请重新挂载或更换磁盘。"),
    (&["disk-", "damage", "quarantine"], "A disk has a problem|Check it, and replace it if this happens again.", "磁盘异常|请检查磁盘，如再次出现请更换。"),
    (&["backup-"], "The backup is out of date|Check that its location is mounted, writable and not full.", "备份未完成|请检查备份位置是否已挂载、可写入且空间充足。"),
    (&["ledger-filling"], "Space for the records is running out|Free space, or enlarge the volume.", "档案库空间即将用尽|请清理空间或扩容。"),
    (&["clock-", "ledger-clock"], "The clock needs attention|Check the time of the server, and have two people confirm it.", "时钟异常|请核对服务器时间，并由两人确认。"),
    (&["restore-"], "A restore is not confirmed|An administrator and an auditor must confirm it.", "恢复尚未确认|须由管理员和审计员分别确认。"),
    (&["ledger-", "node-"], "A server has a problem|Read its log.", "服务器异常|请查看服务器日志。"),
    (&["station-", "quota-"], "A station or its uploads need attention|Check its power, network and quota.", "采集站或上传异常|请检查采集站的电源、网络和配额。"),
    (&["certificate-"], "A certificate expires soon|Renew it.", "证书即将到期|请续期。"),
    (&["witness-split"], "A witness has seen another custody log|Inform the auditor at once.", "见证方发现日志分叉|请立即通知审计员。"),
    (&["witness-", "time-stamp-"], "The custody log is not confirmed from outside|Ask the operator of that service.", "见证方或时间戳服务无响应|请联系该服务的运维人员。"),
    (&["key-", "kek-"], "A key needs attention|Tell all administrators.", "密钥需要处理|请通知所有管理员。"),
    (&["alarms-"], "Alarms do not reach a recipient|Run `custosd alarms test`.", "告警未送达|请运行 `custosd alarms test`。"),
    (&[""], "Stored evidence needs attention|Open the status in the console, and erase no disk.", "证据存储需要处理|请在控制台查看系统状态，切勿清空任何磁盘。"),
];

impl Message<'_> {
    /// Returns the headline and the advice.
    fn meaning(&self, alarm: &Alarm) -> (&'static str, &'static str) {
        let found = MEANINGS.iter().find(|it| it.0.iter().any(|it| alarm.kind.starts_with(it)));
        let (_, english, chinese) = found.expect("the last row matches all kinds");
        let text = if self.language == Language::Zh { chinese } else { english };
        text.split_once('|').expect("each text has a bar")
    }

    pub(super) fn subject(&self) -> String {
        let about = if self.event == Event::Resolved { &self.resolved } else { &self.alarms };
        let first = about.first().map_or("", |it| self.meaning(it).0);
        let more = if about.len() > 1 { format!(" (+{})", about.len() - 1) } else { String::new() };
        let language = self.language;
        match self.event {
            Event::Alarm => {
                say!(language, "Custos alarm: {first}{more}", "Custos 告警：{first}{more}")
            }
            Event::Resolved => {
                say!(language, "Custos, resolved: {first}{more}", "Custos 告警解除：{first}{more}")
            }
            Event::Reminder => say!(
                language,
                "Custos, still open: {first}{more}",
                "Custos 告警仍未解除：{first}{more}"
            ),
            Event::Report => {
                say!(language, "Custos is running without alarms", "Custos 运行正常，没有告警")
            }
            Event::Test => say!(
                language,
                "Custos test message: alarms will arrive here",
                "Custos 测试消息：告警将发送到这里"
            ),
        }
    }

    pub(super) fn text(&self) -> String {
        let Self { server, time, language, .. } = self;
        let mut parts = vec![self.subject()];
        for alarm in &self.alarms {
            let ((headline, advice), detail) = (self.meaning(alarm), &alarm.message);
            parts.push(say!(
                language,
                "{headline}. {advice}\n  Details: {detail}",
                "{headline}。{advice}\n  技术详情：{detail}"
            ));
        }
        for alarm in &self.resolved {
            let (headline, detail) = (self.meaning(alarm).0, &alarm.message);
            parts.push(say!(
                language,
                "Resolved: {headline}.\n  It was: {detail}",
                "已解除：{headline}。\n  原告警：{detail}"
            ));
        }
        parts.push(say!(
            language,
            "Server: {server}\nTime: {time}\n",
            "服务器：{server}\n时间：{time}\n"
        ));
        parts.join("\n\n")
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "event": self.event,
            "server": self.server,
            "time": self.time.to_string(),
            "text": self.text(),
            "alarms": self.alarms,
            "resolved": self.resolved,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_has_its_own_headline_in_both_languages() {
        for (kinds, english, chinese) in MEANINGS {
            for (language, text) in [(Language::En, english), (Language::Zh, chinese)] {
                let alarms: Vec<_> =
                    kinds.iter().map(|it| Alarm::error(it, String::new())).collect();
                let (time, resolved) = (Timestamp::from_millis(0), Vec::new());
                let message =
                    Message { event: Event::Alarm, server: "", time, alarms, resolved, language };
                assert!(message.alarms.iter().all(|it| text.starts_with(message.meaning(it).0)));
                assert_eq!(message.text().is_ascii(), language == Language::En);
            }
        }
    }
}
