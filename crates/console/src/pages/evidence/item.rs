//! Evidence as tables and players show it.

use custos_core::{
    Descriptor, EvidenceKind, EvidenceSummary, Timestamp,
    continuity::Finding,
    records::{Classification, EvidenceMetadata, Grant, Record},
    search::SearchResult,
};
use custos_ledger::tokens::Permission;

use crate::{
    page::Page,
    pages::{Permissions, case_url},
};

pub(crate) struct Item {
    pub(crate) evidence: EvidenceSummary,
    /// With all corrections.
    pub(crate) descriptor: Descriptor,
    pub(crate) metadata: Option<EvidenceMetadata>,
    pub(crate) officers: String,
    pub(crate) findings: Vec<Finding>,
    /// The end of its retention, in the list of expired evidence.
    pub(crate) expired_at: Option<Timestamp>,
    /// The time of capture by which a search has sorted it. The summary lacks that of some formats.
    pub(crate) found_at: Option<Timestamp>,
}

impl Item {
    pub(crate) fn new(evidence: EvidenceSummary, page: &Page) -> Self {
        let descriptor = evidence.current_descriptor().clone();
        let metadata = match evidence.metadata.clone().map(|it| it.record) {
            Some(Record::Evidence(metadata)) => Some(metadata),
            _ => None,
        };
        let officers = page.officers(&descriptor.officers);
        Self {
            evidence,
            descriptor,
            metadata,
            officers,
            findings: Vec::new(),
            expired_at: None,
            found_at: None,
        }
    }

    pub(crate) fn of_results(results: Vec<SearchResult>, page: &Page) -> Vec<Self> {
        let item = |it: SearchResult| Self {
            findings: it.findings,
            found_at: Some(it.captured_at).filter(|at| *at != it.evidence.sealed_at),
            ..Self::new(it.evidence, page)
        };
        results.into_iter().map(item).collect()
    }

    /// The place says more than a recorder's file name, which tells the items of one place apart.
    pub(crate) fn title(&self) -> String {
        match (&self.descriptor.location, &self.descriptor.file_name) {
            (Some(location), Some(name)) => format!("{location} · {name}"),
            (Some(only), None) | (None, Some(only)) => only.clone(),
            (None, None) => self.evidence.evidence_id.to_string(),
        }
    }

    /// By the descriptor, or else by the file.
    pub(crate) fn captured_at(&self) -> Option<Timestamp> {
        let of_file = self.evidence.media.as_ref().and_then(|it| it.captured_at);
        self.descriptor.captured_at.or(of_file).or(self.found_at)
    }

    /// Returns the time that tables show and sort by.
    pub(crate) fn listed_at(&self) -> Timestamp {
        self.captured_at().unwrap_or(self.evidence.sealed_at)
    }

    /// By the file, or else by the descriptor.
    pub(crate) fn duration_ms(&self) -> Option<u64> {
        let Descriptor { captured_at, captured_until, .. } = self.descriptor;
        let claimed =
            captured_until.zip(captured_at).map(|(a, b)| a.as_millis().abs_diff(b.as_millis()));
        self.evidence.media.as_ref().and_then(|it| it.duration_ms).or(claimed)
    }

    pub(crate) fn case(&self) -> Option<&String> {
        self.metadata.as_ref()?.case.as_ref()
    }

    pub(crate) fn volume(&self) -> Option<&String> {
        self.metadata.as_ref()?.volume.as_ref()
    }

    pub(crate) fn case_url(&self) -> String {
        case_url(self.case().map_or("", String::as_str))
    }

    pub(crate) fn classification(&self) -> Option<Classification> {
        Some(self.metadata.as_ref()?.classification).filter(|it| *it != Classification::Ordinary)
    }

    pub(crate) fn finding_of_each_kind(&self) -> Vec<&Finding> {
        let mut found = Vec::from_iter(&self.findings);
        found.sort_by_key(|it| (it.kind.general(), it.kind));
        found.dedup_by_key(|it| it.kind);
        found
    }

    pub(crate) fn is_video(&self) -> bool {
        self.descriptor.kind == EvidenceKind::Video
    }

    /// Whether a grant names this evidence or its case.
    pub(crate) fn is_in(&self, grant: &Grant) -> bool {
        grant.evidence.contains(&self.evidence.evidence_id)
            || (grant.case.is_some() && grant.case.as_ref() == self.case())
    }

    /// Prepares the player. It uses one of the viewer's `grants` if the role does not allow the view.
    pub(crate) fn screen<'a>(
        &self,
        permissions: &Permissions,
        grants: impl IntoIterator<Item = &'a Grant>,
    ) -> Screen {
        let label = [Some(&self.officers), self.descriptor.recorder.as_ref()];
        let label = label.into_iter().flatten().filter(|it| !it.is_empty()).cloned();
        let screen = Screen {
            label: label.reduce(|a, b| format!("{a} · {b}")).unwrap_or_else(|| self.title()),
            ..Screen::new(&self.evidence, self.captured_at())
        };
        if permissions.has(Permission::View) {
            return screen;
        }
        let usable = grants.into_iter().filter(|it| self.is_in(it) && it.range.is_none());
        match usable.min_by_key(|it| it.clip.is_some()) {
            Some(grant) => screen.under(grant),
            None => Screen { is_permitted: false, ..screen },
        }
    }
}

/// One video of a player.
pub(crate) struct Screen {
    pub(crate) evidence: EvidenceSummary,
    pub(crate) label: String,
    pub(crate) is_permitted: bool,
    pub(crate) is_redacted: bool,
    pub(crate) grant: Option<Grant>,
    /// The secret of a link that exists already.
    pub(crate) link: String,
    /// When the first frame was captured, in milliseconds since 1970; empty if unknown.
    pub(crate) captured_ms: String,
    /// Position of the first frame in the evidence.
    pub(crate) start_ms: u64,
    pub(crate) duration_ms: u64,
}

impl Screen {
    pub(crate) fn new(evidence: &EvidenceSummary, captured_at: Option<Timestamp>) -> Self {
        Self {
            evidence: evidence.clone(),
            label: String::new(),
            is_permitted: true,
            is_redacted: false,
            grant: None,
            link: String::new(),
            captured_ms: captured_at.map(|it| it.as_millis().to_string()).unwrap_or_default(),
            start_ms: 0,
            duration_ms: evidence.media.as_ref().and_then(|it| it.duration_ms).unwrap_or(0),
        }
    }

    pub(crate) fn under(mut self, grant: &Grant) -> Self {
        if let Some(clip) = &grant.clip {
            self.start_ms = clip.covered_start_ms;
            self.duration_ms = clip.covered_end_ms.saturating_sub(clip.covered_start_ms);
        }
        Self { grant: Some(grant.clone()), ..self }
    }

    /// Returns the name that the overlay shows.
    pub(crate) fn viewer(&self, page: &Page) -> String {
        let party = self.grant.as_ref().and_then(|it| it.external_party.as_ref());
        match (&page.viewer, party) {
            (Some(viewer), _) => page.person(&viewer.actor.name),
            (None, Some(party)) => party.name.clone(),
            (None, None) => self.grant.as_ref().map(|it| it.holder.clone()).unwrap_or_default(),
        }
    }

    /// Returns what the player must show: `video`, `audio`, `photo` or another kind.
    pub(crate) fn kind(&self) -> EvidenceKind {
        match &self.evidence.media {
            Some(media) if media.video_codec.is_some() => EvidenceKind::Video,
            Some(media) if media.audio_codec.is_some() => EvidenceKind::Audio,
            _ => self.evidence.descriptor.kind,
        }
    }

    /// Returns container and codecs in words.
    pub(crate) fn format(&self, page: &Page) -> String {
        let Some(media) = &self.evidence.media else { return String::new() };
        page.format(media.container, &media.video_codec, &media.audio_codec)
    }
}
