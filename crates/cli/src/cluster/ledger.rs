//! The ledger's Raft group for people.

use custos_core::{
    LedgerMemberId, LedgerMemberState, LedgerMemberStatus, RaftVote, health::entries_behind, text,
};

use super::NameError;
use crate::table::{OrDash, Row, left, right};

/// Finds a member by name or ID. The server checks whether an ID exists.
pub(crate) fn find_member(
    members: &[LedgerMemberStatus],
    name: &str,
) -> Result<LedgerMemberId, NameError> {
    let named = || members.iter().filter(|member| member.name.as_deref() == Some(name));
    // A removed member can have had the same name.
    let is_current =
        |member: &&LedgerMemberStatus| member.state == Some(LedgerMemberState::Admitted);
    if let Some(member) = named().find(is_current).or_else(|| named().next()) {
        return Ok(member.id);
    }
    let nothing = |_| NameError::Nothing {
        what: "ledger node",
        list: "custos ledger ls",
        name: name.to_owned(),
    };
    name.parse().map(LedgerMemberId).map_err(nothing)
}

/// Returns a row for each member.
pub(crate) fn ledger_rows(members: &[LedgerMemberStatus]) -> Vec<Row> {
    let row = |member: &LedgerMemberStatus| {
        let role = member.report.as_ref().map(|report| report.role.name());
        vec![
            left("NODE", member.name.or_dash()),
            right("ID", member.id),
            left("ROLE", role.unwrap_or(member.vote.name())),
            right("BEHIND", entries_behind(members, member).map(text::grouped).or_dash()),
            left("ENDPOINT", member.endpoint.or_dash()),
            left("STATE", state_of(member)),
        ]
    };
    members.iter().map(row).collect()
}

fn state_of(member: &LedgerMemberStatus) -> String {
    match (member.vote, member.state, &member.unreachable) {
        (RaftVote::None, ..) => "not in the Raft group".to_owned(),
        (_, Some(LedgerMemberState::Retired), _) => "removed, still in the Raft group".to_owned(),
        (_, _, Some(why)) => format!("unreachable: {why}"),
        (_, _, None) => "online".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cluster::fixture::{fail, group},
        table,
    };

    #[test]
    fn names_take_precedence_over_ids_and_current_members_over_removed_ones() {
        let mut group = group(3);
        group[0].name = Some("3".to_owned());
        group[1].name = Some("ledger-3".to_owned());
        group[1].state = Some(LedgerMemberState::Retired);
        for (name, id) in [("3", 1), ("ledger-3", 3), ("2", 2), ("99", 99)] {
            assert_eq!(find_member(&group, name), Ok(LedgerMemberId(id)), "{name}");
        }
        let error = find_member(&group, "ledger-9").expect_err("does not exist").to_string();
        assert_eq!(error, "no ledger node is named \"ledger-9\"; run `custos ledger ls`");
    }

    #[test]
    fn the_table_shows_the_leader_and_how_far_others_are_behind() {
        let mut group = group(3);
        group[1].report.as_mut().expect("online").applied = None;
        fail(&mut group[2]);
        group[2].name = None;
        let expected = "\
NODE      ID  ROLE      BEHIND  ENDPOINT               STATE
ledger-1   1  leader         0  https://ledger-1:7402  online
ledger-2   2  follower   1,000  https://ledger-2:7402  online
-          3  voter          -  https://ledger-3:7402  unreachable: connection refused";
        assert_eq!(table::lines(ledger_rows(&group)).join("\n"), expected);
    }
}
