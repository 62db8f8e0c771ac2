//! An example run for tests, also for those of other crates (feature `sample`).
#![allow(clippy::unwrap_used, reason = "for tests only")]

use fwit_plan::plan::{preset_plan, serialization};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_run_file::format::{
    ConcurrencyStats, ErrorGroup, NodeRecord, NodeSecondStats, OperationRecord, PerSecondRecord,
    RunFile, WindowDurations,
};
use fwit_run_file::import_source::{ImportSource, LatencyDetail, OmissionCorrection};
use fwit_run_file::measurements::{Measurements, RunPhase};

use super::summary;
use super::view::{LatencySummary, OperationKind, RunView, StatsRow, TimeSourceCounts};

/// A run whose latencies are multiplied by `factor`.
pub fn sample_run_view(id: &str, factor: f64) -> RunView {
    let scaled = |us: f64| (us * factor) as u64;
    let summary = LatencySummary {
        count: 2_000,
        mean_us: 5_000.0 * factor,
        max_us: scaled(90_000.0),
        at_us: [
            scaled(4_000.0),
            scaled(8_000.0),
            scaled(9_000.0),
            scaled(20_000.0),
            scaled(50_000.0),
        ],
        ..LatencySummary::default()
    };
    let mut outcomes = [0; RequestOutcome::COUNT];
    outcomes[RequestOutcome::Ok.index()] = 2_000;
    let row = StatsRow {
        issued: 2_000,
        outcomes,
        rate_per_s: 100.0 / factor,
        cluster: summary,
        service: summary,
        response: summary,
        ..StatsRow::default()
    };
    let plan = serialization::to_plan_file(&preset_plan("quick").unwrap());
    let run = RunFile {
        id: id.into(),
        name: format!("run {id}"),
        started_at: "2026-11-21T10:00:00Z".into(),
        finished_at: "2026-11-21T10:00:22Z".into(),
        window: WindowDurations { warmup_s: 2.0, measured_s: 20.0 },
        time_sources: TimeSourceCounts { wire: 2_000, page_clock: 0 },
        concurrency: ConcurrencyStats {
            clients: 50,
            effective: 6.0,
            ..ConcurrencyStats::default()
        },
        ..RunFile::new(plan)
    };
    RunView {
        by_op: vec![StatsRow { op: Some("get".into()), ..row.clone() }],
        by_kind: vec![(OperationKind::Read, summary)],
        ops: vec![("get".into(), OperationKind::Read)],
        total: row,
        ..summary::build_run_view(&run)
    }
}

/// Makes a sample run one that was imported.
pub fn sample_import_source() -> ImportSource {
    ImportSource {
        tool: "JMeter".into(),
        version: None,
        form: "CSV".into(),
        file: "run.jtl".into(),
        unit: "ms".into(),
        carries: LatencyDetail::Samples,
        corrected: OmissionCorrection::Uncorrected,
        latency: String::new(),
        warnings: Vec::new(),
        missing_failures: None,
        readings: Vec::new(),
    }
}

/// A run of 12 s in all. The connection to n1 fails at 5.1 s, and n1 is not used until `back_s`.
pub fn sample_run_with_lost_node(back_s: u32) -> RunFile {
    let is_down = |t_s, op: &str| op == "get" && (5..back_s).contains(&t_s);
    let mut file =
        sample_run_file("a", 10, |t_s, op| vec![2; if is_down(t_s, op) { 0 } else { 50 }]);
    file.errors = vec![ErrorGroup {
        outcome: RequestOutcome::Network,
        op: "get".into(),
        node: "n1".into(),
        last_node: None,
        text: "connection refused".into(),
        count: 1,
        first_us: 5_100_000,
        last_us: 5_100_000,
        samples: Vec::new(),
    }];
    file
}

/// A run with two seconds of warm-up, whose `get` goes to n1 and whose `set` goes to n2.
/// `latencies_ms` returns the latencies of an operation's requests in a second.
pub fn sample_run_file(
    id: &str,
    measured_s: u32,
    latencies_ms: impl Fn(u32, &str) -> Vec<u64>,
) -> RunFile {
    let mut file = sample_run_view(id, 1.0).file;
    file.window.measured_s = f64::from(measured_s);
    let operations = [("get", OperationKind::Read, "n1"), ("set", OperationKind::Write, "n2")];
    let mut sums = Measurements::default();
    for t_s in 0..measured_s + 2 {
        let mut second = PerSecondRecord { t_s, in_flight: 1.0, ..PerSecondRecord::default() };
        for (op, _, node) in operations {
            let mut node_sum = NodeSecondStats::default();
            for us in latencies_ms(t_s, op).into_iter().map(|ms| 1_000 * ms) {
                let stats = second.ops.entry(op.into()).or_default();
                stats.count_outcome(RequestOutcome::Ok);
                stats.cluster.record(us);
                node_sum.merge(NodeSecondStats { successes: 1, errors: 0, cluster_us: us });
                if t_s >= 2 {
                    let stats = sums.stats_by_name_mut(op, node);
                    stats
                        .counts_mut(RunPhase::Measured)
                        .add_requests_with_outcome(RequestOutcome::Ok, 1);
                    stats.latencies_mut(false).record_exact(Measure::Cluster, us, 1);
                }
            }
            second.nodes.insert(node.into(), node_sum.to_array());
        }
        file.series.seconds.push(second);
    }
    sums.write_to_run(&mut file);
    for (op, kind, node) in operations {
        file.operations.push(OperationRecord::new(op.into(), kind));
        file.nodes.push(NodeRecord { name: node.into(), ..NodeRecord::default() });
    }
    file
}
