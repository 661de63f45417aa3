//! The faults of a file in the reader's language.

use custos_exchange::import::{Fault, FaultKind};
use custos_texts::{Language, text};

pub(super) fn of_fault(language: Language, fault: &Fault) -> String {
    let id = match fault.kind {
        FaultKind::EmptyFile => "file-fault-empty-file",
        FaultKind::NoHeader => "file-fault-no-header",
        FaultKind::MissingColumn => "file-fault-missing-column",
        FaultKind::RepeatedColumn => "file-fault-repeated-column",
        FaultKind::UnknownColumns => "file-fault-unknown-columns",
        FaultKind::UnnamedColumns => "file-fault-unnamed-columns",
        FaultKind::NextDay => "file-fault-next-day",
        FaultKind::OpenEvent => "file-fault-open-event",
        FaultKind::NoEntry => "file-fault-no-entry",
        FaultKind::SeveralSheets => "file-fault-several-sheets",
        FaultKind::NoSheet => "file-fault-no-sheet",
        FaultKind::Encoding => "file-fault-encoding",
        FaultKind::Unreadable => "file-fault-unreadable",
        FaultKind::TooLarge => "file-fault-too-large",
        FaultKind::Garbled => "file-fault-garbled",
        FaultKind::Formula => "file-fault-formula",
        FaultKind::Altered => "file-fault-altered",
        FaultKind::RepeatedLine => "file-fault-repeated-line",
        FaultKind::NoParty => "file-fault-no-party",
        FaultKind::UnknownValue => "file-fault-unknown-value",
        FaultKind::Empty => "file-fault-empty",
        FaultKind::ControlCharacter => "file-fault-control-character",
        FaultKind::CellCount => "file-fault-cell-count",
        FaultKind::OpenQuote => "file-fault-open-quote",
        FaultKind::Cycle => "file-fault-cycle",
        FaultKind::Immutable => "file-fault-immutable",
        FaultKind::NotRemovable => "file-fault-not-removable",
        FaultKind::Officer => "file-fault-officer",
        FaultKind::Case => "file-fault-case",
        FaultKind::Stage => "file-fault-stage",
        FaultKind::Period => "file-fault-period",
        FaultKind::TooLong => "file-fault-too-long",
        FaultKind::NoDay => "file-fault-no-day",
        FaultKind::Time => "file-fault-time",
        FaultKind::Other => "file-fault-other",
    };
    let mut values = fault.values.join(language.t("list-separator"));
    if !values.is_empty() {
        values = text!(language, "file-fault-values", values);
    }
    text!(language, id, reason = fault.reason, values)
}

/// Classifies the ledger's rejection of a field of a dispatch line.
pub(super) fn kind_of_field(field: Option<&str>) -> FaultKind {
    match field {
        Some("officer") => FaultKind::Officer,
        Some("case") => FaultKind::Case,
        Some("stage") => FaultKind::Stage,
        Some("until") => FaultKind::Period,
        Some("reference") => FaultKind::TooLong,
        _ => FaultKind::Other,
    }
}

#[cfg(test)]
mod tests {
    use custos_exchange::import::ImportKind::Units;

    use super::*;

    #[test]
    fn the_faults_of_real_files_have_their_chinese_reasons() {
        for (file, expected) in [
            ("", "文件是空的"),
            ("<html>", "无法读取"),
            ("a,b\n1,2", "没有找到表头"),
            ("id\na", "缺少此列"),
            ("id,title,名称\na,b,c", "出现了两次"),
            ("id,title\na,", "不能为空"),
            ("id,title\na,b\na,c", "重复"),
            ("id,title\na,b,c", "单元格数量"),
            ("id,title\n1.1E+17,b", "表格软件改动（1.1E+17）"),
            ("id,title,active\na,b,formula", "无法识别此值（formula）"),
            ("id,title,parent\na,b,a", "循环"),
        ] {
            let fault = match custos_exchange::import::plan(Units, file.as_bytes(), None) {
                Ok(plan) => plan.faults[0].clone(),
                Err(error) => error,
            };
            assert!(of_fault("zh".parse().unwrap(), &fault).contains(expected), "{fault}");
        }
    }
}
