use std::sync::atomic::AtomicU64;

use custos_ledger_node::IndexedLedger;
use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

type Count = Gauge<u64, AtomicU64>;

/// Metrics of the search index in this process.
pub(super) struct SearchMetrics {
    ledger: IndexedLedger,
    percent: Count,
    items: Count,
    findings: Family<[(&'static str, &'static str); 1], Count>,
}

impl SearchMetrics {
    pub(super) fn register(registry: &mut Registry, ledger: IndexedLedger) -> Self {
        let it = Self {
            ledger,
            percent: Count::default(),
            items: Count::default(),
            findings: Family::default(),
        };
        let registry = registry.sub_registry_with_prefix("custos_search");
        registry.register(
            "built_percent",
            "100 unless the index is being rebuilt",
            it.percent.clone(),
        );
        registry.register("items", "Evidence in the index", it.items.clone());
        registry.register("findings", "Evidence with a finding of each kind", it.findings.clone());
        it
    }

    pub(super) async fn refresh(&self) {
        let status = self.ledger.index_status().await;
        self.percent.set(status.built_percent);
        self.items.set(status.items);
        for (kind, count) in status.findings {
            self.findings.get_or_create(&[("kind", kind.name())]).set(count);
        }
    }
}
