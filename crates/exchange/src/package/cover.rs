//! The files of a package that people read (rule R22). They are made of verified data only,
//! except for the marks of doubtful times, and the gaps and findings of a case.

use std::{collections::BTreeMap, io};

use askama::Template;
use custos_core::{LogIndex, records::DoubtfulTimes, text::grouped};
use custos_verify::{
    bag::{self, Files},
    entry::{Entry, Private, action},
    names,
    report::{Caution, Item, Report, Verified},
    text::format_time,
};
use data_encoding::HEXLOWER;

use super::{
    case_sheet::{CaseSheet, CaseStatus},
    redacted_cover,
};
use crate::printable;

/// Most entries of one history on the cover sheet.
const ROWS_MAX: usize = 500;

const CHINESE: &str = "\
    genesis=系统建立 upload-opened=开始上传 sealed=封存 viewed=查阅 rejected=被拒绝的操作 \
    cluster-changed=系统变更 damage-found=发现损坏 damage-repaired=修复损坏 directory-changed=名录变更 \
    policy-set=设定规则 case-opened=立案 case-changed=案件变更 case-closed=结案 case-archived=归档 \
    case-reopened=重新开启案件 assigned=归入案件 noted=添加备注 evidence-updated=更正信息 related=建立关联 \
    classified=定密 retention-extended=延长保存期限 copy-registered=登记副本 hold-placed=保全 \
    hold-release-requested=申请解除保全 hold-released=解除保全 grant-requested=申请调阅 \
    grant-approved=批准调阅 grant-denied=驳回调阅 grant-revoked=撤销调阅 copied=复制 taken-out=调取原件 \
    disposition-proposed=提议销毁 disposition-approved=批准销毁 disposition-cancelled=取消销毁 \
    disposition-executed=执行销毁 link-created=创建链接 link-revoked=撤销链接 \
    legal-review-recorded=法制审核 sample-ordered=发起抽查 sample-drawn=抽取样本 reviewed=评查 \
    change-proposed=提出变更 change-approved=批准变更 change-rejected=驳回变更 \
    read-back=回读校验 finding-opened=提出问题 finding-answered=答复问题 finding-escalated=问题上报 finding-closed=问题办结 \
    kind=类别 captured-at=记录开始时间 captured-until=记录结束时间 recorder=记录仪 officers=执法人员 case=案件 \
    stage=环节 location=地点 note=说明 file-name=文件名 media-type=媒体类型 recording=录制编号 sequence=分段序号 \
    notice-at-ms=告知时刻 device-ahead-ms=设备时钟偏差 station-at=采集站时间 classification=密级 source=来源 \
    document=文书 signed-by=签名人 landmark=现场标志 recipient=收件人 consent=事先同意 screenshot=截图 \
    routine=日常监管 recorder-signature=记录仪签名 records-exported=生成案件证据清单 \
    withheld=未予提供 reassigned=已改归他案 destroyed=已销毁 initiation=启动受理 investigation=调查取证 \
    review=审查决定 service=送达执行 archiving=归档 \
    gap=中断 overlap=重叠 repeated-number=编号重复 missing-number=编号缺失 \
    clock-jump=时钟跳变 out-of-order=顺序错乱 late-upload=逾期上传 clock-offset=时钟偏差 \
    no-capture-time=无拍摄时间 no-number=无编号 no-notice=未标记告知时间 equal-content=内容雷同 \
    two-places=同时出现在两地 media-mismatch=文件与描述不符 damaged-media=文件损坏 missing-start=缺少开头 \
    missing-end=缺少结尾 no-recording=非音像内容 invalid-signature=签名无效 missing-signature=缺少签名 \
    failed-read-back=回读失败 hold-declined=决定不予保全 match-dismissed=匹配存疑，保持现状 \
    properties-read=重新读取文件属性 hold-reviewed=复核保全 dispatch-rule-withdrawn=撤回派警归案规则 \
    attribution-requested=申请认定归属 attribution-rejected=驳回归属申请 attribution-confirmed=确认归属 \
    attribution-corrected=更正归属 \
    arrival-recorded=登记收到时间 notes-chosen=选定随附备注 declassification-requested=申请降低密级";

/// Returns a name in both languages.
pub(super) fn label(name: &str) -> String {
    let chinese = CHINESE.split(' ').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
    format!("{} {}", chinese.unwrap_or_default(), name.replace('-', " "))
}

/// Returns the record and the parameters of an entry in one line.
pub fn details(entry @ Entry { leaf, private }: &Entry) -> String {
    let record = leaf.record.iter().chain(private.iter().flat_map(|it| &it.record)).cloned();
    let values = private.iter().flat_map(|it| &it.parameters);
    // The items of an inventory are shown once, with the case.
    let is_item = |name: &str| {
        leaf.action == action::RECORDS_EXPORTED && matches!(name, "evidence" | "missing")
    };
    let values = values.filter(|(name, _)| !is_item(name));
    // A correction shows its new descriptor. That of the upload is shown with the item.
    let is_correction = names::event(entry) == "evidence-updated";
    let values =
        values.chain(private.iter().filter(|_| is_correction).flat_map(|it| &it.descriptor));
    Vec::from_iter(record.chain(values.map(|(name, value)| format!("{name} {value}")))).join(", ")
}

struct Row {
    index: u64,
    time: String,
    action: String,
    actor: Option<String>,
    details: String,
    is_note: bool,
}

pub(super) struct Histories {
    /// The first entries of each history.
    rows: BTreeMap<String, Vec<Row>>,
    /// Index and time of the newest entry, which is the last copy.
    newest: (u64, String),
    doubtful: DoubtfulTimes,
    has_doubtful: bool,
}

impl Histories {
    pub(super) fn new(doubtful: DoubtfulTimes) -> Self {
        Self { rows: BTreeMap::new(), newest: (0, String::new()), doubtful, has_doubtful: false }
    }

    fn shown_time(&self, index: u64, time_ms: i64, private: Option<&Private>) -> String {
        let corrected = private.and_then(Private::corrected_time);
        let time = corrected.map_or_else(|| format_time(time_ms), str::to_owned);
        if self.doubtful.contains(LogIndex(index)) { time + " (存疑 doubtful)" } else { time }
    }

    pub(super) fn add(&mut self, id: &str, entry: &Entry) {
        let leaf = &entry.leaf;
        let time = self.shown_time(leaf.index, leaf.time_ms, entry.private.as_ref());
        self.has_doubtful |= self.doubtful.contains(LogIndex(leaf.index));
        if self.newest.0 < leaf.index {
            self.newest = (leaf.index, time.clone());
        }
        let rows = self.rows.entry(id.to_owned()).or_default();
        if rows.len() == ROWS_MAX {
            return;
        }
        rows.push(Row {
            index: leaf.index,
            time,
            action: label(&names::event(entry)),
            actor: entry.private.as_ref().map(|it| it.actor.clone()),
            details: printable::lines(&details(entry)),
            is_note: leaf.action == action::NOTED,
        });
    }

    /// Shows the text of each note that the verified package has.
    pub(super) fn read_notes(&mut self, files: &dyn Files) {
        for (id, rows) in &mut self.rows {
            for row in rows.iter_mut().filter(|row| row.is_note) {
                let file = files.open(&format!("data/{id}/notes/{}.txt", row.index));
                if let Ok(text) = file.and_then(io::read_to_string) {
                    row.details = printable::lines(&text);
                }
            }
        }
    }
}

struct Sheet<'a> {
    id: &'a str,
    size: String,
    sha256: String,
    blake3: String,
    sealed_at: String,
    seal_index: u64,
    time_stamp: Option<String>,
    uploaded_by: &'a str,
    described: Vec<(String, String)>,
    cautions: Vec<(&'static str, String)>,
    entries: u64,
    has_withheld: bool,
    rows: &'a [Row],
}

impl<'a> Sheet<'a> {
    fn new(item: &'a Item, histories: &'a Histories) -> Self {
        let private = item.private.as_ref().expect("a package has the private part of the seal");
        let is_signature = |(name, _): &&(String, String)| name == "recorder-signature";
        let described = private.descriptor.iter().filter(|it| !is_signature(it));
        let described = described.chain(private.parameters.iter().filter(is_signature));
        Self {
            id: &item.evidence_id,
            size: grouped(item.size),
            sha256: HEXLOWER.encode(&item.content.sha256),
            blake3: HEXLOWER.encode(&item.content.blake3),
            sealed_at: histories.shown_time(item.seal_index, item.sealed_at_ms, Some(private)),
            seal_index: item.seal_index,
            time_stamp: item.time_stamp.map(|it| format_time(it.time_ms)),
            uploaded_by: &private.actor,
            described: described
                .map(|(name, value)| (label(name), printable::lines(value)))
                .collect(),
            cautions: cautions(item),
            entries: item.history.map_or(0, |it| it.entries),
            has_withheld: item.history.is_some_and(|it| it.withheld > 0),
            rows: &histories.rows[&item.evidence_id],
        }
    }
}

/// Returns the cautions of an item in Chinese and in English.
fn cautions(item: &Item) -> Vec<(&'static str, String)> {
    let in_chinese = |caution| match caution {
        Caution::RecorderSignature(_) => "记录仪未对该文件作出有效签名。",
        Caution::Changed(_) => "所列信息为上传时的信息，其后有更正、改案或定密，见保管记录。",
        Caution::Recovered => {
            "该证据系系统恢复后找回，此前的记录已丢失；上传人及所列信息仅为网关所述。"
        }
        Caution::ReadBackFailed => "回读校验未通过：有网关报告所存内容与封存内容不符，见保管记录。",
        Caution::Clip(_) => "本证据包仅含该记录的片段；所列字节数与哈希值属于完整记录。",
    };
    item.cautions().into_iter().map(|it| (in_chinese(it), it.to_string())).collect()
}

struct Summary<'a> {
    report: &'a Report,
    exported_at: &'a str,
    has_doubtful: bool,
    exported_by: &'a str,
    keys_sha256: String,
    root: String,
    case: Option<CaseSheet<'a>>,
    sheets: Vec<Sheet<'a>>,
}

#[derive(Template)]
#[template(path = "cover.html")]
struct Cover<'a> {
    package: &'a Summary<'a>,
}

#[derive(Template)]
#[template(path = "certification.html")]
struct Certification<'a> {
    package: &'a Summary<'a>,
}

/// Returns names and contents of the files. `payload` is the bytes and the number of the others.
pub(super) fn files(
    Verified { report, case, redacted_copy, .. }: &Verified,
    histories: &Histories,
    status: &CaseStatus,
    (bytes, count): (u64, u64),
) -> [(&'static str, String); 4] {
    if let Some(copy) = redacted_copy {
        return redacted_cover::files(report, copy, &histories.doubtful, (bytes, count));
    }
    let (last_index, exported_at) = &histories.newest;
    let copy = histories.rows.values().flatten().find(|row| row.index == *last_index);
    let ids = Vec::from_iter(report.items.iter().map(|it| it.evidence_id.as_str()));
    let package = &Summary {
        case: case.as_ref().map(|it| CaseSheet::new(it, status, &ids)),
        report,
        exported_at,
        has_doubtful: histories.has_doubtful,
        exported_by: copy.and_then(|row| row.actor.as_deref()).unwrap_or_default(),
        keys_sha256: HEXLOWER.encode(&report.trust.keys.hash()),
        root: HEXLOWER.encode(&report.checkpoint.root),
        sheets: report.items.iter().map(|item| Sheet::new(item, histories)).collect(),
    };
    let info = format!(
        "Bag-Software-Agent: custos {}\nBagging-Date: {:.10}\nExternal-Description: Evidence of \
         the custody log {}\nPayload-Oxum: {bytes}.{count}\n",
        env!("CARGO_PKG_VERSION"),
        package.exported_at,
        report.checkpoint.origin
    );
    let instructions = concat!(
        include_str!("../../templates/README.txt"),
        include_str!("../../templates/verifying.txt")
    );
    let [readme, bag_info, certification, cover] = bag::FOR_PEOPLE;
    [
        (readme, instructions.to_owned()),
        (bag_info, info),
        (certification, Certification { package }.render().expect("a string grows")),
        (cover, Cover { package }.render().expect("a string grows")),
    ]
}
