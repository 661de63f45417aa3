//! Compares the framing with that of tonic and prost, for generated and for damaged streams.
//! `PROPTEST_CASES` sets the length of a run.

use std::convert::Infallible;

use bytes::{Buf, Bytes};
use custos_core::limits::GRPC_MESSAGE_BYTES_MAX;
use custos_wire::{
    internal_v1::{ReadHead, ReadResponse, WriteRequest, read_response},
    v1::{
        Frame, FrameBatch, StreamEvidenceResponse, UploadChunk, UploadEvidenceRequest,
        UploadFinish, stream_evidence_response, upload_evidence_request,
    },
};
use futures::{FutureExt, StreamExt, stream};
use http_body_util::{BodyExt, StreamBody};
use proptest::{collection::vec, prelude::*, sample::Index};
use prost::Message;
use tonic::{Code, Status, Streaming, body::Body, codec::BufferSettings};
use tonic_prost::ProstDecoder;

use crate::{
    Encoded, FrameBatchBuffer, MessageReader, WithPayload,
    writer::{MessageBody, prefix},
};

/// The messages of a stream, and the code with which it ends.
type Outcome<M> = (Vec<M>, Code);

fn ready<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("all bytes are in memory")
}

fn body(frames: Vec<Bytes>) -> Body {
    let frames = frames.into_iter().map(|it| Ok::<_, Infallible>(hyper::body::Frame::data(it)));
    Body::new(StreamBody::new(stream::iter(frames)))
}

fn split(bytes: &Bytes, cuts: &[Index]) -> Body {
    let mut cuts: Vec<_> = cuts.iter().map(|cut| cut.index(bytes.len() + 1)).collect();
    cuts.extend([0, bytes.len()]);
    cuts.sort_unstable();
    body(cuts.windows(2).map(|it| bytes.slice(it[0]..it[1])).collect())
}

fn collect<M>(mut next: impl FnMut() -> Result<Option<M>, Status>) -> Outcome<M> {
    let mut messages = Vec::new();
    loop {
        match next() {
            Ok(Some(message)) => messages.push(message),
            Ok(None) => return (messages, Code::Ok),
            Err(status) => return (messages, status.code()),
        }
    }
}

fn read<M: WithPayload>(body: Body) -> Outcome<M> {
    let mut reader = MessageReader::new(body);
    collect(|| {
        Ok(ready(reader.with_payload::<M>())?.map(|(mut message, mut payload)| {
            if let Some(field) = message.payload() {
                *field = payload.copy_to_bytes(payload.remaining());
            }
            assert!(!payload.has_remaining(), "only a message with the field has a payload");
            message
        }))
    })
}

fn read_with_tonic<M: Message + Default + 'static>(body: Body) -> Outcome<M> {
    let decoder = ProstDecoder::<M>::new(BufferSettings::default());
    let mut messages = Streaming::new_request(decoder, body, None, Some(GRPC_MESSAGE_BYTES_MAX));
    collect(|| ready(messages.message()))
}

fn write(messages: impl IntoIterator<Item = Encoded>) -> Bytes {
    let messages: Vec<_> = messages.into_iter().map(Ok).collect();
    let mut body = MessageBody::new(stream::iter(messages).boxed(), None);
    let frames = std::iter::from_fn(|| ready(body.frame()));
    let frames: Vec<_> =
        frames.map(|it| it.expect("no error").into_data().expect("data")).collect();
    assert!(frames.iter().all(|frame| !frame.is_empty()));
    frames.concat().into()
}

fn check_like_tonic<M: WithPayload + PartialEq + 'static>(bytes: &Bytes, cuts: &[Index]) {
    let (found, code) = read::<M>(split(bytes, cuts));
    let (expected, expected_code) = read_with_tonic::<M>(body(vec![bytes.clone()]));
    assert!(found == expected, "{} instead of {} messages", found.len(), expected.len());
    // Tonic accepts a stream that ends directly after a prefix.
    let ends_with_prefix = bytes.len() >= 5 && (code, expected_code) == (Code::Internal, Code::Ok);
    assert!(code == expected_code || ends_with_prefix, "{code} instead of {expected_code}");
}

fn data() -> impl Strategy<Value = Bytes> {
    let len = prop_oneof![4 => 0..200_usize, 1 => 16_380..16_390_usize, 1 => 60_000..200_000_usize];
    (len, 1..=255_u8).prop_map(|(len, period)| {
        let mut bytes = Vec::from_iter(0..period).repeat(len.div_ceil(period.into()));
        bytes.truncate(len);
        bytes.into()
    })
}

fn uploads() -> impl Strategy<Value = Vec<UploadEvidenceRequest>> {
    use upload_evidence_request::Message::{Chunk, Finish};
    let offset = prop_oneof![Just(0), 0..300_u64, any::<u64>()];
    let message = prop_oneof![
        6 => (offset, data()).prop_map(|(offset, data)| Some(Chunk(UploadChunk { offset, data }))),
        1 => any::<u64>().prop_map(|size| Some(Finish(UploadFinish { size, blake3: vec![7; 32] }))),
        1 => Just(None),
    ];
    vec(message.prop_map(|message| UploadEvidenceRequest { message }), 0..5)
}

/// Fields with the numbers that the payload messages use, in any order and nesting.
fn fields() -> impl Strategy<Value = Vec<u8>> {
    let leaf = vec(prop_oneof![Just(0x08), Just(0x12), Just(0x80), 0..4_u8, any::<u8>()], 0..5);
    leaf.prop_recursive(3, 12, 3, |inner| {
        let field = (prop_oneof![3 => Just(0x12), 1 => Just(0x0a), 1 => Just(0x22)], inner);
        let field = prop_oneof![
            3 => field.prop_map(|(key, it)| [vec![key, it.len().to_le_bytes()[0]], it].concat()),
            1 => (0..128_u8).prop_map(|value| vec![0x08, value]),
        ];
        vec(field, 0..3).prop_map(|fields| fields.concat())
    })
}

proptest! {
    #[test]
    fn uploads_are_plain_grpc(messages in uploads(), cuts in vec(any::<Index>(), 0..12)) {
        let expected = (messages.clone(), Code::Ok);
        let ours = write(messages.iter().cloned().map(Encoded::with_payload));
        prop_assert!(read_with_tonic(split(&ours, &cuts)) == expected);
        prop_assert!(read(split(&ours, &cuts)) == expected);
        prop_assert!(read(split(&write(messages.iter().map(Encoded::of)), &cuts)) == expected);
    }

    #[test]
    fn shards_are_plain_grpc(data in data(), cuts in vec(any::<Index>(), 0..12)) {
        use read_response::Message::{Data, Head};
        let head = Head(ReadHead { header: data.clone(), ..ReadHead::default() });
        let messages = [head, Data(data)].map(|it| ReadResponse { message: Some(it) }).to_vec();
        let ours = write(messages.iter().cloned().map(Encoded::with_payload));
        prop_assert!(ours == write(messages.iter().map(Encoded::of)));
        prop_assert!(read(split(&ours, &cuts)) == (messages, Code::Ok));
    }

    #[test]
    fn frames_are_plain_grpc(frames in vec((vec(any::<u8>(), 0..200), data()), 0..9)) {
        let lens: Vec<_> = frames.iter().map(|(parents, it)| (parents.clone(), it.len())).collect();
        let mut batch = FrameBatchBuffer::new(&lens);
        for (index, (_, data)) in frames.iter().enumerate() {
            batch.data_mut(index).copy_from_slice(data);
        }
        let batch = batch.freeze();
        let frames = frames.into_iter().map(|(it, data)| Frame { parents: it.into(), data });
        let frames: Vec<_> = frames.collect();
        prop_assert!(batch.iter().eq(&frames));
        let message = Some(stream_evidence_response::Message::Frames(FrameBatch { frames }));
        let found = read_with_tonic(body(vec![write([batch.into()])]));
        let expected = (vec![StreamEvidenceResponse { message }], Code::Ok);
        prop_assert!(found == expected);
    }

    #[test]
    fn a_damaged_stream_is_read_as_tonic_reads_it(
        messages in uploads(),
        changes in vec((prop_oneof![0..24_usize, any::<usize>()], any::<u8>()), 0..4),
        end in proptest::option::of(any::<Index>()),
        cuts in vec(any::<Index>(), 0..12),
    ) {
        let mut bytes = write(messages.into_iter().map(Encoded::with_payload)).to_vec();
        let len = bytes.len();
        for (at, byte) in changes.into_iter().filter(|_| len > 0) {
            bytes[at % len] = byte;
        }
        bytes.truncate(end.map_or(len, |end| end.index(len + 1)));
        check_like_tonic::<UploadEvidenceRequest>(&bytes.into(), &cuts);
    }

    #[test]
    fn fields_in_any_order_are_read_as_prost_reads_them(
        fields in fields(), cuts in vec(any::<Index>(), 0..4),
    ) {
        let bytes = [&prefix(fields.len()), &fields[..]].concat().into();
        check_like_tonic::<UploadEvidenceRequest>(&bytes, &cuts);
        check_like_tonic::<WriteRequest>(&bytes, &cuts);
        check_like_tonic::<ReadResponse>(&bytes, &cuts);
    }
}

#[test]
fn compressed_long_and_incomplete_messages_are_rejected() {
    let too_long = prefix(GRPC_MESSAGE_BYTES_MAX + 1);
    for (bytes, code, reason) in [
        (&[1, 0, 0, 0, 0][..], Code::Internal, "compression is not supported"),
        (&[0x80, 0, 0, 0, 0], Code::Internal, "unknown flags 0x80"),
        (&too_long, Code::OutOfRange, "must be at most 4194304"),
        (&[0, 0], Code::Internal, "ends within a message"),
        (&[0, 0, 0, 0, 9], Code::Internal, "ends within a message"),
    ] {
        let mut reader = MessageReader::new(body(vec![Bytes::copy_from_slice(bytes)]));
        let status = ready(reader.message::<WriteRequest>()).expect_err("rejected");
        assert!(status.code() == code && status.message().contains(reason), "{status}");
        assert!(ready(reader.message::<WriteRequest>()).expect("ended").is_none());
    }
}

#[test]
fn a_payload_is_not_copied_and_an_error_follows_it() {
    let data = Bytes::from(vec![7; 1 << 20]);
    let chunk = UploadChunk { offset: 9, data: data.clone() };
    let message = Some(upload_evidence_request::Message::Chunk(chunk));
    let message = Encoded::with_payload(UploadEvidenceRequest { message });
    let messages = stream::iter([Ok(message.clone()), Err(Status::data_loss("lost")), Ok(message)]);
    let body = MessageBody::new(messages.boxed(), Some(Status::ok("")));
    let mut reader = MessageReader::new(Body::new(body));
    let mut next = || ready(reader.with_payload::<UploadEvidenceRequest>());
    let (_, payload) = next().expect("no error").expect("a message");
    assert_eq!(payload.chunk().as_ptr_range(), data.as_ptr_range());
    assert_eq!(next().expect_err("the status").code(), Code::DataLoss);
}
