use custos_core::{
    ClusterStatus, LedgerMemberState, LedgerMemberStatus, RaftRole, RaftVote, Timestamp,
    health::{
        Alarm,
        Severity::{self, Error, Notice},
    },
};

use crate::fixture::{cluster, fail, group, member, name};

fn issues(members: &[LedgerMemberStatus]) -> Vec<(Severity, &'static str, String)> {
    let status = ClusterStatus { ledger_members: members.to_vec(), ..cluster(Vec::new()) };
    Alarm::all_of(&status)
        .into_iter()
        .filter(|it| name(it) != "no-nodes")
        .map(|it| (it.severity, name(&it), it.message))
        .collect()
}

#[test]
fn groups_of_one_three_and_five_are_healthy() {
    for voters in [1, 3, 5] {
        assert_eq!(issues(&group(voters)), [], "{voters}");
    }
}

#[test]
fn an_even_group_survives_no_more_failures_than_a_smaller_one() {
    let of_two = "the ledger has 2 nodes: if either fails, all uploads and reads fail; add a \
                      third";
    assert_eq!(issues(&group(2)), [(Error, "ledger-even", of_two.to_owned())]);
    let of_four = "the ledger has 4 nodes and survives 1 failure, no more than 3 nodes do: add \
                       or remove one";
    assert_eq!(issues(&group(4)), [(Notice, "ledger-even", of_four.to_owned())]);
}

#[test]
fn missing_redundancy_and_a_lost_quorum_are_errors() {
    let mut three = group(3);
    fail(&mut three[2]);
    let expected = [
        (
            Error,
            "ledger-no-redundancy",
            "2 of 3 ledger nodes are online: after one more failure, all uploads and reads fail"
                .to_owned(),
        ),
        (
            Error,
            "ledger-unreachable",
            "ledger node ledger-3 at https://ledger-3:7402 is unreachable: connection refused"
                .to_owned(),
        ),
    ];
    assert_eq!(issues(&three), expected);
    let mut five = group(5);
    fail(&mut five[4]);
    let kinds: Vec<_> = issues(&five).into_iter().map(|it| it.1).collect();
    assert_eq!(kinds, ["ledger-unreachable"], "it survives one more failure");

    fail(&mut three[0]);
    three[1].report.as_mut().expect("online").role = RaftRole::Candidate;
    let all = issues(&three);
    assert_eq!((all[0].1, all[1].1, all.len()), ("ledger-no-quorum", "ledger-no-leader", 4));
}

#[test]
fn a_clock_is_wrong_if_it_is_more_than_ten_seconds_from_the_median() {
    let with_clock = |millis: i64| {
        let mut three = group(3);
        three[1].report.as_mut().expect("online").clock = Timestamp::from_millis(millis);
        three
    };
    for normal in [990_000, 1_010_000] {
        assert_eq!(issues(&with_clock(normal)), [], "{normal}");
    }
    for (wrong, difference) in [
        (989_999, "11 s behind"),
        (1_075_000, "75 s ahead of"),
        (1_729_000_000, "20 d 00 h 00 min ahead of"),
    ] {
        let message =
            format!("ledger node ledger-2 has a clock that is {difference} the others: set it");
        assert_eq!(issues(&with_clock(wrong)), [(Error, "ledger-clock", message)]);
    }
}

#[test]
fn joining_and_half_removed_members_are_named() {
    let mut group = group(3);
    let mut learner = member(4);
    learner.vote = RaftVote::Learner;
    learner.report.as_mut().expect("online").applied = Some(400);
    let mut outside = member(5);
    (outside.vote, outside.report) = (RaftVote::None, None);
    group.extend([learner, outside]);
    group[2].state = Some(LedgerMemberState::Retired);
    let issues = issues(&group);
    let kinds: Vec<_> = issues.iter().map(|it| (it.0, it.1)).collect();
    let expected =
        [(Error, "ledger-outside"), (Notice, "ledger-learner"), (Notice, "ledger-outside")];
    assert_eq!(kinds, expected);
    assert!(issues[1].2.ends_with("cannot vote yet: 600 entries behind"));
}
