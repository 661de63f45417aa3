//! The words of an import in both languages.

use custos_exchange::import::ImportKind::{Cases, Persons, Recorders, Stations, Units};

use super::{Kind, Verdict};
use crate::{language::Language, page::Page};

/// A phrase of an English reason, and the reason in Chinese. The first match counts. `{}` stands for
/// the values that the reason quotes.
const REASONS: &[(&str, &str)] = &[
    ("the file is empty", "文件是空的，请按空白表格填写。"),
    ("no line names the columns", "没有找到表头，请确认导入的类别，并按空白表格填写第一行。"),
    ("the column is missing", "缺少此列，请添加或改正表头。"),
    ("appears twice", "此列出现了两次{}，请删除一列。"),
    ("unknown columns", "无法识别的列不会导入{}。"),
    ("without a name", "没有表头的列不会导入{}。"),
    ("a time on the next day", "结束时间{}按次日计算，时段超过 12 小时。请改正，或写明日期。"),
    ("is ignored, because `", "案号或结束时间为空，此行不导入。"),
    ("is ignored", "此行是合计或位于表头之上，不导入。"),
    ("the sheets", "多个工作表都符合{}，请在“工作表”中填写其中之一。"),
    ("no sheet", "文件中没有此工作表，请改正或清空“工作表”。"),
    ("was read as", "无法确定文字编码{}。如有乱码，请另存为 XLSX 文件。"),
    ("save the file", "无法读取此文件，请另存为不带密码的 XLSX 或 CSV 文件。"),
    ("divide it", "文件过大，请拆分后导入。"),
    ("lost characters", "可能有乱码{}，请核对。"),
    ("formula", "内容来自公式{}，请改为直接填写。"),
    ("spreadsheet", "内容可能已被表格软件改动{}，请将该列设为文本格式后重新填写。"),
    ("is already on line", "与前面的行重复，请删除一行。"),
    ("is not name=role", "缺少身份{}，请写成“王大伟=当事人”，多人之间用分号隔开。"),
    ("is not one of", "无法识别此值{}，请按上方的说明填写。"),
    ("is empty", "不能为空，请填写。"),
    ("control character", "不能含有换行或控制字符，请删除。"),
    ("the header has", "单元格数量与表头不符，请检查逗号和引号。"),
    ("quote is not closed", "引号不成对，请改正。"),
    ("is above itself", "上下级关系构成循环，请改正。"),
    ("cannot change", "此项不能通过导入更改，请保持原值。"),
    ("cannot be removed", "已有的内容不能清空，请填写。"),
    ("officer:", "此执法人员不存在或不能派往该案件，请核对执法证号。"),
    ("case:", "案件不存在、已归档或不由您保管，请核对案号。"),
    ("stage:", "该案件没有此环节，请改正。"),
    ("until:", "结束时间须晚于开始时间，且相隔不超过 24 小时。"),
    ("at most", "内容过长或项数过多，请删减。"),
    ("has no day", "缺少日期{}，请写成 2026-03-01 08:30。"),
    ("time", "无法识别时间{}，请写成 2026-03-01 08:30。"),
];

pub(super) fn reason(language: Language, english: &str) -> String {
    let own_words = String::from_iter(english.split('"').step_by(2));
    let quoted = Vec::from_iter(english.split('"').skip(1).step_by(2)).join("、");
    let quoted = if quoted.is_empty() { quoted } else { format!("（{quoted}）") };
    let found = REASONS.iter().find(|it| own_words.contains(it.0));
    let chinese = found.map_or("内容有误{}，请核对。", |it| it.1).replace("{}", &quoted);
    language.choose(english.replace("with --sheet", "under Sheet"), chinese)
}

impl Kind {
    pub(super) fn title(self, page: &Page) -> &'static str {
        match self {
            Self::Records(Units) => page.t("Units", "部门"),
            Self::Records(Persons) => page.t("People", "人员"),
            Self::Records(Recorders) => page.t("Recorders", "记录仪"),
            Self::Records(Stations) => page.t("Stations", "采集站"),
            Self::Records(Cases) => page.t("Cases", "案件"),
            Self::Dispatch => page.t("Dispatch list", "派警记录"),
        }
    }

    pub(super) fn advice(self, page: &Page) -> &'static str {
        match self {
            Self::Records(Units) => page.t(
                "The ID has no spaces, and never changes. Name the unit above each one: a unit without it becomes an agency of its own.",
                "部门编号不含空格，以后不能更改。请为每个部门填写上级部门，否则它将成为独立的单位。",
            ),
            Self::Records(Persons) => page.t(
                "The ID is the user name. Roles are officer, auxiliary, custodian, unit-head, reviewer, auditor and administrator. Officers need a certificate number. Afterwards, invite those who will sign in.",
                "角色可填：执法人员、辅助人员、保管员、部门负责人、审查员、审计员、管理员。执法人员须有执法证号。密级可填：普通、个人隐私、商业秘密、国家秘密。导入后，请在“人员”中邀请需要登录的人。",
            ),
            Self::Records(Recorders) => page.t(
                "The ID is the serial number. Name the holder by full name or user name, or leave it empty for a recorder in store.",
                "领用人可填姓名或用户名，在库的留空。是否启用可填“是”或“否”，留空为“是”。",
            ),
            Self::Records(Stations) => page.t(
                "Afterwards, create a code for each station under Stations.",
                "是否启用可填“是”或“否”，留空为“是”。导入后，请在“采集站”中为各站生成接入码。",
            ),
            Self::Records(Cases) => page.t(
                "Name the officers by their certificate numbers, with semicolons between them.",
                "案件类型可填处罚、强制、检查等。执法人员填执法证号，用分号隔开。",
            ),
            Self::Dispatch => page.t(
                "What the officer records in this period is assigned to the case. Write times as 2026-03-01 08:30, in the agency's zone.",
                "执法人员在该时段的记录将自动归入案件。时间按本单位时区填写，如 2026-03-01 08:30。",
            ),
        }
    }

    /// Returns a heading that a file can have for a column.
    pub(super) fn column<'a>(self, page: &Page, column: &'a str) -> &'a str {
        let chinese = match (self, column) {
            (Self::Records(Units), "id") => "部门编号",
            (Self::Records(Persons), "id") => "用户名",
            (Self::Records(Cases), "id") | (_, "case") => "案号",
            (_, "id") => "设备编号",
            (Self::Records(Units), "title") => "部门名称",
            (Self::Records(Persons), "title") => "姓名",
            (_, "title") => "案件名称",
            (_, "parent") => "上级部门",
            (_, "unit") => "部门",
            (_, "active") => "是否启用",
            (_, "role") => "角色",
            (_, "certificate_no" | "officer") => "执法证号",
            (_, "clearance" | "classification") => "密级",
            (_, "model") => "型号",
            (_, "signing_key") => "签名公钥",
            (_, "issued_to") => "领用人",
            (_, "case_type") => "案件类型",
            (_, "location") => "地点",
            (_, "officers") => "执法人员",
            (_, "parties") => "当事人",
            (_, "custodian") => "保管员",
            (_, "from") => "开始时间",
            (_, "until") => "结束时间",
            (_, "date") => "日期",
            (_, "stage") => "环节",
            (_, "reference") => "任务编号",
            _ => column,
        };
        page.language.choose(column, chinese)
    }
}

impl Verdict {
    pub(super) fn title(self, page: &Page) -> &'static str {
        match self {
            Self::Faulty => page.t("Error", "有错误"),
            Self::Rejected => page.t("Rejected", "不能导入"),
            Self::Doubtful => page.t("Warning", "请留意"),
            Self::Changed => page.t("Changed", "修改"),
            Self::Added => page.t("New", "新增"),
            Self::Waiting => page.t("Waits for approval", "待审批"),
            Self::Same => page.t("Unchanged", "无变化"),
        }
    }

    pub(super) fn is_listed(self) -> bool {
        self != Self::Same
    }

    pub(super) fn class(self) -> &'static str {
        match self {
            Self::Faulty | Self::Rejected | Self::Doubtful => "tag alert",
            Self::Changed | Self::Added => "tag on",
            Self::Waiting | Self::Same => "tag",
        }
    }
}

#[cfg(test)]
mod tests {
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
            let english = match custos_exchange::import::plan(Units, file.as_bytes(), None) {
                Ok(plan) => plan.faults[0].reason.clone(),
                Err(error) => error.to_string(),
            };
            assert!(reason(Language::Chinese, &english).contains(expected), "{english}");
        }
    }
}
