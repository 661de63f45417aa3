//! Requests for a record or a page of a list.

use super::records::Resource;
use crate::{
    core::{
        EvidenceId,
        records::{ListPage, RecordKind, RecordList},
    },
    wire::{FieldError, ProtoField, Rpc, v1},
};

/// A request for one record.
pub trait GetRequest: Rpc {
    /// The returned resource.
    type Item: Resource;

    /// Returns the request for the record with this ID.
    fn for_id(id: String) -> Self;

    /// Returns the ID of the record.
    fn into_id(self) -> String;

    /// Returns the response.
    fn response(item: Self::Item) -> Self::Response;

    /// Returns the resource of a response.
    fn item(response: Self::Response) -> Option<Self::Item>;
}

macro_rules! get {
    ($($request:ident { $id:ident } -> $response:ident { $item:ident: $kind:ident }),+ $(,)?) => {$(
        impl GetRequest for v1::$request {
            type Item = v1::$kind;

            fn for_id($id: String) -> Self {
                Self { $id }
            }

            fn into_id(self) -> String {
                self.$id
            }

            fn response($item: v1::$kind) -> v1::$response {
                v1::$response { $item: Some($item) }
            }

            fn item(response: v1::$response) -> Option<v1::$kind> {
                response.$item
            }
        }
    )+};
}

get!(
    GetOrgUnitRequest { org_unit } -> GetOrgUnitResponse { org_unit: OrgUnit },
    GetPersonRequest { person } -> GetPersonResponse { person: Person },
    GetRecorderRequest { recorder } -> GetRecorderResponse { recorder: Recorder },
    GetStationRequest { station } -> GetStationResponse { station: Station },
    GetCaseRequest { case } -> GetCaseResponse { case: Case },
    GetHoldRequest { hold } -> GetHoldResponse { hold: Hold },
    GetGrantRequest { grant } -> GetGrantResponse { grant: Grant },
    GetDispositionRequest { disposition } -> GetDispositionResponse { disposition: Disposition },
    GetFindingRequest { finding } -> GetFindingResponse { finding: ReviewFinding },
    GetKeyRequest { key } -> GetKeyResponse { key: Key },
    GetChangeRequest { change } -> GetChangeResponse { change: Change },
);

/// A request for a page of records of one kind.
pub trait ListRequest: Rpc + Clone {
    /// The resources that the response shows.
    type Item: Resource;

    /// Returns the query for the ledger.
    ///
    /// # Errors
    /// If the filters exclude each other.
    fn into_query(self) -> Result<ListPage, FieldError>;

    /// Sets where the page starts.
    fn set_page_token(&mut self, token: String);

    /// Returns the response.
    fn response(items: Vec<Self::Item>, next_page_token: String) -> Self::Response;

    /// Returns the resources of a response, and where the next page starts.
    fn page(response: Self::Response) -> (Vec<Self::Item>, String);
}

/// A page of every record of one kind.
fn all(kind: RecordKind, page_size: u32, page_token: String) -> ListPage {
    ListPage {
        list: RecordList::All,
        kind: Some(kind),
        org_unit: None,
        prefix: None,
        after: Some(page_token).filter(|token| !token.is_empty()),
        limit: page_size,
    }
}

macro_rules! list {
    (
        $request:ident -> $response:ident { $items:ident: $kind:ident },
        |$it:ident, $page:ident| $filter:expr
    ) => {
        impl ListRequest for v1::$request {
            type Item = v1::$kind;

            fn into_query(mut self) -> Result<ListPage, FieldError> {
                let token = std::mem::take(&mut self.page_token);
                let $page = all(v1::$kind::KIND, self.page_size, token);
                let $it = self;
                $filter
            }

            fn set_page_token(&mut self, token: String) {
                self.page_token = token;
            }

            fn response($items: Vec<v1::$kind>, next_page_token: String) -> v1::$response {
                v1::$response { $items, next_page_token }
            }

            fn page(response: v1::$response) -> (Vec<v1::$kind>, String) {
                (response.$items, response.next_page_token)
            }
        }
    };
}

list!(ListOrgUnitsRequest -> ListOrgUnitsResponse { org_units: OrgUnit }, |it, page| {
    Ok(ListPage { org_unit: it.org_unit, prefix: it.prefix, ..page })
});
list!(ListPersonsRequest -> ListPersonsResponse { persons: Person }, |it, page| {
    Ok(ListPage { org_unit: it.org_unit, prefix: it.prefix, ..page })
});
list!(ListRecordersRequest -> ListRecordersResponse { recorders: Recorder }, |it, page| {
    let page = work_list(page, it.silent, RecordList::RecordersSilent);
    with_prefix(ListPage { org_unit: it.org_unit, ..page }, it.prefix)
});
list!(ListStationsRequest -> ListStationsResponse { stations: Station }, |it, page| {
    Ok(ListPage { org_unit: it.org_unit, prefix: it.prefix, ..page })
});
list!(ListKeysRequest -> ListKeysResponse { keys: Key }, |it, page| {
    Ok(work_list(page, it.recovered, RecordList::KeysRecovered))
});
list!(ListChangesRequest -> ListChangesResponse { changes: Change }, |it, page| {
    Ok(work_list(page, it.pending, RecordList::ChangesPending))
});
list!(ListCasesRequest -> ListCasesResponse { cases: Case }, |it, page| {
    let page = match v1::ArchiveFilter::try_from(it.archive) {
        Ok(v1::ArchiveFilter::Unspecified) => page,
        Ok(v1::ArchiveFilter::Due) => work_list(page, true, RecordList::ArchiveDue),
        Ok(v1::ArchiveFilter::Overdue) => work_list(page, true, RecordList::ArchiveOverdue),
        Err(_) => return Err(FieldError::new("is unknown").in_field("archive")),
    };
    with_prefix(ListPage { org_unit: it.org_unit, ..page }, it.prefix)
});
list!(ListHoldsRequest -> ListHoldsResponse { holds: Hold }, |it, page| {
    let page = work_list(page, it.active, RecordList::HoldsToReview);
    Ok(ListPage { org_unit: it.org_unit, ..page })
});
list!(ListGrantsRequest -> ListGrantsResponse { grants: Grant }, |it, page| {
    let page = work_list(page, it.pending, RecordList::GrantsPending);
    Ok(ListPage { org_unit: it.org_unit, ..page })
});
list!(ListDispositionsRequest -> ListDispositionsResponse { dispositions: Disposition }, |it, page| {
    let page = work_list(page, it.pending, RecordList::DispositionsPending);
    Ok(ListPage { org_unit: it.org_unit, ..page })
});
list!(ListMediaCopiesRequest -> ListMediaCopiesResponse { media_copies: MediaCopy }, |it, page| {
    Ok(ListPage { org_unit: it.org_unit, ..page })
});
list!(ListNotesRequest -> ListNotesResponse { notes: Note }, |it, page| {
    about_evidence(page, it.evidence)
});
list!(ListRelationsRequest -> ListRelationsResponse { relations: Relation }, |it, page| {
    about_evidence(page, it.evidence)
});
list!(ListSamplesRequest -> ListSamplesResponse { samples: Sample }, |it, page| {
    Ok(ListPage { org_unit: it.org_unit, ..work_list(page, true, RecordList::SamplesNewest) })
});
list!(ListReviewsRequest -> ListReviewsResponse { reviews: Review }, |it, page| {
    about_evidence(page, it.evidence)
});
list!(ListFindingsRequest -> ListFindingsResponse { findings: ReviewFinding }, |it, page| {
    let list = if it.open { RecordList::FindingsOpen } else { RecordList::FindingsNewest };
    Ok(ListPage { org_unit: it.org_unit, ..work_list(page, true, list) })
});

/// The IDs of records about evidence begin with its ID.
fn about_evidence(page: ListPage, evidence: String) -> Result<ListPage, FieldError> {
    let evidence = EvidenceId::from_proto(evidence).map_err(|error| error.in_field("evidence"))?;
    Ok(ListPage { prefix: Some(format!("{evidence}/")), ..page })
}

fn work_list(page: ListPage, selected: bool, list: RecordList) -> ListPage {
    if selected { ListPage { list, kind: None, ..page } } else { page }
}

/// Only lists in order of ID can be limited to a prefix.
fn with_prefix(page: ListPage, prefix: Option<String>) -> Result<ListPage, FieldError> {
    if prefix.is_some() && page.list != RecordList::All {
        let error = FieldError::new("cannot be combined with a filter that sorts by date");
        return Err(error.in_field("prefix"));
    }
    Ok(ListPage { prefix, ..page })
}
