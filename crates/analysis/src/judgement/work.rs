//! Decides whether two sides have done the same work: the same mix of operations, with the same
//! kinds of responses. Otherwise a lower latency does not mean a faster system.

mod mix;
mod responses;
mod shares;
mod shift;

use fwit_quantities::sides::Sides;
use serde::Serialize;

use self::mix::mixes_differ;
pub use self::responses::{ResponseCounts, RunResponses};
pub(super) use self::shift::MIN_ERROR_RISE;
pub use self::shift::{OutcomeShift, ShiftKind};
use super::generator_error::BrowserLimit;
use super::metric::Metric;
use super::statistic::{ResponseClass, Scope};

/// In which ways B has done other work than A.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct WorkDifference {
    /// The large shifts. Rises come first, then those of all operations, then the largest.
    pub shifts: Vec<OutcomeShift>,
    /// The uneven and the slight rises, in the same order.
    #[serde(skip)]
    pub lesser_rises: Vec<OutcomeShift>,
    /// Nothing else depends on them, because runs with many errors have some by chance.
    #[serde(skip)]
    pub unproven_rises: Vec<OutcomeShift>,
    /// Each rise of the share of errors, proven or not, in all requests or in an operation.
    #[serde(skip)]
    pub(crate) error_rises: Vec<(Option<String>, f64)>,
    pub mix_differs: bool,
    /// Whether a file's latencies include a material share of failed requests.
    pub latencies_include_failures: bool,
    /// Whether a material share of the scheduled requests was never sent.
    #[serde(skip)]
    pub has_unsent_load: Sides<bool>,
    /// Whether the plans ask for different rates, which then decide the throughput.
    #[serde(skip)]
    pub rate_differs: bool,
    /// The judge sets it if a figure is undecided because of a browser.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub browser_limit: Option<BrowserLimit>,
}

impl WorkDifference {
    /// Each side has the responses of its runs or periods.
    pub fn between_responses(sides: Sides<&[RunResponses]>) -> WorkDifference {
        let sums = sides.map(RunResponses::sum);
        let [a, b] = [&sums.baseline.by_op, &sums.candidate.by_op];
        let shared = Vec::from_iter(a.keys().filter(|op| b.contains_key(*op)));
        // A tool's summary has one operation, under any name, for all requests.
        let is_summary = shared.is_empty() && a.len().min(b.len()) <= 1;
        let mix_differs = !is_summary && (shared.is_empty() || mixes_differ(Sides::new(a, b)));

        let mut all = Vec::new();
        for class in [ResponseClass::Errors, ResponseClass::NotFound, ResponseClass::Conflicts] {
            // Another mix has other shares of “not found” and conflicts anyway.
            if class == ResponseClass::Errors || !mix_differs {
                all.extend(OutcomeShift::find(class, None, sides, &sums));
            }
            for op in &shared {
                all.extend(OutcomeShift::find(class, Some(op.as_str()), sides, &sums));
            }
        }
        let rank = |shift: &OutcomeShift| (shift.rise() < 0.0, shift.op.is_some());
        all.sort_by(|a, b| rank(a).cmp(&rank(b)).then(b.rise().abs().total_cmp(&a.rise().abs())));
        let unproven_rises =
            all.extract_if(.., |shift| shift.kind == ShiftKind::Unproven).collect();
        let (shifts, lesser_rises) = all
            .into_iter()
            .partition(|shift| matches!(shift.kind, ShiftKind::Repeated | ShiftKind::Counted));

        let error_rise = |op: Option<String>| {
            let Sides { baseline: a, candidate: b } =
                sums.as_ref().map(|sum| sum.of(op.as_deref()).copied().unwrap_or_default());
            let rise = b.share(ResponseClass::Errors) - a.share(ResponseClass::Errors);
            (rise > 0.0).then_some((op, rise))
        };
        let ops = [None].into_iter().chain(shared.into_iter().cloned().map(Some));
        WorkDifference {
            shifts,
            lesser_rises,
            unproven_rises,
            error_rises: ops.filter_map(error_rise).collect(),
            mix_differs,
            ..WorkDifference::default()
        }
    }

    /// How much the share of errors has risen among a metric's requests, even by chance. A rate
    /// depends on all requests. For reads or writes, it is the largest rise of any operation.
    pub(super) fn error_rise(&self, metric: &Metric) -> f64 {
        let rises = self.error_rises.iter().filter(|(op, _)| {
            let affects_rate = op.is_none() && !metric.is_latency();
            op.as_deref() == metric.operation()
                || affects_rate
                || matches!(metric.scope, Scope::Kind(_))
        });
        rises.map(|(_, rise)| *rise).fold(0.0, f64::max)
    }

    /// Whether that rise is noticeable at all.
    pub fn has_more_errors(&self, metric: &Metric) -> bool {
        const TOLERANCE: f64 = 0.001;
        self.error_rise(metric) > TOLERANCE
    }

    /// Rises come first.
    pub fn all_shifts(&self) -> impl Iterator<Item = &OutcomeShift> {
        let (rises, falls) = self.shifts.split_at(self.shifts.partition_point(|s| s.rise() > 0.0));
        rises.iter().chain(&self.lesser_rises).chain(&self.unproven_rises).chain(falls)
    }

    /// The large shifts that affect an operation, or all together.
    pub fn shifts_of(&self, op: Option<&str>) -> impl Iterator<Item = &OutcomeShift> {
        self.shifts.iter().filter(move |shift| op.is_none() || shift.op.as_deref() == op)
    }

    pub fn lesser_rise(&self, op: Option<&str>) -> Option<&OutcomeShift> {
        self.lesser_rises.iter().find(|shift| op.is_none() || shift.op.as_deref() == op)
    }

    /// Whether one is proven.
    pub fn has_rise(&self) -> bool {
        self.shifts.iter().chain(&self.lesser_rises).any(|shift| shift.rise() > 0.0)
    }
}
