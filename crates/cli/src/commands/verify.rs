//! Verifies packages and receipts. Nothing here uses the network, except `receipt get`.

use std::{fs::File, io::Read, path::Path};

use custos_core::records::Key;
use custos_core::text;
use custos_exchange::package::{archive::Archive, details};
use custos_gateway_client::ClientError;
use custos_verify::{
    Invalid,
    bag::{Directory, Files},
    entry::Entry,
    inventory::Inventory,
    key_set::KeySet,
    names,
    note::NOTE_BYTES_MAX,
    package::{self, Trusted},
    receipt,
    report::{Item, Verified},
    text::format_time,
    time_stamp::{Authorities, NotVerified},
};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::{Session, redacted_report};
use crate::{
    args::{KeysArgs, OutsiderArgs, ReceiptCommand, VerifyArgs},
    error::{CliError, Result},
    input_file,
    output::Console,
    printable, table,
};

/// Largest file of root certificates: 4 MiB.
const CERTIFICATES_BYTES_MAX: u64 = 4 << 20;
/// Events that wait for the terminal.
const EVENTS_QUEUED_MAX: usize = 16;

/// Reads a key file.
pub(super) fn keys(KeysArgs { keys: path }: &KeysArgs) -> Result<KeySet> {
    KeySet::parse(&input_file::read_tidy(path, NOTE_BYTES_MAX as u64)?).map_err(|error| {
        let reason = format!("{error}; a key file is the output of `custos log keys`");
        CliError::InputFile { path: path.clone(), reason }
    })
}

pub(super) fn open(path: &Path) -> Result<File> {
    Ok(File::open(path).map_err(|source| ClientError::File { path: path.to_owned(), source })?)
}

/// Reads the files that the user trusts.
pub(super) fn trusted(key_file: &KeysArgs, outsiders: &OutsiderArgs) -> Result<Trusted> {
    let authorities = outsiders.tsa_ca.clone().map(|path| {
        let pem = input_file::read_tidy(&path, CERTIFICATES_BYTES_MAX)?;
        let parsed = Authorities::parse(pem.as_bytes());
        parsed.map_err(|error| CliError::InputFile { path, reason: error.to_string() })
    });
    let (keys, authorities) = (keys(key_file)?, authorities.transpose()?);
    Ok(Trusted { keys, witnesses: outsiders.witnesses.clone(), authorities })
}

pub(super) async fn package(args: VerifyArgs, console: &Console) -> Result<()> {
    let trusted = trusted(&args.keys, &args.outsiders)?;
    let report = check(&args.package, trusted, console, |id, entry| match args.history {
        true => print_entry(console, id, entry),
        false => Ok(()),
    });
    print(console, &args.package, &report.await?)
}

enum Event {
    Hashed(u64),
    Entry(String, Box<Entry>),
}

/// Verifies a package in another thread, so that Ctrl-C works, and shows the progress.
pub(super) async fn check(
    path: &Path,
    trusted: Trusted,
    console: &Console,
    mut visit: impl FnMut(&str, &Entry) -> Result<()>,
) -> Result<Verified> {
    let found = path.metadata();
    let found = found.map_err(|source| ClientError::File { path: path.to_owned(), source })?;
    if !found.is_dir() && !found.is_file() {
        return Err(ClientError::NotAFile(path.to_owned()).into());
    }
    let archive = found.is_file().then(|| open(path)).transpose()?;
    let transfer = console
        .progress()
        .begin("verifying", if found.is_file() { found.len() } else { size_of(path) });
    let (sender, mut events) = mpsc::channel(EVENTS_QUEUED_MAX);
    let root = path.to_owned();
    let verifying = tokio::task::spawn_blocking(move || {
        let files: Box<dyn Files> = match archive {
            Some(file) => Box::new(Archive::open(file)?),
            None => Box::new(Directory(&root)),
        };
        // Sending fails only if the command has ended.
        let send = |event| drop(sender.blocking_send(event));
        let mut visit =
            |id: &str, entry: &Entry| send(Event::Entry(id.to_owned(), entry.clone().into()));
        package::inspect(&*files, &trusted, &mut |bytes| send(Event::Hashed(bytes)), &mut visit)
    });
    let mut hashed = 0;
    while let Some(event) = events.recv().await {
        match event {
            Event::Hashed(bytes) => {
                hashed += bytes;
                transfer.advance_to(hashed);
            }
            Event::Entry(id, entry) => visit(&id, &entry)?,
        }
    }
    let verified = verifying.await.map_err(|it| CliError::Internal { reason: it.to_string() })?;
    let report = verified.map_err(|error| match error {
        NotVerified::Invalid(fault) => not_verified(path, fault),
        NotVerified::Undecided(reason) => CliError::Undecided { path: path.to_owned(), reason },
    })?;
    transfer.finish();
    Ok(report)
}

/// Returns the bytes of a package for the progress bar, or 0.
fn size_of(root: &Path) -> u64 {
    let files = Directory(root).list().unwrap_or_default();
    files.iter().filter_map(|path| root.join(path).metadata().ok()).map(|it| it.len()).sum()
}

pub(super) fn not_verified(path: &Path, Invalid(reason): Invalid) -> CliError {
    let subject = format!("{} does NOT verify", path.display());
    CliError::About { subject, source: Box::new(Invalid(printable::line(&reason)).into()) }
}

pub(super) async fn receipt<'a>(
    command: ReceiptCommand,
    console: &'a Console,
    connect: impl FnOnce() -> Result<Session<'a>>,
) -> Result<()> {
    let (path, keys, content, needs_read_back) = match command {
        ReceiptCommand::Get { evidence_id, read_back } => {
            let (text, _) = connect()?.receipt(evidence_id, None, read_back.as_deref()).await?;
            return console.print(&json!({ "signed_receipt": text }), text.lines());
        }
        ReceiptCommand::Verify { receipt, keys: args, content, require_read_back } => {
            (receipt, keys(&args)?, content, require_read_back)
        }
    };
    let mut bytes = Vec::new();
    let read = open(&path)?.take(receipt::RECEIPT_BYTES_MAX as u64 + 1).read_to_end(&mut bytes);
    read.map_err(|source| ClientError::File { path: path.clone(), source })?;
    if bytes.len() <= receipt::RECEIPT_BYTES_MAX {
        let not_text = |error| not_verified(&path, Invalid(format!("is not a receipt: {error}")));
        bytes = text::tidy(&text::decode(&bytes).map_err(not_text)?).into_bytes();
    }
    let report = receipt::verify(&bytes, &keys).map_err(|error| not_verified(&path, error))?;
    let report = Verified::from(report);
    if needs_read_back {
        report.items[0].require_read_back().map_err(|error| not_verified(&path, error))?;
    }
    let Some(content) = content else {
        print(console, &path, &report)?;
        console.progress().note("no file was compared; use --content before you wipe one");
        return Ok(());
    };
    let (item, file) = (report.items[0].clone(), open(&content)?);
    let checked = tokio::task::spawn_blocking(move || receipt::check_content(&item, file)).await;
    let checked = checked.map_err(|it| CliError::Internal { reason: it.to_string() })?;
    checked.map_err(|error| not_verified(&content, error))?;
    print(console, &path, &report)
}

fn print_entry(console: &Console, id: &str, entry: &Entry) -> Result<()> {
    let (index, time) = (entry.leaf.index, format_time(entry.leaf.time_ms));
    let (action, details) = (names::action(entry.leaf.action), details(entry));
    let approval = entry.private.as_ref().and_then(|it| it.approval.as_ref());
    let actor = entry.private.as_ref().map(|it| it.actor.as_str());
    let object = json!({
        "evidence_id": id, "index": index, "time": time, "action": action, "actor": actor,
        "detail": details,
        "signed": approval.map(|it| json!({ "key": Key::id_of(it.key), "request": it.request })),
    });
    let signed =
        approval.map(|it| format!("  [signed with {}: {}]", Key::id_of(it.key), it.request));
    let details = details + &signed.unwrap_or_default();
    let event = names::event(entry);
    let line =
        format!("{id}  {index:>6}  {time}  {event}  {}  {details}", actor.unwrap_or("(withheld)"));
    console.print(&object, [printable::line(&line)])
}

fn cautions(item: &Item) -> Vec<String> {
    item.cautions().iter().map(ToString::to_string).collect()
}

fn item_object(item: &Item) -> Value {
    json!({
        "evidence_id": item.evidence_id,
        "size": item.size,
        "blake3": HEXLOWER.encode(&item.content.blake3),
        "sha256": HEXLOWER.encode(&item.content.sha256),
        "seal_index": item.seal_index,
        "sealed_at": format_time(item.sealed_at_ms),
        "entries": item.history.map(|it| it.entries),
        "withheld": item.history.map(|it| it.withheld),
        "time_stamp": item.time_stamp.filter(|it| it.is_verified).map(|it| format_time(it.time_ms)),
        "durable_shards": item.durable_shards,
        "read_back_chunks": item.read_back_chunks,
        "clip": item.clip.as_ref().map(|it| json!({
            "start_ms": it.time_ms.start,
            "end_ms": it.time_ms.end,
            "header_bytes": it.header_bytes,
            "sealed_bytes": it.sealed_bytes(),
        })),
        "cautions": cautions(item),
        "proven": item.proven(),
        "not_proven": item.not_proven(),
    })
}

fn item_lines(item: &Item) -> Vec<String> {
    let size = if item.clip.is_some() { "  size of the whole" } else { "  size" };
    let mut fields = vec![
        (size.to_owned(), text::exact_size(item.size)),
        ("  blake3".to_owned(), HEXLOWER.encode(&item.content.blake3)),
        ("  sha256".to_owned(), HEXLOWER.encode(&item.content.sha256)),
    ];
    if let Some(private) = &item.private {
        fields.push(("  uploaded by".to_owned(), private.actor.clone()));
        let checks = private.parameters.iter().filter(|(name, _)| name == "recorder-signature");
        let described = private.descriptor.iter().filter(|(name, _)| name != "recorder-signature");
        let all = described.chain(checks);
        fields.extend(
            all.map(|(name, value)| (format!("  {}", name.replace('-', " ")), value.clone())),
        );
    }
    // A line break in a value could imitate a line of the result.
    fields.iter_mut().for_each(|(_, value)| *value = printable::line(value));
    if let lines @ [_, ..] = &cautions(item)[..] {
        fields.push(("  CAUTION".to_owned(), lines.join("\n")));
    }
    fields.push(("  proven".to_owned(), item.proven().join("\n")));
    if let lines @ [_, ..] = &item.not_proven()[..] {
        fields.push(("  not proven".to_owned(), lines.join("\n")));
    }
    let fields: Vec<_> =
        fields.iter().map(|(name, value)| (name.as_str(), value.clone())).collect();
    [vec![String::new(), format!("evidence {}", item.evidence_id)], table::fields(&fields)].concat()
}

fn case_object(case: &Inventory) -> Value {
    let mut object = json!({
        "id": case.case,
        "index": case.index,
        "last_index": case.last_index,
        "included": case.included,
    });
    for (reason, it) in case.absent() {
        object[reason] = json!({ "count": it.count, "named": it.named });
    }
    object
}

fn case_lines(case: &Inventory) -> Vec<String> {
    let mut fields = vec![("in this package", case.included.len().to_string())];
    for (reason, it) in case.absent() {
        fields.push((reason, [vec![it.count.to_string()], it.named.clone()].concat().join("\n")));
    }
    if let lines @ [_, ..] = &case.cautions()[..] {
        fields.push(("CAUTION", lines.join("\n")));
    }
    fields.push(("proven", case.proven()));
    let fields = table::fields(&fields).into_iter().map(|line| format!("  {line}"));
    [String::new(), format!("case {}", case.case)].into_iter().chain(fields).collect()
}

/// Prints what is proven, and what is not.
pub(super) fn print(console: &Console, path: &Path, report: &Verified) -> Result<()> {
    let object = json!({
        "origin": report.checkpoint.origin,
        "size": report.checkpoint.size,
        "signatures": report.signatures,
        "keys_sha256": HEXLOWER.encode(&report.trust.key_file),
        "proven": report.proven(),
        "not_proven": report.not_proven(),
        "case": report.case.as_ref().map(case_object),
        "redacted_copy": report.redacted_copy.as_ref().map(redacted_report::object),
        "items": report.items.iter().map(item_object).collect::<Vec<_>>(),
    });
    let kind = if report.redacted_copy.is_some() { " as a redacted copy" } else { "" };
    let mut lines = vec![format!("{} verifies{kind}.", path.display()), report.proven()];
    lines.extend(report.case.iter().flat_map(case_lines));
    lines.extend(report.redacted_copy.iter().flat_map(redacted_report::lines));
    lines.extend(report.items.iter().flat_map(item_lines));
    lines.extend([String::new(), "Not proven:".to_owned()]);
    lines.extend(report.not_proven().iter().map(|line| format!("  - {line}")));
    console.print(&object, lines.iter().map(|line| printable::line(line)))
}
