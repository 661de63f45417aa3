use custos_core::{Timestamp, records::ByteRange};
use custos_gateway_client::ClientError;
use custos_wire::{
    ProtoField, statement,
    v1::{
        self, CreateLinkRequest, CreateSignInLinkRequest, EndSessionsRequest, ListLinksRequest,
        RevokeLinkRequest,
    },
};
use futures::stream;
use serde_json::{Value, json};

use super::Session;
use crate::{
    args::{LinkCommand, LinkCreateArgs},
    error::Result,
    table::{OrDash, left},
};

pub(super) async fn login(session: &Session<'_>) -> Result<()> {
    let url =
        session.client.call_signed(CreateSignInLinkRequest {}, &statement::sign_in()).await?.url;
    session.console.print(&json!({ "url": url }), [&url])?;
    session.note("open the link within ten minutes; it works once");
    Ok(())
}

pub(super) async fn logout(session: &Session<'_>) -> Result<()> {
    let entry = session.client.call(EndSessionsRequest {}).await?.log_index;
    let line = format!("your sessions and your own links have ended (custody entry {entry})");
    session.console.print(&json!({ "log_index": entry }), [line])
}

pub(super) async fn run(session: &Session<'_>, command: LinkCommand) -> Result<()> {
    match command {
        LinkCommand::Create(args) => create(session, args).await,
        LinkCommand::Ls => {
            let links = session.client.call(ListLinksRequest {}).await?.links;
            let row = |link: &v1::Link| {
                vec![
                    left("LINK", &link.id),
                    left("EVIDENCE", &link.evidence),
                    left("GRANT", link.grant.or_dash()),
                    left("STATE", state(link)),
                    left("EXPIRES", expiry(link).or_dash()),
                    left("PURPOSE", &link.purpose),
                ]
            };
            let pages = stream::iter([Ok::<_, ClientError>(links)]);
            session.list(pages, None, "no links", row, |link| object(&link)).await.map(drop)
        }
        LinkCommand::Revoke { id } => {
            let revoked = session.client.call(RevokeLinkRequest { link: id.to_string() }).await?;
            let line = format!("link {id} is revoked (custody entry {})", revoked.log_index);
            session.console.print(&json!({ "log_index": revoked.log_index }), [line])
        }
    }
}

async fn create(session: &Session<'_>, args: LinkCreateArgs) -> Result<()> {
    let range = match args.bytes {
        Some(bytes) => Some(ByteRange::from(session.offsets(args.evidence, bytes).await?)),
        None => None,
    };
    let request = CreateLinkRequest {
        evidence: args.evidence.to_string(),
        range: range.to_proto(),
        purpose: args.purpose.unwrap_or_default(),
        grant: args.grant,
        valid_seconds: args.valid_for.unwrap_or(0),
    };
    let statement = statement::create_link(
        args.evidence,
        request.grant.as_deref(),
        &request.purpose,
        request.valid_seconds,
    );
    let created = session.client.call_signed(request, &statement).await?;
    let link = created.link.unwrap_or_default();
    let mut object = object(&link);
    (object["url"], object["code"]) = (json!(created.url), json!(created.code));
    let code = created.code.map(|code| format!("code, to be sent separately: {code}"));
    session.console.print(&object, [created.url].into_iter().chain(code))?;
    session.note(&format!("link {} expires at {}", link.id, expiry(&link).or_dash()));
    Ok(())
}

fn state(link: &v1::Link) -> String {
    match link.log_index {
        _ if link.blocked => "blocked by wrong codes".to_owned(),
        Some(entry) => format!("viewed, entry {entry}"),
        None => "not opened yet".to_owned(),
    }
}

fn expiry(link: &v1::Link) -> Option<Timestamp> {
    Timestamp::from_proto(link.expires_at?).ok()
}

fn object(link: &v1::Link) -> Value {
    json!({
        "id": link.id,
        "evidence": link.evidence,
        "range": link.range.map(|it| json!({ "start": it.start, "end": it.end })),
        "purpose": link.purpose,
        "grant": link.grant,
        "needs_code": link.needs_code,
        "blocked": link.blocked,
        "log_index": link.log_index,
        "expires_at": expiry(link),
    })
}
