use prometheus_client::{
    metrics::{family::Family, gauge::Gauge},
    registry::Registry,
};

/// Metrics of the certificates that this process uses.
#[derive(Clone, Default)]
pub(crate) struct CertificateMetrics {
    expiry: Family<[(&'static str, &'static str); 1], Gauge>,
    pub(crate) rejected: Gauge,
    pub(crate) pending_recoveries: Gauge,
}

impl CertificateMetrics {
    pub(super) fn register(&self, registry: &mut Registry) {
        registry.register(
            "custos_key_recoveries_pending",
            "On a gateway: keys that the recovery key has registered, and that are not valid yet",
            self.pending_recoveries.clone(),
        );
        let registry = registry.sub_registry_with_prefix("custos_certificate");
        registry.register(
            "expiry_seconds",
            "End of the validity as Unix time",
            self.expiry.clone(),
        );
        registry.register(
            "rejected",
            "1 if the files have changed and are invalid",
            self.rejected.clone(),
        );
    }

    pub(crate) fn set_expiry(&self, certificate: &'static str, end: Option<i64>) {
        self.expiry.get_or_create(&[("certificate", certificate)]).set(end.unwrap_or(0));
    }
}
