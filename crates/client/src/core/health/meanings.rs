//! Health issues in plain words, for the console and for the messages of alarms.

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
    (&["administrators-"], "Fewer than two administrators can sign in|No change of people or the policy can be approved. Inform the auditor, and restore an administrator with the recovery key.", "可登录的管理员不足两人|人员和管理规则的变更均无法批准。请通知审计员，并使用恢复密钥恢复一位管理员。"),
    (&["alarms-"], "Alarms do not reach a recipient|Check the mail server or the webhook, and send a test alarm.", "告警未送达|请检查邮件服务器或通知地址，并发送测试告警。"),
    (&["unreadable"], "Some evidence cannot be read|Bring the missing disks or servers back, and erase no disk.", "部分证据无法读取|请恢复离线的磁盘或服务器，切勿清空任何磁盘。"),
    (&["last-failure"], "One more failure would make evidence unreadable|Bring the failed disks back, or replace them.", "再发生一次故障，部分证据将无法读取|请尽快恢复或更换故障磁盘。"),
    (&["no-space"], "No disk has room for a repair|Add a disk.", "没有可用于修复的磁盘空间|请添加磁盘。"),
    (&["repair-paused", "scrub-paused"], "Automatic checks or repairs are paused|Resume them after the maintenance.", "自动检查或修复已暂停|请在维护结束后恢复。"),
    (&["shared-file-system"], "Several disks are on one device|Give each its own, so that one failure cannot lose all of them.", "多个存储目录位于同一块磁盘|请分别使用独立的磁盘，以免一次故障造成全部丢失。"),
    (&[""], "Stored evidence needs attention|Read the details, and erase no disk.", "证据存储需要处理|请查看技术详情，切勿清空任何磁盘。"),
];

/// Returns the headline and the advice for a kind of issue, in English and in Chinese.
#[must_use]
pub fn meaning(kind: &str) -> [(&'static str, &'static str); 2] {
    let found = MEANINGS.iter().find(|it| it.0.iter().any(|it| kind.starts_with(it)));
    let texts = found.map_or([""; 2], |it| [it.1, it.2]);
    texts.map(|it| it.split_once('|').unwrap_or((it, "")))
}
