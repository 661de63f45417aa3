//! The released types of `custos-client` work with the current server.

use std::path::Path;

use anyhow::{Context, Result};
use custos_client::{
    BackupPart, Client, ClientConfig, ClientError, FileHandling, PutEvent, PutOptions,
    StreamOptions,
    core::{
        Blake3Hash, CustodyAction, Descriptor, ErrorKind, EvidenceKind, Receipt, RejectionCode,
        Rule,
        feed::Feed,
        records::{
            CreateMediaCopy, ExportRecords, OrgUnit, PolicySettings, Setting, UpdateOrgUnit,
            UpdatePolicySettings,
        },
        search::SearchFilter,
        statistics::{Figure, GetStatistics, StatisticsFilter},
        tasks::WorkList,
    },
    wire::{ProtoField, PublicCommand, WireError, v1},
};
use custos_tests::Content;
use futures::TryStreamExt;

use crate::repeated_put::start;

const CONTENT: Content = Content { seed: 61, size: 9 << 20 };

#[test]
fn the_sdk_works_with_the_current_server() -> Result<()> {
    let (scratch, cluster, _) = start("sdk");
    let file = scratch.path().join("scan.bin");
    CONTENT.write_to(&file);
    let config = ClientConfig::load(&cluster.client_toml())?;
    tokio::runtime::Runtime::new()?.block_on(async {
        let client = Client::connect(&config)?;
        let receipt = upload(&client, &file).await?;
        read_a_range(&client, &receipt).await?;
        find_and_count(&client, &receipt).await?;
        sign_a_command(&client, &receipt).await?;
        change_an_old_revision(&client).await?;
        read_the_custody_log(&client, &receipt).await?;
        back_up(&client).await
    })
}

#[test]
fn an_error_of_the_inner_client_arrives_whole() {
    let message = "沪".repeat(1000);
    let inner = custos_wire::WireError::new(ErrorKind::NotFound, &message);
    let error = ClientError::from(custos_gateway_client::ClientError::Server(inner));
    assert_eq!(rejection::<()>(Err(error)), WireError::new(ErrorKind::NotFound, message));
}

#[track_caller]
fn rejection<T: std::fmt::Debug>(result: Result<T, ClientError>) -> WireError {
    match result {
        Err(ClientError::Server(error)) => error,
        other => panic!("not rejected: {other:?}"),
    }
}

async fn upload(client: &Client, file: &Path) -> Result<Receipt> {
    let descriptor =
        Descriptor { location: Some("harbour".into()), ..Descriptor::of_kind(EvidenceKind::Video) };
    let options = PutOptions { sign_receipt: true, ..PutOptions::new(descriptor.clone()) };
    let mut handling = FileHandling::default();
    handling.details.others_present.push("a neighbour".into());
    handling.details.position = Some("31.2304,121.4737".parse()?);
    let details = handling.details.clone();
    let mut events = Vec::new();
    let report = client.put_file_with(file, options, handling, |event| events.push(event)).await?;
    let id = report.receipt.evidence_id;

    assert!(matches!(events[0], PutEvent::Opened { size, durable: 0, .. } if size == CONTENT.size));
    assert!(events[1..].iter().all(|event| matches!(event, PutEvent::Durable(1..))), "{events:?}");
    assert_eq!(report.receipt.blake3, custos_client::blake3_of_file(file)?);
    assert_eq!(client.receipt(id, report.signed_receipt).await?.1.evidence_id, id.to_string());
    assert_eq!(client.evidence(id).await?.descriptor, descriptor);
    assert_eq!(client.details(id).await?, details);
    Ok(report.receipt)
}

async fn read_a_range(client: &Client, receipt: &Receipt) -> Result<()> {
    let (start, end) = (8_300_000, 8_500_000);
    let expecting = |hash| StreamOptions {
        start,
        end: Some(end),
        expected: Some(hash),
        ..StreamOptions::whole(receipt.evidence_id)
    };
    let mut stream = client.open_stream(expecting(receipt.blake3)).await?;
    let mut read = Vec::new();
    while let Some(bytes) = stream.next().await? {
        read.extend_from_slice(&bytes);
    }
    assert!(read == CONTENT.bytes(start..end));
    let other = client.open_stream(expecting(Blake3Hash([0; 32]))).await;
    assert!(matches!(other, Err(ClientError::OtherHash { .. })));
    Ok(())
}

async fn find_and_count(client: &Client, receipt: &Receipt) -> Result<()> {
    let filter = SearchFilter { kind: Some(EvidenceKind::Video), ..Default::default() };
    let request =
        v1::SearchEvidenceRequest { filter: Some(filter.to_proto()), ..Default::default() };
    let found = client.search(request).try_concat().await?;
    let found: Vec<_> = found.iter().map(|(result, _)| result.evidence.evidence_id).collect();
    assert_eq!(found, [receipt.evidence_id]);

    let filter = StatisticsFilter::ever([]);
    let query = GetStatistics { filter: filter.clone(), group_by: None };
    assert_eq!(client.statistics(&query).await?.total[Figure::Items], 1);
    assert_eq!(client.counted(&filter, Figure::Items, 10).try_concat().await?.len(), 1);
    let export = ExportRecords { filter, purpose: "annual report".into() };
    let exported =
        client.export(&export).await?.map_ok(|(_, records)| records).try_concat().await?;
    assert_eq!(exported.iter().filter(|record| record.evidence.is_some()).count(), 1);

    for feed in Feed::ALL {
        assert!(client.watch(*feed, "").await?.try_next().await?.is_some(), "{feed}");
    }
    for list in WorkList::ALL {
        client.tasks(*list, None, 10).try_concat().await.context(*list)?;
    }
    assert_eq!(client.cluster_status().await?.disks().count(), 3);
    Ok(())
}

async fn sign_a_command(client: &Client, receipt: &Receipt) -> Result<()> {
    let settings = PolicySettings::default().with(Setting::RequireSignatures, true);
    client.execute(UpdatePolicySettings { settings, policy: None }).await?;
    let settings = client.policy_settings().await?.context("no settings")?;
    assert!(settings.is_on(Setting::RequireSignatures));

    let copy = CreateMediaCopy {
        evidence: receipt.evidence_id,
        blake3: receipt.blake3,
        medium: "disc 1".into(),
        location: "safe".into(),
        package: None,
        reason: "archive".into(),
    };
    let unsigned = copy.to_request(custos_gateway_client::random_request_id(), String::new());
    assert_eq!(rejection(client.call(unsigned).await).code, Some(RejectionCode::SignatureRequired));
    client.execute(copy).await?;
    Ok(())
}

async fn change_an_old_revision(client: &Client) -> Result<()> {
    let named = |title: &str| UpdateOrgUnit {
        org_unit: OrgUnit { id: "city".into(), title: title.into(), parent: None, active: true },
    };
    let first = client.execute(named("City")).await?.1.context("no revision")?;
    client.execute_on(&first, named("City bureau")).await?;
    let error = rejection(client.execute_on(&first, named("Town")).await);
    assert_eq!(
        (error.kind, error.code),
        (ErrorKind::Aborted, Some(RejectionCode::RevisionMismatch))
    );
    assert_eq!((error.rule, error.field.as_deref()), (Some(Rule::I6), Some("etag")));
    assert!(error.message.contains("the current revision is 2, not 1"), "{error}");
    Ok(())
}

async fn read_the_custody_log(client: &Client, receipt: &Receipt) -> Result<()> {
    let request = v1::ListEntriesRequest { page_size: 5, ..Default::default() };
    let entries = client.custody_entries(request).try_concat().await?;
    for action in [CustodyAction::Sealed, CustodyAction::Viewed, CustodyAction::CopyRegistered] {
        let entry = entries.iter().find(|entry| entry.action == action).context(action)?;
        assert_eq!(entry.evidence_id, Some(receipt.evidence_id));
        assert_eq!(client.inclusion_proof(entry.index).await?.leaf, entry.leaf);
    }
    Ok(())
}

async fn back_up(client: &Client) -> Result<()> {
    let mut backup = client.backup_ledger(&[]).await?;
    let (mut files, mut size) = (0, 0);
    while let Some(part) = backup.next().await? {
        match part {
            BackupPart::File(_) => files += 1,
            BackupPart::Data(data) => size += data.len() as u64,
        }
    }
    assert!(size > 0);
    assert_eq!((files, size), (backup.head().files, backup.head().size));
    Ok(())
}
