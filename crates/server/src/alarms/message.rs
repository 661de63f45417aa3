//! The words of a message, and its JSON form.

use std::collections::BTreeMap;

use custos_core::{Timestamp, health};
use serde::Serialize;
use serde_json::{Value, json};

use super::tracker::Alarm;
use crate::language::{Language, say};

/// Of one problem in a shortened message.
const ENTRY_BYTES_MAX: usize = 300;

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

impl Message<'_> {
    /// Returns the headline and the advice.
    fn meaning(&self, alarm: &Alarm) -> (&'static str, &'static str) {
        let [english, chinese] = health::meaning(&alarm.kind);
        if self.language == Language::Zh { chinese } else { english }
    }

    /// Returns a line that says what is affected, if there is one.
    fn detail(&self, alarm: &Alarm, english_label: &str) -> String {
        match self.language {
            Language::En => format!("\n  {english_label}: {}", alarm.message),
            Language::Zh if alarm.message_zh.is_empty() => String::new(),
            Language::Zh => format!("\n  涉及：{}", alarm.message_zh),
        }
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
        let language = self.language;
        let mut parts = vec![self.subject()];
        for alarm in &self.alarms {
            let ((headline, advice), detail) = (self.meaning(alarm), self.detail(alarm, "Details"));
            parts.push(say!(
                language,
                "{headline}. {advice}{detail}",
                "{headline}。{advice}{detail}"
            ));
        }
        if language == Language::Zh && !self.alarms.is_empty() {
            parts.push("具体原因见控制台的“系统状态”页；如无法打开，请查看服务器日志。".to_owned());
        }
        parts.extend(self.resolved.iter().map(|it| self.resolution(it)));
        parts.push(self.footer());
        parts.join("\n\n")
    }

    fn resolution(&self, alarm: &Alarm) -> String {
        let (headline, detail) = (self.meaning(alarm).0, self.detail(alarm, "It was"));
        say!(self.language, "Resolved: {headline}.{detail}", "已解除：{headline}。{detail}")
    }

    fn footer(&self) -> String {
        let Self { server, time, language, .. } = self;
        say!(language, "Server: {server}\nTime: {time}\n", "服务器：{server}\n时间：{time}\n")
    }

    /// Returns the whole text if it `fits`, and otherwise as many short entries as do.
    pub(super) fn text_within(&self, fits: impl Fn(&str) -> bool) -> String {
        let whole = self.text();
        if fits(&whole) {
            return whole;
        }
        let entries = self.short_entries();
        let with = |count: usize| {
            let rest = entries.len() - count;
            let mut parts = vec![self.subject()];
            parts.extend_from_slice(&entries[..count]);
            if rest > 0 {
                parts.push(say!(
                    self.language,
                    "Not shown: {rest} more.",
                    "另有 {rest} 项未列出。"
                ));
            }
            parts.push(say!(
                self.language,
                "See the page System status.",
                "详情见控制台的“系统状态”页。"
            ));
            parts.push(self.footer());
            parts.join("\n\n")
        };
        with((1..=entries.len()).take_while(|count| fits(&with(*count))).count())
    }

    /// Leaves out the advice. The kinds take turns, so that many silent stations hide no failed disk.
    fn short_entries(&self) -> Vec<String> {
        let open = self.alarms.iter().map(|it| {
            ((Event::Alarm, &it.kind), self.meaning(it).0.to_owned() + &self.detail(it, "Details"))
        });
        let resolved =
            self.resolved.iter().map(|it| ((Event::Resolved, &it.kind), self.resolution(it)));
        let (mut turns, mut entries) = (BTreeMap::new(), Vec::new());
        for ((event, kind), mut text) in open.chain(resolved) {
            if text.len() > ENTRY_BYTES_MAX {
                text.replace_range(text.floor_char_boundary(ENTRY_BYTES_MAX).., "…");
            }
            let is_aside = event != self.event;
            let turn = turns.entry((is_aside, kind)).or_insert(0_usize);
            *turn += 1;
            entries.push(((*turn, is_aside), text));
        }
        entries.sort_by_key(|it| it.0);
        entries.into_iter().map(|it| it.1).collect()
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
    fn a_message_has_the_headline_in_its_language() {
        for (language, headline) in [(Language::En, "Disk space"), (Language::Zh, "磁盘空间")] {
            let alarms = vec![Alarm::error("disk-full", String::new())];
            let (time, resolved) = (Timestamp::from_millis(0), Vec::new());
            let message =
                Message { event: Event::Alarm, server: "", time, alarms, resolved, language };
            assert!(message.subject().contains(headline));
            assert_eq!(message.text().is_ascii(), language == Language::En);
        }
    }
}
