//! A node's metrics, in the Prometheus text format.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::http::{Method, StatusCode};
use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue, text};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::{Metric, Registry};

use crate::raft::leader::{LeadershipView, Role};
use crate::route::PublicRoute;

/// Where a request came from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, EncodeLabelValue)]
#[allow(non_camel_case_types, reason = "the names of the variants are the label values")]
pub(crate) enum RequestSource {
    client,
    /// Another node that forwarded a client's request.
    peer,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ResponseLabels {
    route: &'static str,
    method: String,
    code: u16,
    via: RequestSource,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    route: &'static str,
    via: RequestSource,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RejectionLabels {
    reason: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RoleLabels {
    role: &'static str,
}

/// A request that has been counted, and whose response has not.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CountedRequest {
    route: &'static str,
    method: &'static str,
    is_preflight: bool,
    via: RequestSource,
}

/// The counters of one node; clones share them.
#[derive(Debug, Clone)]
pub(crate) struct NodeMetrics {
    registry: Arc<Registry>,
    responses: Family<ResponseLabels, Counter>,
    requests: Family<RequestLabels, Counter>,
    latency_s: Family<RequestLabels, Histogram, fn() -> Histogram>,
    rejected: Family<RejectionLabels, Counter>,
    role: Family<RoleLabels, Gauge>,
    term: Gauge,
    leader: Gauge,
    leader_changes: Counter,
    leading_since: Gauge<f64, AtomicU64>,
    applied: Gauge,
    /// Open event streams.
    pub subscribers: Gauge,
    /// Events written to subscribers.
    pub events_sent: Counter,
    cpu: Gauge<f64, AtomicU64>,
    memory: Gauge,
    threads: Gauge,
    open_files: Gauge,
}

const LATENCY_BUCKETS_S: [f64; 15] = [
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0,
];

impl Default for NodeMetrics {
    fn default() -> Self {
        let mut registry = Registry::default();
        let all = &mut registry;
        let latency_s: Family<_, _, fn() -> Histogram> =
            Family::new_with_constructor(|| Histogram::new(LATENCY_BUCKETS_S));
        all.register(
            "fwit_request_seconds",
            "Time from request to response in the node",
            latency_s.clone(),
        );
        Self {
            latency_s,
            responses: register(all, "fwit_requests", "Responses sent"),
            requests: register(all, "fwit_requests_started", "Requests received"),
            rejected: register(all, "fwit_rejected", "Requests refused before they had an effect"),
            role: register(all, "fwit_role", "1 for the role that the node has"),
            term: register(all, "fwit_raft_term", "Term of the node"),
            leader: register(all, "fwit_raft_leader", "Number of the leader node, 0 when unknown"),
            leader_changes: register(
                all,
                "fwit_leader_changes",
                "Changes of leader that the node saw",
            ),
            leading_since: register(
                all,
                "fwit_raft_leading_since_seconds",
                "Unix time at which the node became the leader, 0 if it is not the leader",
            ),
            applied: register(all, "fwit_raft_applied_index", "Last log entry applied"),
            subscribers: register(all, "fwit_subscribers", "Open event streams"),
            events_sent: register(all, "fwit_events_sent", "Events written to subscribers"),
            cpu: register(all, "process_cpu_seconds_total", "User and system CPU time"),
            memory: register(all, "process_resident_memory_bytes", "Resident memory"),
            threads: register(all, "process_threads", "Threads"),
            open_files: register(all, "process_open_fds", "Open files"),
            registry: Arc::new(registry),
        }
    }
}

fn register<M: Metric + Clone + Default>(registry: &mut Registry, name: &str, help: &str) -> M {
    let metric = M::default();
    registry.register(name, help, metric.clone());
    metric
}

impl NodeMetrics {
    /// Counts a request that arrived.
    pub fn record_request(
        &self,
        route: PublicRoute,
        method: &Method,
        via: RequestSource,
    ) -> CountedRequest {
        let route = route.metric_label();
        self.requests.get_or_create(&RequestLabels { route, via }).inc();
        CountedRequest {
            route,
            method: method_metric_label(method),
            is_preflight: *method == Method::OPTIONS,
            via,
        }
    }

    /// Counts a response, `took` after the request arrived. Preflights are counted, but excluded
    /// from the latencies.
    pub fn record_response(&self, request: CountedRequest, status: StatusCode, took: Duration) {
        let CountedRequest { route, method, is_preflight, via } = request;
        let labels =
            ResponseLabels { route, method: method.to_owned(), code: status.as_u16(), via };
        self.responses.get_or_create(&labels).inc();
        if !is_preflight {
            self.latency_s.get_or_create(&RequestLabels { route, via }).observe(took.as_secs_f64());
        }
    }

    pub fn record_rejection(&self, reason: RejectionReason) {
        self.rejected.get_or_create(&RejectionLabels { reason: reason.metric_label() }).inc();
    }

    /// Records a change of leader at the current time.
    pub fn record_leader_change(&self, view: LeadershipView) {
        self.leader_changes.inc();
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        self.leading_since.set(if view.leading { now.as_secs_f64() } else { 0.0 });
    }

    /// The metrics in text form.
    ///
    /// # Errors
    /// When formatting fails, which the encoder does not do on text.
    pub fn encode_prometheus_text(
        &self,
        view: LeadershipView,
        applied_index: u64,
    ) -> Result<String, std::fmt::Error> {
        for role in Role::ALL {
            self.role
                .get_or_create(&RoleLabels { role: role.name() })
                .set(i64::from(role == view.role()));
        }
        self.term.set(view.term.cast_signed());
        self.leader.set(view.leader.unwrap_or(0).cast_signed());
        self.applied.set(applied_index.cast_signed());
        if let Some(process) = read_process_usage() {
            self.cpu.set(process.cpu_s);
            self.memory.set(process.memory_bytes);
            self.threads.set(process.threads);
            self.open_files.set(process.open_files);
        }
        let mut out = String::new();
        text::encode(&mut out, &self.registry)?;
        Ok(out)
    }
}

/// The method as a label. Unknown methods share one label, so that they can't add time series.
fn method_metric_label(method: &Method) -> &'static str {
    match method.as_str() {
        "GET" => "GET",
        "POST" => "POST",
        "PUT" => "PUT",
        "DELETE" => "DELETE",
        "PATCH" => "PATCH",
        "HEAD" => "HEAD",
        "OPTIONS" => "OPTIONS",
        _ => "OTHER",
    }
}

/// Why a node refuses a request before it has an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RejectionReason {
    RateLimited,
    /// The API key is missing or wrong.
    Unauthorized,
    /// The `Host` header is not a name of this node.
    Host,
    /// A request to the peer port lacks the cluster's secret.
    Secret,
    /// A page of this origin may not inject faults.
    Origin,
    NoLeader,
    /// The leader's process is gone.
    LeaderDead,
    /// This node leads, but no majority follows.
    NoMajority,
    /// This node's consensus has stopped.
    Stopped,
    /// This node has not yet applied what was acknowledged before its start.
    CatchingUp,
}

impl RejectionReason {
    fn metric_label(self) -> &'static str {
        match self {
            Self::RateLimited => "ratelimited",
            Self::Unauthorized => "unauthorized",
            Self::Host => "host",
            Self::Secret => "secret",
            Self::Origin => "origin",
            Self::NoLeader => "no_leader",
            Self::LeaderDead => "leader_dead",
            Self::NoMajority => "no_majority",
            Self::Stopped => "stopped",
            Self::CatchingUp => "catching_up",
        }
    }
}

/// Resource usage of this process.
struct ProcessUsage {
    cpu_s: f64,
    memory_bytes: i64,
    threads: i64,
    open_files: i64,
}

/// Reads /proc/self/stat and /proc/self/fd, see proc(5). `None` without /proc.
#[cfg(unix)]
fn read_process_usage() -> Option<ProcessUsage> {
    let stat = fwit_process::ProcessStat::from_file("/proc/self/stat".as_ref())?;
    let per_second = f64::from(u32::try_from(rustix::param::clock_ticks_per_second()).ok()?);
    let open_files = std::fs::read_dir("/proc/self/fd").ok()?.count();
    Some(ProcessUsage {
        cpu_s: stat.cpu_ticks as f64 / per_second,
        memory_bytes: i64::from(stat.resident_pages)
            * i64::try_from(rustix::param::page_size()).ok()?,
        threads: i64::from(stat.threads),
        open_files: i64::try_from(open_files).ok()?,
    })
}

#[cfg(not(unix))]
fn read_process_usage() -> Option<ProcessUsage> {
    None
}
