//! Receives an object of a recording, and seals it. The controller may delete its copy after the
//! answer, so each request needs a proof, also one that repeats an object.

use std::{
    collections::HashSet,
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use axum::body::{Body, Bytes};
use custos_core::{
    EvidenceId, UploadKey,
    limits::{DESCRIPTOR_NOTE_BYTES_MAX, EVIDENCE_BYTES_MAX},
};
use custos_gateway_client::random_upload_key;
use data_encoding::HEXLOWER;
use futures::StreamExt;
use md5::{Digest, Md5};
use parking_lot::Mutex;
use serde_json::json;
use tokio::{sync::mpsc, task::spawn_blocking, time::timeout};

use super::{
    Destination,
    containers::{Container, DEVICES, Delivery, Object, USERS},
    description::{Arrival, Description, ObjectKind, Origin, SUMMARY},
    metadata::Metadata,
    refusal::Refusal,
};
use crate::{Content, EncryptedWriter, StationError, Upload, link::Priority, now, seal::Sealed};

/// Objects that are received or sealed at once.
const OBJECTS_MAX: usize = 32;
/// Pieces of one object that wait for the disk.
const PIECES_AHEAD: usize = 8;
const IDLE_MAX: Duration = Duration::from_secs(120);

/// The objects between their first byte and their seal. Each rests in a file whose key is only in
/// memory.
pub(super) struct Incoming {
    directory: PathBuf,
    files: Mutex<HashSet<PathBuf>>,
}

/// The file of one object. Dropping it deletes the file.
struct Slot<'a> {
    incoming: &'a Incoming,
    path: PathBuf,
    key: [u8; 32],
}

struct Received {
    size: u64,
    md5: String,
    blake3: String,
    head: Vec<u8>,
}

impl Incoming {
    /// Deletes what an earlier process has left. The controller still has those objects.
    pub(super) fn open(directory: PathBuf) -> Result<Self, StationError> {
        let emptied = fs::create_dir_all(&directory).and_then(|()| {
            fs::read_dir(&directory)?.try_for_each(|it| fs::remove_file(it?.path()))
        });
        emptied.map_err(StationError::file(&directory))?;
        Ok(Self { directory, files: Mutex::default() })
    }

    fn slot(&self, container: &str, name: &str) -> Result<Slot<'_>, Refusal> {
        let path =
            self.directory.join(blake3::hash(format!("{container}/{name}").as_bytes()).to_string());
        let mut files = self.files.lock();
        if files.len() == OBJECTS_MAX || !files.insert(path.clone()) {
            return Err(Refusal::Busy);
        }
        Ok(Slot { incoming: self, path, key: random_upload_key().0 })
    }
}

impl Slot<'_> {
    async fn receive(&self, body: Body) -> Result<Received, Refusal> {
        let (sender, pieces) = mpsc::channel(PIECES_AHEAD);
        let (path, key) = (self.path.clone(), self.key);
        let writer = spawn_blocking(move || write(&path, &key, pieces));
        let arrived = forward(body, sender).await;
        let written = writer.await.expect("writing does not panic");
        let received = written.map_err(StationError::file(&self.path))?;
        arrived.map(|()| received)
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        // Otherwise the next start deletes it.
        let _missing = fs::remove_file(&self.path);
        self.incoming.files.lock().remove(&self.path);
    }
}

async fn forward(body: Body, writer: mpsc::Sender<Bytes>) -> Result<(), Refusal> {
    let (mut body, mut size) = (body.into_data_stream(), 0);
    while let Some(piece) = timeout(IDLE_MAX, body.next()).await.map_err(|_| Refusal::Incomplete)? {
        let piece = piece.map_err(|_| Refusal::Incomplete)?;
        size += piece.len() as u64;
        if size > EVIDENCE_BYTES_MAX {
            return Err(Refusal::Invalid("an object can have at most 1 TiB"));
        }
        writer.send(piece).await.map_err(|_| Refusal::Incomplete)?;
    }
    Ok(())
}

fn write(path: &Path, key: &[u8; 32], mut pieces: mpsc::Receiver<Bytes>) -> io::Result<Received> {
    let mut file = EncryptedWriter::create(path, key)?;
    let (mut md5, mut blake3, mut head) = (Md5::new(), blake3::Hasher::new(), Vec::new());
    while let Some(piece) = pieces.blocking_recv() {
        md5.update(&piece);
        blake3.update(&piece);
        head.extend(piece.iter().take(DESCRIPTOR_NOTE_BYTES_MAX - head.len()));
        file.write_all(&piece)?;
    }
    file.finish()?;
    let md5 = HEXLOWER.encode(&md5.finalize());
    Ok(Received { size: blake3.count(), md5, blake3: blake3.finalize().to_string(), head })
}

/// An object as a request has it.
pub(super) struct Offer<'a> {
    pub(super) container: &'a str,
    pub(super) name: &'a str,
    pub(super) metadata: Metadata,
    /// The MD5 that the sender states.
    pub(super) etag: Option<&'a str>,
}

impl Offer<'_> {
    /// Names are not unique, so other content is further evidence. So is a changed bookmark.
    fn upload_key(&self, received: &Received) -> UploadKey {
        let is_bookmark = ObjectKind::of(self.name) == ObjectKind::Bookmark;
        let meaning = ["CategoryID", "CategoryName", "Tags"]
            .map(|it| self.metadata.get(it).filter(|_| is_bookmark));
        let identity = json!([self.container, self.name, received.blake3, meaning]).to_string();
        UploadKey(blake3::derive_key("custos.v1 upload key of an Axis object", identity.as_bytes()))
    }
}

impl Destination {
    /// Returns the MD5 of the content when it is sealed.
    pub(super) async fn deliver(&self, offer: Offer<'_>, body: Body) -> Result<String, Refusal> {
        let container = self.containers.get(offer.container).await?;
        let slot = self.incoming.slot(offer.container, offer.name)?;
        let received = slot.receive(body).await?;
        if offer.etag.is_some_and(|it| !it.trim_matches('"').eq_ignore_ascii_case(&received.md5)) {
            return Err(Refusal::OtherContent);
        }
        let arrival = Arrival {
            name: offer.name,
            metadata: &offer.metadata,
            head: &received.head,
            user: &self
                .containers
                .entry(USERS, Origin::of(&container, &offer.metadata).user)
                .await?,
            categories: &self.config.categories,
            location: self.station.config.location.as_deref(),
        };
        let key = offer.upload_key(&received);
        let id = HEXLOWER.encode(&key.0);
        let noted = self.containers.update(offer.container, |container| {
            let description = Description::new(container, &arrival);
            let (name, blake3) = (offer.name.to_owned(), received.blake3.clone());
            let new = Delivery { name, blake3, description, evidence_id: None };
            Ok(container.deliveries.entry(id.clone()).or_insert(new).clone())
        });
        let mut delivery = noted.await?;
        let upload = Upload {
            content: Content::open_encrypted(&slot.path, &slot.key)?,
            key,
            descriptor: delivery.description.descriptor(offer.name),
            details: delivery.description.details.clone(),
        };
        let sealed = self.prove(&upload, delivery.evidence_id).await?;
        if sealed.blake3.to_string() != received.blake3 {
            let reason = "it is for other content than the controller has sent".to_owned();
            return Err(StationError::WrongReceipt(reason).into());
        }
        tracing::info!(offer.container, offer.name, evidence = %sealed.evidence_id, "sealed");
        delivery.evidence_id = Some(sealed.evidence_id);
        let Received { size, md5, .. } = received;
        let object = Object { metadata: offer.metadata, size, md5: md5.clone(), stored_at: now() };
        let acknowledged = self.containers.update(offer.container, |container| {
            container.deliveries.insert(id, delivery);
            container.objects.insert(offer.name.to_owned(), object);
            Ok(md5)
        });
        acknowledged.await
    }

    /// Seals an object and reads it back. `earlier` is the evidence of its last attempt.
    async fn prove(
        &self,
        upload: &Upload,
        earlier: Option<EvidenceId>,
    ) -> Result<Sealed, StationError> {
        let began = Instant::now();
        if self.late_proofs.take(upload.key, began) {
            let priority = Priority::of_mark(upload.details.important);
            let sealed = self.station.upload(upload, priority, |_| {}).await?;
            if Some(sealed.evidence_id) == earlier {
                return Ok(sealed);
            }
        }
        let sealed = self.station.seal(upload).await?;
        self.late_proofs.note(upload.key, began, Instant::now());
        Ok(sealed)
    }

    /// Returns the names of acknowledged objects that the ledger no longer has, of all or of one name.
    /// A client does not send an object that it finds here, and can delete it. The agent's own summary
    /// is left out, because each completion seals it again.
    pub(super) async fn lost(
        &self,
        container: &Container,
        name: Option<&str>,
    ) -> Result<Vec<String>, Refusal> {
        let mut lost = Vec::new();
        for delivery in container.deliveries.values() {
            if let Some(id) = delivery.evidence_id
                && delivery.name != SUMMARY
                && name.is_none_or(|it| it == delivery.name)
                && !self.station.is_known(id).await?
            {
                lost.push(delivery.name.clone());
            }
        }
        Ok(lost)
    }

    /// Seals all metadata of a recording, because a descriptor has room for only a part of it.
    pub(super) async fn complete(&self, name: &str) -> Result<(), Refusal> {
        let (container, none) = (self.containers.get(name).await?, Metadata::default());
        let mut deliveries: Vec<_> =
            container.deliveries.values().filter(|it| it.name != SUMMARY).collect();
        if deliveries.is_empty() {
            return Ok(());
        }
        deliveries.sort_by_key(|it| (&it.name, it.evidence_id));
        let object = |it: &&Delivery| {
            let metadata = container.objects.get(&it.name).map(|it| &it.metadata);
            json!({"name": it.name, "evidence_id": it.evidence_id, "blake3": it.blake3, "metadata": metadata})
        };
        let origin = Origin::of(&container, &none);
        let user = self.containers.entry(USERS, origin.user).await?;
        let device = self.containers.entry(DEVICES, origin.camera).await?;
        let summary = json!({
            "recording": name,
            "metadata": container.metadata,
            "user": user,
            "device": device,
            "objects": Vec::from_iter(deliveries.iter().map(object)),
        });
        let offer = Offer { container: name, name: SUMMARY, metadata: none, etag: None };
        self.deliver(offer, format!("{summary:#}\n").into()).await.map(drop)
    }
}
