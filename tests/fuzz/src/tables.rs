//! Dispatch lists and the tables of old archives. The first line of an input has the options.

use custos_core::Timestamp;
use custos_exchange::{
    Times,
    archive::{self, FileNames, Mapping},
    dispatch,
};
use jiff::tz::TimeZone;

/// Returns the form of times, the other options, and the file. `|` separates the options.
fn split(input: &[u8]) -> Option<(Times, Vec<&str>, &[u8])> {
    let (options, file) = input.split_at(input.iter().position(|it| *it == b'\n')?);
    let mut options = str::from_utf8(options).ok()?.split('|');
    let format = options.next().filter(|it| !it.is_empty()).map(str::to_owned);
    let zone = TimeZone::posix("CST6CDT,M3.2.0,M11.1.0").expect("valid");
    Some((Times { zone, format }, options.collect(), &file[1..]))
}

pub(crate) fn dispatch_list(input: &[u8]) -> bool {
    let Some((times, _, file)) = split(input) else { return false };
    let Ok(list) = dispatch::read(file, None, &times) else { return false };
    let count = list.lines.len();
    let batches = dispatch::batches(list.lines.into_iter().map(|it| it.1).collect());
    assert_eq!(batches.iter().flatten().flatten().count(), count);
    count > 0 && list.faults.is_empty()
}

pub(crate) fn dispatch_list_seeds() -> Vec<Vec<u8>> {
    let seeds = [
        "\nofficer,from,until,case,reference\n7;8,2026-03-07 23:30,03:15,C-1,\"E 1\"\n",
        "\n日期\t警号\t出警时间\t结束时间\t案号\t阶段\n2026年4月17日\t7、8\t8:30\t24:00\tC-1\t调查取证\n",
        "%m/%d/%Y %I:%M %p\nbadge;start;end;case\n7;4/17/2026 11:30 PM;2026-04-18T06:15:00Z;C-1\n",
        "%s\nofficer,from,until,case\n7,1744878600,9:00,C-1\n",
    ];
    seeds.map(Vec::from).into()
}

pub(crate) fn archive_table(input: &[u8]) -> bool {
    let Some((times, columns, file)) = split(input) else { return false };
    let columns: Result<Vec<_>, String> = columns.into_iter().map(str::parse).collect();
    let Ok(mapping) = columns.and_then(|it| Mapping::new(&it)) else { return false };
    let now = Timestamp::from_millis(1_800_000_000_000);
    let Ok(table) = archive::read(file, None, &mapping, &times, now) else { return false };
    let names = FileNames::new("video", ["2019/1.mp4", "2020/1.mp4", "e7.mp4"].into_iter());
    let usable = table.entries.iter().filter(|it| it.faults.is_empty());
    usable.filter(|it| names.find(&it.file).len() == 1).count() > 0
}

pub(crate) fn archive_table_seeds() -> Vec<Vec<u8>> {
    let seeds = [
        "\n文件名,拍摄时间,结束时间,警号,重要,md5\n\
         D:\\Video\\2019\\1.MP4,2019/4/17 8:30,2019-04-18,7;8,是,900150983cd24fb0d6963f7d28e17f72\n",
        "%d.%m.%Y %H:%M|file={ID}.mp4|captured_at={Day} {Time}|location=\n\
         ID;Day;Time;duration_seconds;position;sequence\ne7;17.04.2019;08:30;0:05:12;31.2,121.4;3\n",
        "%s\npath,captured_at,duration_seconds,kind\ne7,1744878600,312.5,video\n",
    ];
    seeds.map(Vec::from).into()
}
