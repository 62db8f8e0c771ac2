//! The times at which the load generator was disturbed.

use fwit_engine::run_windows::RunWindows;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::HealthInput;
use crate::littles_law::{self, ViolatingInterval};

/// The disturbances, with their times in seconds since the start.
pub(super) fn disturbance_annotations(input: &HealthInput) -> Vec<DisturbanceSpan> {
    let RunWindows { start, measured_to: to, .. } = input.recorder.window_bounds();
    let end = input.now.min(to);
    let mut list: Vec<DisturbanceSpan> = Vec::new();
    for span in input.instrument.disturbance_spans(input.now) {
        let from = span.from.max(start);
        let until = span.until.min(end);
        if from <= until && span.until >= start {
            list.push(DisturbanceSpan {
                at_s: round_to_three_decimals(from.since(start).as_secs()),
                until_s: round_to_three_decimals(until.since(start).as_secs()),
                kind: span.kind,
                description: span.kind.label().into(),
            });
        }
    }
    let failing = if input.is_finished {
        littles_law::violating_intervals(input.recorder, input.now)
    } else {
        Vec::new()
    };
    for ViolatingInterval { first_second: second, ratio: littles_law_ratio } in failing {
        list.push(DisturbanceSpan {
            at_s: second as f64,
            until_s: (second + littles_law::INTERVAL_S) as f64,
            kind: DisturbanceKind::NotClosed,
            description: format!("{}: {littles_law_ratio:.2}", DisturbanceKind::NotClosed.label()),
        });
    }
    list
}
