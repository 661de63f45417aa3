use std::{
    net::{Ipv4Addr, SocketAddr},
    path::Path,
};

use anyhow::{Context, Result};
use bytes::Buf;
use custos_core::units::FRAME_BYTES;
use custos_transport::{
    CONNECTION_WINDOW_BYTES, Direct, Encoded, FRAME_BYTES_MAX, FrameBatchBuffer, MessageReader,
    STREAM_WINDOW_BYTES, TlsStream, respond,
};
use custos_wire::v1::{
    AbortUploadRequest, AbortUploadResponse, StreamEnd, StreamEvidenceRequest,
    StreamEvidenceResponse, StreamHead, UploadEvidenceRequest, UploadEvidenceResponse,
    UploadProgress, UploadReceipt, UploadStarted,
    playback_service_server::{PlaybackService, PlaybackServiceServer},
    stream_evidence_response, upload_evidence_request, upload_evidence_response,
    upload_service_server::{UploadService, UploadServiceServer},
};
use futures::{FutureExt, TryStreamExt, stream};
use tokio::{io::AsyncReadExt, sync::mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{
    Request, Response, Status, Streaming,
    transport::{Server, server::TcpIncoming},
};

use super::raw_grpc::NODE;
use crate::{certificates, sample_chunk::CHUNK_SIZE};

/// Frames in one message, and the sizes of queues, the same as in the gateway.
const FRAMES_PER_MESSAGE: usize = 4;
const RESPONSES_MAX: usize = 16;

/// Implements the streaming services without storing anything.
#[derive(Debug, Clone, Copy)]
struct Sink;

type Responses<T> = mpsc::Sender<Result<T, Status>>;

/// Serves until standard input is closed, for example because the parent process has ended.
pub(super) async fn serve(tls_dir: Option<&Path>) -> Result<()> {
    let incoming = TcpIncoming::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
    let incoming = incoming.context("a port on loopback")?.with_nodelay(Some(true));
    let address = incoming.local_addr()?;
    let mut server = Server::builder()
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_frame_size(FRAME_BYTES_MAX);
    let router = server
        .add_service(Direct::server(UploadServiceServer::new(Sink)))
        .add_service(Direct::server(PlaybackServiceServer::new(Sink)));
    let server = match tls_dir {
        Some(dir) => {
            let config = certificates::with_credentials(dir, NODE, |it| it.server_config())?;
            let accept = move |socket| TlsStream::accept(config.clone(), socket);
            router.serve_with_incoming(incoming.and_then(accept)).boxed()
        }
        None => router.serve_with_incoming(incoming).boxed(),
    };
    println!("ready {address}");
    tokio::select! {
        served = server => served?,
        () = end_of_input() => {}
    }
    Ok(())
}

async fn end_of_input() {
    let mut input = tokio::io::stdin();
    let mut byte = [0];
    while let Ok(1) = input.read(&mut byte).await {}
}

#[tonic::async_trait]
impl UploadService for Sink {
    type UploadEvidenceStream = ReceiverStream<Result<UploadEvidenceResponse, Status>>;

    async fn upload_evidence(
        &self,
        mut request: Request<Streaming<UploadEvidenceRequest>>,
    ) -> Result<Response<Self::UploadEvidenceStream>, Status> {
        let (responses, receiver) = mpsc::channel(RESPONSES_MAX);
        tokio::spawn(async move {
            if let Err(status) = receive(MessageReader::of_request(&mut request), &responses).await
            {
                let _disconnected = responses.send(Err(status)).await;
            }
        });
        Ok(Response::new(ReceiverStream::new(receiver)))
    }

    async fn abort_upload(
        &self,
        _: Request<AbortUploadRequest>,
    ) -> Result<Response<AbortUploadResponse>, Status> {
        Ok(Response::new(AbortUploadResponse {}))
    }
}

async fn receive(
    mut requests: MessageReader,
    responses: &Responses<UploadEvidenceResponse>,
) -> Result<(), Status> {
    let chunk_bytes = CHUNK_SIZE.bytes() as u64;
    let mut offset = 0;
    while let Some((request, data)) = requests.with_payload::<UploadEvidenceRequest>().await? {
        let response = match request.message {
            Some(upload_evidence_request::Message::Start(_)) => {
                upload_evidence_response::Message::Started(UploadStarted {
                    evidence: String::new(),
                    durable_offset: 0,
                    chunk_size: u32::try_from(chunk_bytes).expect("at most 64 MiB"),
                })
            }
            Some(upload_evidence_request::Message::Chunk(_)) => {
                let chunk = offset / chunk_bytes;
                offset += data.remaining() as u64;
                if offset / chunk_bytes == chunk {
                    continue;
                }
                upload_evidence_response::Message::Progress(UploadProgress {
                    durable_offset: offset,
                })
            }
            Some(upload_evidence_request::Message::Finish(_)) => {
                upload_evidence_response::Message::Receipt(UploadReceipt {
                    size: offset,
                    ..UploadReceipt::default()
                })
            }
            None => return Err(Status::invalid_argument("a message is empty")),
        };
        if responses.send(Ok(UploadEvidenceResponse { message: Some(response) })).await.is_err() {
            break;
        }
    }
    Ok(())
}

#[tonic::async_trait]
impl PlaybackService for Sink {
    type StreamEvidenceStream = custos_transport::Responses<StreamEvidenceResponse>;

    async fn copy_clip(
        &self,
        _: Request<custos_wire::v1::CopyClipRequest>,
    ) -> Result<Response<custos_wire::v1::CopyClipResponse>, Status> {
        Err(Status::unimplemented("this server only measures the transport"))
    }

    async fn stream_evidence(
        &self,
        request: Request<StreamEvidenceRequest>,
    ) -> Result<Response<Self::StreamEvidenceStream>, Status> {
        let end = request.into_inner().end.unwrap_or(0);
        let batch = FrameBatchBuffer::new(&vec![(Vec::new(), FRAME_BYTES); FRAMES_PER_MESSAGE]);
        let batches = end.div_ceil((FRAMES_PER_MESSAGE * FRAME_BYTES) as u64);
        let batch = Encoded::from(batch.freeze());
        let encode = |message| Encoded::of(&StreamEvidenceResponse { message: Some(message) });
        let head = StreamHead { size: end, end, ..StreamHead::default() };
        let messages = std::iter::once(encode(stream_evidence_response::Message::Head(head)))
            .chain((0..batches).map(move |_| batch.clone()))
            .chain([encode(stream_evidence_response::Message::End(StreamEnd {}))]);
        Ok(respond(stream::iter(messages.map(Ok))))
    }
}
