//! What an audit has checked, and what it has not.

use custos_core::{EvidenceId, text::grouped};
use custos_gateway_client::audit::{Check, Cosigned, Destruction};
use custos_verify::note::Checkpoint;
use serde_json::{Value, json};

use crate::{error::Result, output::Console, printable, table};

/// Most destructions and unreadable items that are listed without `--all`.
const LISTED_MAX: usize = 20;

pub(super) struct Summary {
    pub(super) checkpoint: Checkpoint,
    pub(super) counts: Vec<(&'static str, u64)>,
    pub(super) destructions: Vec<Destruction>,
    pub(super) witnesses: Vec<Cosigned>,
    /// The items that the store refuses to show. `None` if it was not asked.
    pub(super) refused: Option<Vec<EvidenceId>>,
}

/// Returns the name of a result, and its reason.
fn parts(check: &Check) -> (&'static str, Option<&str>) {
    match check {
        Check::Passed => ("passed", None),
        Check::Broken(reason) => ("broken", Some(reason)),
        Check::Unchecked(reason) => ("unchecked", Some(reason)),
        _ => ("unchecked", None),
    }
}

fn reason_of<'a>(destruction: &'a Destruction, result: &str) -> Option<&'a str> {
    destruction.checks().map(parts).into_iter().find(|it| it.0 == result)?.1
}

impl Summary {
    /// Describes the first destruction that has broken a rule.
    pub(super) fn fault(&self) -> Option<String> {
        self.destructions.iter().find_map(|it| {
            let reason = printable::line(reason_of(it, "broken")?);
            Some(format!(
                "entry {} authorizes the destruction of {}, but {reason}",
                it.index, it.evidence
            ))
        })
    }

    /// Counts the refused items, and the destructions with a check that was not possible.
    pub(super) fn unchecked(&self) -> usize {
        let open = self.destructions.iter().filter(|it| reason_of(it, "unchecked").is_some());
        open.count() + self.refused.as_ref().map_or(0, Vec::len)
    }

    fn result(&self) -> String {
        let kept = "the log is signed and consistent, and breaks no checked rule";
        match (self.fault(), self.unchecked()) {
            (Some(_), _) => "a destruction has BROKEN a rule".to_owned(),
            (None, 0) => kept.to_owned(),
            (None, count) => format!("{kept}; UNCHECKED items: {}", grouped(count as u64)),
        }
    }

    fn witness_lines(&self) -> String {
        let line = |Cosigned { witness, checkpoint, .. }: &Cosigned| {
            let [seen, all] = [checkpoint.size, self.checkpoint.size].map(grouped);
            format!("{witness} confirms the first {seen} of {all} entries")
        };
        match &self.witnesses[..] {
            [] => "not checked; use --witness".to_owned(),
            all => table::joined(all.iter().map(line), "\n"),
        }
    }

    /// With `lists_all`, it also lists the destructions that have passed.
    pub(super) fn print(&self, console: &Console, lists_all: bool) -> Result<()> {
        let mut object = json!({ "origin": self.checkpoint.origin, "unchecked": self.unchecked() });
        let mut fields = vec![("log", self.checkpoint.origin.clone())];
        let names: Vec<_> = self.counts.iter().map(|(name, _)| name.replace('_', " ")).collect();
        for ((name, count), shown) in self.counts.iter().zip(&names) {
            object[name] = (*count).into();
            fields.push((shown, grouped(*count)));
        }
        for (at, name) in Destruction::NAMES.into_iter().enumerate() {
            let counts = ["passed", "unchecked", "broken"].map(|result| {
                let found =
                    self.destructions.iter().filter(|it| parts(it.checks()[at]).0 == result);
                let count = found.count() as u64;
                object[name][result] = count.into();
                format!("{} {result}", grouped(count))
            });
            if !self.destructions.is_empty() {
                fields.push((name, format!("destructions: {}", counts.join(", "))));
            }
        }
        let witness = |it: &Cosigned| json!({ "name": it.witness, "entries": it.checkpoint.size });
        object["witnesses"] = self.witnesses.iter().map(witness).collect();
        fields.push(("witnesses", self.witness_lines()));
        if self.refused.is_none() {
            fields.push(("store", "not checked; use --sample as an auditor".to_owned()));
        }
        fields.push(("result", self.result()));
        let mut lines = table::fields(&fields);
        self.list(lists_all, &mut object, &mut lines);
        console.print(&object, lines)
    }

    fn list(&self, lists_all: bool, object: &mut Value, lines: &mut Vec<String>) {
        let limit = if lists_all { usize::MAX } else { LISTED_MAX };
        let mut selected =
            Vec::from_iter(self.destructions.iter().filter(|it| lists_all || !it.has_passed()));
        selected.sort_by_key(|it| reason_of(it, "broken").is_none());
        let mut objects = Vec::new();
        for it @ Destruction { evidence, disposition, index, .. } in selected.iter().take(limit) {
            let mut one =
                json!({ "evidence_id": evidence, "disposition": disposition, "index": index });
            lines.extend([
                String::new(),
                format!("destruction of {evidence} by {disposition}, entry {index}"),
            ]);
            for (name, (result, reason)) in
                Destruction::NAMES.into_iter().zip(it.checks().map(parts))
            {
                one[name] = json!({ "result": result, "reason": reason });
                let reason = reason.map(|it| format!(": {}", printable::line(it)));
                lines.push(format!("  {name:<9}  {result}{}", reason.unwrap_or_default()));
            }
            objects.push(one);
        }
        object["destructions"] = objects.into();
        let refused = self.refused.as_deref().unwrap_or_default();
        object["refused"] = json!(refused[..refused.len().min(limit)]);
        if !refused.is_empty() {
            lines.extend(
                ["", "unchecked, because the store refuses to show them"].map(str::to_owned),
            );
            lines.extend(refused.iter().take(limit).map(|id| format!("  {id}")));
        }
        if selected.len().max(refused.len()) > limit {
            lines.extend(["", "There are more; list them with --all."].map(str::to_owned));
        }
    }
}
