//! Alarms of the ledger's Raft group.

use super::{Alarm, AlarmKind, Severity::Notice};
use crate::{ClusterStatus, LedgerMemberState, LedgerMemberStatus, RaftRole, RaftVote, text};

/// Largest normal difference between clocks: 10 s.
const CLOCK_DIFFERENCE_MS_MAX: u64 = 10_000;

/// Returns how many entries a member has applied fewer than the most advanced one; `None` if it
/// does not respond.
#[must_use]
pub fn entries_behind(members: &[LedgerMemberStatus], member: &LedgerMemberStatus) -> Option<u64> {
    let applied = |it: &LedgerMemberStatus| Some(it.report.as_ref()?.applied.unwrap_or(0));
    let most = members.iter().filter_map(applied).max().unwrap_or(0);
    applied(member).map(|applied| most - applied)
}

/// Returns all alarms of the ledger's Raft group.
pub(super) fn alarms(status: &ClusterStatus) -> Vec<Alarm> {
    let members = &status.ledger_members;
    let unreachable = status.ledger_unreachable.as_ref().map(|why| {
        let message = format!("the state of the ledger is unknown: {why}");
        Alarm::new(AlarmKind::LedgerUnreachable, message)
    });
    let of_each = members.iter().flat_map(|member| {
        let alarms = of_member(members, member).into_iter().chain(of_clock(members, member));
        alarms.map(move |mut alarm| {
            let label = member.name.clone().unwrap_or_else(|| member.id.to_string());
            alarm.message = format!("ledger node {label} {}", alarm.message);
            match &member.name {
                Some(name) => alarm.of_node(name),
                None => alarm,
            }
        })
    });
    unreachable
        .into_iter()
        .chain(of_votes(members))
        .chain(of_leader(members))
        .chain(of_each)
        .collect()
}

/// Checks how many more failures the Raft group survives.
fn of_votes(members: &[LedgerMemberStatus]) -> Vec<Alarm> {
    let voters = members.iter().filter(|it| it.vote == RaftVote::Voter);
    let online = voters.clone().filter(|it| it.report.is_some()).count() as u64;
    let voters = voters.count() as u64;
    let quorum = voters / 2 + 1;
    let available = format!("{online} of {voters} ledger nodes are online");
    let mut alarms = Vec::new();
    if voters > 0 && online < quorum {
        let message = format!("{available}: all uploads and reads fail");
        alarms.push(Alarm::new(AlarmKind::LedgerNoQuorum, message));
    } else if voters > 2 && online == quorum {
        let message = format!("{available}: after one more failure, all uploads and reads fail");
        alarms.push(Alarm::new(AlarmKind::LedgerNoRedundancy, message));
    }
    if voters == 2 {
        let message = "the ledger has 2 nodes: if either fails, all uploads and reads fail; add a \
                      third";
        alarms.push(Alarm::new(AlarmKind::LedgerEven, message));
    } else if voters > 0 && voters.is_multiple_of(2) {
        let failures = text::count(quorum - 2, "failure", "failures");
        let message = format!(
            "the ledger has {voters} nodes and survives {failures}, no more than {} nodes do: add \
             or remove one",
            voters - 1
        );
        alarms.push(Alarm::new(AlarmKind::LedgerEven, message).with_severity(Notice));
    }
    alarms
}

fn of_leader(members: &[LedgerMemberStatus]) -> Option<Alarm> {
    let mut roles = members.iter().filter_map(|it| Some(it.report.as_ref()?.role)).peekable();
    // If no member responds, each has an alarm already.
    roles.peek()?;
    (!roles.any(|role| role == RaftRole::Leader)).then(|| {
        let message = "the ledger has no leader: all uploads and reads fail";
        Alarm::new(AlarmKind::LedgerNoLeader, message)
    })
}

/// The caller puts the name of the member before the message.
fn of_member(members: &[LedgerMemberStatus], member: &LedgerMemberStatus) -> Option<Alarm> {
    let id = member.id;
    Some(match (member.vote, member.state, &member.unreachable) {
        (RaftVote::None, ..) => Alarm::new(
            AlarmKind::LedgerOutside,
            format!(
                "is not in the Raft group: it is joining, or its removal was interrupted; \
                 `custos ledger remove {id}` completes the removal"
            ),
        )
        .with_severity(Notice),
        (_, Some(LedgerMemberState::Retired), _) => Alarm::new(
            AlarmKind::LedgerOutside,
            format!(
                "is removed but still in the Raft group: `custos ledger remove {id}` completes \
                 the removal"
            ),
        ),
        (_, _, Some(why)) => {
            let at = match member.endpoint.as_str() {
                "" => String::new(),
                endpoint => format!("at {endpoint} "),
            };
            Alarm::new(AlarmKind::LedgerUnreachable, format!("{at}is unreachable: {why}"))
        }
        (RaftVote::Learner, _, None) => {
            let behind = entries_behind(members, member).unwrap_or(0);
            let behind = text::count(behind, "entry", "entries");
            Alarm::new(AlarmKind::LedgerLearner, format!("cannot vote yet: {behind} behind"))
        }
        (RaftVote::Voter, _, None) => return None,
    })
}

/// Compares the clock of a member with the others. Cluster time is the lower median of the voters'
/// clocks, so each wrong clock reduces how many more can be wrong.
fn of_clock(members: &[LedgerMemberStatus], member: &LedgerMemberStatus) -> Option<Alarm> {
    let clock = |it: &LedgerMemberStatus| Some(it.report.as_ref()?.clock.as_millis());
    let mut clocks: Vec<i64> = members.iter().filter_map(clock).collect();
    clocks.sort_unstable();
    // Of two different clocks, the later one is named, because cluster time is the earlier one.
    let median = *clocks.get(clocks.len().checked_sub(1)? / 2)?;
    let own = clock(member)?;
    let difference = own.abs_diff(median);
    let side = if own > median { "ahead of" } else { "behind" };
    let length = match difference.div_ceil(1000) {
        seconds @ ..3600 => format!("{} s", text::grouped(seconds)),
        _ => crate::continuity::Length(i64::try_from(difference).unwrap_or(i64::MAX)).to_string(),
    };
    let predicate = format!("has a clock that is {length} {side} the others: set it");
    (difference > CLOCK_DIFFERENCE_MS_MAX).then_some(Alarm::new(AlarmKind::LedgerClock, predicate))
}
