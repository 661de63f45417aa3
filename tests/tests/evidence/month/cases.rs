//! Cases from their opening to their archiving, with holds and applications.

use std::fs;

use custos_core::Timestamp;
use custos_tests::{Content, number, put_args, text};

use self::Fault::*;
use super::{Month, run};
use crate::case_files::wav;

const HOUR: i64 = 3600;

#[derive(Clone, Copy, PartialEq)]
enum Fault {
    EmptyRecording,
    DocumentAsRecording,
    Gap,
    MissingStart,
    MissingEnd,
    /// The recording has neither a marked notice nor a note.
    Unexplained,
    LatePhoto,
    PhotoWithWrongClock,
    PhotoWithoutPlace,
    LateDocument,
    DocumentFromTheFuture,
    DocumentWithoutTime,
    DocumentWithoutOfficers,
    SecondDecision,
}

/// The faults of one group concern the same file, so they are in different cases.
const GROUPS: [&[Fault]; 4] = [
    &[EmptyRecording, DocumentAsRecording, Gap, MissingStart, MissingEnd, Unexplained],
    &[LatePhoto, PhotoWithWrongClock, PhotoWithoutPlace],
    &[LateDocument, DocumentFromTheFuture, DocumentWithoutTime, DocumentWithoutOfficers],
    &[SecondDecision],
];

pub(super) struct Plan {
    /// Of each case that is still to come.
    faults: Vec<[Option<Fault>; 4]>,
    hold: String,
}

impl Plan {
    pub(super) fn draw(month: &mut Month, cases: usize) -> Self {
        let mut faults = vec![[None; 4]; cases];
        for (at, group) in GROUPS.into_iter().enumerate() {
            for (case, fault) in month.random.distinct(group.len(), cases).into_iter().zip(group) {
                faults[case][at] = month.has_faults.then_some(*fault);
            }
        }
        let hold = run(
            &month.agency.custodian,
            "hold place --reason emergency --location Harbour --review-at 20d",
        );
        Self { faults, hold: text(&hold, "id").to_owned() }
    }

    pub(super) fn work_on_case(&mut self, month: &mut Month) {
        let (id, seed) = (format!("C-{}", self.faults.len()), month.random.next_u64());
        let faults = self.faults.pop().expect("a planned case");
        let [of_recording, of_photo, of_document, of_decision] = faults;
        month.agency.create_case(&id);
        let mut case = Case { month, id, seed };
        case.accept(of_document);
        case.record(of_recording);
        case.photograph(of_photo);
        case.decide(of_decision);
        if faults == [None; 4] {
            case.archive();
        }
    }

    pub(super) fn end(self, month: &mut Month) {
        let custodian = &month.agency.custodian.clone();
        let grant = run(
            custodian,
            "grant apply --scope view --case C-1 --purpose hearing --for Wei --relationship party",
        );
        let grant = text(&grant, "id");
        let arrival = month.before(if month.has_faults { 21 } else { 2 } * 24 * HOUR);
        run(custodian, &format!("grant arrived {grant} --at {arrival}"));
        if month.has_faults {
            month.expect("grants-pending", grant, "overdue");
            month.expect("holds-to-review", &self.hold, "overdue");
        } else {
            run(&month.agency.head, &format!("grant approve {grant} --reason entitled"));
            run(custodian, &format!("hold review {} --reason ongoing", self.hold));
        }
        let figures = run(custodian, "stats --period 2000..2999 --recorder BWC-1");
        assert_eq!(number(&figures["figures"], "missing-notes"), u64::from(month.has_faults));
    }
}

impl Month {
    /// Returns the time so many seconds before this day's work.
    pub(super) fn before(&self, seconds: i64) -> Timestamp {
        Timestamp::from_millis(self.today.as_millis() - seconds * 1000)
    }

    /// Uploads as the station, and returns the ID.
    pub(super) fn put(&self, content: &[u8], options: &str) -> String {
        let file = self.scratch.path().join("upload");
        fs::write(&file, content).expect("written");
        let options = Vec::from_iter(options.split_whitespace().chain(["--again"]));
        self.station.run(put_args(&file, &options)).receipt().evidence_id
    }
}

struct Case<'a> {
    month: &'a mut Month,
    id: String,
    seed: u64,
}

impl Case<'_> {
    fn put(&self, stage: &str, content: &[u8], options: &str) -> String {
        self.month.put(content, &format!("--case {} --stage {stage} {options}", self.id))
    }

    fn made(&self, seconds_ago: i64) -> String {
        format!("--officer 110421 --captured-at {}", self.month.before(seconds_ago))
    }

    fn document(&self, stage: &str, name: &str, content: &str) {
        let options =
            format!("--kind document --document {name} --signed-by Wei {}", self.made(HOUR));
        self.put(stage, content.as_bytes(), &options);
    }

    fn command(&self, verb: &str, options: &str) {
        run(&self.month.agency.custodian, &format!("case {verb} {} {options}", self.id));
    }

    fn accept(&mut self, fault: Option<Fault>) {
        let (options, raised) = match fault {
            Some(LateDocument) => (self.made(25 * HOUR), Some(("findings", "late-upload"))),
            Some(DocumentFromTheFuture) => {
                (self.made(-5 * HOUR), Some(("findings", "clock-offset")))
            }
            Some(DocumentWithoutTime) => {
                ("--officer 110421".to_owned(), Some(("undescribed", "no-capture-time")))
            }
            Some(DocumentWithoutOfficers) => (
                format!("--captured-at {}", self.month.today),
                Some(("undescribed", "no-officers")),
            ),
            _ => (self.made(HOUR), None),
        };
        let id = self.put(
            "initiation",
            b"accepted",
            &format!("--kind document --document acceptance-record {options}"),
        );
        raised.inspect(|(list, cause)| self.month.expect(list, &id, cause));
    }

    fn photograph(&mut self, fault: Option<Fault>) {
        let (hours, options, raised) = match fault {
            Some(LatePhoto) => (25, "--location Gate", Some(("findings", "late-upload"))),
            Some(PhotoWithWrongClock) => {
                (1, "--location Gate --device-ahead-ms 3600000", Some(("findings", "clock-offset")))
            }
            Some(PhotoWithoutPlace) => (1, "", Some(("undescribed", "no-location"))),
            _ => (1, "--position 31.2304,121.4737 --present Chen", None),
        };
        let content = Content { seed: self.seed, size: 500 }.bytes(0..500);
        let id = self.put(
            "investigation",
            &content,
            &format!("--kind photo {} {options}", self.made(hours * HOUR)),
        );
        raised.inspect(|(list, cause)| self.month.expect(list, &id, cause));
    }

    fn record(&mut self, fault: Option<Fault>) {
        let last = 2 + self.seed % 2;
        let numbers = match fault {
            Some(EmptyRecording | DocumentAsRecording) => 1..=1,
            Some(MissingStart) => 2..=last,
            Some(MissingEnd) => 1..=last - 1,
            _ => 1..=last,
        };
        let put = |number: u64| {
            let content = match fault {
                Some(EmptyRecording) => Vec::new(),
                Some(DocumentAsRecording) => b"%PDF-1.7\n%\xe2\xe3\n".to_vec(),
                _ => wav(self.seed ^ number),
            };
            let pause = if fault == Some(Gap) && number == last { 90 } else { 0 };
            let note = if fault == Some(Unexplained) && number == 1 { "" } else { "--note stall" };
            let options = format!(
                "--kind audio --recorder BWC-1 --location Gate --recording R-{} --sequence {number} \
                 --first-sequence 1 --last-sequence {last} {note} {}",
                self.id,
                self.made(HOUR - number.cast_signed() - pause),
            );
            self.put("investigation", &content, &options)
        };
        let ids: Vec<_> = numbers.map(put).collect();
        let (opening, closing) = (&ids[0], &ids[ids.len() - 1]);
        if fault == Some(Unexplained) {
            return self.month.expect("findings", opening, "no-notice");
        }
        run(
            &self.month.agency.officer,
            &format!("evidence update {closing} --notice-at-ms 200 --reason heard"),
        );
        let (segment, cause, rule) = match fault {
            Some(EmptyRecording | DocumentAsRecording) => (opening, "no-recording", "R9"),
            Some(MissingStart) => (opening, "missing-start", "R5"),
            Some(MissingEnd) => (closing, "missing-end", "R5"),
            Some(Gap) => (closing, "gap", "R5"),
            _ => return,
        };
        self.month.expect("findings", segment, cause);
        self.month.expect("incomplete-cases", &self.id, rule);
    }

    fn decide(&mut self, fault: Option<Fault>) {
        self.document("investigation", "on-site-record", "a stall");
        self.command("move", "--to review");
        run(
            &self.month.agency.auditor,
            &format!("case legal-review {} --opinion lawful --reason sound", self.id),
        );
        self.document("review", "decision", "a warning");
        self.command("move", "--to service");
        if fault == Some(SecondDecision) {
            self.document("review", "decision", "a fine");
            self.month.expect("incomplete-cases", &self.id, "R28");
        }
    }

    fn archive(&self) {
        self.document("service", "service-receipt", "served");
        self.command("close", "--reason paid");
        self.document("archiving", "file-index", "index");
        self.command("archive", "");
    }
}
