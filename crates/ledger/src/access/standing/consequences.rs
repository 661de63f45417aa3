//! Tells which grants and links a change would stop. It runs the real handlers on a state that is then
//! thrown away, and judges the grants in both states, so no rule has a second implementation.

use std::collections::BTreeSet;

use custos_core::{
    Actor, EvidenceId, Rejection, Timestamp,
    records::{Classification, Grant, Record, RecordsCommand, RevokeKey, UpdatePerson},
};

use super::{
    Consequences, GRANTS_MAX, GetConsequences, has_consequences,
    judging::{self, is_current},
    reading::{is_live, may_read, newest, reaching, standing},
};
use crate::{
    Command, Envelope, KvRead,
    access::{account_handlers::key_of, principal::Principal, reading::Reader, token_handlers},
    apply::{
        checks::check_count,
        context::{CommandContext, metadata_of, sealed},
        dispatch::dispatch,
    },
    custody::inventory::MEMBERS_MAX,
    kv::Overlay,
    preview::COMMANDS_MAX,
    stored::{
        custody::reach::Scope,
        evidence::listing::{self, Listing},
        records::revisions,
        retention::clock,
    },
};

/// The grants of a person have no index, so they are sought among this many newest ones.
const SOUGHT_MAX: usize = 200_000;

/// Answers [`GetConsequences`].
pub(crate) fn respond(
    kv: &dyn KvRead,
    reader: &Reader<'_>,
    &GetConsequences { ref commands, now }: &GetConsequences,
) -> Result<Consequences, Rejection> {
    check_count("commands", commands.len(), COMMANDS_MAX)?;
    let [before, mut after] = [kv; 2].map(Overlay::new);
    let principal = Principal::new(&before, reader.actor())?;
    let mut found = Consequences::default();
    for command in commands.iter().filter(|it| has_consequences(it)) {
        let mut run = |command| rehearse(&mut after, reader.actor(), command);
        // An invitation takes effect with its enrolment.
        if run(command.clone())
            && let RecordsCommand::InvitePerson(it) = command
            && let Some(key) = key_of(&before, &it.person.id)
        {
            run(UpdatePerson { person: it.person.clone() }.into());
            run(RevokeKey { key, holder: None, reason: "account-replaced".to_owned() }.into());
            found.replaces_account = true;
        }
    }
    let changed = Changed::between(&before, &after);
    found.replaces_account |= changed.people.iter().any(|name| {
        key_of(&before, name).zip(key_of(&after, name)).is_some_and(|(old, new)| old != new)
    });
    let grants = changed.grants(&before, now);
    let holders = grants.iter().map(|it| &it.holder);
    let mut stopped = Vec::new();
    for owner in BTreeSet::from_iter(holders.chain(&changed.people)) {
        let [old, new] = [&before, &after].map(|kv| token_handlers::working_links(kv, owner, now));
        stopped.extend(old.into_iter().filter(|it| new.iter().all(|(id, _)| *id != it.0)));
    }
    found.links = stopped.len();
    // A link that has taken the last use of its grant still plays.
    let linked = BTreeSet::from_iter(stopped.into_iter().filter_map(|it| it.1.target.grant));
    for grant in grants.into_iter().filter(|it| is_live(it, now) || linked.contains(&it.id)) {
        let [old, new] = [&before, &after]
            .map(|kv| judging::judge(kv, &grant, now, Classification::StateSecret, None));
        if new.hindered > old.hindered {
            found.grants += 1;
            if found.standings.len() < GRANTS_MAX && may_read(&before, reader, &grant) {
                found.standings.push(standing(&after, &principal, grant, now, None));
            }
        }
    }
    Ok(found)
}

/// Executes a command as if it had its approval. Returns whether it was accepted.
fn rehearse(kv: &mut Overlay<'_>, actor: &Actor, command: RecordsCommand) -> bool {
    let envelope = Envelope {
        request_id: [0; 16],
        actor: actor.clone(),
        entry_salt: [0; 16],
        signature: None,
        command: Command::Records { command: command.clone().into(), expected_revision: None },
    };
    let Some(mut clock) = clock::load(kv) else { return false };
    let Ok(mut context) = CommandContext::new(kv, &envelope, &clock) else { return false };
    context.is_approved = true;
    envelope.encode_checked().is_ok() && dispatch(kv, &context, &mut clock, &command).is_ok()
}

/// The changed records on which grants can depend.
#[derive(Default)]
struct Changed {
    evidence: BTreeSet<EvidenceId>,
    cases: BTreeSet<String>,
    people: BTreeSet<String>,
}

impl Changed {
    fn between(before: &Overlay<'_>, after: &Overlay<'_>) -> Self {
        let Self { mut evidence, mut cases, mut people } = Self::default();
        for revision in after.written().filter_map(|(key, it)| revisions::current_in(key, it)) {
            match revision.record {
                Record::Evidence(it) => {
                    let record = it.id.parse().ok().and_then(|id| sealed(before, id).ok());
                    let former = record.as_ref().and_then(|it| metadata_of(before, it).case);
                    evidence.extend(record.map(|it| it.evidence_id));
                    cases.extend(former.into_iter().chain(it.case));
                }
                Record::Case(it) => {
                    evidence.extend(listing::page(after, Listing::Case(&it.id), None, MEMBERS_MAX));
                    cases.insert(it.id);
                }
                Record::Person(it) if revision.version > 1 => people.extend([it.id]),
                Record::Key(it) if it.revoked.is_some() => people.extend([it.holder]),
                _ => {}
            }
        }
        Self { evidence, cases, people }
    }

    /// Returns the current grants that depend on them.
    fn grants(&self, kv: &impl KvRead, now: Timestamp) -> Vec<Grant> {
        let items = self.evidence.iter().copied().map(Scope::Evidence);
        let of_evidence = reaching(kv, items.chain(self.cases.iter().map(|it| Scope::Case(it))));
        let sought = if self.people.is_empty() { 0 } else { SOUGHT_MAX };
        let of_people = newest(kv, sought).filter(|it| {
            self.people.contains(&it.holder)
                || it.decided.as_ref().is_some_and(|by| self.people.contains(&by.actor))
        });
        let (all, mut listed) = (of_evidence.into_iter().chain(of_people), BTreeSet::new());
        all.filter(|it| is_current(it, now) && listed.insert(it.id.clone())).collect()
    }
}
