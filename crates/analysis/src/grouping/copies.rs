//! Decides by their content which of several runs are the same one.

use std::collections::BTreeMap;

use fwit_run_file::import_source::LatencyDetail;

use super::origin::start_time_us;
use super::paths::RunPath;
use crate::run::view::RunView;

/// Two formats of one run may round its latencies differently by this share.
const MAX_ROUNDING: f64 = 0.01;
/// With this many significant digits in its count, mean and maximum, a summary is not coarse.
const MIN_PRECISE_DIGITS: usize = 9;

/// The `candidates` without those that another one repeats. Of several formats, the most detailed
/// one stays.
pub(super) fn without_copies(
    candidates: &[usize],
    runs: &[&RunView],
    paths: &[String],
) -> Vec<usize> {
    let detail = |run: usize| runs[run].file.source.as_ref().map(|source| source.carries);
    let mut best_first = candidates.to_vec();
    best_first.sort_by_key(|run| detail(*run));
    let mut kept_by_count = BTreeMap::<u64, Vec<usize>>::new();
    for run in best_first {
        let kept = kept_by_count.entry(runs[run].total.issued).or_default();
        let is_copy_of =
            |other: &usize| is_same_run([runs[run], runs[*other]], [&paths[run], &paths[*other]]);
        if !kept.iter().any(is_copy_of) {
            kept.push(run);
        }
    }
    let mut kept = Vec::from_iter(kept_by_count.into_values().flatten());
    kept.sort_unstable();
    kept
}

/// Both have the same number of requests.
fn is_same_run([a, b]: [&RunView; 2], paths: [&String; 2]) -> bool {
    let (Some(of_a), Some(of_b)) = (&a.file.source, &b.file.source) else {
        return a.file.id == b.file.id
            && a.file.started_at == b.file.started_at
            && a.total == b.total;
    };
    if of_a.tool != of_b.tool || a.total.issued == 0 {
        return false;
    }
    if of_a.form != of_b.form {
        let has_same_name =
            paths[0] != paths[1] && RunPath::new(paths[0]) == RunPath::new(paths[1]);
        return has_same_name || have_equal_figures_after_rounding(a, b);
    }
    // Two runs may have equal coarse summaries by chance, but not the same start or the same requests.
    let has_same_start = start_time_us(a).is_some() && start_time_us(a) == start_time_us(b);
    let has_requests =
        of_a.carries == LatencyDetail::Samples && a.file.started_at == b.file.started_at;
    a.total == b.total && (has_same_start || has_requests || has_precise_figures(a))
}

fn has_precise_figures(RunView { total, .. }: &RunView) -> bool {
    let figures = [total.issued, total.cluster.mean_us.round() as u64, total.cluster.max_us];
    let digits = figures.map(|figure| figure.to_string().trim_end_matches('0').len());
    digits.iter().sum::<usize>() >= MIN_PRECISE_DIGITS
}

fn have_equal_figures_after_rounding(a: &RunView, b: &RunView) -> bool {
    let is_close = |a: f64, b: f64| a > 0.0 && (a - b).abs() <= MAX_ROUNDING * a;
    let of_a = &a.total.cluster;
    let of_b = &b.total.cluster;
    a.total.errors() == b.total.errors()
        && is_close(of_a.mean_us, of_b.mean_us)
        && is_close(of_a.max_us as f64, of_b.max_us as f64)
}
