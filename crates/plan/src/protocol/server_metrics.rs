//! The endpoint at which nodes report their metrics, and the metrics' names.

use super::Protocol;
use super::file::ServerMetricsSpec;
use super::request::ProtocolRequest;

/// The metrics that are read from a node, in this order: CPU seconds so far, resident bytes, tasks,
/// open files. The names are those of Prometheus's process collector, and Go's for goroutines.
pub const DEFAULT_SERVER_METRIC_NAMES: [&str; 4] = [
    "process_cpu_seconds_total",
    "process_resident_memory_bytes",
    "go_goroutines",
    "process_open_fds",
];

impl ServerMetricsSpec {
    /// The names of the metrics, in the order of [`DEFAULT_SERVER_METRIC_NAMES`].
    fn metric_names(&self) -> [&str; DEFAULT_SERVER_METRIC_NAMES.len()] {
        let names = [&self.cpu_seconds, &self.memory_bytes, &self.tasks, &self.open_files];
        std::array::from_fn(|i| names[i].as_deref().unwrap_or(DEFAULT_SERVER_METRIC_NAMES[i]))
    }
}

impl Protocol {
    /// The request for a node's metrics, if nodes report them.
    pub fn server_metrics_request(&self) -> Option<ProtocolRequest<'_>> {
        Some(self.metrics_request.as_ref()?.render_read_only())
    }

    /// The names of the metrics, in the order of [`DEFAULT_SERVER_METRIC_NAMES`].
    pub fn server_metric_names(&self) -> Option<[&str; DEFAULT_SERVER_METRIC_NAMES.len()]> {
        Some(self.file.vitals.as_ref()?.metric_names())
    }
}
