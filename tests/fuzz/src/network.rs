//! What clients send.

use std::{convert::Infallible, fmt::Debug, str::FromStr};

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair as _};
use axum::http::{HeaderMap, HeaderValue, Method, header};
use bytes::{Buf, Bytes};
use custos_core::{
    Calendar, Descriptor, ErasureProfile, EvidenceId, NodeIdentity, Timestamp,
    limits::GRPC_MESSAGE_BYTES_MAX,
    media::Position,
    records::SignOnPolicy,
    search::{SearchFilter, SortKey},
    statistics::GetStatistics,
};
use custos_gateway_client::witness::Witness;
use custos_ledger::sign_on::{Provider, ProviderKey, SignOnState, nonce};
use custos_transport::{MessageReader, WithPayload};
use custos_verify::{approval::Approval, note::VerifierKey, tiles::Tile, time_stamp::Authorities};
use custos_wire::{ListRequest, PartialUpdate, ProtoField, internal_v1, v1};
use data_encoding::BASE64URL_NOPAD;
use futures::{FutureExt, stream};
use http_body_util::StreamBody;
use prost::Message;
use tonic::{Status, Streaming, body::Body, codec::BufferSettings};
use tonic_prost::ProstDecoder;

use crate::{hostile, range, read, select, selecting};

/// The first byte selects the message, the second the size of the frames of HTTP/2.
pub(crate) fn grpc_body(input: &[u8]) -> bool {
    let parsers: [fn(&[u8]) -> bool; 3] = [
        read_as_tonic_does::<v1::UploadEvidenceRequest>,
        read_as_tonic_does::<internal_v1::WriteRequest>,
        read_as_tonic_does::<internal_v1::ReadResponse>,
    ];
    let (parse, bytes) = select(&parsers, input);
    parse(bytes)
}

fn read_as_tonic_does<M: WithPayload + PartialEq + Debug + 'static>(input: &[u8]) -> bool {
    let Some((&size, bytes)) = input.split_first() else { return false };
    let body = || {
        let frames = bytes.chunks(usize::from(size) + 1).map(Bytes::copy_from_slice);
        let frames = frames.map(|it| Ok::<_, Infallible>(http_body::Frame::data(it)));
        Body::new(StreamBody::new(stream::iter(frames.collect::<Vec<_>>())))
    };
    let decoder = ProstDecoder::<M>::new(BufferSettings::default());
    let mut theirs = Streaming::new_request(decoder, body(), None, Some(GRPC_MESSAGE_BYTES_MAX));
    let mut ours = MessageReader::new(body());
    loop {
        let expected: Result<_, Status> = theirs.message().now_or_never().expect("in memory");
        match ours.with_payload::<M>().now_or_never().expect("in memory") {
            Ok(Some((mut message, mut payload))) => {
                if let Some(field) = message.payload() {
                    *field = payload.copy_to_bytes(payload.remaining());
                }
                assert_eq!(expected.ok(), Some(Some(message)));
            }
            Ok(None) => return expected.expect("ends there, too").is_none(),
            Err(_) => {
                assert!(!matches!(expected, Ok(Some(_))), "{expected:?}");
                return false;
            }
        }
    }
}

pub(crate) fn grpc_body_seeds() -> Vec<Vec<u8>> {
    let chunk = v1::UploadChunk { data: vec![7; 300].into(), offset: 5 };
    let message = Some(v1::upload_evidence_request::Message::Chunk(chunk));
    let bytes = v1::UploadEvidenceRequest { message }.encode_to_vec();
    let framed = [&[0][..], &(bytes.len() as u32).to_be_bytes(), &bytes].concat();
    vec![selecting(0, &selecting(99, &framed.repeat(2)))]
}

/// Requests that are not commands on records. The target `command` has those.
const REQUESTS: &[fn(&[u8]) -> bool] = &[
    converted::<v1::Descriptor, Descriptor>,
    searched,
    converted::<v1::GetStatisticsRequest, GetStatistics>,
    listed::<v1::ListCasesRequest>,
    listed::<v1::ListHoldsRequest>,
    listed::<v1::ListGrantsRequest>,
    completed::<v1::UpdateOrgUnitRequest>,
    completed::<v1::UpdatePersonRequest>,
    completed::<v1::UpdateRecorderRequest>,
    completed::<v1::UpdateStationRequest>,
];

pub(crate) fn request(input: &[u8]) -> bool {
    let (parse, bytes) = select(REQUESTS, input);
    parse(bytes)
}

fn converted<M: Message + Default, T: ProtoField<M> + PartialEq + Debug>(bytes: &[u8]) -> bool {
    let Some(value) = M::decode(bytes).ok().and_then(|it| T::from_proto(it).ok()) else {
        return false;
    };
    assert_eq!(T::from_proto(value.to_proto()).ok(), Some(value));
    true
}

fn searched(bytes: &[u8]) -> bool {
    let sent = (v1::SearchFilter::decode(bytes).ok(), v1::SearchRefinement::decode(bytes).ok());
    let parsed = [(sent.0.clone(), None), (None, sent.1)].map(SearchFilter::from_proto);
    for filter in parsed.iter().flatten() {
        assert_eq!(SearchFilter::from_proto(filter.to_proto()).as_ref(), Ok(filter));
    }
    sent.0.is_some() && parsed[0].is_ok()
}

fn listed<M: ListRequest>(bytes: &[u8]) -> bool {
    M::decode(bytes).is_ok_and(|it| it.into_query().is_ok())
}

fn completed<M: PartialUpdate<Fields: Default>>(bytes: &[u8]) -> bool {
    let Ok(mut request) = M::decode(bytes) else { return false };
    request.base().is_ok()
        && request.complete(M::Fields::default()).is_ok()
        && request.into_parts().is_ok()
}

pub(crate) fn request_seeds() -> Vec<Vec<u8>> {
    [1, 3, 4, 5].map(|parser| selecting(parser, &[])).into()
}

pub(crate) fn certificate(input: &[u8]) -> bool {
    let _ = Authorities::parse(input);
    !custos_remote::Caller::of(Some(input)).name().is_empty()
}

pub(crate) fn certificate_seeds() -> Vec<Vec<u8>> {
    let mut person = rcgen::CertificateParams::default();
    person.distinguished_name.push(rcgen::DnType::OrganizationalUnitName, "officer");
    let mut node = rcgen::CertificateParams::new(["localhost".to_owned()]).expect("a name");
    let uri = "custos://storage/store-1".try_into().expect("ASCII");
    node.subject_alt_names.push(rcgen::SanType::URI(uri));
    let key = rcgen::KeyPair::generate().expect("a key");
    [person, node].map(|it| it.self_signed(&key).expect("signed").der().to_vec()).into()
}

fn signer() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[1; 32]).expect("a key")
}

/// Header and payload of a JSON Web Signature, on one line each: an approval, or a token of a
/// provider. The target signs them.
pub(crate) fn token(input: &[u8]) -> bool {
    let _ = Approval::verify(&String::from_utf8_lossy(input));
    let parts = input.splitn(2, |it| *it == b'\n').map(|it| BASE64URL_NOPAD.encode(it));
    let signed = parts.collect::<Vec<_>>().join(".");
    let signature = BASE64URL_NOPAD.encode(signer().sign(signed.as_bytes()).as_ref());
    let token = format!("{signed}.{signature}");
    let _ = ProviderKey::all_in(&serde_json::from_slice(input).unwrap_or_default());
    let state = sign_on();
    let claims = state.verify(&token, Timestamp::from_millis(0));
    claims.is_ok_and(|it| it.check_logout().is_ok() | it.person(&[4; 65]).is_ok())
        | Approval::verify(&token).is_ok()
}

fn sign_on() -> SignOnState {
    let text = || "a".to_owned();
    let (id, algorithm, public) =
        (text(), "EdDSA".to_owned(), signer().public_key().as_ref().into());
    let keys = vec![ProviderKey { id, algorithm, public, exponent: Vec::new() }];
    let provider =
        Provider { issuer: text(), authorization_endpoint: text(), token_endpoint: text(), keys };
    let policy = SignOnPolicy {
        issuer: text(),
        client_id: text(),
        scopes: Vec::new(),
        name_claim: text(),
        role_claim: text(),
        roles: Vec::new(),
    };
    SignOnState { policy: Some(policy), provider: Some(provider) }
}

pub(crate) fn token_seeds() -> Vec<Vec<u8>> {
    let (key, request) = (signer(), custos_wire::statement::sign_in());
    let key = ("EdDSA", key.public_key().as_ref());
    let signed = custos_verify::approval::signing_input(key, ("log", 0), [0; 16], &request);
    let parts = signed.split('.').map(|it| BASE64URL_NOPAD.decode(it.as_bytes()).expect("base64"));
    let claims = serde_json::json!({
        "iss": "a", "aud": ["a"], "sub": "a", "a": "a", "iat": 0, "exp": 9, "nonce": nonce(&[4; 65]),
    });
    let id_token = format!("{{\"alg\":\"EdDSA\",\"kid\":\"a\"}}\n{claims}");
    vec![parts.collect::<Vec<_>>().join(&b'\n'), id_token.into()]
}

type TextParser = fn(&str) -> bool;

/// Parsers of arguments, page tokens, paths and headers, each with an example.
const TEXTS: &[(TextParser, &str)] = &[
    (parsed::<Timestamp>, "2026-03-01T08:00:00.250+08:00"),
    (parsed::<EvidenceId>, "01a2b290-9aa1-7168-b43b-ad61569d0daf"),
    (parsed::<ErasureProfile>, "4+2"),
    (parsed::<Position>, "1:02:03.5"),
    (parsed::<SortKey>, "01a2b290-9aa1-7168-b43b-ad61569d0daf_5"),
    (parsed::<NodeIdentity>, "custos://storage/store-1"),
    (|it| custos_ledger::feed::Position::parse(it).is_some(), "17"),
    (|it| Tile::parse(it).is_some(), "tile/0/x001/234.p/5"),
    (|it| custos_wire::parse_request_id(it).is_ok(), "01a2b290-9aa1-7168-b43b-ad61569d0daf"),
    (period, "2026-03..2026-Q4"),
    (byte_range, "bytes=5-"),
];

pub(crate) fn text(input: &[u8]) -> bool {
    let ((parse, _), bytes) = select(TEXTS, input);
    let text = String::from_utf8_lossy(bytes);
    let _ = (parsed::<VerifierKey>(&text), parsed::<custos_codec::recovery::Share>(&text));
    parse(&text)
}

fn parsed<T: FromStr>(text: &str) -> bool {
    text.parse::<T>().is_ok()
}

fn period(text: &str) -> bool {
    Calendar { utc_offset_minutes: 480 }.parse(text, Timestamp::from_millis(1 << 40)).is_ok()
}

fn byte_range(text: &str) -> bool {
    let Ok(value) = HeaderValue::from_str(text) else { return false };
    let select = |name| {
        range::select(&Method::GET, &HeaderMap::from_iter([(name, value.clone())]), "\"a\"", 99)
    };
    let _ = [header::IF_MATCH, header::IF_NONE_MATCH, header::IF_RANGE].map(select);
    let range::Selection::Part(part) = select(header::RANGE) else { return false };
    assert!(part.start < part.end && part.end <= 99, "{part:?}");
    true
}

pub(crate) fn text_seeds() -> Vec<Vec<u8>> {
    TEXTS.iter().enumerate().map(|(at, it)| selecting(at, it.1.as_bytes())).collect()
}

/// What anybody can send to a witness: a checkpoint, or key sets.
pub(crate) fn witness(input: &[u8]) -> bool {
    let (is_checkpoint, bytes) = select(&[true, false], input);
    let text = String::from_utf8_lossy(bytes);
    // A disk would spend most of the time on syncing.
    let dir = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).expect("created");
    let keys = hostile::package::trusted().keys;
    let mut witness = Witness::open(dir.path(), "witness.test", keys.clone()).expect("opened");
    let is_accepted = match is_checkpoint {
        true => witness.add_checkpoint(&text, 1).is_ok(),
        false => witness.add_key_sets(&text).is_ok(),
    };
    drop(witness);
    Witness::open(dir.path(), "witness.test", keys).expect("reads what it has stored");
    is_accepted
}

pub(crate) fn witness_seeds() -> Vec<Vec<u8>> {
    let golden = |name| read(&format!("crates/verify/tests/golden/package/data/{name}.txt"));
    let request = [&b"old 0\n\n"[..], &golden("checkpoint")].concat();
    vec![selecting(0, &request), selecting(1, &golden("key-sets"))]
}
