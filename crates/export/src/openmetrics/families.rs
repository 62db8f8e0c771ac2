//! The metrics that fwit exports.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MetricKind {
    Counter,
    Gauge,
    Histogram,
    Info,
    StateSet,
}

impl MetricKind {
    /// Its name in a `# TYPE` line.
    pub fn name(self) -> &'static str {
        match self {
            MetricKind::Counter => "counter",
            MetricKind::Gauge => "gauge",
            MetricKind::Histogram => "histogram",
            MetricKind::Info => "info",
            MetricKind::StateSet => "stateset",
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct MetricFamily {
    /// It ends with the unit, if there is one, as OpenMetrics requires.
    pub name: &'static str,
    pub kind: MetricKind,
    /// The names of its labels, for the manual.
    pub labels: &'static [&'static str],
    pub help: &'static str,
}

/// In the order of the manual.
pub const METRIC_FAMILIES: [MetricFamily; 18] = [
    RUN,
    MEASURED_SECONDS,
    WARMUP_SECONDS,
    REQUESTS,
    REQUESTS_REDIRECTED,
    LATENCY_SECONDS,
    LATENCY_MAX_SECONDS,
    LATENCY_GIVEN_UP,
    RESPONSE_PART_SECONDS,
    FLOW_PASSES,
    FLOW_DURATION_SECONDS,
    REQUESTS_IN_FLIGHT,
    REQUESTS_WAITING,
    HEALTH,
    THRESHOLD_PASSED,
    EVENTS,
    NODE_MEMORY_MAX_BYTES,
    BENCHMARK,
];
pub(super) const RUN: MetricFamily = MetricFamily {
    name: "fwit_run",
    kind: MetricKind::Info,
    labels: &["id", "name", "started_at", "dialect", "fwit", "tool"],
    help: "The run.",
};

pub(super) const MEASURED_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_measured_seconds",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Length of the measured window.",
};

pub(super) const WARMUP_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_warmup_seconds",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Length of the warm-up.",
};

pub(super) const REQUESTS: MetricFamily = MetricFamily {
    name: "fwit_requests",
    kind: MetricKind::Counter,
    labels: &["op", "node", "outcome"],
    help: "Requests in the measured window.",
};

pub(super) const REQUESTS_REDIRECTED: MetricFamily = MetricFamily {
    name: "fwit_requests_redirected",
    kind: MetricKind::Counter,
    labels: &["op", "node"],
    help: "Requests that were redirected.",
};

pub(super) const LATENCY_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_latency_seconds",
    kind: MetricKind::Histogram,
    labels: &["op", "node", "measure"],
    help: "Latencies of successful requests.",
};

pub(super) const LATENCY_MAX_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_latency_max_seconds",
    kind: MetricKind::Gauge,
    labels: &["op", "node", "measure"],
    help: "The longest latency.",
};

pub(super) const LATENCY_GIVEN_UP: MetricFamily = MetricFamily {
    name: "fwit_latency_given_up",
    kind: MetricKind::Counter,
    labels: &["op", "node", "measure"],
    help: "Timeouts, which are in no histogram.",
};

pub(super) const RESPONSE_PART_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_response_part_seconds",
    kind: MetricKind::Counter,
    labels: &["op", "node", "part"],
    help: "Sum of each part of the response times.",
};

pub(super) const FLOW_PASSES: MetricFamily = MetricFamily {
    name: "fwit_flow_passes",
    kind: MetricKind::Counter,
    labels: &["flow", "outcome"],
    help: "Completed, failed and cut-off passes.",
};

pub(super) const FLOW_DURATION_SECONDS: MetricFamily = MetricFamily {
    name: "fwit_flow_duration_seconds",
    kind: MetricKind::Histogram,
    labels: &["flow"],
    help: "Completed passes, without think times.",
};

pub(super) const REQUESTS_IN_FLIGHT: MetricFamily = MetricFamily {
    name: "fwit_requests_in_flight",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Mean number of requests in flight.",
};

pub(super) const REQUESTS_WAITING: MetricFamily = MetricFamily {
    name: "fwit_requests_waiting",
    kind: MetricKind::Gauge,
    labels: &[],
    help: "Mean number of requests that wait for a connection.",
};

pub(super) const HEALTH: MetricFamily = MetricFamily {
    name: "fwit_health",
    kind: MetricKind::StateSet,
    labels: &["fwit_health"],
    help: "Whether fwit trusts its numbers.",
};

pub(super) const THRESHOLD_PASSED: MetricFamily = MetricFamily {
    name: "fwit_threshold_passed",
    kind: MetricKind::Gauge,
    labels: &["threshold"],
    help: "1 if the threshold is met.",
};

pub(super) const EVENTS: MetricFamily = MetricFamily {
    name: "fwit_events",
    kind: MetricKind::Counter,
    labels: &["node", "event"],
    help: "Received, lost, duplicate and reordered events.",
};

pub(super) const NODE_MEMORY_MAX_BYTES: MetricFamily = MetricFamily {
    name: "fwit_node_memory_max_bytes",
    kind: MetricKind::Gauge,
    labels: &["node"],
    help: "Most resident memory that a node reported.",
};

pub(super) const BENCHMARK: MetricFamily = MetricFamily {
    name: "fwit_benchmark",
    kind: MetricKind::Gauge,
    labels: &["number"],
    help: "Latest numbers of `ab --load`; times in seconds.",
};
