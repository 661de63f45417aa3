//! Finds the announcement that recording has begun (rule R8). The result is only a proposal, because
//! a transcript does not say who speaks.

use crate::{
    Transcript,
    phrases::occurrences,
    tokens::{Spoken, tokens},
};

/// An announcement has a phrase of each side of one pair. The Chinese ones include characters of the
/// same sound, which models write in place of the right ones.
const ANNOUNCEMENTS: [(&str, &str); 4] = [
    (
        "录音|录像|录相|录象|录影|摄像|摄录|路音|路像|记录仪|纪录仪|音像记录|视频记录|音频记录",
        "全程|全城|全过程|执法过程|开启|开始|已打开|已经打开|正在|同步|进行|告知|将被|使用",
    ),
    ("全程记录|全过程记录|全程纪录", "执法|检查|调查|询问"),
    (
        "record|filming",
        "being recorded|being filmed|being video|being audio|will be recorded|is recording|am recording|\
         I'm recording|are recording|we're recording|now recording|has begun|has started|inform you",
    ),
    (
        "body camera|body cam|bodycam|body-worn|my camera",
        "is on|is now on|switched on|turned on|running|activated",
    ),
];
/// A denial, a question, or the end of a recording.
const OTHER_MEANINGS: &str = "没有开|没开|没有录|没录|未开|不要录|不许录|不准录|别录|停止录|关闭|结束|凭什么|\
    为什么|是不是|录像吗|录音吗|not being|not be recorded|not recording|isn't|aren't|stop recording|\
    why|am I|are you|is this|camera off";
/// Two lines can be one sentence if the pause between them is shorter.
const PAUSE_MS_MAX: u64 = 2000;

impl Transcript {
    /// Returns the index of the first line that seems to announce the recording.
    #[must_use]
    pub fn notice(&self) -> Option<usize> {
        let parse = |list: &str| Vec::from_iter(list.split('|').map(tokens));
        let pairs = ANNOUNCEMENTS.map(|(subjects, cues)| (parse(subjects), parse(cues)));
        let other_meanings = parse(OTHER_MEANINGS);
        let spoken = self.spoken();
        let start = |line| spoken.partition_point(|it| it.line < line);
        let announces = |first: usize, last: usize| {
            let said = &spoken[start(first)..start(last + 1)];
            pairs.iter().any(|(subjects, cues)| has_any(said, subjects) && has_any(said, cues))
                && !has_any(said, &other_meanings)
        };
        (0..self.lines.len()).find_map(|line| {
            let joins = |earlier: &usize| {
                let pause = self.lines[line].start_ms.saturating_sub(self.lines[*earlier].end_ms);
                pause < PAUSE_MS_MAX && announces(*earlier, line)
            };
            announces(line, line).then_some(line).or_else(|| line.checked_sub(1).filter(joins))
        })
    }
}

fn has_any(spoken: &[Spoken], phrases: &[Vec<String>]) -> bool {
    phrases.iter().any(|it| occurrences(spoken, it).next().is_some())
}
