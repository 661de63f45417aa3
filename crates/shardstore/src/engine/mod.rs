//! The whole store without threads, and the reader and the writer thread around it.

pub(crate) mod commit;
pub(crate) mod disk_state;
pub(crate) mod operation;
pub(crate) mod quarantine;
pub(crate) mod reader;
pub(crate) mod writer;

use std::{
    collections::HashMap,
    io,
    sync::{Arc, atomic::Ordering},
};

use bytes::Bytes;
use custos_core::{Fullness, Timestamp};
use custos_ports::{DeletionAuthorization, ShardError, ShardKey, names_shortage};

use self::{
    commit::{CommitPlan, Fate, Latest, PlannedRecord},
    disk_state::DiskState,
    operation::{CheckedShard, Operation},
    reader::{ReadFailure, read_record},
};
use crate::{
    DiskId, Options, ScanReport,
    compaction::Compaction,
    disk::{Disk, aligned::AlignedBuffer},
    extents::{
        fullness::admits,
        open_extents::{OpenExtents, SpaceClass, is_no_space, is_shortage},
    },
    format::{
        completed_watermark::CompletedWatermark,
        extent_header::RetentionMonth,
        record::{Location, RecordBody, RecordHead, Stamp},
    },
    index::{
        Index, IndexChange,
        index_entry::IndexEntry,
        index_marker,
        index_store::{IndexError, IndexMedium},
    },
    recover::{RecoverError, recover},
};

/// Size of the write buffer.
const GATHER_BYTES: usize = 2 << 20;

/// A disk in service: recovers it, then appends records to its extents. Has no thread.
///
/// A group commit writes the records of all its operations, syncs each extent once, updates the
/// index and then returns the outcomes. Any failure other than a lack of space or of resources takes
/// the disk out of service, because its content is unknown after a failed write or sync.
pub(crate) struct Engine {
    pub(crate) state: Arc<DiskState>,
    pub(crate) extents: OpenExtents,
    buffer: AlignedBuffer,
    next_sequence: u64,
    run: u64,
    durable_sequence: u64,
    watermark: CompletedWatermark,
    /// Some extents could not be read, so the disk may hold unknown records.
    has_unread: bool,
    pub(crate) compaction: Compaction,
}

/// The key of a new record, and what determines its extent.
pub(crate) struct Subject {
    pub(crate) key: ShardKey,
    pub(crate) retain_until: Timestamp,
    pub(crate) class: SpaceClass,
}

impl Engine {
    /// Opens a disk and scans the extents that its index does not cover.
    pub(crate) fn open(
        options: &Options,
        id: DiskId,
        disk: Arc<dyn Disk>,
        index: &dyn IndexMedium,
    ) -> Result<(Self, ScanReport), RecoverError> {
        let mut damage = index_marker::reason(&*disk)?;
        let (state, recovered) = loop {
            let opened = match &damage {
                Some(reason) => {
                    tracing::warn!(disk = options.name, reason, "index damaged; rebuilding it");
                    Index::make(index, id)?
                }
                None => Index::open(index, id)?,
            };
            let state = DiskState::new(options.clone(), id, disk.clone(), opened);
            let state = Arc::new(state);
            match recover(&state) {
                Ok(recovered) => break (state, recovered),
                Err(RecoverError::Index(IndexError::Damaged(reason))) if damage.is_none() => {
                    index_marker::set(&*disk, &reason)?;
                    damage = Some(reason);
                }
                Err(error) => return Err(error),
            }
        };
        if damage.is_some() {
            state.index.flush()?;
            index_marker::clear(&*disk)?;
        }
        let next_extent = recovered.next_extent;
        let mut extents = OpenExtents::new(state.clone(), next_extent, recovered.resumable);
        extents.recycled.adopt(&recovered.recycled)?;
        let next_sequence = recovered.next_sequence;
        let engine = Self {
            state,
            extents,
            buffer: AlignedBuffer::new(GATHER_BYTES),
            next_sequence,
            run: next_sequence,
            durable_sequence: next_sequence.saturating_sub(1),
            watermark: recovered.watermark,
            has_unread: !recovered.damaged.is_empty(),
            compaction: Compaction { job: None, kept: recovered.damaged },
        };
        Ok((engine, recovered.report))
    }

    /// Makes as many operations durable as possible, and returns their outcomes in order.
    pub(crate) fn commit(&mut self, operations: Vec<Operation>) -> Vec<Result<(), ShardError>> {
        if let Err(error) = self.state.check_in_service() {
            return operations.iter().map(|_| Err(error.clone())).collect();
        }
        self.extents.release_if_short();
        let mut plan = CommitPlan::default();
        let fullness = self.state.fullness();
        let mut broken = None;
        for operation in operations {
            if let Some(error) = &broken {
                plan.add_fate(Fate::Decided(Err(ShardError::clone(error))));
                continue;
            }
            let planned = match operation {
                Operation::Write(shard) => self.plan_write(&mut plan, shard, fullness),
                Operation::Remove { keys, authorization } => {
                    self.plan_removal(&mut plan, &keys, authorization)
                }
            };
            plan.add_fate(planned.unwrap_or_else(|error| Fate::Decided(Err(error))));
            // `make_durable` looks for the directory again.
            broken = self.state.check_not_offline().err();
        }
        let outcome = match broken {
            Some(error) => Err(error),
            None => self.make_durable(&plan),
        };
        let outcomes = match outcome {
            Ok(failed) => plan.outcomes(|extent| failed.get(&extent).cloned()),
            Err(error) => plan.outcomes(|_| Some(error.clone())),
        };
        self.finish_commit();
        outcomes
    }

    /// Closes extents that are no longer needed, between two group commits.
    pub(crate) fn finish_commit(&mut self) {
        // Closing truncates files to the committed length. The files of a failed disk must not
        // change.
        if self.state.check_in_service().is_ok() {
            self.extents.close_surplus();
        }
        self.state.ahead_bytes.store(self.extents.ahead_bytes(), Ordering::Relaxed);
    }

    /// Closes all extents, so that the next open needs no scan. The files of a disk that is out of
    /// service do not change.
    pub(crate) fn close(mut self) {
        if self.state.check_in_service().is_err() {
            return;
        }
        self.extents.close_all();
        if self.durable_sequence >= self.run {
            self.watermark.extend(self.durable_sequence);
            if let Err(error) = self.watermark.store(&*self.state.disk, self.state.id) {
                tracing::warn!(disk = %self.state.name, %error, "cannot store the watermark");
            }
        }
        if let Err(error) = self.state.index.flush() {
            tracing::warn!(disk = %self.state.name, %error, "cannot flush the index");
        }
    }

    fn plan_write(
        &mut self,
        plan: &mut CommitPlan,
        shard: CheckedShard,
        fullness: Fullness,
    ) -> Result<Fate, ShardError> {
        let key = shard.write.key;
        match plan.latest(&key) {
            Some(Latest::Written(record)) if plan.is_same(record, &shard) => {
                return Ok(Fate::WithRecords(vec![record]));
            }
            Some(Latest::Written(record)) => {
                return Ok(Fate::RejectedBy { record, error: self.conflict(&key) });
            }
            Some(Latest::Ended(_)) => {}
            None => {
                if self.is_stored(&shard)? {
                    return Ok(Fate::Decided(Ok(())));
                }
            }
        }
        if !admits(fullness, shard.write.purpose) {
            return Err(self.full());
        }
        let body = RecordBody::Shard {
            header: shard.write.header,
            payload_len: shard.payload_len,
            checksums: shard.checksums,
        };
        let retain_until = shard.write.retain_until;
        let subject = Subject { key, retain_until, class: SpaceClass::Shard };
        let record = self.plan_record(plan, subject, body, shard.write.payload)?;
        Ok(Fate::WithRecords(vec![record]))
    }

    /// Whether the same shard is stored and readable. A damaged copy is written again if its
    /// fingerprint is the same.
    fn is_stored(&self, shard: &CheckedShard) -> Result<bool, ShardError> {
        let key = &shard.write.key;
        let Some(entry) = self.state.entry(key)? else { return Ok(false) };
        if entry.fingerprint != shard.fingerprint {
            return Err(self.conflict(key));
        }
        match read_record(&self.state, key, &entry, 0..entry.payload_len as usize) {
            Ok(read) => {
                let ours = &shard.write;
                if read.header == ours.header && read.payload == ours.payload {
                    return Ok(true);
                }
                Err(self.conflict(key))
            }
            Err(ReadFailure::Damage(damage)) => {
                tracing::warn!(disk = %self.state.name, ?key, %damage, "replacing a damaged shard");
                Ok(false)
            }
            Err(ReadFailure::Io(error)) if is_shortage(&error) => Err(self.state.shortage(error)),
            Err(ReadFailure::Io(error)) => Err(self.state.io_error("read", error)),
            Err(ReadFailure::Unlinked) => Err(self.state.lost_extent(entry.location.extent)),
            Err(ReadFailure::Offline(error)) => Err(error),
        }
    }

    fn plan_removal(
        &mut self,
        plan: &mut CommitPlan,
        keys: &[ShardKey],
        authorization: DeletionAuthorization,
    ) -> Result<Fate, ShardError> {
        let mut records = Vec::new();
        for key in keys {
            let retain_until = match plan.latest(key) {
                // The removal is complete only when that record is durable.
                Some(Latest::Ended(record)) => {
                    records.push(record);
                    continue;
                }
                Some(Latest::Written(record)) => {
                    plan.planned_entry(record).map(|entry| entry.retain_until)
                }
                None => match self.state.entry(key)? {
                    Some(entry) => Some(entry.retain_until),
                    // The retention is unknown. It only determines the extent of the tombstone.
                    None if self.may_be_unread(key)? => Some(Timestamp::from_millis(0)),
                    None => None,
                },
            };
            let Some(retain_until) = retain_until else { continue };
            let body = RecordBody::Tombstone {
                reason: authorization.reason,
                ledger_index: authorization.ledger_index,
            };
            // The tombstone must last as long as the shard, so both have the same retention month.
            let subject = Subject { key: *key, retain_until, class: SpaceClass::Any };
            records.push(self.plan_record(plan, subject, body, Bytes::new())?);
        }
        Ok(Fate::WithRecords(records))
    }

    /// Whether an unknown shard may be in an extent that could not be read. It then needs a
    /// tombstone, so that it does not reappear when the extent becomes readable again.
    fn may_be_unread(&self, key: &ShardKey) -> Result<bool, ShardError> {
        if !self.has_unread {
            return Ok(false);
        }
        // Such an extent only holds records of earlier runs, whose sequence numbers are lower.
        Ok(self.state.tombstone(key)?.is_none_or(|tombstone| tombstone.sequence < self.run))
    }

    pub(crate) fn plan_record(
        &mut self,
        plan: &mut CommitPlan,
        subject: Subject,
        body: RecordBody,
        payload: Bytes,
    ) -> Result<usize, ShardError> {
        let sequence = self.next_sequence;
        let Subject { key, retain_until, class } = subject;
        let mut head = RecordHead {
            disk: self.state.id,
            location: Location { extent: 0, first_block: 0 },
            stamp: Stamp { sequence, run: self.run, durable_sequence: self.durable_sequence },
            key,
            retain_until,
            body,
        };
        let month = RetentionMonth::of(retain_until);
        head.location = self
            .extents
            .reserve(month, head.total_blocks(), sequence, class)
            .map_err(|error| self.failed("reserving space", &error))?;
        self.next_sequence += 1;
        let change = match IndexEntry::of(&head) {
            Some(entry) => IndexChange::Put { key, entry },
            None => IndexChange::Remove { key, sequence, extent: head.location.extent },
        };
        let head_bytes = head.encode();
        Ok(plan.add_record(PlannedRecord {
            location: head.location,
            sequence,
            head: head_bytes,
            payload,
            change,
        }))
    }

    /// Writes and syncs the records, checks that their files still exist, and updates the index.
    /// Returns the error for each extent that lacked space or resources. Any other error takes the
    /// disk out of service.
    pub(crate) fn make_durable(
        &mut self,
        plan: &CommitPlan,
    ) -> Result<HashMap<u64, ShardError>, ShardError> {
        #[cfg(test)]
        if injected!(AckBeforeSync) {
            self.extents.sync_late();
        }
        if injected!(IndexFirst) {
            let all: Vec<_> = plan.by_extent().into_iter().collect();
            let _ = self.note_in_index(plan, &all);
        }
        let mut failed = HashMap::new();
        let mut written = Vec::new();
        for (extent, indices) in plan.by_extent() {
            let records = indices.iter().map(|index| {
                let record = &plan.records[*index];
                (record.head.as_slice(), record.payload.as_ref())
            });
            match self.extents.append(extent, &mut self.buffer, records) {
                Ok(()) => written.push((extent, indices)),
                Err(error) if is_no_space(&error) || is_shortage(&error) => {
                    failed.insert(extent, self.failed("append", &error));
                    self.roll_back(extent)?;
                }
                Err(error) => return Err(self.broken("append", &error)),
            }
        }
        for (extent, _) in &written {
            self.extents.sync(*extent).map_err(|error| self.broken("fdatasync", &error))?;
        }
        self.state.check_in_service()?;
        for (extent, _) in &written {
            let unlinked = self.extents.is_unlinked(*extent);
            if unlinked.map_err(|error| self.broken("fstat", &error))? {
                return Err(self.state.lost_extent(*extent));
            }
        }
        match self.note_in_index(plan, &written) {
            Ok(()) => {}
            // These writes fail, so a later scan must not find their records.
            Err(error @ (IndexError::NoSpace(_) | IndexError::Shortage(_))) => {
                for (extent, _) in std::mem::take(&mut written) {
                    failed.insert(extent, self.index_failed("updating the index", &error));
                    self.roll_back(extent)?;
                }
            }
            Err(error) => return Err(self.index_failed("updating the index", &error)),
        }
        for (extent, _) in &written {
            self.extents.commit(*extent);
        }
        // Records that failed were truncated durably, so all sequence numbers so far are complete.
        self.durable_sequence = self.next_sequence.saturating_sub(1);
        Ok(failed)
    }

    /// Discards the new records of an extent.
    fn roll_back(&mut self, extent: u64) -> Result<(), ShardError> {
        let rolled_back = self.extents.roll_back(extent);
        rolled_back.map_err(|error| self.broken("rolling back", &error))
    }

    fn note_in_index(
        &mut self,
        plan: &CommitPlan,
        written: &[(u64, Vec<usize>)],
    ) -> Result<(), IndexError> {
        if written.is_empty() {
            return Ok(());
        }
        let mut changes = Vec::new();
        let mut checkpoints = Vec::new();
        for (extent, indices) in written {
            let mut sequence_max = 0;
            for index in indices {
                let record = &plan.records[*index];
                changes.push(record.change.clone());
                sequence_max = sequence_max.max(record.sequence);
            }
            checkpoints.push((*extent, self.extents.checkpoint(*extent, sequence_max)));
        }
        self.state.index.apply(changes, &checkpoints)?;
        self.state.is_index_stalled.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// A lack of space or resources fails only the operation; other errors fail the disk.
    pub(crate) fn index_failed(&self, operation: &'static str, error: &IndexError) -> ShardError {
        self.state.is_index_stalled.store(true, Ordering::Relaxed);
        match error {
            IndexError::NoSpace(_) => self.full(),
            IndexError::Damaged(_) | IndexError::Shortage(_) => self.state.index_error(error),
            IndexError::Failed(_) => self.broken(operation, &io::Error::other(error.clone())),
        }
    }

    /// A lack of space or resources fails only the operation; other errors fail the disk.
    fn failed(&self, operation: &'static str, error: &io::Error) -> ShardError {
        if is_no_space(error) {
            return self.full();
        }
        if is_shortage(error) {
            return self.state.shortage(error);
        }
        self.broken(operation, error)
    }

    pub(crate) fn full(&self) -> ShardError {
        let free_bytes = self.state.space().free_bytes;
        ShardError::Full { store: self.state.name.clone(), free_bytes }
    }

    pub(crate) fn broken(&self, operation: &'static str, error: &io::Error) -> ShardError {
        if !names_shortage(&error.to_string()) {
            self.state.count_io_error();
        }
        if injected!(StayInService) {
            return self.state.io_error(operation, error);
        }
        // A removed directory causes other errors too, and is the better explanation.
        if let Err(offline) = self.state.check_in_service() {
            return offline;
        }
        self.state.go_offline(format!("{operation} failed: {error}"));
        self.state.io_error(operation, error)
    }

    fn conflict(&self, key: &ShardKey) -> ShardError {
        ShardError::Conflict { store: self.state.name.clone(), key: Box::new(*key) }
    }
}
