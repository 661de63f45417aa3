use custos_core::{Timestamp, media::Position};
use custos_wire::{
    ProtoField,
    v1::{CorrectTranscriptRequest, GetTranscriptRequest, LineCorrection, Transcript},
};
use serde::Serialize;

use super::Session;
use crate::{
    args::TranscriptCommand,
    error::Result,
    table::{OrDash, left, right},
};

#[derive(Serialize)]
struct LineObject {
    line: u32,
    start_ms: u64,
    end_ms: u64,
    text: String,
    proposed_notice: bool,
    machine_text: Option<String>,
    corrected_by: Option<String>,
    corrected_at: Option<Timestamp>,
}

pub(super) async fn run(session: &Session<'_>, command: TranscriptCommand) -> Result<()> {
    match command {
        TranscriptCommand::Show { evidence_id, grant } => {
            let request = GetTranscriptRequest { evidence: evidence_id.to_string(), grant };
            let transcript = session.client.call(request).await?.transcript.unwrap_or_default();
            let notice = transcript.proposed_notice_at_ms;
            print(session, lines(transcript).collect())?;
            session.note("derived by a machine, and can be wrong; only the recording is evidence");
            if let Some(ms) = notice {
                session.note(&format!(
                    "the recording seems to be announced at {}; after listening, mark it with \
                     `custos evidence update {evidence_id} --notice-at-ms {ms} --reason heard`",
                    second(ms)
                ));
            }
            Ok(())
        }
        TranscriptCommand::Correct { evidence_id, line, text } => {
            let corrections = vec![LineCorrection { line, text }];
            let request =
                CorrectTranscriptRequest { evidence: evidence_id.to_string(), corrections };
            let transcript = session.client.call(request).await?.transcript.unwrap_or_default();
            print(session, lines(transcript).filter(|it| it.line == line).collect())
        }
    }
}

/// Returns a position without its fraction of a second.
pub(super) fn second(ms: u64) -> Position {
    Position(ms - ms % 1000)
}

fn lines(transcript: Transcript) -> impl Iterator<Item = LineObject> {
    let notice = transcript.proposed_notice_at_ms;
    transcript.lines.into_iter().zip(1..).map(move |(it, line)| LineObject {
        line,
        start_ms: it.start_ms,
        end_ms: it.end_ms,
        text: it.text,
        proposed_notice: notice == Some(it.start_ms),
        machine_text: it.machine_text,
        corrected_by: it.corrected_by,
        corrected_at: it.corrected_at.and_then(|it| Timestamp::from_proto(it).ok()),
    })
}

fn print(session: &Session<'_>, lines: Vec<LineObject>) -> Result<()> {
    let has_corrections = lines.iter().any(|it| it.corrected_by.is_some());
    let row = |it: &LineObject| {
        let mut row =
            vec![right("LINE", it.line), right("AT", second(it.start_ms)), left("TEXT", &it.text)];
        if has_corrections {
            row.push(left("CORRECTED BY", it.corrected_by.or_dash()));
            row.push(left("THE MACHINE HEARD", it.machine_text.or_dash()));
        }
        row
    };
    session.console.list(&lines, lines.iter().map(row).collect(), "no speech was detected")
}
