//! Answers the requests of OpenStack Swift that a controller sends, and the listing of a container,
//! which other clients need.

use std::{collections::HashMap, sync::Arc};

use axum::{
    body::{Body, to_bytes},
    response::{IntoResponse, Response},
};
use custos_core::text::printable;
use data_encoding::HEXLOWER;
use hyper::{HeaderMap, Method, Request, StatusCode, http::request::Parts};
use md5::{Digest, Md5};
use serde_json::{Value, json};

use super::{
    Destination,
    containers::{Container, Object, SYSTEM, is_register},
    delivery::Offer,
    metadata::{Metadata, OF_CONTAINER, OF_OBJECT, decode},
    refusal::Refusal,
    tokens::LIFETIME_SECONDS,
};
use crate::{StationError, now};

pub(super) const SIGN_IN_PATH: &str = "/auth/v1.0";
const STORAGE_PATH: &str = "/v1/custos";
/// Swift's limits for the names of a container and an object together.
const PATH_BYTES_MAX: usize = 256 + 1024;
const CONTENT_TYPE: &str = "application/octet-stream";
/// With these headers, the body of a request is not the content of the object.
const INDIRECT: [&str; 3] = ["x-object-manifest", "x-copy-from", "x-symlink-target"];

type Answer = Result<Response, Refusal>;

pub(super) async fn answer(destination: Arc<Destination>, request: Request<Body>) -> Response {
    let (head, body) = request.into_parts();
    let path = decode(head.uri.path().as_bytes());
    let answer = destination.route(&path, &head, body).await;
    let subject = printable::line(&path.replacen(STORAGE_PATH, "axis", 1));
    match &answer {
        Ok(_) if !head.method.is_safe() => destination.station.resolved(&subject),
        Err(Refusal::Station(error)) => destination.station.report(&subject, error),
        Err(refusal @ (Refusal::Invalid(_) | Refusal::Incomplete | Refusal::OtherContent)) => {
            tracing::warn!("{subject}: {refusal}");
        }
        Err(refusal) if path == SIGN_IN_PATH => {
            tracing::warn!("sign-in of an Axis system: {refusal}")
        }
        _ => {}
    }
    answer.unwrap_or_else(|refusal| {
        // A stranger must not keep one of the few connections.
        let close = matches!(refusal, Refusal::Unauthorized).then_some([("connection", "close")]);
        (refusal.status(), close, format!("{refusal}\n")).into_response()
    })
}

fn header<'a>(headers: &'a HeaderMap, names: &[&str]) -> Option<&'a str> {
    names.iter().find_map(|it| headers.get(*it)?.to_str().ok()).filter(|it| !it.is_empty())
}

impl Destination {
    async fn route(&self, path: &str, head: &Parts, body: Body) -> Answer {
        if path.trim_end_matches('/') == SIGN_IN_PATH {
            return self.sign_in(&head.headers).ok_or(Refusal::Unauthorized);
        }
        if !header(&head.headers, &["x-auth-token"]).is_some_and(|it| self.tokens.accepts(it)) {
            return Err(Refusal::Unauthorized);
        }
        let path = path.strip_prefix(STORAGE_PATH).and_then(|it| it.strip_prefix('/'));
        let path = path.ok_or(Refusal::NotFound)?;
        if path.len() > PATH_BYTES_MAX || path.contains(char::is_control) {
            return Err(Refusal::Invalid("the name is too long or has control characters"));
        }
        let (container, name) = path.split_once('/').unwrap_or((path, ""));
        if container.trim().is_empty() {
            return Err(Refusal::NotFound);
        }
        let query = head.uri.query().unwrap_or_default();
        if header(&head.headers, &INDIRECT).is_some()
            || query.contains("multipart-manifest")
            || container.ends_with("_segments")
        {
            return Err(Refusal::Invalid(
                "segments and copies are not supported; send the object in one request",
            ));
        }
        if let Some(file) = self.system_file(name).filter(|_| container == SYSTEM) {
            return head.method.is_safe().then(|| json_file(&file)).ok_or(Refusal::Forbidden);
        }
        match (&head.method, name) {
            (&Method::PUT | &Method::POST, "") => self.change_container(container, head).await,
            (&Method::GET | &Method::HEAD, "") => {
                let mut container = self.containers.get(container).await?;
                for lost in self.lost(&container, None).await? {
                    container.objects.remove(&lost);
                }
                Ok(listing(&container, query))
            }
            (&Method::PUT, _) => self.put_object(container, name, &head.headers, body).await,
            (&Method::POST, _) => self.post_object(container, name, &head.headers).await,
            (&Method::HEAD, _) => self.head_object(container, name).await,
            (&Method::GET, _) if is_register(container) => self.head_object(container, name).await,
            _ => Err(Refusal::Forbidden),
        }
    }

    fn sign_in(&self, headers: &HeaderMap) -> Option<Response> {
        // The specification names the second header in both ways.
        let (user, key) =
            (header(headers, &["x-auth-user"])?, header(headers, &["x-auth-key", "auth-key"])?);
        let headers = [
            ("x-auth-token", self.tokens.issue(user, key)?),
            ("x-auth-token-expires", LIFETIME_SECONDS.to_string()),
            ("x-storage-url", format!("{}{STORAGE_PATH}", self.config.url.text)),
        ];
        Some(headers.into_response())
    }

    fn system_file(&self, name: &str) -> Option<Value> {
        match name {
            // A capability must never be withdrawn.
            "Capabilities.json" => Some(json!({
                "Read": {"ReadCategories": self.has_categories},
                "Store": {
                    "StoreUserIDKey": true,
                    "StoreBookmarks": true,
                    "StoreGNSSTrackRecording": true,
                    "StoreSignedVideo": true,
                    "StoreRejectedContent": true,
                },
                "StoreAndRead": {"StoreReadSystemID": true},
            })),
            "Categories.json" => Some(json!(self.config.categories)),
            _ => None,
        }
    }

    async fn change_container(&self, name: &str, head: &Parts) -> Answer {
        let status = match (self.containers.get(name).await, head.method == Method::PUT) {
            (Ok(_), true) => StatusCode::ACCEPTED,
            (Ok(_), false) => StatusCode::NO_CONTENT,
            (Err(Refusal::NotFound), true) => StatusCode::CREATED,
            (Err(refusal), _) => return Err(refusal),
        };
        let is_complete =
            |it: &Metadata| it.get("Status").is_some_and(|it| it.eq_ignore_ascii_case("Complete"));
        let updated = self.containers.update(name, |it| {
            it.metadata = it.metadata.clone().merged(&head.headers, OF_CONTAINER)?;
            Ok(is_complete(&it.metadata))
        });
        let has_ended = updated.await?;
        // Other requests must succeed, so that a lost object can be sent again.
        if is_complete(&Metadata::default().merged(&head.headers, OF_CONTAINER)?)
            && let Some(lost) = self.lost(&self.containers.get(name).await?, None).await?.pop()
        {
            let reason = format!("the cluster no longer has {lost}; send it again");
            return Err(StationError::WrongReceipt(reason).into());
        }
        if has_ended {
            self.complete(name).await?;
        }
        Ok(status.into_response())
    }

    async fn put_object(
        &self,
        container: &str,
        name: &str,
        headers: &HeaderMap,
        body: Body,
    ) -> Answer {
        let metadata = Metadata::default().merged(headers, OF_OBJECT)?;
        let md5 = if is_register(container) {
            let not_empty = |_| Refusal::Invalid("a user, device or system has only metadata");
            let md5 = md5_of(&to_bytes(body, 0).await.map_err(not_empty)?);
            let object = Object { metadata, size: 0, md5: md5.clone(), stored_at: now() };
            self.containers
                .update(container, |it| Ok(it.objects.insert(name.to_owned(), object)))
                .await?;
            md5
        } else {
            self.deliver(
                Offer { container, name, metadata, etag: header(headers, &["etag"]) },
                body,
            )
            .await?
        };
        Ok((StatusCode::CREATED, [("etag", md5)]).into_response())
    }

    async fn post_object(&self, container: &str, name: &str, headers: &HeaderMap) -> Answer {
        let replaced = self.containers.update(container, |it| {
            let object = it.objects.get_mut(name).ok_or(Refusal::NotFound)?;
            object.metadata = Metadata::default().merged(headers, OF_OBJECT)?;
            Ok(())
        });
        replaced.await?;
        Ok(StatusCode::ACCEPTED.into_response())
    }

    async fn head_object(&self, container: &str, name: &str) -> Answer {
        let mut container = self.containers.get(container).await?;
        let is_stored = self.lost(&container, Some(name)).await?.is_empty();
        let object =
            container.objects.remove(name).filter(|_| is_stored).ok_or(Refusal::NotFound)?;
        let headers = [
            ("content-length", object.size.to_string()),
            ("content-type", CONTENT_TYPE.to_owned()),
            ("last-modified", time_of(&object, "%a, %d %b %Y %T GMT")),
            ("etag", object.md5),
        ];
        Ok((object.metadata.headers(OF_OBJECT), headers).into_response())
    }
}

fn listing(container: &Container, query: &str) -> Response {
    let query: HashMap<_, _> = form_urlencoded::parse(query.as_bytes()).collect();
    let [prefix, marker, limit] =
        ["prefix", "marker", "limit"].map(|it| query.get(it).map_or("", |it| &**it));
    let objects = container
        .objects
        .iter()
        .filter(|(name, _)| name.starts_with(prefix) && name.as_str() > marker);
    let objects = objects.take(limit.parse().unwrap_or(usize::MAX)).map(|(name, it)| {
        json!({
            "name": name,
            "bytes": it.size,
            "hash": it.md5,
            "content_type": CONTENT_TYPE,
            "last_modified": time_of(it, "%FT%T"),
        })
    });
    let totals = [
        ("x-container-object-count", container.objects.len() as u64),
        ("x-container-bytes-used", container.objects.values().map(|it| it.size).sum()),
    ];
    (container.metadata.headers(OF_CONTAINER), totals, json_file(&objects.collect()))
        .into_response()
}

fn json_file(content: &Value) -> Response {
    let text = content.to_string();
    let headers =
        [("content-type", "application/json".to_owned()), ("etag", md5_of(text.as_bytes()))];
    (headers, text).into_response()
}

fn md5_of(bytes: &[u8]) -> String {
    HEXLOWER.encode(&Md5::digest(bytes))
}

fn time_of(object: &Object, format: &str) -> String {
    let time = jiff::Timestamp::from_millisecond(object.stored_at.as_millis());
    time.unwrap_or_default().strftime(format).to_string()
}
