//! Passes the gauges and counters of the metrics page to OpenTelemetry, so that each is defined once.

use std::{collections::HashMap, sync::Arc, time::Duration};

use opentelemetry::{KeyValue, global, metrics::AsyncInstrument};
use parking_lot::Mutex;
use tokio::time::sleep;

use super::MetricsPage;

const REFRESH_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Gauge,
    Counter,
    UpDownCounter,
}

/// Metrics that the semantic conventions define: name on the page, name, unit and kind.
const CONVENTIONS: [(&str, &str, &str, Kind); 3] = [
    ("process_cpu_seconds", "process.cpu.time", "s", Kind::Counter),
    ("process_resident_memory_bytes", "process.memory.usage", "By", Kind::UpDownCounter),
    (
        "process_open_fds",
        "process.unix.file_descriptor.count",
        "{file_descriptor}",
        Kind::UpDownCounter,
    ),
];

type Samples = Vec<(Vec<KeyValue>, f64)>;

#[derive(Debug, PartialEq)]
struct Metric {
    name: String,
    help: String,
    unit: &'static str,
    kind: Kind,
    samples: Samples,
}

/// Keeps the values current that the exporter reads. Never returns.
pub(crate) async fn export(page: Arc<MetricsPage>) {
    let values: Arc<Mutex<HashMap<String, Samples>>> = Arc::default();
    loop {
        let text = page.text().await;
        let metrics: Vec<_> =
            text.trim_start_matches("# HELP ").split("\n# HELP ").filter_map(parse).collect();
        let is_new = |metric: &&Metric| !values.lock().contains_key(&metric.name);
        metrics.iter().filter(is_new).for_each(|metric| register(metric, values.clone()));
        {
            let mut values = values.lock();
            values.values_mut().for_each(Vec::clear);
            values.extend(metrics.into_iter().map(|metric| (metric.name, metric.samples)));
        }
        sleep(REFRESH_INTERVAL).await;
    }
}

fn register(metric: &Metric, values: Arc<Mutex<HashMap<String, Samples>>>) {
    let (key, name, help) = (metric.name.clone(), metric.name.clone(), metric.help.clone());
    let observe = move |instrument: &dyn AsyncInstrument<f64>| {
        for (attributes, value) in values.lock().get(&key).into_iter().flatten() {
            instrument.observe(*value, attributes);
        }
    };
    let meter = global::meter("custosd");
    macro_rules! build {
        ($kind:ident) => {{
            meter
                .$kind(name)
                .with_description(help)
                .with_unit(metric.unit)
                .with_callback(observe)
                .build();
        }};
    }
    match metric.kind {
        Kind::Gauge => build!(f64_observable_gauge),
        Kind::Counter => build!(f64_observable_counter),
        Kind::UpDownCounter => build!(f64_observable_up_down_counter),
    }
}

/// Parses the lines of one metric. `custos_disk_free_bytes` becomes `custos.disk.free` with the unit
/// `By`, from which a Prometheus exporter derives the name on the page again.
fn parse(text: &str) -> Option<Metric> {
    let mut lines = text.lines();
    let (name, help) = lines.next()?.split_once(' ')?;
    let kind = if lines.next()?.ends_with(" counter") { Kind::Counter } else { Kind::Gauge };
    let (name, unit, kind) = match CONVENTIONS.iter().find(|it| it.0 == name) {
        Some((_, name, unit, kind)) => ((*name).to_owned(), *unit, *kind),
        None if name.starts_with("custos_") => {
            let units = [("_bytes", "By"), ("_seconds", "s"), ("", "")];
            let (name, unit) = units
                .iter()
                .find_map(|(suffix, unit)| Some((name.strip_suffix(suffix)?, *unit)))?;
            (name.replacen('_', ".", 2), unit, kind)
        }
        None => return None,
    };
    Some(Metric {
        name,
        help: help.to_owned(),
        unit,
        kind,
        samples: lines.filter_map(sample).collect(),
    })
}

/// The values of labels have no quotes.
fn sample(line: &str) -> Option<(Vec<KeyValue>, f64)> {
    let (series, value) = line.rsplit_once(' ')?;
    let parts: Vec<_> = series.split_once('{').unwrap_or_default().1.split('"').collect();
    let label = |[key, value]: &[&str; 2]| {
        KeyValue::new(key.trim_matches([',', '=']).to_owned(), (*value).to_owned())
    };
    Some((parts.as_chunks().0.iter().map(label).collect(), value.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metric_keeps_its_labels_and_gets_a_unit() {
        let text = "custos_a_b_c_seconds Time.\n# TYPE custos_a_b_c_seconds counter\n\
                    custos_a_b_c_seconds_total{disk=\"d {1}, x=\",kind=\"\"} 1.5\n# EOF\n";
        let labels = vec![KeyValue::new("disk", "d {1}, x="), KeyValue::new("kind", "")];
        let (name, help) = ("custos.a.b_c".to_owned(), "Time.".to_owned());
        assert_eq!(
            parse(text),
            Some(Metric {
                name,
                help,
                unit: "s",
                kind: Kind::Counter,
                samples: vec![(labels, 1.5)]
            })
        );
    }
}
