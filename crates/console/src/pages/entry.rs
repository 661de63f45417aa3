//! Entries of the custody log as people read them. `custos log show` has all parameters.

use custos_core::{
    CustodyAction, CustodyEntry, ParameterKey as Key, RejectionCode, Role,
    derived::{DerivedKind, JobKind},
};
use custos_ledger::OWN_PURPOSES;

use super::{attribution, redaction::words};
use crate::{advice, failure::sentences, language::Language, page::Page};

pub(super) struct EntryRow {
    pub(super) action: String,
    pub(super) detail: String,
    pub(super) by: String,
    pub(super) role: String,
}

impl EntryRow {
    pub(super) fn new(page: &Page, entry: &CustodyEntry) -> Self {
        let parameters = &entry.parameters.0;
        let actor = entry.actor.as_deref().unwrap_or_default();
        let role = actor.trim_end_matches(')').rsplit_once(" (").map_or("", |it| it.1);
        let (name, is_automatic) = (page.person(actor), role == Role::System.name());
        let texts = parameters.iter().filter(|it| matches!(it.0, Key::Purpose | Key::Reason));
        let record = entry.record.as_deref().and_then(|it| it.split_once('/'));
        let record = record.filter(|it| matches!(it.0, "grant" | "hold" | "disposition"));
        let mut parts: Vec<_> = record.iter().map(|it| it.1.to_owned()).collect();
        parts.extend(texts.filter_map(|(_, text)| match own_text(page, entry, text) {
            Some(known) => Some(known.to_owned()),
            // The parameters, which are one click away, still have it.
            None if is_automatic && page.language != Language::English && text.is_ascii() => None,
            None => Some(text.clone()),
        }));
        parts.extend(parameters.iter().filter_map(|(key, value)| describe(page, *key, value)));
        let (action, detail) = (page.name(entry.action), parts.join(" · "));
        let detail = words::of_entry(page, &entry.parameters)
            .or_else(|| attribution::of_entry(page, &entry.parameters))
            .unwrap_or(detail);
        let action = match parameters.first().filter(|_| entry.action != CustodyAction::Rejected) {
            Some((Key::Command, name)) => decision(page, name).map_or(action, str::to_owned),
            _ => action,
        };
        let role = if is_automatic { String::new() } else { page.name(role) };
        let row = Self { action, detail, by: name.clone(), role };

        // The owner of a link is the actor of what others do with it.
        let recipient = parameters.iter().find(|it| it.0 == Key::Recipient);
        let role = format!("{} {name}", page.t("With a link of", "链接创建人："));
        match (recipient, entry.action) {
            (Some((_, by)), CustodyAction::Viewed) => Self { by: by.clone(), role, ..row },
            (Some(_), CustodyAction::Rejected) => {
                let action = page.t("Wrong code entered", "提取码输入错误").to_owned();
                Self { action, by: page.t("Unknown", "未知").to_owned(), role, ..row }
            }
            _ => row,
        }
    }
}

/// Names the decisions that share a more general action.
fn decision(page: &Page, command: &str) -> Option<&'static str> {
    Some(match command {
        "claim_job" => page.t("Read to derive files", "为生成派生文件读取原件"),
        "add_sibling" => page
            .t("Read to recover another file of its recorder", "为修复同一记录仪的其他文件而读取"),
        "seal_derived_file" => page.t("Derived file sealed", "封存派生文件"),
        "abort_derived_file" => page.t("Derived file discarded", "放弃派生文件"),
        "read_derived_files" => page.t("Posters or transcript shown", "查看缩略图或语音转写"),
        "review_hold" => page.t("Hold reviewed", "复核保全"),
        "record_grant_arrival" => page.t("Arrival recorded", "登记收到时间"),
        "include_notes" => page.t("Notes chosen for packages", "选定随附备注"),
        "request_attribution" => page.t("Attribution requested", "申请认定归属"),
        "reject_attribution" => page.t("Attribution rejected", "驳回归属申请"),
        "confirm_attribution" => page.t("Attribution confirmed", "确认归属"),
        "correct_attribution" => page.t("Attribution corrected", "更正归属"),
        "decline_hold" => page.t("Decided against a hold", "决定不予保全"),
        "dismiss_match" => page.t("Doubtful match dismissed", "匹配存疑，保持现状"),
        "withdraw_dispatch_rule" => page.t("Dispatch rule withdrawn", "撤回派警归案规则"),
        _ => return words::of_command(page, command),
    })
}

/// Translates a purpose or reason that Custos has written itself.
fn own_text(page: &Page, entry: &CustodyEntry, text: &str) -> Option<&'static str> {
    if let Some((english, chinese)) = OWN_PURPOSES.into_iter().find(|it| it.0 == text) {
        // Before protocol 3, people could type these. A gateway needs neither a grant nor a link.
        let has_link = entry.parameters.0.iter().any(|it| it.0 == Key::Link);
        let is_own = entry.action == CustodyAction::Viewed && entry.record.is_none() && !has_link;
        return is_own.then(|| page.t(english, chinese));
    }
    Some(match text {
        "not-confirmed" => page.t("the person was not confirmed", "人员未获确认"),
        "invitation-ended" => page.t("the invitation has ended", "邀请已失效"),
        "server-added" => page.t("a server was added", "已添加服务器"),
        "expired" => page.t("expired", "已过期"),
        _ => return None,
    })
}

/// Leaves out texts and technical parameters.
fn describe(page: &Page, key: Key, value: &str) -> Option<String> {
    let label = match key {
        Key::Tag if value.contains(':') => return None,
        Key::Scope
        | Key::HoldReason
        | Key::Stage
        | Key::Classification
        | Key::CaseType
        | Key::Tag
        | Key::Opinion => {
            return Some(page.name(value));
        }
        Key::Kind
            if DerivedKind::from_name(value).is_some() || JobKind::from_name(value).is_some() =>
        {
            return Some(page.name(value));
        }
        Key::Case => page.t("case", "案件"),
        Key::PreviousCase => page.t("previously case", "原案件"),
        Key::Recipient => page.t("for", "接收人"),
        Key::Source if value.parse::<std::net::IpAddr>().is_ok() => page.t("from", "来源地址"),
        Key::Code => {
            let (english, chinese) = advice::of_code(RejectionCode::from_name(value)?);
            return Some(sentences(page.t(english, chinese)).0.to_owned());
        }
        Key::Volume => return Some(page.volume(value)),
        Key::Major => return Some(page.t("major decision", "重大决定").to_owned()),
        Key::Medium => page.t("medium", "介质"),
        _ => return None,
    };
    Some(format!("{label} {value}"))
}
