use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use custos_core::limits;
use custos_transport::{
    CONNECTION_WINDOW_BYTES, Connector, Direct, Encoded, FRAME_BYTES_MAX, MessageReader,
    STREAM_WINDOW_BYTES,
};
use custos_wire::v1::{
    StreamEvidenceRequest, StreamEvidenceResponse, UploadChunk, UploadEvidenceRequest,
    UploadFinish, UploadStart, playback_service_client::PlaybackServiceClient,
    stream_evidence_response, upload_evidence_request::Message, upload_evidence_response,
    upload_service_client::UploadServiceClient,
};
use futures::stream;
use tokio::process::Command;
use tonic::transport::{Channel, Endpoint};

use super::{Figure, Measure};
use crate::{
    certificates,
    content::Content,
    process_probe::ProcessProbe,
    ready_child::{ReadyChild, StopBy},
    work::{Stopwatch, cpu_s_per_gib},
};

/// Name in the certificate of client and server.
pub(super) const NODE: &str = "raw-grpc";
/// Bytes in one message of the client.
const PIECE_BYTES: usize = 512 << 10;
const STREAM_BYTES_MAX: u64 = limits::EVIDENCE_BYTES_MAX;

/// Measures streams in both directions, with and without TLS, over one connection.
pub(super) async fn measure(each: Duration) -> Result<Vec<Figure>> {
    let certificates = tempfile::tempdir().context("a temporary directory for certificates")?;
    certificates::write_all(certificates.path(), &[NODE])?;
    let mut figures = Vec::new();
    for (tls_dir, up, down) in [
        (Some(certificates.path()), Measure::GrpcUpTls, Measure::GrpcDownTls),
        (None, Measure::GrpcUpPlain, Measure::GrpcDownPlain),
    ] {
        let server = start_server(tls_dir).await?;
        let probe = ProcessProbe::of(server.pid()?);
        let channel = connect(server.address(), tls_dir).await?;
        figures.push(measure_stream(up, probe, push(channel.clone(), each)).await?);
        figures.push(measure_stream(down, probe, pull(channel, each)).await?);
        server.stop().await?;
    }
    Ok(figures)
}

async fn start_server(tls_dir: Option<&Path>) -> Result<ReadyChild> {
    let program = std::env::current_exe().context("the path of this program")?;
    let mut command = Command::new(program);
    command.arg("raw-grpc-server");
    if let Some(dir) = tls_dir {
        command.arg("--tls-dir").arg(dir);
    }
    ReadyChild::start("the raw gRPC server", StopBy::EndOfInput, command).await
}

async fn connect(address: &str, tls_dir: Option<&Path>) -> Result<Channel> {
    let channel = match tls_dir {
        Some(dir) => {
            let url = format!("https://{address}");
            let connector =
                certificates::with_credentials(dir, NODE, |it| Connector::new(&url, it))?;
            connector.endpoint().connect_with_connector(connector).await
        }
        None => {
            Endpoint::from_shared(format!("http://{address}"))?
                .initial_stream_window_size(STREAM_WINDOW_BYTES)
                .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
                .max_frame_size(FRAME_BYTES_MAX)
                .connect()
                .await
        }
    };
    channel.with_context(|| format!("connection to {address}"))
}

/// Measures a stream that returns the number of transferred bytes.
async fn measure_stream(
    measure: Measure,
    server: ProcessProbe,
    stream: impl Future<Output = Result<u64>>,
) -> Result<Figure> {
    let (server_before, stopwatch) = (server.cpu()?, Stopwatch::start()?);
    let bytes = stream.await.with_context(|| measure.label())?;
    let rate = stopwatch.rate(bytes)?;
    let server_cpu = server.cpu()?.saturating_sub(server_before);
    let server_cpu_s_per_gib = Some(cpu_s_per_gib(server_cpu, bytes));
    Ok(Figure { server_cpu_s_per_gib, ..Figure::new(measure, rate) })
}

/// Sends until the time is over, and returns the number of bytes that the server received.
async fn push(channel: Channel, each: Duration) -> Result<u64> {
    let piece: Bytes = Content::new(2).bytes(PIECE_BYTES).into();
    let start = Instant::now();
    let request = |message| Encoded::with_payload(UploadEvidenceRequest { message: Some(message) });
    let pieces = (0..STREAM_BYTES_MAX / PIECE_BYTES as u64)
        .take_while(move |_| start.elapsed() < each)
        .map(move |i| UploadChunk { offset: i * PIECE_BYTES as u64, data: piece.clone() });
    let messages = std::iter::once(Message::Start(UploadStart::default()))
        .chain(pieces.map(Message::Chunk))
        .chain([Message::Finish(UploadFinish::default())])
        .map(request);
    let mut uploads = UploadServiceClient::new(Direct::client(channel));
    let request = custos_transport::request(stream::iter(messages));
    let mut responses = uploads.upload_evidence(request).await?.into_inner();
    while let Some(response) = responses.message().await? {
        if let Some(upload_evidence_response::Message::Receipt(receipt)) = response.message {
            return Ok(receipt.size);
        }
    }
    bail!("the stream ended without a receipt")
}

/// Receives until the time is over, and returns the number of bytes.
async fn pull(channel: Channel, each: Duration) -> Result<u64> {
    let mut playback = PlaybackServiceClient::new(Direct::client(channel));
    let request =
        StreamEvidenceRequest { end: Some(STREAM_BYTES_MAX), ..StreamEvidenceRequest::default() };
    let start = Instant::now();
    let mut messages = MessageReader::of_response(playback.stream_evidence(request).await?).await?;
    let mut bytes = 0;
    while start.elapsed() < each {
        let Some(message) = messages.message::<StreamEvidenceResponse>().await? else { break };
        if let Some(stream_evidence_response::Message::Frames(batch)) = message.message {
            bytes += batch.frames.iter().map(|frame| frame.data.len() as u64).sum::<u64>();
        }
    }
    Ok(bytes)
}
