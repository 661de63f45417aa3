use crate::core::{
    EvidenceId, Rejection, RejectionCode, Rule, Timestamp, limits,
    named::named_enum,
    records::{CaseType, Classification},
};

named_enum!(
    /// Kind of evidence (rule R2).
    EvidenceKind {
        /// With or without sound.
        Video = "video",
        Audio = "audio",
        Photo = "photo",
        /// A scanned paper document.
        Document = "document",
        /// A message, email, web page or system export.
        Electronic = "electronic",
    }
);

impl EvidenceKind {
    #[must_use]
    pub fn is_audio_visual(self) -> bool {
        matches!(self, Self::Video | Self::Audio)
    }
}

named_enum!(
    /// Stage of a case (rule R1).
    Stage {
        /// 启动/受理
        Initiation = "initiation",
        /// 调查取证
        Investigation = "investigation",
        /// 审查决定
        Review = "review",
        /// 送达执行
        Service = "service",
        /// 归档
        Archiving = "archiving",
    }
);

/// Metadata that the uploader claims about evidence (rules R3, R4, R6).
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct Descriptor {
    pub kind: EvidenceKind,
    /// Start of the capture by the device's clock.
    pub captured_at: Option<Timestamp>,
    /// Serial number of the recorder.
    pub recorder: Option<String>,
    /// Certificate numbers of the officers.
    pub officers: Vec<String>,
    /// Case ID, as the agency writes it.
    pub case: Option<String>,
    pub stage: Option<Stage>,
    /// Where the evidence was captured.
    pub location: Option<String>,
    pub note: Option<String>,
    /// Original file name, without directories.
    pub file_name: Option<String>,
    /// Media type such as `video/mp4` (RFC 6838).
    pub media_type: Option<String>,
    /// End of the capture by the device's clock.
    pub captured_until: Option<Timestamp>,
    /// ID of the recording that this evidence is a segment of (rule R5).
    pub recording: Option<String>,
    /// Segment number that the device assigned; consecutive in a recording.
    pub sequence: Option<u64>,
    /// When the party was notified of the recording, in milliseconds after the start of the capture
    /// (rule R8).
    pub notice_at_ms: Option<u64>,
    /// Offset of the device's clock from the station's, in milliseconds; positive if the device was
    /// ahead (rule R3).
    pub device_ahead_ms: Option<i64>,
    /// The station's clock when it opened the upload.
    pub station_at: Option<Timestamp>,
    /// Ordinary if absent (rule R19).
    pub classification: Option<Classification>,
    /// Origin of an electronic record: system, address or account.
    pub source: Option<String>,
    /// Name of a written record, as the policy has it: `service-receipt` (rule R29).
    pub document: Option<String>,
    /// The party or witness who has signed the document (rule R33).
    pub signed_by: Option<String>,
    /// The landmark that the scene shows (rule R33).
    pub landmark: Option<String>,
    /// Number, account or address to which an electronic notice was sent (rule R31).
    pub recipient: Option<String>,
    /// How and when the recipient agreed to electronic notices.
    pub consent: Option<String>,
    /// The photo that shows the sent notice.
    pub screenshot: Option<EvidenceId>,
    /// Kind of routine supervision, for evidence without a case (rule R30).
    pub routine: Option<CaseType>,
    /// Ed25519 signature of [`signed_by_recorder`](Self::signed_by_recorder) in hexadecimal (rule R6).
    pub recorder_signature: Option<String>,
}

impl Descriptor {
    /// A descriptor with no other field set.
    #[must_use]
    pub fn of_kind(kind: EvidenceKind) -> Self {
        Self {
            kind,
            captured_at: None,
            recorder: None,
            officers: Vec::new(),
            case: None,
            stage: None,
            location: None,
            note: None,
            file_name: None,
            media_type: None,
            captured_until: None,
            recording: None,
            sequence: None,
            notice_at_ms: None,
            device_ahead_ms: None,
            station_at: None,
            classification: None,
            source: None,
            document: None,
            signed_by: None,
            landmark: None,
            recipient: None,
            consent: None,
            screenshot: None,
            routine: None,
            recorder_signature: None,
        }
    }

    /// Returns the text that a recorder signs for content with this descriptor.
    #[must_use]
    pub fn signed_by_recorder(&self, sha256: crate::core::Sha256Hash) -> String {
        let recorder = self.recorder.as_deref().unwrap_or_default();
        let captured_at = self.captured_at.map(|it| it.as_millis().to_string()).unwrap_or_default();
        format!("custos recorder v1\n{recorder}\n{captured_at}\n{sha256}\n")
    }

    /// Checks lengths, counts and contradictions.
    ///
    /// # Errors
    /// A rejection of kind `Invalid` that names the field.
    pub fn check(&self) -> Result<(), Rejection> {
        let name_max = limits::DESCRIPTOR_NAME_BYTES_MAX;
        for (field, text, bytes_max) in [
            ("recorder", &self.recorder, name_max),
            ("case", &self.case, name_max),
            ("location", &self.location, name_max),
            ("note", &self.note, limits::DESCRIPTOR_NOTE_BYTES_MAX),
            ("file_name", &self.file_name, name_max),
            ("media_type", &self.media_type, name_max),
            ("recording", &self.recording, name_max),
            ("source", &self.source, name_max),
            ("document", &self.document, name_max),
            ("signed_by", &self.signed_by, name_max),
            ("landmark", &self.landmark, name_max),
            ("recipient", &self.recipient, name_max),
            ("consent", &self.consent, name_max),
            ("recorder_signature", &self.recorder_signature, name_max),
        ] {
            text.as_deref().map_or(Ok(()), |text| check_text(field, text, bytes_max))?;
        }
        let rejection =
            |code, rule, field, reason: String| Err(Rejection::new(code, rule, field, reason));
        if self.file_name.as_deref().is_some_and(|name| name.contains(['/', '\\'])) {
            let reason = "must not have directories".to_owned();
            return rejection(RejectionCode::InvalidValue, Rule::R6, "file_name", reason);
        }
        if self.sequence.is_some() && self.recording.is_none() {
            let reason = "requires a recording".to_owned();
            return rejection(RejectionCode::InvalidValue, Rule::R5, "sequence", reason);
        }
        if self.routine.is_some() && self.case.is_some() {
            let reason = "is only for evidence without a case".to_owned();
            return rejection(RejectionCode::InvalidValue, Rule::R30, "routine", reason);
        }
        if self.is_notice() && self.kind != EvidenceKind::Electronic {
            let reason = format!("is {}; a notice with a recipient must be electronic", self.kind);
            return rejection(RejectionCode::InvalidValue, Rule::R31, "kind", reason);
        }
        if self.document.is_some() && self.kind.is_audio_visual() {
            let reason = "is only for written records, not for video or audio".to_owned();
            return rejection(RejectionCode::InvalidValue, Rule::R29, "document", reason);
        }
        if let (Some(from), Some(until)) = (self.captured_at, self.captured_until)
            && until < from
        {
            let reason = format!("is {until}; must not be before captured_at {from}");
            return rejection(RejectionCode::InvalidValue, Rule::R3, "captured_until", reason);
        }
        let (officers, officers_max) = (self.officers.len(), limits::DESCRIPTOR_OFFICERS_MAX);
        if officers > officers_max {
            let reason = format!("has {officers} items; must have at most {officers_max}");
            return rejection(RejectionCode::TooManyItems, Rule::I10, "officers", reason);
        }
        self.officers.iter().try_for_each(|officer| check_text("officers", officer, name_max))
    }

    /// Whether this is an electronic notice (rule R31): it has a field of one, or is an electronic
    /// record of the service.
    #[must_use]
    pub fn is_notice(&self) -> bool {
        self.recipient.is_some()
            || self.consent.is_some()
            || self.screenshot.is_some()
            || (self.kind == EvidenceKind::Electronic
                && self.stage == Some(Stage::Service)
                && self.document.is_some())
    }

    /// Names of the fields that an electronic notice requires and that are absent.
    pub fn missing_notice_fields(&self) -> impl Iterator<Item = &'static str> {
        let fields = [
            ("recipient", self.recipient.is_none()),
            ("consent", self.consent.is_none()),
            ("screenshot", self.screenshot.is_none()),
        ];
        fields.into_iter().filter(|(_, is_absent)| *is_absent).map(|(name, _)| name)
    }

    /// Those of the [missing fields](Self::missing_fields) that say when, where and by whom.
    #[must_use]
    pub fn missing_basics(&self) -> Vec<&'static str> {
        let mut missing = self.missing_fields();
        missing.retain(|it| ["captured_at", "location", "officers"].contains(it));
        missing
    }

    /// Names of the fields that rules R4 and R31 require and that are absent.
    #[must_use]
    pub fn missing_fields(&self) -> Vec<&'static str> {
        let mut missing = Vec::new();
        let mut need = |given: bool, name| {
            if !given {
                missing.push(name);
            }
        };
        need(self.captured_at.is_some(), "captured_at");
        if self.kind.is_audio_visual() {
            need(self.recorder.is_some(), "recorder");
            need(self.location.is_some(), "location");
        }
        match self.kind {
            EvidenceKind::Photo => need(self.location.is_some(), "location"),
            EvidenceKind::Electronic => need(self.source.is_some(), "source"),
            EvidenceKind::Video | EvidenceKind::Audio | EvidenceKind::Document => {}
        }
        need(!self.officers.is_empty(), "officers");
        if self.routine.is_none() {
            need(self.case.is_some(), "case");
            need(self.stage.is_some(), "stage");
        }
        missing.extend(self.missing_notice_fields().filter(|_| self.is_notice()));
        missing
    }
}

pub(crate) fn check_text(
    field: &'static str,
    text: &str,
    bytes_max: usize,
) -> Result<(), Rejection> {
    let is_forbidden = |c: char| c.is_control() && !(field == "note" && matches!(c, '\n' | '\t'));
    let (code, rule, reason) = if text.is_empty() {
        (RejectionCode::FieldRequired, Rule::R4, "must not be empty".to_owned())
    } else if text.len() > bytes_max {
        let reason = format!("is {} bytes; must be at most {bytes_max}", text.len());
        (RejectionCode::FieldTooLong, Rule::I10, reason)
    } else if text.chars().any(is_forbidden) {
        (RejectionCode::InvalidValue, Rule::R4, "must not contain control characters".to_owned())
    } else {
        return Ok(());
    };
    Err(Rejection::new(code, rule, field, reason))
}
