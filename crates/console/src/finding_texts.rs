//! Automatic findings in the reader's language. Their own text is English.

use std::fmt::Display;

use custos_core::continuity::{Cause, Finding, FindingKind};

use crate::{language::Language, page::Page};

impl Page {
    /// Names an automatic finding. Only a reviewer can say that a party was not notified.
    pub(crate) fn cause(&self, name: impl Display) -> String {
        match name.to_string() {
            name if name == FindingKind::NoNotice.name() => {
                self.t("No notice marked", "未标记告知时间").to_owned()
            }
            name => self.name(name),
        }
    }

    /// Explains an automatic finding.
    pub(crate) fn finding(&self, finding: &Finding) -> String {
        match self.language {
            Language::English => finding.description().to_owned(),
            Language::Chinese => in_chinese(finding),
        }
    }
}

fn in_chinese(finding: &Finding) -> String {
    let is_negative = finding.duration_ms.is_some_and(|it| it < 0);
    let text = match (finding.cause(), finding.kind) {
        (Some(Cause::MissingStart), _) => "录制开头的片段尚未上传",
        (Some(Cause::MissingEnd), _) => "录制结尾的片段尚未上传",
        (Some(Cause::NoRecording), _) => "文件为空，或其内容不是音像记录",
        (Some(Cause::InvalidSignature), _) => "文件的签名与记录仪登记的密钥不符",
        (Some(Cause::MissingSignature), _) => "记录仪已登记密钥，但文件没有签名",
        (Some(Cause::FailedReadBack), _) => "回读的内容与封存时不一致",
        (_, FindingKind::Gap) => "与上一片段之间有中断",
        (_, FindingKind::Overlap) => "与另一片段的拍摄时间重叠",
        (_, FindingKind::RepeatedNumber) => "与另一片段的编号相同",
        (_, FindingKind::MissingNumber) => "此前有片段缺失",
        (_, FindingKind::ClockJump) if is_negative => "记录仪的时钟被调慢",
        (_, FindingKind::ClockJump) => "记录仪的时钟被调快",
        (_, FindingKind::OutOfOrder) => "片段的上传顺序与编号不一致",
        (_, FindingKind::LateUpload) => "未在时限内上传",
        (_, FindingKind::ClockOffset) if is_negative => "设备的时钟比服务器慢",
        (_, FindingKind::ClockOffset) => "设备的时钟比服务器快",
        (_, FindingKind::NoCaptureTime) => "拍摄的起止时间缺失或前后颠倒",
        (_, FindingKind::NoNumber) => "该片段没有编号",
        (_, FindingKind::NoNotice) => "未标记告知当事人的时刻，或标记超出了录制时长",
        (_, FindingKind::EqualContent) => "与另一案件的证据内容完全相同",
        (_, FindingKind::TwoPlaces) => "另有证据显示同一执法人员当时在其他地点",
        (_, FindingKind::MediaMismatch) => mismatch(finding.description()),
        (_, FindingKind::DamagedMedia) => "文件不完整，或有一部分无法解析",
    };
    let numbers = finding.first_number.map(|first| match finding.last_number {
        Some(last) if last != first => format!("第 {first} 至 {last} 段"),
        _ => format!("第 {first} 段"),
    });
    match Vec::from_iter(numbers.into_iter().chain(finding.duration_ms.map(length))) {
        facts if facts.is_empty() => text.to_owned(),
        facts if finding.kind == FindingKind::LateUpload => {
            format!("{text}（拍摄后 {}才上传）", facts.join("，"))
        }
        facts => format!("{text}（{}）", facts.join("，")),
    }
}

/// Only the text tells these findings apart.
fn mismatch(english: &str) -> &'static str {
    let known = [
        ("the capture is claimed at", "登记的拍摄时间与文件中记录的不一致"),
        ("the capture is claimed to last", "登记的时长与文件的实际时长不一致"),
        ("the kind is", "登记的证据类型与文件的内容不一致"),
        ("the file name says", "文件的扩展名与其内容或类型不一致"),
    ];
    known
        .iter()
        .find(|it| english.starts_with(it.0))
        .map_or("文件的内容与登记的信息不一致", |it| it.1)
}

fn length(ms: i64) -> String {
    let seconds = ms.unsigned_abs() / 1000;
    let (minutes, hours) = (seconds / 60, seconds / 3600);
    match (hours, minutes) {
        (0, 0) => format!("{seconds}.{} 秒", ms.unsigned_abs() % 1000 / 100),
        (0, _) => format!("{minutes} 分 {} 秒", seconds % 60),
        (48.., _) => format!("{} 天 {} 小时", hours / 24, hours % 24),
        _ => format!("{hours} 小时 {} 分", minutes % 60),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_kind_and_cause_has_its_own_chinese_text() {
        let id = "0198c0de-0000-7000-8000-000000000001".parse().expect("an ID");
        let of_kind = |kind: &FindingKind| Finding {
            kind: *kind,
            text: String::new(),
            ..Cause::MissingEnd.finding(id, "")
        };
        let all = FindingKind::ALL
            .iter()
            .map(of_kind)
            .chain(Cause::ALL.iter().map(|it| it.finding(id, "text")));
        let texts = BTreeSet::from_iter(all.map(|it| in_chinese(&it)));
        assert_eq!(texts.len(), FindingKind::ALL.len() + Cause::ALL.len());

        let (duration_ms, first_number, last_number) = (Some(61_500), Some(2), Some(3));
        let hole = Finding {
            duration_ms,
            first_number,
            last_number,
            ..of_kind(&FindingKind::MissingNumber)
        };
        assert_eq!(in_chinese(&hole), "此前有片段缺失（第 2 至 3 段，1 分 1 秒）");
    }
}
