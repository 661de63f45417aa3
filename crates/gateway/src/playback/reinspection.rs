//! Reads the properties of sealed evidence again, with the parsers and zones of today (ADR 40).

use custos_core::{
    Actor, ErrorKind, EvidenceId, LogIndex,
    media::{FileProperties, Inspection},
    records::{GrantScope, RecordInspection},
    units::FRAME_BYTES,
};
use custos_ledger::{
    Command, Envelope, Outcome, ViewRequest, inspections::GetInspections, maintenance::PROTOCOL_2,
};
use custos_media::Scanner;
use custos_wire::statement::REINSPECTION;

use super::{StreamRequest, content::Content};
use crate::{
    Gateway, GatewayError,
    parser::{PARSER_BYTES, Parser},
};

const FRAME: u64 = FRAME_BYTES as u64;
/// Longest read for the scanner.
const SCAN_BYTES_MAX: u64 = 64 * FRAME;

impl Gateway {
    /// Returns the readings of the content of evidence, oldest first.
    ///
    /// # Errors
    /// `NotFound`, or a rejection if the reader may not read the evidence.
    pub async fn inspections(
        &self,
        reader: &Actor,
        id: EvidenceId,
    ) -> Result<Vec<Inspection>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(vec![Inspection::at_seal(&self.evidence(reader, id).await?)]);
        }
        let found = self.read_as(reader, GetInspections(vec![id])).await?.pop();
        Ok(found.ok_or_else(|| GatewayError::unexpected("GetInspections"))?.items)
    }

    pub(crate) async fn check_cluster_has(&self, protocol: u32) -> Result<(), GatewayError> {
        let current = if protocol > 1 { self.protocol().await? } else { 1 };
        if current >= protocol {
            return Ok(());
        }
        let release = if current == 1 { "version 0.1.0" } else { "an earlier version" };
        let message =
            format!("a server of the cluster still runs {release}; finish the upgrade first");
        Err(GatewayError::new(ErrorKind::FailedPrecondition, message))
    }

    /// Returns the entry of the new reading, or that of the view if the properties are unchanged.
    pub(crate) async fn reinspect(
        &self,
        actor: &Actor,
        request_id: [u8; 16],
        evidence_id: EvidenceId,
        reason: Option<String>,
    ) -> Result<LogIndex, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        let (purpose, scope) = (Some(REINSPECTION.to_owned()), GrantScope::View);
        let view = ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant: None };
        // A retry continues the same view.
        let request = StreamRequest {
            view,
            request_id: Some(request_id.map(|byte| !byte)),
            resume_offset: None,
        };
        let content = self.for_client(actor).open_view(actor, request).await?.content.clone();
        let properties = inspect(&content).await?.filter(FileProperties::is_valid);
        let reading = RecordInspection {
            evidence: evidence_id,
            view: content.log_index(),
            properties,
            reason,
        };
        let command =
            Command::Records { command: Box::new(reading.into()), expected_revision: None };
        match self.submit_envelope(Envelope { request_id, ..self.envelope(actor, command) }).await?
        {
            Outcome::RecordsChanged { log_index, .. } => Ok(log_index),
            _ => Err(GatewayError::unexpected("RecordInspection")),
        }
    }
}

async fn inspect(content: &Content) -> Result<Option<FileProperties>, GatewayError> {
    let memory = content.gateway.index_memory.reserve(PARSER_BYTES).await?;
    let (size, mut scanner, mut at) = (content.record().parts.size, Scanner::default(), 0);
    while at < size && scanner.wants_more(size) {
        let length = at.clamp(FRAME, SCAN_BYTES_MAX);
        scanner.push(&read(content, at, length).await?);
        at += length;
    }
    let mut parser = Parser::spawn(memory, move |read| custos_media::inspect(size, &scanner, read));
    while let Some((number, reply)) = parser.next_request().await {
        // The parser waits for the reply.
        let _ = reply.send(read(content, number * FRAME, FRAME).await?);
    }
    match parser.result().await.ok_or_else(|| GatewayError::internal("a parser has stopped"))? {
        None if content.record().descriptor.kind.is_audio_visual() => {
            Ok(custos_media::other_content(size, &read(content, 0, FRAME).await?))
        }
        found => Ok(found),
    }
}

async fn read(content: &Content, start: u64, length: u64) -> Result<Vec<u8>, GatewayError> {
    let mut bytes = Vec::new();
    content.read(start..content.record().parts.size.min(start + length), &mut bytes).await?;
    Ok(bytes)
}
