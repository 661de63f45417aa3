//! States, jobs, doubts, log entries and rejections of redactions, in both languages.

use custos_core::{
    ParameterKey, Parameters, RejectionCode as Code, Rule,
    derived::{Job, JobKind, JobState},
    media::Position,
    redaction::{Doubt, DoubtCause, MaskKind, MaskReason, Redaction, RedactionState},
};
use custos_wire::WireError;

use crate::{page::Page, viewing};

type Texts = (&'static str, &'static str);

pub(super) const WRONG_PART: Texts = (
    "This is not a part of the recording. Type positions such as 1:05 within its length, the end after the start.",
    "起止位置无效。请按“1:05”（分:秒）的格式填写，终点须晚于起点，且不超过记录的时长。",
);

impl Page {
    pub(crate) fn either(&self, [english, chinese]: [&'static str; 2]) -> &'static str {
        self.t(english, chinese)
    }

    pub(crate) fn redaction_state(&self, redaction: &Redaction) -> &'static str {
        match redaction.state {
            RedactionState::Draft | RedactionState::Rendered if redaction.returned.is_some() => {
                self.t("Sent back", "已退回")
            }
            RedactionState::Draft => self.t("Being redacted", "脱敏中"),
            RedactionState::Rendering => self.t("Rendering", "正在生成副本"),
            RedactionState::Rendered => self.t("To submit", "待提交复核"),
            RedactionState::Submitted => self.t("To release", "待复核放行"),
            RedactionState::Released => self.t("Released, to deliver", "已放行，待交付"),
            RedactionState::Answered => self.t("Answered", "已答复"),
            _ => self.t("Cancelled", "已取消"),
        }
    }

    /// Returns nothing for a whole item.
    pub(crate) fn redacted_part(&self, redaction: &Redaction) -> String {
        match (redaction.start_ms, redaction.end_ms) {
            (0, None) => String::new(),
            (start, None) => format!("{} – {}", Position(start), self.t("end", "结尾")),
            (start, Some(end)) => format!("{} – {}", Position(start), Position(end)),
        }
    }
}

/// Says how far the search for faces or the rendering is, and what hinders it.
pub(super) fn of_job(page: &Page, job: &Job) -> String {
    let finds = job.kind == JobKind::Detection;
    let (english, chinese) = match job.state {
        JobState::Running if finds => ("Looking for faces…", "正在检测人脸…"),
        JobState::Running => ("Rendering the copy…", "正在生成脱敏副本…"),
        JobState::Queued if finds => ("The search for faces waits.", "人脸检测正在排队。"),
        JobState::Queued => ("The rendering waits.", "脱敏副本正在排队等待生成。"),
        JobState::Done => ("The work is complete.", "已完成。"),
        _ if finds => ("The search for faces has failed.", "人脸检测未能完成。"),
        _ => ("The rendering has failed.", "脱敏副本未能生成。"),
    };
    let state = page.t(english, chinese);
    if job.code.is_empty() || matches!(job.state, JobState::Running | JobState::Done) {
        return state.to_owned();
    }
    let (english, chinese) = hindrance(job);
    [state, page.t(english, chinese)].join(page.t(" ", ""))
}

#[rustfmt::skip]
fn hindrance(job: &Job) -> Texts {
    match job.code.as_str() {
        "no-worker" | "missing-model" | "missing-program" if job.kind == JobKind::Detection => (
            "No face detector is installed or running. Ask an administrator.",
            "人脸检测服务未安装或未运行，请联系管理员。"),
        "classification" | "turned-off" => (
            "The policy does not let the server process evidence of this classification. Two administrators can change that.",
            "管理规则不允许服务器处理该密级的证据，须由两名管理员修改规则。"),
        "mask-outside" => (
            "A mask is never inside the picture, starts after the end, or mutes a recording without sound. Move or delete it.",
            "有遮挡始终位于画面之外、起点晚于记录结尾，或对没有声音的记录作了消音。请调整或删除。"),
        "missing-font" => (
            "The server lacks the font for the name in the picture. Empty that field, or ask an administrator.",
            "服务器缺少画面标注所需的字体。请清空“画面标注”，或联系管理员安装。"),
        "too-many-faces" => (
            "There are too many faces. Give this up, and redact a shorter part.",
            "人脸过多。请放弃本次脱敏，改为分段处理。"),
        "out-of-range" => (
            "The part is beyond the end of the recording. Give this up, and start with other times.",
            "所选片段超出了记录的时长。请放弃本次脱敏，重新选择起止位置。"),
        code if job.state == JobState::Queued && code != "no-worker" => (
            "An attempt was interrupted, and another one follows.",
            "上一次处理中断，即将自动重试。"),
        code => viewing::reason(code),
    }
}

/// `{}` stands for the name of the mask.
pub(super) fn of_doubt(page: &Page, doubt: &Doubt) -> &'static str {
    let is_mute = doubt.kind == MaskKind::Mute;
    match doubt.cause {
        DoubtCause::Begins if is_mute => page.t("{}: the mute begins", "{}：消音开始"),
        DoubtCause::Ends if is_mute => page.t("{}: the mute ends", "{}：消音结束"),
        DoubtCause::Begins => page.t("{}: the mask begins", "{}：遮挡开始"),
        DoubtCause::Ends => page.t("{}: the mask ends", "{}：遮挡结束"),
        DoubtCause::Shown => page.t("{}: appears without a mask", "{}：出现，不遮挡"),
        _ => page.t("{}: the detector was unsure", "{}：检测结果不确定"),
    }
}

/// Names the command of an entry of the custody log.
pub(crate) fn of_command(page: &Page, command: &str) -> Option<&'static str> {
    Some(match command {
        "start_redaction" => page.t("Redaction started", "开始脱敏"),
        "read_proposals" => page.t("Detected faces shown", "查看检测到的人脸"),
        "render_redaction" => page.t("Redacted copy requested", "生成脱敏副本"),
        "submit_redaction" => page.t("Redacted copy submitted", "脱敏副本提交复核"),
        "confirm_redaction" => page.t("Redaction checked again", "重新核对脱敏"),
        "return_redaction" => page.t("Redacted copy sent back", "退回脱敏副本"),
        "cancel_redaction" => page.t("Redaction given up", "放弃脱敏"),
        "release_redaction" => page.t("Redacted copy released", "复核放行脱敏副本"),
        _ => return None,
    })
}

/// Describes an entry of the custody log, if it is a step of a redaction.
pub(crate) fn of_entry(page: &Page, parameters: &Parameters) -> Option<String> {
    let (_, command) = parameters.0.iter().find(|it| it.0 == ParameterKey::Command)?;
    of_command(page, command)?;
    let mut parts = Vec::new();
    for (key, value) in &parameters.0 {
        let reason = MaskReason::from_name(value).filter(|_| command == "release_redaction");
        parts.push(match key {
            // A rejected attempt reads like any other.
            ParameterKey::Code => return None,
            ParameterKey::Title => value.clone(),
            ParameterKey::Reason => {
                reason.map_or(value.as_str(), |it| page.either(it.title())).to_owned()
            }
            ParameterKey::Person => {
                format!("{} {}", page.t("edited by", "脱敏人"), page.person(value))
            }
            ParameterKey::Recipient => format!("{} {value}", page.t("for", "接收人")),
            _ => continue,
        });
    }
    Some(parts.join(" · "))
}

/// Explains the rejections that only redactions cause.
#[rustfmt::skip]
pub(crate) fn of_rejection(error: &WireError) -> Option<Texts> {
    // Other commands reject some of these fields with the same code.
    let is_own = matches!(error.rule, Some(Rule::R19 | Rule::R27)) || error.message.contains("redact");
    Some(match (error.code?, error.field.as_deref()?) {
        (Code::InvalidState, "redaction") => (
            "The redaction is at another step now. Reload the page.",
            "该脱敏事项的状态已改变，请刷新页面。"),
        (Code::TooManyItems, "masks" | "key_frames") => (
            "There are too many masks or key frames. Undo the last change, or redact a shorter part.",
            "遮挡或关键帧过多。请撤销上一步，或分段脱敏。"),
        _ if !is_own => return None,
        (Code::InvalidState, "copy") => (
            "You have not watched this copy. Play it through first.",
            "您尚未观看该脱敏副本，请先完整播放。"),
        (Code::InvalidState, "grant") => (
            "This application needs a submitted redacted copy. Reload the page, and continue with its redaction.",
            "该申请须先完成脱敏并提交复核。请刷新页面后继续办理。"),
        (Code::InvalidReference, "grant") => (
            "This application is decided, has a redaction already, or is not for this item alone. Reload the page, or choose another.",
            "该申请已办结、已有脱敏事项，或并非仅针对此证据。请刷新页面或另选。"),
        (Code::PolicyNotAllowed, field) if field.ends_with("reason") => (
            "The policy does not allow the reason of a mask. Reload the page, and change the marked ones.",
            "管理规则不允许使用其中的遮挡理由。请刷新页面，修改标出的项目。"),
        (Code::OutOfRange, "start_ms" | "end_ms") => WRONG_PART,
        (Code::InvalidValue, "evidence") => (
            "Only recordings and photos can be redacted. Choose another item.",
            "只能对视频、音频和照片脱敏，请另选证据。"),
        (Code::InvalidValue, "label") => (
            "The name in the picture must be one line of at most 40 characters. Correct it.",
            "画面标注须为一行，且不超过 40 个字，请修改。"),
        (Code::InvalidValue, field) if field.starts_with("masks") => (
            "A mask has an invalid time or place. Undo the last change.",
            "某处遮挡的时间或位置无效，请撤销上一步。"),
        _ => return None,
    })
}
