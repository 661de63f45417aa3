//! `custosd init`: sets up, changes and restores a single server (ADR 50).
//!
//! A run decides on a [`Plan`], checks it without writing, saves it as a draft, and carries it out in
//! steps that can be repeated. The draft gets its final name last, so the next run continues an
//! interrupted one. Start reading at [`run`].

mod args;
mod checks;
mod doubts;
mod first_start;
mod layout;
mod machine;
mod plan;
mod precautions;
mod questions;
mod report;
mod restoring;
mod secrets;
mod service;
mod survival;

use std::{
    env,
    fs::File,
    io::{self, Write},
    path::Path,
};

use custos_core::ErrorKind;
use custos_ports::Clock;
use custos_texts::text;
use zeroize::Zeroizing;

pub(crate) use self::{
    args::InitArgs,
    checks::check_empty,
    layout::Layout,
    precautions::precautions,
    service::{Service, ServiceKind},
};
use self::{
    plan::{MAIL_PASSWORD_FILE, PLAN_FILE, Plan},
    report::Report,
};
use crate::{
    ServerError,
    adapters::clock::SystemClock,
    alarms, config,
    durable_file::{self, Readers},
};

const DRAFT_FILE: &str = "init.toml.draft";
const BUCKET_VARIABLES: [&str; 4] =
    ["AWS_ENDPOINT_URL", "AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];

/// The plans of earlier runs.
#[derive(PartialEq)]
struct Earlier {
    draft: Option<Plan>,
    finished: Option<Plan>,
}

impl Earlier {
    fn load(layout: &Layout) -> Result<Self, ServerError> {
        let load = |name| Plan::load(&layout.etc.join(name));
        Ok(Self { draft: load(DRAFT_FILE)?, finished: load(PLAN_FILE)? })
    }

    fn newest(&self) -> Option<&Plan> {
        self.draft.as_ref().or(self.finished.as_ref())
    }
}

struct Run {
    args: InitArgs,
    layout: Layout,
    earlier: Earlier,
    plan: Plan,
    mail_password: Option<Zeroizing<String>>,
    /// Somebody else has written the configuration, so it stays as it is.
    is_edited: bool,
}

/// Returns the output of the command.
pub(crate) async fn run(args: InitArgs) -> Result<String, ServerError> {
    // The service must be able to pass through the parents of its directories.
    rustix::process::umask(0o022.into());
    let mut run = Run::decide(args)?;
    if run.has_work() {
        run.check().await?;
        run.confirm()?;
    }
    let _lock = run.lock()?;
    let mut service = Service::new(&run.layout, run.plan.service)?;
    let starts = run.has_work() || !Service::is_running(&run.plan.data);
    if starts {
        service.stop(&run.earlier.newest().unwrap_or(&run.plan).data)?;
    }
    let report = run.carry_out(&mut service, starts).await;
    if starts && service.kind == ServiceKind::None {
        service.stop(&run.plan.data)?;
    }
    let init = run.layout.init_command();
    let advice = text!(run.plan.language, "init-continue", init);
    let report = report.map_err(|it| if run.has_work() { it.with_advice(&advice) } else { it })?;
    Ok(if run.args.json { report.json() } else { report.text() })
}

impl Run {
    fn decide(args: InitArgs) -> Result<Self, ServerError> {
        let layout = Layout::new(args.dir.as_deref())?;
        let earlier = Earlier::load(&layout)?;
        let given = toml::Table::try_from(&args.answers).map_err(invalid)?;
        let mut base = match (&args.restore, earlier.newest()) {
            (Some(keep), earlier) => restoring::plan(keep, earlier)?,
            (None, Some(earlier)) => earlier.clone(),
            (None, None) => Plan::suggested(&layout),
        };
        let mut plan = base.with(&given)?;
        ServiceKind::choose(&layout, plan.service)?;
        if earlier.newest().is_none() {
            checks::no_other_server(&plan, &layout)?;
            if !args.yes && !plan.is_restore {
                questions::ask_all(&mut plan, &given, &layout)?;
            }
        }
        if plan.is_restore || earlier.finished.is_some() || layout.config().exists() {
            checks::fixed_values(&plan, &base)?;
        } else if plan.disk != base.disk && !given.contains_key("profile") {
            plan.profile = None;
        }
        plan.profile = Some(plan.profile());
        let is_edited = checks::is_edited(
            &layout,
            &earlier.draft.iter().chain(&earlier.finished).collect::<Vec<_>>(),
        )?;
        if plan.is_restore {
            // An edited configuration must not keep a restore from finding its backups.
            base.backup_to.clone_from(&plan.backup_to);
        }
        if is_edited && plan.configuration() != base.configuration() {
            let config = layout.config().display().to_string();
            return Err(invalid(text!(plan.language, "init-edited", config)));
        }
        let mail_password = args.mail_password_file.as_deref().map(secrets::read).transpose()?;
        Ok(Self { args, layout, earlier, plan, mail_password, is_edited })
    }

    fn has_work(&self) -> bool {
        let Earlier { draft, finished } = &self.earlier;
        draft.is_some()
            || finished.as_ref() != Some(&self.plan)
            || self.mail_password.is_some()
            || !self.layout.config().exists()
    }

    /// Returns whether no server has used the keys yet, so that they may be created.
    fn is_new(&self) -> bool {
        !self.plan.is_restore
            && self.earlier.finished.is_none()
            && !secrets::are_installed(&self.layout)
    }

    fn needs_authority(&self) -> bool {
        self.plan.is_restore
            || !self.layout.config().exists() && self.earlier.finished.is_none()
            || secrets::needs_certificate(&self.plan, &self.layout)
    }

    async fn check(&self) -> Result<(), ServerError> {
        let (Self { plan, layout, .. }, earlier) = (self, self.earlier.newest());
        checks::values(plan, earlier, layout)?;
        if plan.is_restore {
            let is_resumed = earlier.is_some_and(|it| it.is_restore && it.data == plan.data);
            return restoring::check(plan, layout, self.args.backup_name.as_deref(), is_resumed)
                .await;
        }
        checks::places(plan, earlier).await?;
        let keep = plan.keep.display();
        match checks::has_own_keep(plan)? {
            false if self.is_new() => check_empty(&plan.keep, plan.language),
            false if self.needs_authority() => {
                Err(invalid(text!(plan.language, "init-needs-keys", keep)))
            }
            true if self.needs_authority() && !self.is_new() => secrets::check_complete(&plan.keep),
            _ => Ok(()),
        }
    }

    fn confirm(&mut self) -> Result<(), ServerError> {
        let Plan { language, mail_user, mail_to, .. } = &self.plan;
        let is_same_account = |it: &Plan| {
            it.mail_user == *mail_user && it.mail_application() == self.plan.mail_application()
        };
        let is_known = self.earlier.newest().is_some_and(is_same_account)
            && self.layout.etc.join(MAIL_PASSWORD_FILE).exists();
        if !mail_user.is_empty() && !mail_to.is_empty() && self.mail_password.is_none() && !is_known
        {
            if self.args.yes {
                return Err(invalid(format!(
                    "the mail account {mail_user} needs --mail-password-file"
                )));
            }
            self.mail_password = Some(questions::mail_password(&self.plan)?);
        }
        if self.args.yes {
            return Ok(());
        }
        note(&format!("\n{}", report::overview(&self.plan)));
        for warning in self.doubts() {
            note(&format!("\n{}", text!(language, "init-warning", warning)));
        }
        if self.earlier.finished.is_some() {
            note(&format!("\n{}", language.t("init-restarts")));
        }
        questions::confirm(*language)
    }

    fn doubts(&self) -> Vec<String> {
        doubts::of(&self.plan, self.earlier.finished.as_ref(), &self.layout)
    }

    fn lock(&self) -> Result<File, ServerError> {
        let etc = &self.layout.etc;
        durable_file::create_dir(etc)?;
        let dir = File::open(etc).map_err(ServerError::file("open", etc))?;
        if dir.try_lock().is_err() || Earlier::load(&self.layout)? != self.earlier {
            let message =
                "another `custosd init` is at work here; repeat this one when it has ended";
            return Err(ServerError::new(ErrorKind::Unavailable, message));
        }
        Ok(dir)
    }

    async fn carry_out(
        &self,
        service: &mut Service,
        starts: bool,
    ) -> Result<Report<'_>, ServerError> {
        let (Self { plan, layout, .. }, has_work) = (self, self.has_work());
        if has_work {
            self.write_files(service).await?;
        }
        if starts {
            note(plan.language.t("init-starting"));
            let mut writable = plan.disk_dirs();
            writable.extend(plan.backup_dir().map(Path::to_owned));
            service.install(&plan.data, &writable)?;
            service.start()?;
        }
        let link = first_start::set_up(layout, service).await?;
        let mut warnings = if has_work { self.finish().await? } else { Vec::new() };
        warnings.extend(self.doubts());
        let fingerprint = secrets::fingerprint(layout)?;
        Ok(Report {
            plan,
            layout,
            service: service.kind,
            is_as_planned: !self.is_edited,
            fingerprint,
            link,
            warnings,
        })
    }

    async fn write_files(&self, service: &Service) -> Result<(), ServerError> {
        let Self { plan, layout, .. } = self;
        plan.save(&layout.etc.join(DRAFT_FILE))?;
        let disks = plan.disk_dirs();
        // Later, a missing directory is a missing drive.
        if plan.is_restore {
            disks
                .iter()
                .filter(|it| check_empty(it, plan.language).is_err())
                .try_for_each(|it| service.give(it))?;
        } else if self.earlier.finished.is_none() {
            disks.iter().chain([&plan.data]).try_for_each(|it| service.create_dir(it))?;
        }
        if plan.is_restore || self.has_new_backups() {
            self.prepare_backups(service)?;
        }
        if self.is_new() {
            secrets::create(plan, layout)?;
        }
        if self.needs_authority() {
            secrets::install(plan, layout)?;
        }
        if checks::has_own_keep(plan)? {
            secrets::describe(plan, layout)?;
        }
        secrets::configure_clients(plan, layout)?;
        if let Some(password) = &self.mail_password {
            durable_file::replace(
                &layout.etc.join(MAIL_PASSWORD_FILE),
                password.as_bytes(),
                Readers::OwnerOnly,
            )?;
        }
        self.write_copied_files()?;
        if !self.is_edited {
            // The address of a webhook is a secret.
            durable_file::replace(
                &layout.config(),
                plan.configuration().as_bytes(),
                Readers::OwnerOnly,
            )?;
        }
        if plan.is_restore {
            restoring::restore_ledger(plan, layout, self.args.backup_name.clone()).await?;
            service.create_dir(&plan.data)?;
        }
        for path in [layout.config(), layout.etc.join("tls"), layout.etc.join("keys")] {
            service.give(&path)?;
        }
        Ok(())
    }

    /// A file that somebody has replaced by hand stays until its option changes.
    fn write_copied_files(&self) -> Result<(), ServerError> {
        let Earlier { draft, finished } = &self.earlier;
        for file @ (name, text) in self.plan.copied_files() {
            let path = self.layout.etc.join(name);
            let has_changed =
                draft.iter().chain(finished).any(|it| !it.copied_files().contains(&file));
            if has_changed || !text.is_empty() && !path.exists() {
                durable_file::replace(&path, text.as_bytes(), Readers::OwnerOnly)?;
            }
        }
        Ok(())
    }

    fn has_new_backups(&self) -> bool {
        self.earlier.finished.as_ref().is_none_or(|it| it.backup_to != self.plan.backup_to)
    }

    fn prepare_backups(&self, service: &Service) -> Result<(), ServerError> {
        if let Some(dir) = self.plan.backup_dir() {
            durable_file::create_dir(dir)?;
            // A network folder decides about its owner. The first backup shows whether it works.
            let is_remote = machine::Mount::of(dir).is_some_and(|it| it.is_remote());
            return service.give(dir).or_else(|error| if is_remote { Ok(()) } else { Err(error) });
        }
        let path = self.layout.environment();
        let text = durable_file::read_text(&path)?.unwrap_or_default();
        let others = text
            .lines()
            .filter(|line| !BUCKET_VARIABLES.iter().any(|it| line.starts_with(&format!("{it}="))));
        let own = BUCKET_VARIABLES
            .iter()
            .filter_map(|name| Some(format!("{name}='{}'\n", env::var(name).ok()?)));
        let text: String = others.map(|it| format!("{it}\n")).chain(own).collect();
        durable_file::replace(&path, text.as_bytes(), Readers::OwnerOnly)
    }

    /// Returns the problems that do not keep the server from working.
    async fn finish(&self) -> Result<Vec<String>, ServerError> {
        let Self { plan, layout, .. } = self;
        let mut warnings = Vec::new();
        if plan.is_restore {
            warnings.extend(restoring::recover_evidence(plan, layout).err());
        } else if self.has_new_backups() && !self.is_edited {
            first_start::wait_for_backup(plan, layout).await?;
            if self.earlier.finished.is_some() {
                let to = &plan.backup_to;
                warnings.push(invalid(text!(plan.language, "init-backups-moved", to)));
            }
        }
        let draft = layout.etc.join(DRAFT_FILE);
        Plan { is_restore: false, ..plan.clone() }.save(&draft)?;
        durable_file::rename(&draft, &layout.etc.join(PLAN_FILE))?;
        if plan.has_alarms() {
            let config = config::load(&layout.config())?.server;
            match alarms::test(&config, SystemClock::default().now()).await {
                Ok(sent) => note(sent.trim_end()),
                Err(error) => warnings.push(error.with_advice(plan.language.t("init-alarms-fail"))),
            }
        }
        Ok(warnings.iter().map(ToString::to_string).collect())
    }
}

fn invalid(message: impl ToString) -> ServerError {
    ServerError::new(ErrorKind::Invalid, message.to_string())
}

fn note(text: &str) {
    // The setup continues if stderr is closed.
    let _ = writeln!(io::stderr(), "{text}");
}
