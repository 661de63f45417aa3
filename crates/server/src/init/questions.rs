//! Asks for what the options have left open. Questions go to standard error.

use std::{
    io::{self, Write},
    num::NonZeroU16,
    path::PathBuf,
};

use custos_core::text;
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
    language::{Language, say},
};

type Result<T> = std::result::Result<T, ServerError>;

/// Completes a plan. `given` has the answers of the options.
pub(super) fn ask_all(plan: &mut Plan, given: &Table, layout: &Layout) -> Result<()> {
    let is_open = |key: &str| !given.contains_key(key);
    if is_open("language") {
        let default = say!(plan.language, "1", "2");
        plan.language = ask("Language / 语言:  1 English   2 中文", &default, |it| {
            match text::narrow(it).to_lowercase().as_str() {
                "1" | "en" | "english" => Ok(Language::En),
                "2" | "zh" | "中文" => Ok(Language::Zh),
                _ => Err(invalid("Type 1 or 2. 请输入 1 或 2。")),
            }
        })?;
    }
    check_options(plan, &is_open, layout)?;
    note(&say!(
        plan.language,
        "\nEnter accepts the answer in brackets. Nothing changes until you confirm at the end.",
        "\n按回车键即采用方括号中的答案。最后确认之前，不会作任何更改。"
    ));
    network(plan, &is_open)?;
    storage(plan, &is_open, layout)?;
    checks::directories(plan, layout)?;
    mail(plan, &is_open)?;
    webhook(plan, &is_open)?;
    heartbeat(plan, &is_open)?;
    services(plan, &is_open)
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
    let wrong =
        |_| invalid(say!(language, "{text} is not a mail address.", "{text} 不是邮箱地址。"));
    mailbox(text).map(|_| text.to_owned()).map_err(wrong)
}

fn url(text: &str, language: Language) -> Result<String> {
    match text.is_empty() || origin_of(text).is_some() {
        true => Ok(text.to_owned()),
        false => Err(invalid(say!(
            language,
            "Type an address that begins with http:// or https://.",
            "请输入以 http:// 或 https:// 开头的地址。"
        ))),
    }
}

fn network(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    if is_open("host") {
        let question = say!(
            language,
            "At which name or IP address will people reach this server? Links use the first one.\nIt should not change. Passkeys need a name; passwords work with both.",
            "大家通过哪个域名或 IP 地址访问本服务器？链接使用第一个。\n该地址应固定不变。通行密钥需要域名；密码登录两者皆可。"
        );
        let wrong = |_| {
            invalid(say!(
                language,
                "Type a name or an IP address, without https:// and port.",
                "请输入域名或 IP 地址，不带 https:// 和端口。"
            ))
        };
        plan.host = ask(&question, &plan.host.join(", "), |it| {
            list(&text::narrow(it), |it| args::host(it).map_err(wrong))
        })?;
    }
    let addresses = plan.addresses();
    let ports = [&mut plan.port, &mut plan.console_port, &mut plan.metrics_port];
    for ((option, address), port) in addresses.into_iter().zip(ports) {
        let check =
            |port: u16| checks::port(option, (address.ip(), port).into(), language).map(|()| port);
        if check(*port).is_err() && check(0).is_ok() {
            let question = say!(
                language,
                "Port {port} is not free. Which one shall Custos use instead?",
                "端口 {port} 不可用。改用哪个端口？"
            );
            let wrong = |_| {
                invalid(say!(
                    language,
                    "Type a number from 1 to 65535.",
                    "请输入 1 至 65535 的数字。"
                ))
            };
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
            return Err(invalid(say!(
                language,
                "Type a full path, which begins with /.",
                "请输入以 / 开头的完整路径。"
            )));
        }
        let dir = args::path(answer).map_err(invalid)?;
        check_empty(&dir, language).map(|()| dir)
    };
    let service_dir = |answer: &str| {
        empty_dir(answer).and_then(|it| checks::usable(&it, layout, language).map(|()| it))
    };
    if is_open("disk") {
        let mut question = say!(
            language,
            "Where shall the evidence be stored? Name one empty directory on each drive, with commas\nbetween them. Three drives survive the loss of one, and six the loss of two.",
            "证据存放在哪里？请为每块硬盘指定一个空目录，用逗号分隔。\n三块硬盘可承受一块损坏，六块可承受两块损坏。"
        );
        for mount in
            Mount::all().iter().filter(|it| it.source.starts_with("/dev/") && it.path.is_dir())
        {
            if let free @ 1.. = machine::free_bytes(&mount.path) {
                let (path, source, free) = (mount.path.display(), &mount.source, text::size(free));
                question += &say!(
                    language,
                    "\n    {path} ({source}): {free} free",
                    "\n    {path}（{source}）：可用 {free}"
                );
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
        let question = say!(
            language,
            "Where shall the backups of the records go? No evidence can be read without the records.\nChoose another drive than that of {data}, a network folder, or s3://BUCKET/PREFIX.",
            "档案库备份到哪里？没有档案库，任何证据都无法读取。\n请选择 {data} 所在硬盘以外的硬盘、网络文件夹或 s3://BUCKET/PREFIX。"
        );
        plan.backup_to = ask(&question, &plan.backup_to, |it| match it.contains("://") {
            true => args::location(it).map_err(invalid),
            false => Ok(service_dir(it)?.display().to_string()),
        })?;
    }
    if is_open("keep") {
        let question = say!(
            language,
            "Where shall the keys go that you must keep elsewhere? A new folder on a USB drive is best.",
            "须异地保管的密钥写到哪里？最好是 U 盘上的新文件夹。"
        );
        plan.keep = ask(&question, &plan.keep.display().to_string(), empty_dir)?;
    }
    Ok(())
}

fn mail(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    if is_open("mail_to") {
        let question = say!(
            language,
            "Which mail addresses shall get alarms, such as a failed disk? Enter skips this.",
            "磁盘故障等告警发到哪些邮箱？按回车键跳过。"
        );
        let address = |it: &str| mail_address(it, language);
        plan.mail_to =
            ask(
                &question,
                "",
                |it| if it.is_empty() { Ok(Vec::new()) } else { list(it, address) },
            )?;
    }
    if plan.mail_to.is_empty() || !is_open("mail_server") {
        return Ok(());
    }
    let forms = say!(
        language,
        "Type smtps://HOST (TLS, port 465), smtp://HOST (STARTTLS, 587) or smtp+plain://HOST\n(no encryption, 25). Add :PORT for another port.",
        "请输入 smtps://主机（SSL，端口 465）、smtp://主机（STARTTLS，587）或 smtp+plain://主机\n（不加密，25）。其他端口请在末尾加上 :端口。"
    );
    let question = say!(
        language,
        "Which mail server sends them?\n{forms}",
        "通过哪个邮件服务器发送？\n{forms}"
    );
    let server: MailServer;
    (server, plan.mail_server) =
        ask(&question, "", |it| Ok((it.parse().map_err(|_| invalid(&forms))?, it.to_owned())))?;
    if server.is_encrypted() && is_open("mail_user") {
        let question = say!(
            language,
            "With which account? Enter skips this.",
            "使用哪个邮箱账号？无需登录则按回车键。"
        );
        plan.mail_user = ask(&question, "", |it| Ok(it.to_owned()))?;
    }
    let is_microsoft = plan.mail_server.contains("://smtp.office365.com");
    if is_microsoft && !plan.mail_user.is_empty() && is_open("mail_oauth_url") {
        mail_application(plan)?;
    }
    Ok(())
}

fn mail_application(plan: &mut Plan) -> Result<()> {
    let language = plan.language;
    let question = say!(
        language,
        "Microsoft 365 usually needs a registered application in place of a password.\nWhat is the address of its OAuth 2.0 token endpoint (v2)?",
        "Microsoft 365 通常不接受密码，需要注册应用。\n其 OAuth 2.0 令牌终结点（v2）的地址是什么？"
    );
    plan.mail_oauth_url = optional_url(&question, language)?;
    if !plan.mail_oauth_url.is_empty() {
        let question = say!(language, "What is the ID of the application?", "应用程序 ID 是什么？");
        plan.mail_oauth_client = ask(&question, "", |it| {
            if it.is_empty() { Err(invalid(&question)) } else { Ok(it.to_owned()) }
        })?;
    }
    Ok(())
}

fn webhook(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    if is_open("webhook") {
        let question = say!(
            language,
            "Which webhook shall get alarms? It can be a robot of DingTalk, WeCom, Feishu, Slack or Teams.\nIf the robot needs a keyword, choose Custos.",
            "告警发到哪个 Webhook 地址？可以是钉钉、企业微信、飞书、Slack 或 Teams 的机器人。\n如机器人需要关键词，请设为 Custos。"
        );
        plan.webhook = optional_url(&question, language)?;
    }
    let format = plan.webhook_format.unwrap_or_else(|| WebhookFormat::of_url(&plan.webhook));
    if format.can_sign() && is_open("webhook_secret") {
        let question = say!(
            language,
            "What is the signing secret of the robot? It is not shown. Enter skips this.",
            "机器人的加签密钥是什么？输入时不显示。未启用加签则按回车键。"
        );
        plan.webhook_secret = ask_hidden(&question)?.to_string();
    }
    Ok(())
}

fn heartbeat(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    if plan.has_recipients() && is_open("heartbeat") {
        let question = say!(
            plan.language,
            "A server that is down sends no alarm, but an outside monitor can miss its heartbeat.\nWhich address shall the server call every minute?",
            "服务器宕机时无法发出告警，但外部监控可以发现心跳中断。\n服务器每分钟向哪个地址发送心跳？"
        );
        plan.heartbeat = optional_url(&question, plan.language)?;
    }
    Ok(())
}

fn optional_url(question: &str, language: Language) -> Result<String> {
    let question = say!(language, "{question} Enter skips this.", "{question}按回车键跳过。");
    ask(&question, "", |it| url(it, language))
}

fn services(plan: &mut Plan, is_open: &dyn Fn(&str) -> bool) -> Result<()> {
    let language = plan.language;
    for (key, value, question) in [
        (
            "time_stamp_url",
            &mut plan.time_stamp_url,
            say!(
                language,
                "A time-stamp authority proves when evidence existed. What is its address?",
                "时间戳服务可证明证据存在的时间。其地址是什么？"
            ),
        ),
        (
            "witness",
            &mut plan.witness,
            say!(
                language,
                "A witness at another agency notices a rewritten custody log. What is its address?\nYou can also add it later with --witness.",
                "设在其他单位的见证方可发现保管记录被改写。其地址是什么？\n也可稍后用 --witness 添加。"
            ),
        ),
    ] {
        if is_open(key) {
            *value = optional_url(&question, language)?;
        }
    }
    if !plan.witness.is_empty() && is_open("witness_key") {
        let question = say!(
            language,
            "Which key does the witness print at its start?",
            "见证方启动时显示的公钥是什么？"
        );
        plan.witness_key = ask(&question, "", |it| match it.parse::<VerifierKey>() {
            Ok(key) if key.key_type == KeyType::Witness => Ok(it.to_owned()),
            _ => Err(invalid(say!(
                language,
                "That is not the key of a witness.",
                "这不是见证方的公钥。"
            ))),
        })?;
    }
    Ok(())
}

pub(super) fn mail_password(plan: &Plan) -> Result<Zeroizing<String>> {
    ask_hidden(&match plan.mail_application() {
        Some(_) => say!(
            plan.language,
            "What is the client secret of the application? It is not shown.",
            "应用的客户端密码是什么？输入时不显示。"
        ),
        None => say!(
            plan.language,
            "What is the password of the mail account? It is not shown.",
            "邮箱账号的密码或授权码是什么？输入时不显示。"
        ),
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
    let question = say!(language, "Go ahead? (y/n)", "是否继续？（y 是 / n 否）");
    let agrees = ask(&question, "y", |it| match text::narrow(it).to_lowercase().as_str() {
        "y" | "yes" | "是" => Ok(true),
        "n" | "no" | "否" => Ok(false),
        _ => Err(invalid(&question)),
    })?;
    agrees.then_some(()).ok_or_else(|| {
        invalid(say!(language, "cancelled; nothing was changed", "已取消，未作任何更改"))
    })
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
