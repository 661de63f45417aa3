//! The names that agencies give to columns and values. `docs/reference/import.md` lists them.

use custos_core::text;

use super::ImportKind;

const VALUES: [(&str, &str); 35] = [
    ("yes", "true y 1 是 在职 启用 在用 有效 √"),
    ("no", "false n 0 否 离职 停用 禁用 无效 ×"),
    ("officer", "执法人员 行政执法人员"),
    ("auxiliary", "辅助人员 执法辅助人员"),
    ("custodian", "保管员"),
    ("unit-head", "部门负责人 单位负责人"),
    ("reviewer", "审查员"),
    ("auditor", "审计员"),
    ("administrator", "管理员 系统管理员"),
    ("integration", "对接系统"),
    ("operator", "运维人员"),
    ("ordinary", "普通"),
    ("privacy", "个人隐私"),
    ("trade-secret", "商业秘密"),
    ("state-secret", "国家秘密"),
    ("licence", "license 许可 行政许可"),
    ("penalty", "处罚 行政处罚"),
    ("compulsion", "强制 行政强制"),
    ("inspection", "检查 行政检查"),
    ("expropriation", "征收 行政征收"),
    ("fee", "收费 行政收费"),
    ("mediation", "调解 行政调解"),
    ("adjudication", "裁决 行政裁决"),
    ("information-disclosure", "信息公开"),
    ("complaint", "投诉举报"),
    ("initiation", "启动 受理 立案"),
    ("investigation", "调查 调查取证"),
    ("review", "审查 审查决定"),
    ("service", "送达 送达执行"),
    ("archiving", "归档"),
    ("video", "视频 录像"),
    ("audio", "音频 录音"),
    ("photo", "image 照片 图片"),
    ("document", "文书 文档"),
    ("electronic", "电子数据"),
];

/// Returns the other headings of a column, separated by spaces.
fn headings(kind: ImportKind, column: &str) -> &'static str {
    use ImportKind::{Cases, Persons, Recorders, Stations, Units};
    match (kind, column) {
        (Units, "id") => "单位编号 单位代码 部门编号",
        (Persons, "id") => "账号 帐号 用户名",
        (Recorders, "id") => "设备编号 记录仪编号 序列号",
        (Stations, "id") => "设备编号 采集站编号",
        (Cases, "id") => "案号 案件编号",
        (Units, "title") => "name 名称 单位名称 部门名称",
        (Persons, "title") => "name 姓名",
        (Cases, "title") => "案件名称 案由 标题",
        (_, "parent") => "上级 上级单位 上级部门",
        (_, "unit") => "org_unit 单位 部门 所属单位 所属部门 办案单位",
        (_, "active") => "是否在职 是否启用 在职 启用 状态",
        (_, "role") => "角色",
        (_, "certificate_no") => "执法证号 执法证件号 执法证编号",
        (_, "clearance" | "classification") => "密级",
        (_, "model") => "型号 设备型号",
        (_, "signing_key") => "签名公钥",
        (_, "issued_to") => "使用人 领用人",
        (_, "case_type") => "案件类型 执法类型",
        (_, "location") => "地点 案发地点",
        (_, "officers") => "执法人员 办案人员",
        (_, "parties") => "当事人",
        (_, "custodian") => "保管员 保管人",
        _ => "",
    }
}

/// Removes letter case, width, and what separates words.
fn plain(word: &str) -> String {
    // No known word is as long.
    let mut plain = text::narrow(&word[..word.floor_char_boundary(128)]).to_lowercase();
    let is_word = plain.contains(char::is_alphabetic);
    plain.retain(|c| !(c.is_whitespace() || is_word && "-_.*:".contains(c)));
    plain
}

fn is_spelling(given: &str, name: &str, others: &str) -> bool {
    let mut all = others.split_whitespace().chain([name]);
    all.any(|it| it.chars().filter(|c| !matches!(c, '-' | '_')).eq(given.chars()))
}

/// Returns the column that has this heading.
pub(super) fn column(kind: ImportKind, heading: &str) -> Option<&'static str> {
    kind.columns().iter().copied().find(|it| is_heading(heading, it, headings(kind, it)))
}

/// Returns whether a heading is `name` or a word of `others`. Templates add remarks in brackets to it.
pub(crate) fn is_heading(heading: &str, name: &str, others: &str) -> bool {
    let heading = plain(heading);
    let heading = heading.strip_suffix(')').and_then(|it| it.split('(').next()).unwrap_or(&heading);
    is_spelling(heading, name, others)
}

/// Returns whether a heading is a column's name with one letter added, lost or changed, or with
/// two swapped.
pub(crate) fn is_mistyped(heading: &str, column: &str) -> bool {
    let [given, name] = [heading, column].map(|it| plain(it).into_bytes());
    let start = given.iter().zip(&name).take_while(|(a, b)| a == b).count();
    let (mut given, mut name) = (&given[start..], &name[start..]);
    while let ([before @ .., a], [others @ .., b]) = (given, name)
        && a == b
    {
        (given, name) = (before, others);
    }
    given.len().max(name.len()) <= 1 || given.len() == 2 && given.iter().eq(name.iter().rev())
}

/// Returns the name that Custos has for a value, or the text if it has none.
pub(crate) fn value(text: &str) -> &str {
    let given = plain(text);
    VALUES.iter().find(|(name, others)| is_spelling(&given, name, others)).map_or(text, |it| it.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_spelling_is_understood_and_documented() {
        let manual = include_str!("../../../../docs/reference/import.md");
        for (name, others) in VALUES {
            for other in others.split(' ') {
                assert_eq!((value(other), manual.contains(other)), (name, true), "{other}");
            }
        }
        for (kind, name) in
            ImportKind::ALL.iter().flat_map(|kind| kind.columns().iter().map(|it| (*kind, *it)))
        {
            for other in headings(kind, name).split(' ') {
                assert_eq!(
                    (column(kind, other), manual.contains(other)),
                    (Some(name), true),
                    "{other}"
                );
            }
        }
    }
}
