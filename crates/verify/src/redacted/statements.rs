//! What the user is told about a redacted copy.

use super::{Event, RedactedCopy};
use crate::{report::Stamp, text::format_time};

impl RedactedCopy {
    /// What a reader must not overlook.
    pub const CAUTION: &str = "This is a REDACTED COPY, not the original.";

    fn events(&self) -> [(&'static str, &Event); 2] {
        [("seal", &self.seal), ("release", &self.release)]
    }

    /// Returns what is proven about it.
    #[must_use]
    pub fn proven(&self) -> Vec<String> {
        let Self { seal, release, .. } = self;
        let mut lines = vec![
            format!(
                "The file and its masks are exactly those that were released in entry {}, which is \
                 dated {}.",
                release.index, release.time
            ),
            format!(
                "That entry names these people, this software, and the original that was sealed in \
                 entry {}, dated {}.",
                seal.index, seal.time
            ),
        ];
        for (name, event) in self.events() {
            if let Some(Stamp { time_ms, is_verified: true }) = event.time_stamp {
                let time = format_time(time_ms);
                lines.push(format!("A time-stamp authority confirms the {name} by {time}."));
            }
        }
        for (key, size) in &release.witnesses {
            let (name, last) = (&key.name, size - 1);
            lines.push(format!("Witness {name} has seen the same log up to entry {last}."));
        }
        lines
    }

    /// Returns what is not proven about it.
    #[must_use]
    pub fn not_proven(&self) -> Vec<String> {
        let comparison = "That it differs from the original only inside the masks. Whoever has the \
                          original can check that with `custos redaction compare`.";
        let times = self.events().into_iter().filter_map(|(name, event)| {
            let reason = match event.time_stamp {
                None => "it is only that of the ledger's own clock",
                Some(Stamp { is_verified: true, .. }) => return None,
                Some(_) => "there is a time-stamp, but no certificate of its authority was given",
            };
            Some(format!("The time of the {name}: {reason}."))
        });
        [comparison.to_owned()].into_iter().chain(times).collect()
    }
}
