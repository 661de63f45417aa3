use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::SeqCst},
    },
};

use custos_core::{
    Actor, Rejection, RejectionCode, Rule,
    continuity::FindingKind,
    search::{Search, SearchPage},
    statistics::{CountedPage, GetStatistics, ListCounted, Statistics},
};
use custos_ledger::{
    KvRead,
    catalogue::Reader,
    feed,
    finding::{FindRecords, FoundRecords},
};
use custos_ports::{LedgerError, LedgerState, names_shortage};
use parking_lot::{Mutex, MutexGuard, RwLock};
use tantivy::TantivyError;
use tracing::{info, warn};

use crate::{
    cases,
    condition::{self, Condition, keywords},
    document::Tag,
    projection::{Projection, position_at},
    remembered::Remembered,
    results,
    statistics::{self, Counter, roster::Roster},
    store::{Store, invalid},
    view::{Part, View, count},
};

/// Documents in memory are committed at this size: about 6,000 ordinary ones.
const COMMIT_BYTES: usize = 8 << 20;
/// A search fails instead of adding to this many bytes in memory.
const RECENT_BYTES_MAX: usize = 8 * COMMIT_BYTES;
/// Most entries of the custody log that a search applies itself.
const BEHIND_ENTRIES_MAX: u64 = 16_384;
const BUILT: u64 = 100;

/// When an update writes the documents in memory to disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Commit {
    /// If they have reached their limit.
    WhenFull,
    /// If there are any.
    Now,
    /// Now, after comparing all files with their checksums.
    AndVerify,
}

/// Figures of an index, regardless of permissions.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct IndexStatus {
    /// 100 unless the index is being rebuilt. Only then are the other figures known.
    pub built_percent: u64,
    /// Number of evidence items.
    pub items: u64,
    /// Number of items with a finding of each kind.
    pub findings: Vec<(FindingKind, u64)>,
}

/// The search index of one ledger member. All methods block the thread.
///
/// After a shortage of space, descriptors or threads, or an error of the ledger, later updates
/// continue from the last commit. Any other error discards the index, and they rebuild it.
pub struct SearchIndex<S> {
    dir: PathBuf,
    state: S,
    /// Locked for a whole update. Searches do not need it.
    store: Mutex<Option<Store>>,
    /// Locked before a snapshot of the state is taken, so that it is never ahead of the snapshot.
    projection: Mutex<Option<Projection>>,
    /// Shared by searches until they know that their reads of the state have succeeded.
    searching: RwLock<()>,
    built_percent: AtomicU64,
    /// What is in memory cannot be trusted.
    is_closed: AtomicBool,
    /// Neither can the files.
    is_damaged: AtomicBool,
}

impl<S: LedgerState> SearchIndex<S> {
    /// The first [`update`](Self::update) opens or creates `dir`.
    pub fn new(dir: PathBuf, state: S) -> Self {
        Self {
            dir,
            state,
            store: Mutex::default(),
            projection: Mutex::default(),
            searching: RwLock::default(),
            built_percent: AtomicU64::new(0),
            is_closed: AtomicBool::new(false),
            is_damaged: AtomicBool::new(false),
        }
    }

    /// Applies some entries of the custody log. Returns whether they were the last ones.
    ///
    /// # Errors
    /// The index or the ledger has failed. The next call opens or rebuilds the index.
    pub fn update(&self, commit: Commit) -> Result<bool, LedgerError> {
        let mut store = self.store.lock();
        if store.is_none() || self.is_closed.load(SeqCst) {
            store.take().into_iter().for_each(Store::close);
            *store = Some(self.with_state(|kv| self.open(&kv))??);
        }
        let mut locked = self.projection.lock();
        let (Some(store), Some(projection)) = (&mut *store, &mut *locked) else {
            unreachable!("both are opened together")
        };
        self.guarded(|| projection.view.check_files())?;
        let size = self.with_state(|kv| {
            self.guarded(|| projection.advance(&kv).map(|()| feed::log_size(&kv)))
        })??;
        let (applied, bytes) = (projection.position.log_size, projection.recent_bytes);
        let was_built = self.built_percent.load(SeqCst) == BUILT;
        let is_built = size.saturating_sub(applied) <= BEHIND_ENTRIES_MAX;
        self.built_percent.store(if is_built { BUILT } else { applied * BUILT / size }, SeqCst);
        MutexGuard::unlock_fair(locked);
        if is_built && !was_built {
            info!(entries = size, "the search index is ready");
        }
        if commit == Commit::AndVerify {
            self.guarded(|| store.verify())?;
        }
        if bytes >= COMMIT_BYTES || (commit != Commit::WhenFull && bytes > 0) {
            self.guarded(|| self.commit(store))?;
        }
        Ok(applied >= size)
    }

    fn open(&self, kv: &impl KvRead) -> Result<Store, LedgerError> {
        self.built_percent.store(0, SeqCst);
        let existing = || {
            let (store, position) = Store::open(&self.dir)?;
            if position != position_at(kv, position.log_size) {
                return Err(invalid("it belongs to another custody log"));
            }
            Ok((Projection::new(parts(&store)?, Roster::load(kv), position), store))
        };
        let is_usable = self.dir.exists() && !self.is_damaged.load(SeqCst);
        let (projection, store) = match is_usable.then(|| self.guarded(existing)) {
            Some(Ok(opened)) => opened,
            Some(Err(error)) if !self.is_damaged.load(SeqCst) => return Err(error),
            _ => self.guarded(|| {
                let (mut store, start) = (Store::create(&self.dir)?, position_at(kv, 0));
                store.commit(&[], std::iter::empty(), start, 0)?;
                Ok((Projection::new(Vec::new(), Roster::load(kv), start), store))
            })?,
        };
        *self.projection.lock() = Some(projection);
        self.is_damaged.store(false, SeqCst);
        self.is_closed.store(false, SeqCst);
        Ok(store)
    }

    /// Writes the documents in memory. Searches continue and add further ones meanwhile.
    fn commit(&self, store: &mut Store) -> tantivy::Result<()> {
        let taken = self
            .projection
            .lock()
            .as_ref()
            .map(|it| (it.view.clone(), it.replaced.clone(), it.position));
        // A search can have failed in the middle of a batch, or made documents from failed reads.
        drop(self.searching.write());
        let Some((view, replaced, position)) = taken.filter(|_| !self.is_closed.load(SeqCst))
        else {
            return Ok(());
        };
        let memory = &view.0[0];
        let added = memory.items.union(&memory.cases).map(|doc| &*memory.recent[doc]);
        let documents = view.0.iter().map(|it| it.items.union_count(&it.cases) as u64).sum();
        store.commit(&replaced, added, position, documents)?;
        let committed = parts(store)?;
        if let Some(projection) = &mut *self.projection.lock() {
            let mut next =
                Projection::new(committed, projection.roster.clone(), projection.position);
            let newer = &projection.view.0[0].recent[memory.recent.len()..];
            newer.iter().try_for_each(|it| next.put(it.clone()))?;
            *projection = next;
        }
        Ok(())
    }

    /// Searches the current state of this member with the permissions of `actor`.
    ///
    /// # Errors
    /// The search is invalid or not permitted, or the index is being rebuilt.
    pub fn search(&self, actor: &Actor, search: &Search) -> Result<SearchPage, LedgerError> {
        self.with_view(|kv, view, _| {
            let reader = Reader::new(&kv, actor)?;
            let condition = condition::of_search(&kv, actor, &reader, search)?;
            self.guarded(|| results::page(&kv, &reader, search, view, &condition))
        })
    }

    /// Finds the cases that `actor` may read.
    ///
    /// # Errors
    /// As [`search`](Self::search).
    pub fn cases(&self, actor: &Actor, query: &FindRecords) -> Result<FoundRecords, LedgerError> {
        query.check()?;
        self.with_view(|kv, view, _| {
            let reader = Reader::new(&kv, actor)?;
            let scope = reader.scope(&kv)?;
            self.guarded(|| cases::page(&kv, (actor, &reader, &scope), query, view))
        })
    }

    /// Returns the figures of the records that `actor` may read.
    ///
    /// # Errors
    /// As [`search`](Self::search), or the result has too many rows.
    pub fn statistics(
        &self,
        actor: &Actor,
        query: &GetStatistics,
    ) -> Result<Statistics, LedgerError> {
        self.with_view(|kv, view, roster| {
            let counter = Counter::new(&kv, view, roster, actor, &query.filter)?;
            let found = self.guarded(|| counter.statistics(query.group_by))?;
            Ok(statistics::check_rows(found)?)
        })
    }

    /// Returns a page of the records behind a figure.
    ///
    /// # Errors
    /// As [`search`](Self::search).
    pub fn counted(&self, actor: &Actor, query: &ListCounted) -> Result<CountedPage, LedgerError> {
        self.with_view(|kv, view, roster| {
            let counter = Counter::new(&kv, view, roster, actor, &query.filter)?;
            self.guarded(|| counter.page(query))
        })
    }

    /// Counts evidence and findings.
    pub fn status(&self) -> IndexStatus {
        let counted = self.with_view(|_, view, _| {
            self.guarded(|| {
                let count = |condition| view.items(&condition).map(|it| count(&it));
                let findings = FindingKind::all_general()
                    .into_iter()
                    .map(|kind| Ok((kind, count(keywords([Tag::Finding.of(kind)]))?)));
                Ok(IndexStatus {
                    built_percent: BUILT,
                    items: count(Condition::All(Vec::new()))?,
                    findings: findings.collect::<tantivy::Result<_>>()?,
                })
            })
        });
        counted.unwrap_or_else(|_| IndexStatus {
            built_percent: self.progress(),
            ..IndexStatus::default()
        })
    }

    /// Calls `read` with a snapshot of the state and the view that reflects exactly that snapshot.
    fn with_view<T>(
        &self,
        read: impl FnOnce(&dyn KvRead, &View, &Roster) -> Result<T, LedgerError>,
    ) -> Result<T, LedgerError> {
        if self.built_percent.load(SeqCst) < BUILT {
            return Err(self.rebuilding());
        }
        let _searching = self.searching.read();
        let mut locked = self.projection.lock();
        self.with_state(move |kv| {
            let projection = locked.as_mut().filter(|_| !self.is_closed.load(SeqCst));
            let projection = projection.ok_or_else(|| self.rebuilding())?;
            self.guarded(|| projection.view.check_files())?;
            let size = feed::log_size(&kv);
            while projection.position.log_size < size {
                let before = projection.position.log_size;
                if size - before <= BEHIND_ENTRIES_MAX && projection.recent_bytes < RECENT_BYTES_MAX
                {
                    self.guarded(|| projection.advance(&kv))?;
                }
                if projection.position.log_size == before {
                    return Err(self.rebuilding());
                }
            }
            let (view, roster) = (Arc::clone(&projection.view), Arc::clone(&projection.roster));
            drop(locked);
            read(kv, &view, &roster)
        })?
    }

    /// Closes the index if a read of the state fails, because documents may then be incomplete.
    fn with_state<T>(&self, read: impl FnOnce(&dyn KvRead) -> T) -> Result<T, LedgerError> {
        self.state.with_snapshot(|kv| read(&Remembered::new(kv))).inspect_err(|_| self.close())
    }

    fn close(&self) {
        self.is_closed.store(true, SeqCst);
        self.built_percent.store(0, SeqCst);
    }

    /// Closes or discards the index if `work` fails. Tantivy can panic on a damaged file.
    fn guarded<T>(&self, work: impl FnOnce() -> tantivy::Result<T>) -> Result<T, LedgerError> {
        let result = catch_unwind(AssertUnwindSafe(work))
            .unwrap_or_else(|_| Err(invalid("it cannot be decoded")));
        result.map_err(|error| {
            let dir = self.dir.display();
            // Tantivy reports a thread that does not start as a `SystemError`, without the cause.
            if matches!(error, TantivyError::SystemError(_)) || names_shortage(&error.to_string()) {
                warn!(%error, %dir, "the search index is closed, and opens again by itself");
            } else {
                warn!(%error, %dir, "the search index is unusable and will be rebuilt");
                self.is_damaged.store(true, SeqCst);
            }
            self.close();
            self.rebuilding()
        })
    }

    fn progress(&self) -> u64 {
        self.built_percent.load(SeqCst).min(BUILT - 1)
    }

    fn rebuilding(&self) -> LedgerError {
        let reason = format!("being rebuilt, {} %", self.progress());
        Rejection::new(RejectionCode::IndexRebuilding, Rule::R15, "search_index", reason).into()
    }
}

fn parts(store: &Store) -> tantivy::Result<Vec<Part>> {
    store.segments()?.into_iter().map(Part::committed).collect()
}
