//! Automatic findings in the reader's language. Their own text is English.

use std::fmt::Display;

use custos_core::continuity::{Finding, FindingKind};
use custos_texts::{Language, text};

use crate::page::Page;

impl Page {
    /// Names an automatic finding. Only a reviewer can say that a party was not notified.
    pub(crate) fn cause(&self, name: impl Display) -> String {
        match name.to_string() {
            name if name == FindingKind::NoNotice.name() => {
                self.t("fault-notice-unmarked").to_owned()
            }
            name => self.name(name),
        }
    }

    /// Explains an automatic finding.
    pub(crate) fn finding(&self, finding: &Finding) -> String {
        match self.language {
            Language::ENGLISH => finding.text.clone(),
            language => summary(finding, language),
        }
    }
}

fn summary(finding: &Finding, language: Language) -> String {
    let id = match finding.claim {
        Some(claim) => format!("fault-claim-{claim}"),
        None => format!("fault-{}", finding.kind),
    };
    let sign = if finding.duration_ms.is_some_and(|ms| ms < 0) { "negative" } else { "positive" };
    let summary = text!(language, &id, sign);
    let numbers = finding.first_number.map(|first| match finding.last_number {
        Some(last) if last != first => text!(language, "fault-segments", first, last),
        _ => text!(language, "fault-segment", first),
    });
    match (numbers, finding.duration_ms.map(|ms| length(ms.unsigned_abs(), language))) {
        (None, None) => summary,
        (_, Some(length)) if finding.kind == FindingKind::LateUpload => {
            text!(language, "fault-with-delay", summary, length)
        }
        (Some(numbers), Some(length)) => {
            text!(language, "fault-with-figures", summary, numbers, length)
        }
        (Some(figure), _) | (_, Some(figure)) => {
            text!(language, "fault-with-figure", summary, figure)
        }
    }
}

fn length(ms: u64, language: Language) -> String {
    let (hours, minutes, seconds) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60);
    match (hours, minutes) {
        (0, 0) => text!(language, "fault-seconds", seconds, tenths = ms % 1000 / 100),
        (0, _) => text!(language, "fault-minutes", minutes, seconds),
        (48.., _) => text!(language, "fault-days", days = hours / 24, hours = hours % 24),
        _ => text!(language, "fault-hours", hours, minutes),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use custos_core::continuity::Claim;

    use super::*;

    fn of_kind(kind: FindingKind) -> Finding {
        Finding::new(kind, "0198c0de-0000-7000-8000-000000000001".parse().expect("an ID"), "")
    }

    #[test]
    fn each_kind_and_claim_has_its_own_text_in_each_language() {
        let of_claim =
            |claim| Finding { claim: Some(claim), ..of_kind(FindingKind::MediaMismatch) };
        let kinds = Vec::from_iter(FindingKind::ALL.iter().copied().map(of_kind));
        for all in [kinds, Claim::ALL.iter().copied().map(of_claim).collect()] {
            for language in Language::all() {
                let texts = BTreeSet::from_iter(all.iter().map(|found| summary(found, language)));
                assert_eq!(texts.len(), all.len());
            }
        }
    }

    #[test]
    fn a_summary_has_the_figures_of_its_finding() {
        use FindingKind::*;
        for (kind, ms, numbers, expected) in [
            (MissingNumber, 61_500, Some((2, 3)), "此前有片段缺失（第 2 至 3 段，1 分 1 秒）"),
            (MissingNumber, 1_250, Some((2, 2)), "此前有片段缺失（第 2 段，1.2 秒）"),
            (ClockJump, -3_660_000, None, "记录仪的时钟被调慢（1 小时 1 分）"),
            (LateUpload, 176_400_000, None, "未在时限内上传（拍摄后 2 天 1 小时才上传）"),
        ] {
            let (first_number, last_number) = numbers.unzip();
            let found =
                Finding { duration_ms: Some(ms), first_number, last_number, ..of_kind(kind) };
            assert_eq!(summary(&found, Language::first_of("zh")), expected);
        }
    }
}
