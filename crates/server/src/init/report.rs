//! What `init` prints, and the instructions beside the kept keys.

use custos_texts::text;
use serde_json::json;

use super::{Layout, Plan, ServiceKind, survival};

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
        false => text!(language, "init-no-recipients"),
    };
    if !plan.heartbeat.is_empty() {
        alarms = text!(language, "init-with-heartbeat", alarms);
    }
    let reach = match plan.listen().is_loopback() {
        true => text!(language, "init-reach-local"),
        false => text!(language, "init-reach-firewall", console_port, port),
    };
    let survival = survival::describe(plan);
    text!(
        language,
        "init-overview",
        url,
        reach,
        disks,
        profile,
        room,
        data,
        backup_to,
        alarms,
        survival
    )
}

pub(super) fn instructions(plan: &Plan, layout: &Layout) -> String {
    let disks: Vec<_> = plan.disk.iter().map(|it| it.display().to_string()).collect();
    let (url, disks, init) = (plan.console_url(), disks.join(", "), layout.init_command());
    text!(plan.language, "init-kept-keys", url, disks, backups = plan.backup_to, init) + "\n"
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
            parts.push(text!(language, "init-keep-elsewhere", keep));
        }
        if plan.is_restore {
            parts.push(text!(language, "init-restored"));
        }
        parts.extend(self.warnings.iter().map(|warning| text!(language, "init-warning", warning)));
        if plan.has_console_tls() {
            parts.push(text!(language, "init-fingerprint", fingerprint));
        }
        let url = plan.console_url();
        parts.push(match &self.link {
            Some(link) => text!(language, "init-link", init, link),
            None => text!(language, "init-sign-in", url),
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
            ServiceKind::Systemd => text!(language, "init-runs-systemd"),
            ServiceKind::Background => text!(language, "init-runs-background", init, pid, log),
            ServiceKind::None => text!(language, "init-runs-manually", user, config),
        }
    }
}
