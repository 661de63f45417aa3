//! The files for people in the package of a redacted copy. They are made of verified data only, so they
//! cannot say more about the original than the proof does.

use askama::Template;
use custos_core::{LogIndex, records::DoubtfulTimes, text::grouped};
use custos_verify::{
    bag,
    redacted::{Event, RedactedCopy},
    report::Report,
    text::format_time,
};
use data_encoding::HEXLOWER;

use crate::printable;

struct Summary<'a> {
    report: &'a Report,
    path: &'a str,
    has_doubtful: bool,
    /// Names and values.
    facts: Vec<(&'static str, String)>,
    /// The part of the original that the copy has.
    part: String,
    /// What, when and why, for each mask.
    withheld: Vec<[String; 3]>,
}

#[derive(Template)]
#[template(path = "redacted/cover.html")]
struct Cover<'a> {
    package: &'a Summary<'a>,
}

#[derive(Template)]
#[template(path = "redacted/certification.html")]
struct Certification<'a> {
    package: &'a Summary<'a>,
}

fn in_both([english, chinese]: [impl AsRef<str>; 2]) -> String {
    format!("{}\n{}", chinese.as_ref(), english.as_ref())
}

fn facts(
    report: &Report,
    copy: &RedactedCopy,
    doubtful: &DoubtfulTimes,
) -> Vec<(&'static str, String)> {
    let time = |Event { index, time, .. }: &Event| {
        let mark = if doubtful.contains(LogIndex(*index)) { " (存疑 doubtful)" } else { "" };
        format!("{time}{mark} (#{index})")
    };
    let or_none = |it: Option<String>| it.unwrap_or_else(|| "无 none".to_owned());
    let stamp = |it: &Event| or_none(it.time_stamp.map(|it| format_time(it.time_ms)));
    let facts = [
        ("脱敏编号 Redaction", copy.redaction.clone()),
        ("接收人 Recipient", or_none(copy.recipient.clone())),
        ("画面标注 Text in the picture", or_none(copy.masks.label.clone())),
        ("脱敏人 Redacted by", copy.editors.join(", ")),
        ("复核放行人 Released by", copy.released_by.clone()),
        ("放行时间 Released at (UTC)", time(&copy.release)),
        ("放行时间戳 Time-stamp of the release", stamp(&copy.release)),
        ("软件 Software", copy.software.clone()),
        ("副本字节数 Bytes of the copy", grouped(copy.hashes.size)),
        ("副本 Copy, SHA-256", HEXLOWER.encode(&copy.hashes.sha256)),
        ("原件编号 ID of the original", copy.original_id.clone()),
        ("原件 Original, SHA-256", HEXLOWER.encode(&copy.original.sha256)),
        ("原件封存时间 Sealed at (UTC)", time(&copy.seal)),
        ("封存时间戳 Time-stamp of the seal", stamp(&copy.seal)),
        ("保管记录 Custody log", report.checkpoint.origin.clone()),
        ("公钥文件 Key file, SHA-256", HEXLOWER.encode(&report.trust.keys.hash())),
    ];
    facts.map(|(name, value)| (name, printable::lines(&value))).into()
}

/// Returns names and contents of the files, given the bytes and the number of the others.
pub(super) fn files(
    report: &Report,
    copy: &RedactedCopy,
    doubtful: &DoubtfulTimes,
    (bytes, count): (u64, u64),
) -> [(&'static str, String); 4] {
    let masks = copy.masks.withheld.iter();
    let rows = masks.map(|it| [in_both(it.what()), in_both(it.time.title()), in_both(it.why())]);
    let entries = [copy.seal.index, copy.release.index];
    let package = &Summary {
        report,
        path: &copy.path,
        has_doubtful: entries.into_iter().any(|it| doubtful.contains(LogIndex(it))),
        facts: facts(report, copy, doubtful),
        part: in_both(copy.masks.part.title()),
        withheld: rows.collect(),
    };
    let info = format!(
        "Bag-Software-Agent: custos {}\nExternal-Description: A redacted copy, released in the \
         custody log {}\nPayload-Oxum: {bytes}.{count}\n",
        env!("CARGO_PKG_VERSION"),
        report.checkpoint.origin
    );
    let instructions = concat!(
        include_str!("../../templates/redacted/README.txt"),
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
