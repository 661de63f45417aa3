use futures::{
    StreamExt,
    stream::{self, BoxStream},
};

use crate::{
    Client, ClientError,
    wire::{FieldError, ListRequest, Resource, Rpc},
};

/// The pages of a list. Each is requested when it is needed; a page can be empty.
pub type Pages<'a, T> = BoxStream<'a, Result<Vec<T>, ClientError>>;

/// The items of a page, and the token of the next one.
type ParsedPage<T> = Result<(Vec<T>, String), FieldError>;

impl Client {
    /// Lists records, as the filters of the request select them.
    pub fn list<R: ListRequest>(&self, request: R) -> Pages<'_, crate::core::records::Revision> {
        self.pages(request, R::set_page_token, |response| {
            let (items, next_page_token) = R::page(response);
            let revisions = items.into_iter().map(Resource::into_revision);
            Ok((revisions.collect::<Result<_, _>>()?, next_page_token))
        })
    }

    /// Requests pages until one has no token of a next page. `read` returns the items and the token
    /// of a response.
    pub(crate) fn pages<R: Rpc + Clone, T: Send + 'static>(
        &self,
        request: R,
        set_page_token: fn(&mut R, String),
        read: fn(R::Response) -> ParsedPage<T>,
    ) -> Pages<'_, T> {
        let next_page = move |request: Option<R>| async move {
            let Some(mut request) = request else { return Ok(None) };
            let (items, token) = read(self.call(request.clone()).await?)?;
            let next = (!token.is_empty()).then(|| {
                set_page_token(&mut request, token);
                request
            });
            Ok(Some((items, next)))
        };
        stream::try_unfold(Some(request), next_page).boxed()
    }
}
