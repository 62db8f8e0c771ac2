//! The endpoint at which nodes report their metrics, and the metrics' names.

use super::Protocol;
use super::file::ServerMetricsSpec;
use super::metric_selector::MetricSelector;
use super::request::ProtocolRequest;

/// The metrics that are read from a node, in this order: CPU seconds so far, resident bytes, tasks,
/// open files. The names are those of Prometheus's process collector, and Go's for goroutines.
const DEFAULT_SERVER_METRIC_NAMES: [&str; 4] = [
    "process_cpu_seconds_total",
    "process_resident_memory_bytes",
    "go_goroutines",
    "process_open_fds",
];

/// The number of metrics that every protocol has.
pub const PROCESS_METRIC_COUNT: usize = DEFAULT_SERVER_METRIC_NAMES.len();

impl ServerMetricsSpec {
    /// Each selector with its field: those of [`DEFAULT_SERVER_METRIC_NAMES`], and then the further ones.
    pub(super) fn selectors(&self) -> impl Iterator<Item = (String, &str)> {
        let own = [
            ("cpu_seconds", &self.cpu_seconds),
            ("memory_bytes", &self.memory_bytes),
            ("tasks", &self.tasks),
            ("open_files", &self.open_files),
        ];
        let of_process = own.into_iter().zip(DEFAULT_SERVER_METRIC_NAMES);
        of_process
            .map(|((field, text), default)| (field.into(), text.as_deref().unwrap_or(default)))
            .chain(
                self.metrics.iter().map(|(name, text)| (format!("metrics.{name}"), text.as_str())),
            )
    }
}

impl Protocol {
    /// The request for a node's metrics, if nodes report them.
    pub fn server_metrics_request(&self) -> Option<ProtocolRequest<'_>> {
        Some(self.metrics_request.as_ref()?.render_read_only())
    }

    /// Those of the process's four metrics, and then those of [`Protocol::further_metric_names`].
    pub fn server_metric_selectors(&self) -> Vec<MetricSelector> {
        let selectors = self.file.vitals.iter().flat_map(ServerMetricsSpec::selectors);
        selectors.filter_map(|(_, text)| text.parse().ok()).collect()
    }

    pub fn further_metric_names(&self) -> impl Iterator<Item = &String> {
        self.file.vitals.iter().flat_map(|vitals| vitals.metrics.keys())
    }
}
