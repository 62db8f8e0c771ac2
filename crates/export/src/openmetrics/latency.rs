//! The metrics of a run's latencies.

use std::collections::BTreeMap;

use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;

use super::families::{
    LATENCY_GIVEN_UP, LATENCY_MAX_SECONDS, LATENCY_SECONDS, RESPONSE_PART_SECONDS,
};
use super::writer::OpenMetricsWriter;
use crate::histograms;

pub(super) fn write_latency_metrics(w: &mut OpenMetricsWriter, file: &RunFile) {
    w.select_family(&LATENCY_SECONDS);
    let mut longest = Vec::new();
    for measure in Measure::ALL {
        let all = histograms::merge_latencies_by_key(file, measure, |op, node| {
            Some((op.to_string(), node.to_string()))
        });
        for ((op, node), merged) in all.into_iter().filter(|(_, a)| !a.histogram.is_empty()) {
            let labels =
                [("op", op.as_str()), ("node", node.as_str()), ("measure", measure.name())];
            w.write_histogram(&labels, &merged.histogram, merged.sum_us);
            longest.push((op, node, measure, merged.max_us));
        }
    }
    w.select_family(&LATENCY_MAX_SECONDS);
    for (op, node, measure, max_us) in &longest {
        let labels = [("op", op.as_str()), ("node", node.as_str()), ("measure", measure.name())];
        w.write_sample(&labels, *max_us as f64 / 1e6);
    }
}

pub(super) fn write_timeout_counters(w: &mut OpenMetricsWriter, file: &RunFile) {
    let mut given_up: BTreeMap<(&str, &str, &str), u64> = BTreeMap::new();
    for entry in &file.censored {
        let key = (entry.op.as_str(), entry.node.as_str(), entry.measure.name());
        let sum = given_up.entry(key).or_default();
        *sum = sum.saturating_add(entry.count);
    }
    if !given_up.is_empty() {
        w.select_family(&LATENCY_GIVEN_UP);
        for ((op, node, measure), n) in given_up {
            let labels = [("op", op), ("node", node), ("measure", measure)];
            w.write_sample(&labels, n as f64);
        }
    }
}

pub(super) fn write_latency_breakdown(w: &mut OpenMetricsWriter, file: &RunFile) {
    let mut sums: BTreeMap<(&str, &str), [u64; 5]> = BTreeMap::new();
    for entry in &file.parts {
        let s = &entry.sums;
        let parts = [s.wait_us, s.redirect_us, s.browser_us, s.service_us, s.page_us];
        let sum = sums.entry((entry.op.as_str(), entry.node.as_str())).or_default();
        sum.iter_mut().zip(parts).for_each(|(a, b)| *a = a.saturating_add(b));
    }
    if sums.is_empty() {
        return;
    }
    w.select_family(&RESPONSE_PART_SECONDS);
    for ((op, node), parts) in &sums {
        for (part, us) in ["wait", "redirect", "browser", "service", "page"].into_iter().zip(parts)
        {
            let labels = [("op", *op), ("node", *node), ("part", part)];
            w.write_sample(&labels, *us as f64 / 1e6);
        }
    }
}
