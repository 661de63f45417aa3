//! A preview asks the ledger about a few lines at a time, and the ledger forgets them. So each
//! request repeats those earlier lines on which its own lines can depend.

use std::collections::{BTreeSet, HashMap};

use custos_core::{
    records::{Record, RecordsCommand},
    reference::fold,
};

use super::Planned;

/// What a line has in common with the lines that it depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Name {
    Id(String),
    Certificate(String),
}

/// The names that a line takes or gives up, and its parent.
pub(super) struct Names {
    own: Vec<Name>,
    parent: Option<Name>,
}

impl Names {
    pub(super) fn of(line: &Planned, existing: Option<&Record>) -> Self {
        let mut own = vec![Name::Id(fold(&line.id))];
        let certificate = |number: &String| Name::Certificate(fold(number));
        if let RecordsCommand::UpdatePerson(it) = &line.command {
            own.extend(it.person.certificate_no.iter().map(certificate));
        }
        if let Some(Record::Person(it)) = existing {
            own.extend(it.certificate_no.iter().map(certificate));
        }
        Self { own, parent: line.parent().map(|it| Name::Id(fold(it))) }
    }
}

/// The lines that the ledger would have accepted so far.
#[derive(Default)]
pub(super) struct Earlier {
    lines: Vec<(Names, Vec<RecordsCommand>)>,
    by_name: HashMap<Name, Vec<usize>>,
}

impl Earlier {
    pub(super) fn add(&mut self, names: Names, commands: Vec<RecordsCommand>) {
        for name in &names.own {
            self.by_name.entry(name.clone()).or_default().push(self.lines.len());
        }
        self.lines.push((names, commands));
    }

    /// Returns, in their order, the commands that these lines depend on, also indirectly.
    pub(super) fn needed_by<'a>(&'a self, mut pending: Vec<&'a Names>) -> Vec<RecordsCommand> {
        let mut needed = BTreeSet::new();
        while let Some(Names { own, parent }) = pending.pop() {
            let related = own.iter().chain(parent).filter_map(|it| self.by_name.get(it)).flatten();
            pending.extend(related.filter(|at| needed.insert(**at)).map(|at| &self.lines[*at].0));
        }
        needed.into_iter().flat_map(|at| self.lines[at].1.clone()).collect()
    }
}
