//! The start of an export: checks all its copies before the first one is made, and enters the
//! inventory of its case (rule R21, ADR 44). `docs/formats/proof.md` specifies that entry.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    CustodyEntry, CustodyEvent, EvidenceId, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Rule, Timestamp,
    limits::VIEW_PURPOSE_BYTES_MAX,
    records::{CreateExport, GrantScope, RecordKind, RecordName},
};
use custos_verify::package::ITEMS_MAX;
use sha2::{Digest, Sha256};

use super::{destroyed, package_preview::PackageInventory, release};
use crate::{
    Kv, KvRead, Outcome, ViewRequest,
    access::{principal::Principal, reading::Reader},
    apply::{
        checks::{TITLE_BYTES_MAX, check_count, check_line, reject},
        context::{CommandContext, agency_of, find_case, find_grant, metadata_of},
        dispatch::{RecordsContext, handlers},
    },
    custody,
    evidence::views,
    maintenance::PROTOCOL_2,
    stored::{
        cluster,
        custody::{custody_log, inventories},
        evidence::{
            self, EvidenceLifecycle,
            listing::{self, Listing},
        },
        retention::clock,
    },
};

handlers! {
    CreateExport => create,
}

/// Most current and former items of a case that has an inventory.
pub(crate) const MEMBERS_MAX: usize = 20_000;
/// Most absent items that an inventory names for each reason. It counts all of them.
const NAMED_MAX: usize = 300;

/// Why a package lacks an item of its case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Absence {
    Withheld,
    Reassigned,
    Destroyed,
}

#[derive(Default)]
struct Inventory {
    included: Vec<EvidenceId>,
    /// `None` stands for an item that the actor may not know of.
    absent: BTreeMap<Absence, Vec<Option<EvidenceId>>>,
}

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateExport,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    if cluster::protocol(kv) < PROTOCOL_2 {
        return not_yet("has servers that are not upgraded");
    }
    let (grant, purpose) = (request.grant.as_deref(), request.purpose.as_deref());
    check_line("purpose", purpose.unwrap_or_default(), VIEW_PURPOSE_BYTES_MAX)?;
    check_count("evidence", request.evidence.len(), ITEMS_MAX)?;
    let (principal, now) = (&context.principal, context.now);
    for id in &request.evidence {
        let named = |it: Rejection| Rejection { reason: format!("{} ({id})", it.reason), ..it };
        views::check_copy(kv, principal, now, *id, grant).map_err(named)?;
        if request.case.is_some() || request.evidence.len() > 1 {
            release::check_not_redacted(kv, *id)?;
        }
    }
    let inventory =
        request.case.as_deref().map(|it| take(kv, principal, now, it, grant)).transpose()?;
    let included = inventory.iter().flat_map(|it| &it.included);
    check_copies(kv, BTreeSet::from_iter(included.chain(&request.evidence)).len(), grant)?;

    let Some((case, inventory)) = request.case.as_ref().zip(inventory) else {
        let log_index = LogIndex(custody_log::size(kv) - 1);
        return Ok(Outcome::RecordsChanged { log_index, record: None });
    };
    let parameters = inventory.parameters().with_all(ParameterKey::Purpose, purpose);
    let name = RecordName { kind: RecordKind::Case, id: case.clone() };
    let log_index = context.enter(kv, context.event, None, Some(name), parameters, 0);
    inventories::save_digest(kv, log_index, digest(kv, case));
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// A client that gets this rejection can still make a package without an inventory.
fn not_yet<T>(reason: &str) -> Result<T, Rejection> {
    reject(RejectionCode::InvalidState, Rule::I6, "cluster", reason)
}

fn check_copies(kv: &impl KvRead, count: usize, grant: Option<&str>) -> Result<(), Rejection> {
    if count == 0 {
        let reason = "or a case is required";
        return reject(RejectionCode::FieldRequired, Rule::R26, "evidence", reason);
    }
    check_count("evidence", count, ITEMS_MAX)?;
    let Some(grant) = grant.and_then(|id| find_grant(kv, id)) else { return Ok(()) };
    let (id, all) = (grant.id, grant.max_uses);
    let left = all.saturating_sub(grant.uses);
    if count <= left as usize {
        return Ok(());
    }
    let reason =
        format!("{id} has {left} of {all} uses left; the package needs {count}, one for each item");
    reject(RejectionCode::GrantExhausted, Rule::R18, "grant", reason)
}

pub(super) fn listed(kv: &impl KvRead, listing: Listing<'_>) -> Vec<EvidenceId> {
    listing::page(kv, listing, None, MEMBERS_MAX + 1)
}

/// Returns what an inventory would say now, or `None` if the export would be rejected.
pub(super) fn preview(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    case: &str,
    grant: &str,
) -> Option<PackageInventory> {
    let (principal, now) = (Principal::new(kv, reader.actor()).ok()?, clock::load(kv)?.time);
    let Inventory { included, absent } = take(kv, &principal, now, case, Some(grant)).ok()?;
    let withheld = absent.get(&Absence::Withheld).map_or(0, Vec::len) as u64;
    Some(PackageInventory { included, withheld })
}

/// Sorts all evidence that a case has or had.
fn take(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    case: &str,
    grant: Option<&str>,
) -> Result<Inventory, Rejection> {
    check_line("case", case, TITLE_BYTES_MAX)?;
    let reader = Reader::new(kv, principal.actor)?;
    reader.check_case(kv, case)?;
    let Some(unlisted) = destroyed::unlisted(kv, case) else {
        return not_yet("is still listing its destroyed evidence by case");
    };
    let listings = [Listing::Case(case), Listing::FormerCase(case), Listing::Destroyed(case)];
    let members: BTreeSet<_> =
        listings.into_iter().flat_map(|it| listed(kv, it)).chain(unlisted).collect();
    check_count("case", members.len(), MEMBERS_MAX)?;

    // An upload of another agency can name the same case ID.
    let agency = find_case(kv, case).map(|it| agency_of(kv, &it.org_unit));
    let is_foreign = |unit: &Option<String>| {
        agency.as_ref().zip(unit.as_ref()).is_some_and(|(own, unit)| *own != agency_of(kv, unit))
    };
    let (mut inventory, mut refusal) = (Inventory::default(), None);
    for id in members {
        let is_known = reader.check_evidence_id(kv, id).is_ok();
        let absence = match evidence::load(kv, id) {
            Some(EvidenceLifecycle::Sealed(record)) => match metadata_of(kv, &record) {
                it if it.case.is_none() && is_foreign(&it.org_unit) => continue,
                it if it.disposition.is_some() => Absence::Destroyed,
                it if it.case.as_ref().is_some_and(|it| it != case) => Absence::Reassigned,
                _ if !is_known => Absence::Withheld,
                _ => {
                    let Err(rejection) = views::check_copy(kv, principal, now, id, grant) else {
                        inventory.included.push(id);
                        continue;
                    };
                    refusal.get_or_insert(rejection);
                    Absence::Withheld
                }
            },
            Some(EvidenceLifecycle::Destroyed(it)) if !is_foreign(&it.org_unit) => {
                Absence::Destroyed
            }
            _ => continue,
        };
        inventory.absent.entry(absence).or_default().push(is_known.then_some(id));
    }
    if !inventory.included.is_empty() {
        return Ok(inventory);
    }
    let reason = format!("{case} has no evidence that you may read");
    refusal.map_or_else(|| reject(RejectionCode::InvalidValue, Rule::R26, "case", reason), Err)
}

impl Inventory {
    fn parameters(mut self) -> Parameters {
        let mut parameters = Parameters::default().with(ParameterKey::Count, self.included.len());
        for (absence, name) in [
            (Absence::Withheld, "withheld"),
            (Absence::Reassigned, "reassigned"),
            (Absence::Destroyed, "destroyed"),
        ] {
            let items = self.absent.remove(&absence).unwrap_or_default();
            let named = items.iter().flatten().take(NAMED_MAX).map(|id| format!("{name} {id}"));
            parameters = parameters
                .with(ParameterKey::ExcludedCount, format!("{name} {}", items.len()))
                .with_all(ParameterKey::Missing, named);
        }
        parameters.with_all(ParameterKey::Evidence, self.included)
    }
}

/// Changes when evidence enters or leaves a case. It is not in the entry, because it would allow
/// guessing the IDs of classified evidence.
fn digest(kv: &impl KvRead, case: &str) -> Vec<u8> {
    let mut hash = Sha256::new();
    for ids in [Listing::Case(case), Listing::FormerCase(case)].map(|it| listed(kv, it)) {
        hash.update((ids.len() as u64).to_be_bytes());
        ids.iter().for_each(|id| hash.update(id.as_bytes()));
    }
    hash.finalize().to_vec()
}

/// Separates the inventory that a copy names from the rest of its purpose.
pub(crate) fn named_by<'a>(
    kv: &impl KvRead,
    request: &'a ViewRequest,
) -> Option<(LogIndex, Option<&'a str>)> {
    let purpose = request.purpose.as_deref().filter(|_| request.scope == GrantScope::Copy)?;
    crate::proofs::parse_case_purpose(purpose).filter(|_| cluster::protocol(kv) >= PROTOCOL_2)
}

/// Checks that the actor's inventory lists the evidence, and that the case has not changed since.
pub(crate) fn check_current(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    index: LogIndex,
    id: EvidenceId,
) -> Result<(), Rejection> {
    let lists_it = |entry: &CustodyEntry| {
        entry.actor == Some(custody::actor_name(context.principal.actor))
            && entry.parameters.0.contains(&(ParameterKey::Evidence, id.to_string()))
    };
    let path = custody::entry_at(kv, index).filter(lists_it).and_then(|it| it.record);
    let case = path.as_deref().and_then(|it| it.strip_prefix("case/"));
    let Some((case, then)) = case.zip(inventories::digest(kv, index)) else {
        let reason = format!("entry {index} is not an inventory of yours that lists this evidence");
        return reject(RejectionCode::InvalidReference, Rule::R26, "purpose", reason);
    };
    if digest(kv, case) == then {
        return Ok(());
    }
    let reason = format!("evidence has entered or left {case} during the export; export it again");
    reject(RejectionCode::InvalidState, Rule::R26, "case", reason)
}

/// Returns the inventory for which a copy was made.
pub(super) fn of_copy(kv: &impl KvRead, copy: LogIndex) -> Option<LogIndex> {
    let parameters = custody::entry_at(kv, copy)?.parameters.0;
    let (_, index) = parameters.iter().find(|(key, _)| *key == ParameterKey::LogIndex)?;
    index.parse().ok().map(LogIndex)
}

/// Checks that a reader may know of all evidence that an inventory names. Other entries pass.
pub(crate) fn check_reader(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    entry: &CustodyEntry,
) -> Result<(), Rejection> {
    if entry.action != CustodyEvent::RecordsExported {
        return Ok(());
    }
    let is_item = |key| matches!(key, ParameterKey::Evidence | ParameterKey::Missing);
    let values = entry.parameters.0.iter().filter(|(key, _)| is_item(*key));
    let mut named = values.filter_map(|(_, value)| value.rsplit(' ').next()?.parse().ok());
    named.try_for_each(|id| reader.check_evidence_id(kv, id))
}
