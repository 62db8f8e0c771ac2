//! Merges the times at which browsers were disturbed.

use std::collections::BTreeSet;

use fwit_run_file::format::RunFile;
use fwit_run_file::health::{DisturbanceKind, DisturbanceSpan};

use super::time_range::TimeRange;
use crate::run::merge::run_time::seconds_since;

/// They sort by kind, and then by time.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Disturbance {
    kind: DisturbanceKind,
    time: TimeRange,
    /// Those that it has affected.
    parts: BTreeSet<u32>,
}

#[derive(Debug, Default)]
pub(in crate::run::merge) struct MergedDisturbances {
    disturbances: Vec<Disturbance>,
}

impl MergedDisturbances {
    pub(super) fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        for span in std::mem::take(&mut run.health.annotations) {
            let time = TimeRange::within_part(start_us, span.at_s, span.until_s);
            self.disturbances.push(Disturbance {
                kind: span.kind,
                time,
                parts: BTreeSet::from([part]),
            });
        }
    }

    /// The times at which browsers were disturbed, and how many browsers. Overlapping times are
    /// combined.
    pub(in crate::run::merge) fn take_disturbance_spans(
        &mut self,
        run_start_us: i64,
        browser_names: &[String],
    ) -> Vec<DisturbanceSpan> {
        let mut spans = Vec::new();
        for Disturbance { kind, time, parts } in
            combine_overlapping(std::mem::take(&mut self.disturbances))
        {
            let first_name = parts.first().and_then(|part| browser_names.get(*part as usize));
            let source = match parts.len() {
                1 => first_name.cloned().unwrap_or_default(),
                count => format!("{count} browsers"),
            };
            spans.push(DisturbanceSpan {
                at_s: seconds_since(run_start_us, time.from_us),
                until_s: seconds_since(run_start_us, time.until_us),
                kind,
                description: format!("{} ({source})", kind.label()),
            });
        }
        spans.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
        spans
    }
}

/// Only disturbances of one kind are combined.
fn combine_overlapping(mut all: Vec<Disturbance>) -> Vec<Disturbance> {
    all.sort_unstable();
    let mut combined = Vec::<Disturbance>::new();
    for next in all {
        match combined.last_mut() {
            Some(last) if last.kind == next.kind && next.time.from_us <= last.time.until_us => {
                last.time.until_us = last.time.until_us.max(next.time.until_us);
                last.parts.extend(next.parts);
            }
            _ => combined.push(next),
        }
    }
    combined
}
