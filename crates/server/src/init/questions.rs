//! Asks for what the options have left open. Questions go to standard error.

use std::{
    io::{self, Write},
    num::NonZeroU16,
    path::PathBuf,
};

use custos_core::text;
use custos_texts::{Language, text};
use custos_verify::note::{KeyType, VerifierKey};
use rustix::termios::{LocalModes, OptionalActions, tcgetattr, tcsetattr};
use toml::Table;
use zeroize::Zeroizing;

use super::{
    Layout, Plan, args, check_empty, checks, invalid,
    machine::{self, Mount},
    note,
};
use crate::{
    ServerError,
    alarms::{MailServer, WebhookFormat, mailbox},
    config::origin_of,
};

type Result<T> = std::result::Result<T, ServerError>;

/// Completes a plan. `given` has the answers of the options.
pub(super) fn ask_all(plan: &mut Plan, given: &Table, layout: &Layout) -> Result<()> {
    let is_open = |key: &str| !given.contains_key(key);
    if is_open("language") {
        plan.language = language(plan.language)?;
    }
    check_options(plan, &is_open, layout)?;
    note(&format!("\n{}", plan.language.t("init-introduction")));
    network(plan, &is_open)?;
    storage(plan, &is_open, layout)?;
    checks::directories(plan, layout)?;
    mail(plan, &is_open)?;
    webhook(plan, &is_open)?;
    heartbeat(plan, &is_open)?;
    services(plan, &is_open)
}

/// Asks in all languages at once.
fn language(default: Language) -> Result<Language> {
    let numbered = || (1_usize..).map(|number| number.to_string()).zip(Language::all());
    let title = Vec::from_iter(Language::all().map(|it| it.t("init-language"))).join(" / ");
    let choices = numbered().map(|(number, it)| format!("{number} {}", it.t("language-name")));
    let question = format!("{title}:  {}", Vec::from_iter(choices).join("   "));
    let last = Language::all().count();
    let others = Vec::from_iter((1..last).map(|it| it.to_string())).join(", ");
    let advice = Language::all().map(|it| text!(it, "init-wrong-language", others, last));
    let advice = Vec::from_iter(advice).join(" ");
    let (default, _) = numbered().find(|it| it.1 == default).unwrap_or_default();
    ask(&question, &default, |answer| {
        let answer = text::narrow(answer).to_lowercase();
        let chosen = numbered().find(|(number, it)| {
            let names = [number.as_str(), it.short_tag(), it.t("language-name")];
            names.map(str::to_lowercase).contains(&answer)
        });
        chosen.map(|it| it.1).ok_or_else(|| invalid(&advice))
    })
}

/// Rejects a wrong option before somebody answers questions in vain.
fn check_options(plan: &Plan, is_open: &dyn Fn(&str) -> bool, layout: &Layout) -> Result<()> {
    let language = plan.language;
    let disks = if is_open("disk") { &[] } else { &plan.disk[..] };
    checks::drives(disks, language)?;
    let backups = plan.backup_dir().filter(|_| !is_open("backup_to"));
    for dir in disks.iter().map(PathBuf::as_path).chain(backups) {
        checks::usable(dir, layout, language).and_then(|()| check_empty(dir, language))?;
    }
    if !is_open("keep") {
        check_empty(&plan.keep, language)?;
    }
    let urls = [
        ("--webhook", &plan.webhook),
        ("--heartbeat", &plan.heartbeat),
        ("--mail-oauth-url", &plan.mail_oauth_url),
        ("--time-stamp-url", &plan.time_stamp_url),
        ("--witness", &plan.witness),
    ];
    let mails = plan.mail_to.iter().map(|it| ("--mail-to", mail_address(it, language)));
    for (option, checked) in mails.chain(urls.map(|(option, it)| (option, url(it, language)))) {
        checked.map_err(|error| invalid(format!("{option}: {error}")))?;
    }
    Ok(())
}

fn mail_address(text: &str, language: Language) -> Result<String> {
    let wrong = |_| invalid(text!(language, "init-wrong-mail-address", text));
    mailbox(text).map(|_| text.to_owned()).map_err(wrong)
}

fn url(text: &str, language: Language) -> Result<String> {
    match text.is_empty() || origin_of(text).is_some() {
        true => Ok(text.to_owned()),
        false => Err(invalid(language.t("init-wrong-url"))),
    }
}

fn network(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    if is_open("host") {
        let question = language.t("init-ask-host");
        let wrong = |_| invalid(language.t("init-wrong-host"));
        plan.host = ask(question, &plan.host.join(", "), |it| {
            list(&text::narrow(it), |it| args::host(it).map_err(wrong))
        })?;
    }
    let addresses = plan.addresses();
    let ports = [&mut plan.port, &mut plan.console_port, &mut plan.metrics_port];
    for ((option, address), port) in addresses.into_iter().zip(ports) {
        let check =
            |port: u16| checks::port(option, (address.ip(), port).into(), language).map(|()| port);
        if check(*port).is_err() && check(0).is_ok() {
            let question = text!(language, "init-ask-port", port);
            let wrong = |_| invalid(language.t("init-wrong-port"));
            *port = ask(&question, &port.saturating_add(100).to_string(), |it| {
                check(text::narrow(it).parse::<NonZeroU16>().map_err(wrong)?.get())
            })?;
        }
    }
    Ok(())
}

fn storage(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool, layout: &Layout) -> Result<()> {
    let language = plan.language;
    let empty_dir = |answer: &str| -> Result<PathBuf> {
        if !answer.starts_with('/') {
            return Err(invalid(language.t("init-wrong-path")));
        }
        let dir = args::path(answer).map_err(invalid)?;
        check_empty(&dir, language).map(|()| dir)
    };
    let service_dir = |answer: &str| {
        empty_dir(answer).and_then(|it| checks::usable(&it, layout, language).map(|()| it))
    };
    if is_open("disk") {
        let mut question = language.t("init-ask-disks").to_owned();
        for mount in
            Mount::all().iter().filter(|it| it.source.starts_with("/dev/") && it.path.is_dir())
        {
            if let free @ 1.. = machine::free_bytes(&mount.path) {
                let (path, source, free) = (mount.path.display(), &mount.source, text::size(free));
                question +=
                    &format!("\n    {}", text!(language, "init-free-space", path, source, free));
            }
        }
        let default: Vec<_> = plan.disk.iter().map(|it| it.display().to_string()).collect();
        plan.disk = ask(&question, &default.join(", "), |answer| {
            let dirs = list(&answer.replace(" /", ",/"), service_dir)?;
            checks::drives(&dirs, language).map(|()| dirs)
        })?;
    }
    if is_open("backup_to") {
        let data = plan.data.display();
        let question = text!(language, "init-ask-backups", data);
        plan.backup_to = ask(&question, &plan.backup_to, |it| match it.contains("://") {
            true => args::location(it).map_err(invalid),
            false => Ok(service_dir(it)?.display().to_string()),
        })?;
    }
    if is_open("keep") {
        let question = language.t("init-ask-keep");
        plan.keep = ask(question, &plan.keep.display().to_string(), empty_dir)?;
    }
    Ok(())
}

fn mail(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    if is_open("mail_to") {
        let question = language.t("init-ask-mail-to");
        let address = |it: &str| mail_address(it, language);
        plan.mail_to =
            ask(question, "", |it| if it.is_empty() { Ok(Vec::new()) } else { list(it, address) })?;
    }
    if plan.mail_to.is_empty() || !is_open("mail_server") {
        return Ok(());
    }
    let forms = language.t("init-mail-server-forms");
    let question = text!(language, "init-ask-mail-server", forms);
    let server: MailServer;
    (server, plan.mail_server) =
        ask(&question, "", |it| Ok((it.parse().map_err(|_| invalid(forms))?, it.to_owned())))?;
    if server.is_encrypted() && is_open("mail_user") {
        let question = language.t("init-ask-mail-user");
        plan.mail_user = ask(question, "", |it| Ok(it.to_owned()))?;
    }
    let is_microsoft = plan.mail_server.contains("://smtp.office365.com");
    if is_microsoft && !plan.mail_user.is_empty() && is_open("mail_oauth_url") {
        mail_application(plan)?;
    }
    Ok(())
}

fn mail_application(plan: &mut Plan) -> Result<()> {
    let language = plan.language;
    let question = language.t("init-ask-oauth-url");
    plan.mail_oauth_url = optional_url(question, language)?;
    if !plan.mail_oauth_url.is_empty() {
        let question = language.t("init-ask-oauth-client");
        plan.mail_oauth_client = ask(question, "", |it| {
            if it.is_empty() { Err(invalid(question)) } else { Ok(it.to_owned()) }
        })?;
    }
    Ok(())
}

fn webhook(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    if is_open("webhook") {
        let question = language.t("init-ask-webhook");
        plan.webhook = optional_url(question, language)?;
    }
    let format = plan.webhook_format.unwrap_or_else(|| WebhookFormat::of_url(&plan.webhook));
    if format.can_sign() && is_open("webhook_secret") {
        let question = language.t("init-ask-webhook-secret");
        plan.webhook_secret = ask_hidden(question)?.to_string();
    }
    Ok(())
}

fn heartbeat(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    if plan.has_recipients() && is_open("heartbeat") {
        let question = plan.language.t("init-ask-heartbeat");
        plan.heartbeat = optional_url(question, plan.language)?;
    }
    Ok(())
}

fn optional_url(question: &str, language: Language) -> Result<String> {
    let question = text!(language, "init-optional", question);
    ask(&question, "", |it| url(it, language))
}

fn services(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    for (key, value, question) in [
        ("time_stamp_url", &mut plan.time_stamp_url, language.t("init-ask-time-stamp")),
        ("witness", &mut plan.witness, language.t("init-ask-witness")),
    ] {
        if is_open(key) {
            *value = optional_url(question, language)?;
        }
    }
    if !plan.witness.is_empty() && is_open("witness_key") {
        let question = language.t("init-ask-witness-key");
        plan.witness_key = ask(question, "", |it| match it.parse::<VerifierKey>() {
            Ok(key) if key.key_type == KeyType::Witness => Ok(it.to_owned()),
            _ => Err(invalid(language.t("init-wrong-witness-key"))),
        })?;
    }
    Ok(())
}

pub(super) fn mail_password(plan: &Plan) -> Result<Zeroizing<String>> {
    ask_hidden(match plan.mail_application() {
        Some(_) => plan.language.t("init-ask-client-secret"),
        None => plan.language.t("init-ask-mail-password"),
    })
}

fn ask_hidden(question: &str) -> Result<Zeroizing<String>> {
    let terminal = tcgetattr(io::stdin()).ok();
    let set = |modes: &_| tcsetattr(io::stdin(), OptionalActions::Now, modes).unwrap_or_default();
    if let Some(mut silent) = terminal.clone() {
        silent.local_modes = (silent.local_modes - LocalModes::ECHO) | LocalModes::ECHONL;
        set(&silent);
    }
    let answer = ask(question, "", |it| Ok(Zeroizing::new(it.to_owned())));
    terminal.iter().for_each(set);
    answer
}

pub(super) fn confirm(language: Language) -> Result<()> {
    let question = language.t("init-confirm");
    let agrees = ask(question, "y", |it| match text::narrow(it).to_lowercase().as_str() {
        "y" | "yes" | "是" => Ok(true),
        "n" | "no" | "否" => Ok(false),
        _ => Err(invalid(question)),
    })?;
    agrees.then_some(()).ok_or_else(|| invalid(language.t("init-cancelled")))
}

/// Parses at least one item.
fn list<T>(answer: &str, parse: impl Fn(&str) -> Result<T>) -> Result<Vec<T>> {
    let mut items: Vec<_> = answer
        .split([',', '，', ';', '；', '、'])
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .collect();
    items.extend(items.is_empty().then_some(answer));
    items.into_iter().map(parse).collect()
}

/// Repeats the prompt until the answer is valid.
fn ask<T>(question: &str, default: &str, parse: impl Fn(&str) -> Result<T>) -> Result<T> {
    note(&format!("\n{question}"));
    let prompt = if default.is_empty() { "> ".to_owned() } else { format!("[{default}] > ") };
    loop {
        let _ = io::stderr().write_all(prompt.as_bytes());
        let mut line = Zeroizing::new(String::new());
        let answer = match io::stdin().read_line(&mut line) {
            Ok(1..) => parse(Some(line.trim()).filter(|it| !it.is_empty()).unwrap_or(default)),
            // Some terminals erase only a part of a Chinese character.
            Err(error) if error.kind() == io::ErrorKind::InvalidData => Err(invalid(error)),
            _ => {
                note("");
                return Err(invalid(
                    "the input has ended, and nothing was changed; add --yes to take the defaults",
                ));
            }
        };
        match answer {
            Ok(answer) => return Ok(answer),
            Err(error) => note(&text::printable::lines(&error.to_string())),
        }
    }
}
