use std::{sync::atomic::Ordering, time::Duration};

use custos_core::{Epoch, ErrorKind, Rule};
use custos_ledger::{Command, Outcome, Query, QueryResponse};
use custos_ledger_node::LedgerHandler;
use custos_ports::{Ledger, LedgerError};
use custos_remote::{RemoteLedgerOptions, fakes::TestServer};

use crate::world::{Fate, ORIGIN, World, command, hasty, revoke};

#[tokio::test]
async fn commands_and_queries_over_the_network_have_the_same_results() {
    let world = World::new().await;
    let remote = world.remote();
    let outcome = remote.submit(revoke(1, 1)).await.expect("revoked");
    let Outcome::MapChanged(epoch) = outcome else { panic!("{outcome:?}") };
    let newer_than = Epoch(0);
    let response = remote.query(Query::ClusterMap { newer_than }).await.expect("a map");
    let QueryResponse::ClusterMap(Some(map)) = response else { panic!("{response:?}") };
    let revoked = map.revoked_nodes[0].identity.name.as_str();
    assert_eq!((map.epoch, revoked), (epoch, "gateway-1"));
    let log = |query| async { remote.query(query).await.expect("a response") };
    let same = |query| async { world.ledger.query(query).await.expect("a response") };
    assert_eq!(log(Query::Checkpoint).await, same(Query::Checkpoint).await);
    assert_eq!(log(Query::Cluster).await, same(Query::Cluster).await);
}

#[tokio::test]
async fn a_rejection_over_the_network_is_unchanged() {
    let world = World::new().await;
    let baseless = |mut envelope: custos_ledger::Envelope| {
        if let Command::RevokeNode { reason, .. } = &mut envelope.command {
            reason.clear();
        }
        envelope
    };
    let here = world.ledger.submit(baseless(revoke(1, 1))).await.expect_err("no reason");
    let there = world.remote().submit(baseless(revoke(1, 1))).await.expect_err("no reason");
    let (LedgerError::Rejected(here), LedgerError::Rejected(there)) = (&here, &there) else {
        panic!("{here:?} {there:?}");
    };
    assert_eq!(here, there);
    assert_eq!(there.field, "reason");
}

#[tokio::test]
async fn i6_after_a_lost_response_a_command_is_retried_with_its_request_id_and_executed_once() {
    let world = World::new().await;
    world.ledger.fates.lock().extend([Fate::Lost, Fate::NoLeader, Fate::Lost]);
    let outcome = world.remote().submit(revoke(9, 1)).await.expect("a retry succeeds");
    assert_eq!(outcome, Outcome::MapChanged(Epoch(1)));
    assert_eq!(*world.ledger.requests.lock(), [[9; 16]; 4]);
}

#[tokio::test]
async fn i6_the_outcome_of_a_command_without_a_response_is_unknown() {
    let world = World::new().await;
    let remote = world.remote_by(hasty(vec![world.server.endpoint()]));
    world.ledger.fates.lock().extend([Fate::Never; 99]);
    let error = remote.submit(revoke(1, 1)).await.expect_err("no response");
    assert_eq!(error.kind(), ErrorKind::Unknown, "{error}");
    assert!(world.ledger.calls.load(Ordering::SeqCst) > 1, "retried within the deadline");
    let error = remote.query(Query::Checkpoint).await.expect_err("no response");
    assert_eq!(error.kind(), ErrorKind::Unavailable, "a read changes nothing: {error}");
}

#[tokio::test]
async fn the_error_for_an_unreachable_ledger_names_its_endpoints() {
    let mut world = World::new().await;
    let endpoint = world.server.endpoint();
    world.server.kill();
    let remote = world.remote_by(hasty(vec![endpoint.clone()]));
    let error = remote.submit(revoke(1, 1)).await.expect_err("unknown member");
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
    assert!(error.to_string().contains(&endpoint), "{error}");
}

#[tokio::test]
async fn a_full_queue_is_not_reported_for_a_command_that_may_have_been_executed() {
    let world = World::new().await;
    let remote = world.remote_by(hasty(vec![world.server.endpoint()]));
    world.ledger.fates.lock().push_back(Fate::QueueFull);
    let error = remote.submit(revoke(1, 1)).await.expect_err("queue full");
    assert_eq!(error.kind(), ErrorKind::Exhausted, "{error}");
    let fates = std::iter::once(Fate::Lost).chain(std::iter::repeat_n(Fate::QueueFull, 1000));
    world.ledger.fates.lock().extend(fates);
    let error = remote.submit(revoke(2, 2)).await.expect_err("unknown outcome");
    assert_eq!(error.kind(), ErrorKind::Unknown, "the first attempt may have succeeded: {error}");
}

#[tokio::test]
async fn the_next_ledger_node_is_tried_if_one_is_unreachable_or_has_no_leader() {
    let world = World::new().await;
    let other = World::new().await;
    let unreachable = {
        let mut server = TestServer::start(world.authority.server(), |mut server| {
            server.add_service(
                LedgerHandler::new(other.ledger.clone(), other.group(), ORIGIN.to_owned())
                    .into_server(),
            )
        });
        server.kill();
        server.endpoint()
    };
    let options = RemoteLedgerOptions {
        deadline: Duration::from_secs(30),
        ..RemoteLedgerOptions::new(vec![unreachable, world.server.endpoint()], None)
    };
    let remote = world.remote_by(options);
    remote.submit(revoke(1, 1)).await.expect("the second serves");
    world.ledger.fates.lock().push_back(Fate::NoLeader);
    remote.submit(revoke(2, 2)).await.expect("retried");
}

#[tokio::test]
async fn a_caller_of_another_cluster_is_rejected_and_the_error_names_both() {
    let world = World::new().await;
    let endpoints = vec![world.server.endpoint()];
    let origin = Some("custos.elsewhere/1".to_owned());
    let other_client = world.remote_by(RemoteLedgerOptions::new(endpoints, origin));
    let error = other_client.submit(revoke(1, 1)).await.expect_err("rejected");
    let LedgerError::Rejected(rejection) = &error else { panic!("{error:?}") };
    assert_eq!((rejection.rule, rejection.field.as_str()), (Rule::R14, "origin"));
    let text = error.to_string();
    assert!(text.contains(ORIGIN) && text.contains("custos.elsewhere/1"), "{text}");
    assert!(other_client.query(Query::Checkpoint).await.is_err());
    assert_eq!(world.ledger.calls.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn a_client_does_not_follow_its_endpoint_to_another_cluster() {
    let mut world = World::new().await;
    let remote = world.remote_by(hasty(vec![world.server.endpoint()]));
    remote.query(Query::Cluster).await.expect("the client knows its cluster");
    let address = world.server.address();
    world.server.kill();
    let elsewhere =
        LedgerHandler::new(world.ledger.clone(), world.group(), "custos.elsewhere/1".to_owned());
    let tls = world.authority.server();
    world.server = TestServer::start_at(address, tls, |mut server| {
        server.add_service(elsewhere.into_server())
    });
    let error = loop {
        match remote.submit(revoke(1, 1)).await.expect_err("another cluster") {
            // The client is still reconnecting.
            LedgerError::Unavailable { .. } | LedgerError::Unknown { .. } => {}
            error => break error,
        }
    };
    assert!(error.to_string().contains("belongs to cluster custos.elsewhere/1"), "{error}");
}

#[tokio::test]
async fn i10_a_command_that_is_too_large_is_not_sent() {
    let world = World::new().await;
    let reason = "x".repeat(100_000);
    let disk_id = custos_core::DiskId([1; 16]);
    let long = command(1, Command::RemoveDisk { disk_id, reason });
    let error = world.remote().submit(long).await.expect_err("too long");
    let LedgerError::Rejected(rejection) = &error else { panic!("{error:?}") };
    assert_eq!((rejection.rule, rejection.field.as_str()), (Rule::I10, "command"));
    assert_eq!(world.ledger.calls.load(Ordering::SeqCst), 0);
}
