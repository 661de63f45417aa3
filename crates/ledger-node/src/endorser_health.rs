//! Decides which failures of witnesses and the time-stamp authority are alarms (rule R23).

use std::{collections::HashMap, fmt::Display};

use custos_core::{health::AlarmKind, text::printable};
use custos_ledger::alarms::{EndorserFault, EndorserFaults, FAULT_TEXT_BYTES_MAX};

/// An outsider counts as silent when it has failed in so many consecutive rounds.
const FAILURES_BEFORE_ALARM: u32 = 3;

/// What one outsider has answered in a round.
pub(crate) struct Answer {
    name: String,
    failure: Option<(AlarmKind, String)>,
}

impl Answer {
    /// Every role may read an alarm, so it has only the host of `url`. The path can have a secret.
    pub(crate) fn new(title: &str, url: &str, failure: Option<(AlarmKind, impl Display)>) -> Self {
        let host = url.split('/').nth(2).unwrap_or_default();
        let failure = failure.map(|(kind, it)| (kind, line(&it.to_string().replace(url, host))));
        Self { name: line(&format!("{title} at {host}")), failure }
    }

    pub(crate) fn is_failure(&self) -> bool {
        self.failure.is_some()
    }
}

fn line(text: &str) -> String {
    let mut line = printable::line(text).replace(char::is_control, " ");
    line.truncate(line.floor_char_boundary(FAULT_TEXT_BYTES_MAX));
    line
}

/// The consecutive failures of each outsider while this member is the leader.
#[derive(Default)]
pub(crate) struct Failures(HashMap<String, u32>);

impl Failures {
    /// Returns the faults after a round, given the answers of all outsiders. Only a success ends a
    /// `known` fault, so a split does not turn into mere silence.
    pub(crate) fn judge(&mut self, known: &EndorserFaults, answers: Vec<Answer>) -> EndorserFaults {
        let (before, mut faults) = (std::mem::take(&mut self.0), Vec::new());
        for Answer { name, failure } in answers {
            let Some((kind, error)) = failure else { continue };
            let count = before.get(&name).map_or(1, |it| it.saturating_add(1));
            self.0.insert(name.clone(), count);
            let is_split = kind == AlarmKind::WitnessSplit;
            match known.faults.iter().find(|it| it.name == name) {
                Some(known) if known.kind == kind || !is_split => faults.push(known.clone()),
                _ if is_split || count >= FAILURES_BEFORE_ALARM => {
                    faults.push(EndorserFault { kind, name, error });
                }
                _ => {}
            }
        }
        EndorserFaults { faults }
    }
}

#[cfg(test)]
mod tests {
    use AlarmKind::{WitnessSilent, WitnessSplit};

    use super::*;

    const URL: &str = "https://witness.example/secret";

    #[test]
    fn r23_a_split_is_an_alarm_at_once_and_silence_in_the_third_round() {
        let (silent, split) = (Some(&WitnessSilent), Some(&WitnessSplit));
        let answers = [silent, silent, None, silent, silent, silent, split, silent, None, split];
        let alarms = [None, None, None, None, None, silent, split, split, None, split];
        let (mut failures, mut known) = (Failures::default(), EndorserFaults::default());
        for (round, (answer, alarm)) in answers.into_iter().zip(alarms).enumerate() {
            known =
                failures.judge(&known, vec![Answer::new("w", URL, answer.cloned().zip(Some(URL)))]);
            assert_eq!(known.faults.first().map(|it| &it.kind), alarm, "round {round}");
        }
        assert!(!format!("{known:?}").contains("secret"), "{known:?}");
        let answer = Answer::new("w", URL, silent.cloned().zip(Some("refused")));
        assert_eq!(Failures::default().judge(&known, vec![answer]), known, "with a new leader");
        assert_eq!(failures.judge(&known, Vec::new()).faults, [], "without the witness");
    }
}
