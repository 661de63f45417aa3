//! Writes logs to stderr and exports spans and metrics to an OTLP collector.

use std::{env, io, time::Duration};

use custos_core::{ErrorKind, with_causes};
use custos_ports::Entropy;
use opentelemetry::{KeyValue, global, trace::TracerProvider as _};
use opentelemetry_otlp::{MetricExporter, SpanExporter, WithExportConfig};
use opentelemetry_sdk::{
    Resource,
    metrics::SdkMeterProvider,
    propagation::TraceContextPropagator,
    resource::{EnvResourceDetector, TelemetryResourceDetector},
    trace::SdkTracerProvider,
};
use tracing::Level;
use tracing_subscriber::{
    EnvFilter, Layer, filter::Targets, layer::SubscriberExt, util::SubscriberInitExt,
};

use crate::{
    ServerError,
    adapters::entropy::SystemEntropy,
    config::{LogFormat, LogOptions},
};

/// Environment variable with a `tracing` filter that overrides the configured level.
const FILTER_VARIABLE: &str = "CUSTOS_LOG";
/// openraft logs errors for each message that fails. The raftstore reports them once a minute.
const QUIET_LIBRARIES: &str =
    "openraft=off,tantivy=warn,mpeg2ts_reader=off,h264_reader=off,mp4_atom=off";
/// Longest wait for the export of the last spans.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(5);

/// The log of this process, and its export of spans and metrics.
#[derive(Debug)]
pub(crate) struct Telemetry {
    traces: Option<SdkTracerProvider>,
    metrics: Option<SdkMeterProvider>,
}

impl Telemetry {
    /// Starts the log, and the export if `collector` or the environment names one. Must be called in the
    /// tokio runtime.
    pub(crate) fn start(log: &LogOptions, collector: Option<&str>) -> Result<Self, ServerError> {
        let filter = filter(&log.level)?;
        let resource = resource();
        let traces = endpoint("TRACES", collector)?.map(|endpoint| {
            let exporter = SpanExporter::builder().with_tonic().with_endpoint(&endpoint).build();
            let exporter = exporter.map_err(|error| invalid(&endpoint, &with_causes(&error)))?;
            let provider = SdkTracerProvider::builder().with_batch_exporter(exporter);
            global::set_text_map_propagator(TraceContextPropagator::new());
            Ok::<_, ServerError>(provider.with_resource(resource.clone()).build())
        });
        let metrics = endpoint("METRICS", collector)?.map(|endpoint| {
            let exporter = MetricExporter::builder().with_tonic().with_endpoint(&endpoint).build();
            let exporter = exporter.map_err(|error| invalid(&endpoint, &with_causes(&error)))?;
            let provider = SdkMeterProvider::builder().with_periodic_exporter(exporter);
            let provider = provider.with_resource(resource).build();
            global::set_meter_provider(provider.clone());
            Ok::<_, ServerError>(provider)
        });
        let (traces, metrics) = (traces.transpose()?, metrics.transpose()?);
        // The level of the log does not apply. Spans of libraries would cause new exports.
        let spans = traces.as_ref().map(|provider| {
            let layer = tracing_opentelemetry::layer().with_tracer(provider.tracer("custosd"));
            let layer =
                layer.with_location(false).with_threads(false).with_tracked_inactivity(false);
            layer.with_filter(Targets::new().with_target("custos", Level::INFO))
        });
        let lines = tracing_subscriber::fmt::layer().with_writer(io::stderr);
        let lines = match log.format {
            LogFormat::Text => lines.with_ansi(io::IsTerminal::is_terminal(&io::stderr())).boxed(),
            LogFormat::Json => lines.json().boxed(),
        };
        let subscriber = tracing_subscriber::registry().with(lines.with_filter(filter)).with(spans);
        subscriber.try_init().map_err(ServerError::internal)?;
        Ok(Self { traces, metrics })
    }

    pub(crate) fn exports_metrics(&self) -> bool {
        self.metrics.is_some()
    }

    /// Exports the remaining spans and metrics. Blocks the thread.
    pub(crate) fn finish(self) {
        let traces = self.traces.map(|it| it.shutdown_with_timeout(FLUSH_TIMEOUT));
        let metrics = self.metrics.map(|it| it.shutdown_with_timeout(FLUSH_TIMEOUT));
        for error in traces.into_iter().chain(metrics).filter_map(Result::err) {
            tracing::warn!(%error, "the last spans or metrics were not exported");
        }
    }
}

fn filter(level: &str) -> Result<EnvFilter, ServerError> {
    let text = variable(FILTER_VARIABLE);
    let text = text.as_deref().unwrap_or(level);
    EnvFilter::try_new(format!("{QUIET_LIBRARIES},{text}")).map_err(|error| {
        let message = format!(
            "{FILTER_VARIABLE} is {text:?}; must be a filter such as info or \
             info,custos_gateway=debug: {error}"
        );
        ServerError::new(ErrorKind::Invalid, message)
    })
}

fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

/// Returns the collector of `signal`, which is `TRACES` or `METRICS`. The exporters read the other
/// standard variables of OpenTelemetry themselves.
fn endpoint(signal: &str, configured: Option<&str>) -> Result<Option<String>, ServerError> {
    let is = |name: &str, value| variable(name).is_some_and(|it| it.eq_ignore_ascii_case(value));
    if is("OTEL_SDK_DISABLED", "true") || is(&format!("OTEL_{signal}_EXPORTER"), "none") {
        return Ok(None);
    }
    let endpoint = configured
        .map(str::to_owned)
        .or_else(|| variable(&format!("OTEL_EXPORTER_OTLP_{signal}_ENDPOINT")))
        .or_else(|| variable("OTEL_EXPORTER_OTLP_ENDPOINT"));
    match endpoint {
        Some(it) if !it.starts_with("http://") => Err(invalid(&it, "must be an http:// address")),
        endpoint => Ok(endpoint),
    }
}

fn invalid(endpoint: &str, reason: &str) -> ServerError {
    ServerError::new(
        ErrorKind::Invalid,
        format!("cannot export to the collector {endpoint:?}: {reason}"),
    )
}

/// `OTEL_RESOURCE_ATTRIBUTES` and `OTEL_SERVICE_NAME` override the defaults.
fn resource() -> Resource {
    let mut instance = [0; 16];
    SystemEntropy.fill(&mut instance);
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").ok();
    Resource::builder_empty()
        .with_service_name("custosd")
        .with_attribute(KeyValue::new("service.version", env!("CARGO_PKG_VERSION")))
        .with_attribute(KeyValue::new(
            "service.instance.id",
            data_encoding::HEXLOWER.encode(&instance),
        ))
        .with_attributes(host.map(|host| KeyValue::new("host.name", host.trim().to_owned())))
        .with_detectors(&[
            Box::new(TelemetryResourceDetector),
            Box::new(EnvResourceDetector::new()),
        ])
        .with_attributes(variable("OTEL_SERVICE_NAME").map(|it| KeyValue::new("service.name", it)))
        .build()
}
