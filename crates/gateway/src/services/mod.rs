//! The public gRPC API: one file for each service of `custos.v1`.

mod account;
mod approval;
mod attribution;
mod case;
mod cluster;
mod copy;
mod custody_log;
mod derived_file;
mod directory;
mod evidence;
mod filing;
mod grant;
mod grant_standing;
mod inspection;
mod link;
mod package;
mod playback;
mod redaction;
mod retention;
mod review;
mod station;
mod statistics;
mod task;
mod transcript;
mod upload;

use std::{
    fmt::{Debug, Display},
    str::FromStr,
};

use custos_core::{
    Actor,
    feed::{ChangeBatch, Feed},
    limits::{GRPC_MESSAGE_BYTES_MAX, PAGE_ITEMS_DEFAULT, PAGE_ITEMS_MAX},
    records::ListPage,
};
use custos_ledger::ListChanges;
use custos_remote::{
    access::{Authorized, KeyChecked, KeyChecks, RejectionLog},
    actor_of,
    payload::crc32c,
};
use custos_wire::{
    CommandRequest, FieldError, GetRequest, ListRequest, PartialUpdate, ProtoField, Resource,
    WireError, statement,
    v1::{
        account_service_server::AccountServiceServer,
        approval_service_server::ApprovalServiceServer,
        attribution_service_server::AttributionServiceServer,
        case_service_server::CaseServiceServer, cluster_service_server::ClusterServiceServer,
        copy_service_server::CopyServiceServer,
        custody_log_service_server::CustodyLogServiceServer,
        derived_file_service_server::DerivedFileServiceServer,
        directory_service_server::DirectoryServiceServer,
        evidence_service_server::EvidenceServiceServer, filing_service_server::FilingServiceServer,
        grant_service_server::GrantServiceServer,
        grant_standing_service_server::GrantStandingServiceServer,
        inspection_service_server::InspectionServiceServer, link_service_server::LinkServiceServer,
        package_service_server::PackageServiceServer,
        playback_service_server::PlaybackServiceServer,
        redaction_service_server::RedactionServiceServer,
        retention_service_server::RetentionServiceServer,
        review_service_server::ReviewServiceServer, station_service_server::StationServiceServer,
        statistics_service_server::StatisticsServiceServer, task_service_server::TaskServiceServer,
        transcript_service_server::TranscriptServiceServer,
        upload_service_server::UploadServiceServer,
    },
};
use futures::{StreamExt, stream::BoxStream};
use tonic::{
    Request, Response, Status, server::NamedService, service::Routes, transport::server::Router,
};

use crate::{Gateway, GatewayError, derived::worker_service, playback::preview_service};

/// The response of an RPC.
pub(crate) type Reply<T> = Result<Response<T>, Status>;

/// The responses of a streaming RPC.
type Replies<T> = BoxStream<'static, Result<T, Status>>;

/// Implements all services.
#[derive(Clone)]
struct Api {
    gateway: Gateway,
}

/// Adds all services to a server. Returns the names of the public ones for health checks.
#[must_use]
pub fn add_services<L>(gateway: Gateway, mut router: Router<L>) -> (Router<L>, Vec<&'static str>) {
    let deps = &gateway.inner.deps;
    let log = RejectionLog::new(deps.ledger.clone(), deps.entropy.clone());
    let keys = KeyChecks::new(deps.ledger.clone());
    let api = Api { gateway };
    let mut names = Vec::new();
    macro_rules! add {
        ($($server:ident),+ $(,)?) => {$(
            let service = $server::new(api.clone());
            let service = service.max_decoding_message_size(GRPC_MESSAGE_BYTES_MAX);
            // No node may call these services, so revocations do not matter.
            let service = Authorized::new(service, Default::default);
            router = router.add_service(KeyChecked(service.recording(log.clone()), keys.clone()));
            names.push($server::<Api>::NAME);
        )+};
    }
    add!(
        AccountServiceServer,
        ApprovalServiceServer,
        AttributionServiceServer,
        CaseServiceServer,
        ClusterServiceServer,
        CopyServiceServer,
        CustodyLogServiceServer,
        DerivedFileServiceServer,
        RedactionServiceServer,
        DirectoryServiceServer,
        EvidenceServiceServer,
        FilingServiceServer,
        GrantServiceServer,
        GrantStandingServiceServer,
        InspectionServiceServer,
        LinkServiceServer,
        PackageServiceServer,
        PlaybackServiceServer,
        RetentionServiceServer,
        ReviewServiceServer,
        StationServiceServer,
        StatisticsServiceServer,
        TaskServiceServer,
        TranscriptServiceServer,
        UploadServiceServer,
    );
    let router = router.add_service(worker_service(api.gateway.clone()));
    (router.add_service(preview_service(api.gateway)), names)
}

/// Returns the services for a media worker in the same process.
#[must_use]
pub fn for_worker(gateway: Gateway) -> Routes {
    Routes::new(worker_service(gateway.clone())).add_service(preview_service(gateway))
}

impl Api {
    /// Returns the gateway for a request that can have a signature.
    fn signed<T>(&self, request: &Request<T>) -> Gateway {
        let signature = request.metadata().get(statement::METADATA);
        self.gateway.with_signature(signature.and_then(|it| it.to_str().ok()))
    }

    /// Executes the command of a request.
    async fn execute<R: CommandRequest>(&self, request: Request<R>) -> Reply<R::Response> {
        let (actor, gateway) = (actor_of(&request)?, self.signed(&request));
        let parts = request.into_inner().into_parts().map_err(WireError::from)?;
        let (log_index, revision) = gateway.execute(&actor, parts).await?;
        Ok(Response::new(R::response(log_index, revision.as_ref())))
    }

    /// Executes an update of a record, which can be partial.
    async fn update<R>(&self, mut request: Request<R>) -> Reply<R::Response>
    where
        R: PartialUpdate<Fields: Resource>,
    {
        if let Some((id, number)) = request.get_ref().base().map_err(WireError::from)? {
            let base =
                self.gateway.revision(&actor_of(&request)?, R::Fields::KIND, id, number).await?;
            let base = R::Fields::from_revision(&base)
                .ok_or_else(|| GatewayError::unexpected("ListRevisions"))?;
            request.get_mut().complete(base).map_err(WireError::from)?;
        }
        self.execute(request).await
    }

    /// Reads one record.
    async fn get<R: GetRequest>(&self, request: Request<R>) -> Reply<R::Response> {
        let reader = actor_of(&request)?;
        let id = request.into_inner().into_id();
        let revision = self.gateway.record(&reader, R::Item::KIND, &id).await?;
        let item = R::Item::from_revision(&revision);
        let item = item.ok_or_else(|| Status::internal("the ledger returned another record"))?;
        Ok(Response::new(R::response(item)))
    }

    /// Streams the changes since a position.
    async fn watch<M>(&self, reader: Actor, feed: Feed, position: String) -> Reply<Replies<M>>
    where
        ChangeBatch: ProtoField<M>,
    {
        let position = parse("position", Some(position).filter(|it| !it.is_empty()))?;
        let batches = self.gateway.watch(reader, ListChanges { feed, position }).await?;
        Ok(Response::new(batches.map(|batch| Ok(batch?.to_proto())).boxed()))
    }

    /// Reads a page of records.
    async fn list<R: ListRequest>(&self, request: Request<R>) -> Reply<R::Response> {
        let reader = actor_of(&request)?;
        let request = request.into_inner().into_query().map_err(WireError::from)?;
        let query = ListPage { after: None, limit: 0, ..request.clone() };
        let after = page_position(&query, &request.after.unwrap_or_default())?;
        let page = ListPage { after, limit: request.limit, ..query.clone() };
        let page = self.gateway.read_as(&reader, page).await?;
        let items = page.items.iter().filter_map(R::Item::from_revision).collect();
        Ok(Response::new(R::response(items, page_token(&query, page.next))))
    }
}

/// Returns the number of items on a page. 0 selects the default.
fn page_items(requested: u32) -> usize {
    match requested as usize {
        0 => PAGE_ITEMS_DEFAULT,
        some => some.min(PAGE_ITEMS_MAX),
    }
}

/// Returns the token of the page that starts at a position. It ends with a checksum of the query
/// without its position and limit, so that a token of another list is rejected.
fn page_token(query: &impl Debug, position: Option<impl Display>) -> String {
    position.map_or_else(String::new, |it| format!("{it}.{:08x}", checksum(query, &it.to_string())))
}

/// Parses a page token. An empty token returns `None`.
fn page_position<T: FromStr>(query: &impl Debug, token: &str) -> Result<Option<T>, WireError> {
    if token.is_empty() {
        return Ok(None);
    }
    let position = token
        .rsplit_once('.')
        .filter(|(position, sum)| *sum == format!("{:08x}", checksum(query, position)))
        .and_then(|(position, _)| position.parse().ok());
    let invalid = || WireError::invalid("page_token", "is not a token of this list");
    position.map(Some).ok_or_else(invalid)
}

fn checksum(query: &impl Debug, position: &str) -> u32 {
    crc32c(format!("{query:?} {position}").as_bytes())
}

/// Rejects a filter that cannot be combined with the others.
fn exclusive(field: &str) -> GatewayError {
    FieldError::new("cannot be combined with the other filters").in_field(field).into()
}

/// Parses a field of a request.
pub(crate) fn parse<M, T: ProtoField<M>>(field: &str, value: M) -> Result<T, WireError> {
    Ok(T::from_proto(value).map_err(|error| error.in_field(field))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_page_tokens_of_the_same_list_are_accepted() {
        let token = page_token(&"cases of traffic", Some("C-2026.17"));
        let position = |query: &str, token: &str| page_position::<String>(&query, token);
        assert_eq!(position("cases of traffic", &token), Ok(Some("C-2026.17".to_owned())));
        assert_eq!(position("cases of traffic", ""), Ok(None));
        for token in ["garbage", "C-2026.17", ".", &token[1..]] {
            let error = position("cases of traffic", token).expect_err(token);
            assert_eq!(error.field.as_deref(), Some("page_token"));
        }
        position("cases", &token).expect_err("a token of another list");
    }
}
