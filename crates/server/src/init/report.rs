//! What `init` prints, and the instructions beside the kept keys.

use serde_json::json;

use super::{Layout, Plan, ServiceKind, survival};
use crate::language::{Language, say};

/// The result of a run.
pub(super) struct Report<'a> {
    pub(super) plan: &'a Plan,
    pub(super) layout: &'a Layout,
    pub(super) service: ServiceKind,
    /// Whether the configuration still is that of the plan.
    pub(super) is_as_planned: bool,
    pub(super) fingerprint: String,
    /// `None` after the setup.
    pub(super) link: Option<String>,
    pub(super) warnings: Vec<String>,
}

/// Describes a plan, also before it is carried out.
pub(super) fn overview(plan: &Plan) -> String {
    let Plan { language, backup_to, port, console_port, .. } = plan;
    let (url, profile, room, data) =
        (plan.console_url(), plan.profile(), survival::room(plan), plan.data.display());
    let disks = plan.disk.iter().map(|it| it.display().to_string()).collect::<Vec<_>>().join(", ");
    let webhook = (!plan.webhook.is_empty()).then(|| "webhook".to_owned());
    let mut alarms = match plan.has_recipients() {
        true => plan.mail_to.iter().cloned().chain(webhook).collect::<Vec<_>>().join(", "),
        false => say!(
            language,
            "NOBODY is told of a failed disk; add --mail-to or --webhook",
            "【磁盘故障时无人收到通知】；请添加 --mail-to 或 --webhook"
        ),
    };
    if !plan.heartbeat.is_empty() {
        alarms += &say!(language, "; heartbeat to a monitor", "；向外部监控发送心跳");
    }
    let reach = match plan.listen().is_loopback() {
        true => say!(language, "only from this machine", "仅限本机访问"),
        false => say!(
            language,
            "a firewall must allow the TCP ports {console_port} and {port}",
            "防火墙须放行 TCP 端口 {console_port} 和 {port}"
        ),
    };
    let survival = survival::describe(plan);
    say!(
        language,
        "  Address   {url} ({reach})\n  Evidence  {disks} (profile {profile}, room for about {room})\n  Records   {data}\n  Backups   {backup_to} (twice an hour)\n  Alarms    {alarms}\n\n{survival}",
        "  地址    {url}（{reach}）\n  证据    {disks}（纠删码 {profile}，约可存放 {room}）\n  档案库  {data}\n  备份    {backup_to}（每半小时一次）\n  告警    {alarms}\n\n{survival}"
    )
}

pub(super) fn instructions(plan: &Plan, layout: &Layout) -> String {
    let text = match plan.language {
        Language::En => include_str!("keep.en.txt"),
        Language::Zh => include_str!("keep.zh.txt"),
    };
    let disks: Vec<_> = plan.disk.iter().map(|it| it.display().to_string()).collect();
    text.replace("{url}", &plan.console_url())
        .replace("{disks}", &disks.join(", "))
        .replace("{backups}", &plan.backup_to)
        .replace("{init}", &layout.init_command())
}

impl Report<'_> {
    pub(super) fn json(&self) -> String {
        let Self { plan, layout, .. } = self;
        let object = json!({
            "link": self.link,
            "console": plan.console_url(),
            "fingerprint": self.fingerprint,
            "config": layout.config(),
            "keep": plan.keep,
            "service": self.service,
            "profile": plan.profile(),
            "disks": plan.disk_dirs(),
            "tolerated_drive_failures": survival::drive_failures(plan),
            "warnings": self.warnings,
        });
        format!("{object}\n")
    }

    /// The last line is the address to open.
    pub(super) fn text(&self) -> String {
        let Self { plan, fingerprint, .. } = self;
        let (language, keep, init) =
            (plan.language, plan.keep.display(), self.layout.init_command());
        let mut parts = vec![self.state()];
        parts.extend(self.is_as_planned.then(|| overview(plan)));
        if plan.keep.join("ca.key.pem").exists() {
            parts.push(say!(
                language,
                "Keep elsewhere: {keep}\n  Without these keys, the loss of the system drive makes all evidence unreadable.\n  1. Give the three files recovery-N.share to three different people.\n  2. Copy the rest to two USB drives, and lock them away in two places.\n  3. Remove the folder from this server. Its README.txt explains a restore.",
                "须异地保管：{keep}\n  没有这些密钥，一旦系统盘损坏，全部证据都将无法读取。\n  1. 将三个 recovery-N.share 文件分别交给三个人。\n  2. 将其余文件复制到两个 U 盘，分两处上锁保管。\n  3. 从本服务器移除该文件夹。恢复方法见其中的 README.txt。"
            ));
        }
        if plan.is_restore {
            parts.push(say!(
                language,
                "The records are restored. Enter again what was changed after the backup, such as holds and\npeople. Nobody can watch evidence until an administrator and an auditor confirm the restore.",
                "档案库已恢复。请重新录入备份之后的更改，例如保全和人员变动。\n管理员和审计员分别确认恢复之前，任何人都不能查看证据。"
            ));
        }
        parts.extend(self.warnings.iter().map(|it| say!(language, "WARNING: {it}", "警告：{it}")));
        if plan.has_console_tls() {
            parts.push(say!(
                language,
                "Browsers warn until they trust this server. Continue past the warning, and the page says how\nto install its certificate. That certificate must have this SHA-256 fingerprint:\n  {fingerprint}",
                "浏览器在信任本服务器之前会显示警告。请选择继续访问，页面会说明如何安装证书。\n该证书的 SHA-256 指纹必须是：\n  {fingerprint}"
            ));
        }
        let url = plan.console_url();
        parts.push(match &self.link {
            Some(link) => say!(
                language,
                "Open this link to become the first administrator. It works once, within seven days.\nIf it is lost or expired, `{init}` prints a new one.\n{link}",
                "请打开以下链接，成为第一位管理员。链接七天内有效，只能使用一次。\n如链接丢失或过期，运行 `{init}` 即可获得新链接。\n{link}"
            ),
            None => say!(
                language,
                "The setup has ended, so only the administrators can invite people. Sign in at:\n{url}",
                "初始设置已结束，此后只有管理员可以邀请人员。登录地址：\n{url}"
            ),
        });
        format!("\n{}\n", parts.join("\n\n"))
    }

    fn state(&self) -> String {
        let (language, init) = (self.plan.language, self.layout.init_command());
        let (config, log) = (self.layout.config(), self.layout.log());
        let pid = log.with_extension("pid");
        let (config, log, pid) = (config.display(), log.display(), pid.display());
        let user = if self.layout.is_system { "runuser -u custos -- " } else { "" };
        match self.service {
            ServiceKind::Systemd => say!(
                language,
                "Custos is running, and starts with this machine. `journalctl -u custosd` shows its log.",
                "Custos 已在运行，并将随本机自动启动。查看日志：`journalctl -u custosd`"
            ),
            ServiceKind::Background => say!(
                language,
                "Custos is running in the background, without systemd.\n  Start it after each reboot:  {init}\n  Stop it:                     kill $(cat {pid})\n  Its log:                     {log}",
                "Custos 已在后台运行（未使用 systemd）。\n  每次重启后启动：{init}\n  停止：kill $(cat {pid})\n  日志：{log}"
            ),
            ServiceKind::None => say!(
                language,
                "Custos is set up. This command runs it: {user}custosd run --config {config}",
                "Custos 已设置完毕。运行命令：{user}custosd run --config {config}"
            ),
        }
    }
}
