//! A run for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "for tests only")]

use fwit_plan::plan::{preset_plan, serialization::to_plan_file};
use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_stats::histogram::new_latency_histogram;
use fwit_stats::random::RandomStream;

use crate::format::{
    ClientOperationStats, ClientRecord, ConcurrencyStats, LatencyRecord, NodeCountsRecord,
    OperationRecord, OutcomeCounts, RunFile, WindowDurations,
};
use crate::latencies::EncodedHistogram;

pub fn sample_run() -> RunFile {
    sample_run_with_slowdown("r1", 1.0)
}

/// A synthetic run of 1,000 reads and as many writes in 10 s, with latencies scaled by `factor`.
pub fn sample_run_with_slowdown(id: &str, factor: f64) -> RunFile {
    let mut latency = Vec::new();
    for (op, median) in [("get", 2_000.0), ("set", 9_000.0)] {
        let mut h = new_latency_histogram();
        let mut stream = RandomStream::new(1, id, 0);
        (0..1_000).for_each(|_| h.record((factor * stream.lognormal(median, 0.4)) as u64).unwrap());
        for measure in Measure::ALL {
            latency.push(LatencyRecord {
                op: op.into(),
                node: "n1".into(),
                redirected: false,
                measure,
                count: h.len(),
                mean_us: (h.mean() * 1e3).round() / 1e3,
                max_us: h.max(),
                hist: EncodedHistogram::from_histogram(&h),
                first_byte: EncodedHistogram::default(),
            });
        }
    }
    let counts = OutcomeCounts { issued: 1_000, ok: 1_000, ..OutcomeCounts::default() };
    let counts_of = |op: &str| NodeCountsRecord {
        last_hop: None,
        op: op.into(),
        node: "n1".into(),
        redirected: 1,
        preflights: 0,
        completed: None,
        bytes: None,
        counts,
    };
    RunFile {
        id: id.into(),
        name: "a".into(),
        window: WindowDurations { warmup_s: 1.0, measured_s: 10.0 },
        operations: vec![
            OperationRecord::new("get".into(), OperationKind::Read),
            OperationRecord::new("set".into(), OperationKind::Write),
        ],
        totals: [("get".to_string(), counts), ("set".to_string(), counts)].into(),
        counts: vec![counts_of("get"), counts_of("set")],
        latency,
        clients: vec![ClientRecord {
            name: "entity-0".into(),
            home: "n1".into(),
            sticky_node: None,
            errors: 0,
            ops: [("get".to_string(), ClientOperationStats { count: 9, mean_us: 2.0, sd_us: 1.0 })]
                .into(),
        }],
        concurrency: ConcurrencyStats {
            clients: 2,
            effective: 1.5,
            littles_law_ratio: Some(1.0),
            ..ConcurrencyStats::default()
        },
        ..RunFile::new(to_plan_file(&preset_plan("quick").unwrap()))
    }
}
