//! An example run for tests, also for those of other crates (feature `sample`).
#![allow(clippy::unwrap_used, reason = "for tests only")]

use fwit_plan::plan::{preset_plan, serialization};
use fwit_quantities::sample::RequestOutcome;

use super::summary;
use super::view::{LatencySummary, OperationKind, RunView, StatsRow, TimeSourceCounts};
use fwit_run_file::format::{ConcurrencyStats, RunFile, WindowDurations};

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
