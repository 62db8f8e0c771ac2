//! Decides whether two sides have done the same work: the same mix of operations, with the same
//! kinds of responses. Otherwise a lower latency does not mean a faster system.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::sides::Sides;
use fwit_stats::repeats::test_difference;
use serde::{Deserialize, Serialize};

use super::generator_error::BrowserLimit;
use super::metric::Metric;
use super::statistic::{ResponseClass, Scope};
use crate::run::view::{RunFile, RunView};

/// In which ways B has done other work than A.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct WorkDifference {
    /// The large shifts. Rises come first, then those of all operations, then the largest.
    pub shifts: Vec<OutcomeShift>,
    /// The uneven and the slight rises, in the same order.
    pub lesser_rises: Vec<OutcomeShift>,
    /// Nothing else depends on them, because runs with many errors have some by chance.
    pub unproven_rises: Vec<OutcomeShift>,
    /// Each rise of the share of errors, proven or not, in all requests or in an operation.
    pub(crate) error_rises: Vec<(Option<String>, f64)>,
    pub mix_differs: bool,
    /// Whether both sides send the endpoints of an API.
    pub is_api: bool,
    /// Whether a file's latencies include a material share of failed requests.
    pub latencies_include_failures: bool,
    /// Whether a material share of the scheduled requests was never sent.
    pub has_unsent_load: Sides<bool>,
    /// Whether a joined run lacks requests of a part, and so a share of its throughput.
    pub has_incomplete_parts: bool,
    /// Whether the plans ask for different rates, which then decide the throughput.
    pub rate_differs: bool,
    /// The judge sets it if a figure is undecided because of a browser.
    pub browser_limit: Option<BrowserLimit>,
}

impl WorkDifference {
    /// As the JSON of a comparison documents it.
    pub(crate) fn to_json(&self) -> impl Serialize {
        #[derive(Serialize)]
        struct Shift<'a> {
            op: &'a Option<String>,
            class: ResponseClass,
            shares: Sides<f64>,
        }
        #[derive(Serialize)]
        struct Work<'a> {
            shifts: Vec<Shift<'a>>,
            mix_differs: bool,
            latencies_include_failures: bool,
            #[serde(skip_serializing_if = "Option::is_none")]
            browser_limit: Option<BrowserLimit>,
        }
        let shifts =
            self.shifts.iter().map(|it| Shift { op: &it.op, class: it.class, shares: it.shares });
        Work {
            shifts: shifts.collect(),
            mix_differs: self.mix_differs,
            latencies_include_failures: self.latencies_include_failures,
            browser_limit: self.browser_limit,
        }
    }

    /// Each side has the responses of its runs or periods.
    pub(super) fn between_responses(sides: Sides<&[RunResponses]>) -> WorkDifference {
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
    pub(super) fn has_more_errors(&self, metric: &Metric) -> bool {
        const TOLERANCE: f64 = 0.001;
        self.error_rise(metric) > TOLERANCE
    }

    /// Rises come first.
    pub(crate) fn all_shifts(&self) -> impl Iterator<Item = &OutcomeShift> {
        let (rises, falls) = self.shifts.split_at(self.shifts.partition_point(|s| s.rise() > 0.0));
        rises.iter().chain(&self.lesser_rises).chain(&self.unproven_rises).chain(falls)
    }

    /// The large shifts that affect an operation, or all together.
    pub(super) fn shifts_of(&self, op: Option<&str>) -> impl Iterator<Item = &OutcomeShift> {
        self.shifts.iter().filter(move |shift| op.is_none() || shift.op.as_deref() == op)
    }

    pub(super) fn lesser_rise(&self, op: Option<&str>) -> Option<&OutcomeShift> {
        self.lesser_rises.iter().find(|shift| op.is_none() || shift.op.as_deref() == op)
    }

    /// Whether one is proven.
    pub fn has_rise(&self) -> bool {
        self.shifts.iter().chain(&self.lesser_rises).any(|shift| shift.rise() > 0.0)
    }
}

/// Two shares of counted requests differ from this many standard errors on. A comparison tests
/// dozens of shares.
const MIN_STANDARD_ERRORS: f64 = 3.0;
/// The same for the variation between runs or periods, as a p-value.
const MAX_P_BETWEEN_RUNS: f64 = 0.01;
/// If all runs of one side have a higher share than all of the other, this many on each side prove
/// a shift by themselves. By chance, that happens in 2 of 924 comparisons.
const MIN_SEPARATED_RUNS: usize = 6;
/// The margin of the share of errors.
pub(super) const MIN_ERROR_RISE: f64 = 0.01;
/// Healthy runs differ in “not found” and conflicts too, for example with more clients.
const MIN_MISS_RISE: f64 = 0.2;

/// How a shift compares with the smallest that matters, and with the noise between runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShiftKind {
    /// Large, and beyond that noise.
    Repeated,
    /// Large in every run, but they are too few or too different for a proof.
    Counted,
    /// A large rise within that noise, as after one election.
    Uneven,
    /// A proven rise of errors that is not large.
    Slight,
    /// A large rise of errors among too few requests to prove it.
    Unproven,
}

/// A change in the share of such responses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OutcomeShift {
    /// `None` for all operations together.
    pub op: Option<String>,
    pub class: ResponseClass,
    /// 0 to 1.
    pub shares: Sides<f64>,
    pub kind: ShiftKind,
    /// Whether the share of `ok` responses has fallen by more than half.
    pub has_lost_most: bool,
}

impl OutcomeShift {
    pub(super) fn rise(&self) -> f64 {
        self.shares.candidate - self.shares.baseline
    }

    /// `sums` are those of the runs of each side.
    fn find(
        class: ResponseClass,
        op: Option<&str>,
        sides: Sides<&[RunResponses]>,
        sums: &Sides<RunResponses>,
    ) -> Option<OutcomeShift> {
        let counts = sums.as_ref().map(|sum| sum.of(op)).transpose()?;
        if counts.iter().all(|side| side.count(class) == 0) {
            return None;
        }
        let ComparedShares { shares, standard_errors } =
            compare_shares(counts.map(|side| side.count(class)), counts.map(ResponseCounts::ended));
        let rise = shares.candidate - shares.baseline;
        // A share that is only a lower bound may be the higher one. If both files omit failures, a rise
        // of those that they count is still reported.
        let lacks = sums.as_ref().map(|sum| sum.lacks_failures);
        let may_be_reversed =
            if rise > 0.0 { lacks.baseline && !lacks.candidate } else { lacks.candidate };
        if may_be_reversed {
            return None;
        }

        let is_counted = standard_errors > MIN_STANDARD_ERRORS;
        let useful = counts.map(|side| side.ok as f64 / side.issued.max(1) as f64);
        let has_lost_most =
            is_counted && rise > margin_of(class) && 2.0 * useful.candidate < useful.baseline;
        let shares_by_run = sides.map(|runs| {
            Vec::from_iter(runs.iter().filter_map(|run| Some(run.of(op)?.share(class))))
        });
        let kind =
            ShiftEvidence { class, rise, is_counted, has_lost_most, shares_by_run }.classify()?;
        Some(OutcomeShift { op: op.map(String::from), class, shares, kind, has_lost_most })
    }
}

/// The smallest change of a share that matters.
fn margin_of(class: ResponseClass) -> f64 {
    if class == ResponseClass::Errors { MIN_ERROR_RISE } else { MIN_MISS_RISE }
}

/// What decides the kind of a shift.
struct ShiftEvidence {
    class: ResponseClass,
    /// Of the share in all runs together. Negative for a fall.
    rise: f64,
    /// Whether that exceeds the sampling noise of the counted requests.
    is_counted: bool,
    has_lost_most: bool,
    shares_by_run: Sides<Vec<f64>>,
}

impl ShiftEvidence {
    /// `None` if the change is not worth reporting.
    fn classify(&self) -> Option<ShiftKind> {
        let is_errors = self.class == ResponseClass::Errors;
        let margin = margin_of(self.class);
        let is_large = self.rise.abs() > margin;
        let has_many_runs = self.shares_by_run.iter().all(|runs| runs.len() >= MIN_SEPARATED_RUNS);
        if is_large && has_many_runs && self.is_each_run_beyond(0.0) {
            return Some(ShiftKind::Repeated);
        }
        if !self.is_counted {
            return (is_errors && self.rise > margin).then_some(ShiftKind::Unproven);
        }
        let has_risen_in_each_run = self.rise > 0.0 && self.is_each_run_beyond(margin);
        let is_obvious = self.has_lost_most || has_risen_in_each_run;
        match self.is_repeated() {
            Some(true) if is_large => Some(ShiftKind::Repeated),
            None if is_large => Some(ShiftKind::Counted),
            _ if is_obvious => Some(ShiftKind::Counted),
            _ if self.rise < 0.0 => None,
            Some(false) if is_large => Some(ShiftKind::Uneven),
            Some(true) | None if is_errors => Some(ShiftKind::Slight),
            _ => None,
        }
    }

    /// Whether the shift exceeds the noise between runs. `None` if there are too few to tell.
    fn is_repeated(&self) -> Option<bool> {
        match test_difference(&self.shares_by_run.baseline, &self.shares_by_run.candidate) {
            Some(p) => Some(p <= MAX_P_BETWEEN_RUNS),
            // Two repeats prove nothing, but each must show the shift.
            None if self.is_each_run_beyond(0.0) => None,
            None => Some(false),
        }
    }

    /// Whether each run of B differs from each of A by more than `margin`, in the shift's direction.
    fn is_each_run_beyond(&self, margin: f64) -> bool {
        let Sides { baseline, candidate } = &self.shares_by_run;
        baseline.iter().all(|a| candidate.iter().all(|b| (b - a) * self.rise.signum() > margin))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ResponseCounts {
    pub issued: u64,
    pub ok: u64,
    pub not_found: u64,
    pub conflicts: u64,
    pub errors: u64,
}

impl ResponseCounts {
    fn new(issued: u64, outcomes: [u64; RequestOutcome::COUNT]) -> ResponseCounts {
        let errors = RequestOutcome::ALL.into_iter().filter(|outcome| outcome.is_error());
        ResponseCounts {
            issued,
            ok: outcomes[RequestOutcome::Ok.index()],
            not_found: outcomes[RequestOutcome::NotFound.index()],
            conflicts: outcomes[RequestOutcome::Conflict.index()],
            errors: errors.map(|outcome| outcomes[outcome.index()]).fold(0, u64::saturating_add),
        }
    }

    fn add(&mut self, other: &ResponseCounts) {
        self.issued = self.issued.saturating_add(other.issued);
        self.ok = self.ok.saturating_add(other.ok);
        self.not_found = self.not_found.saturating_add(other.not_found);
        self.conflicts = self.conflicts.saturating_add(other.conflicts);
        self.errors = self.errors.saturating_add(other.errors);
    }

    /// The requests that were not aborted.
    pub fn ended(&self) -> u64 {
        [self.not_found, self.conflicts, self.errors].into_iter().fold(self.ok, u64::saturating_add)
    }

    fn count(&self, class: ResponseClass) -> u64 {
        match class {
            ResponseClass::Errors => self.errors,
            ResponseClass::NotFound => self.not_found,
            ResponseClass::Conflicts => self.conflicts,
        }
    }

    pub fn share(&self, class: ResponseClass) -> f64 {
        self.count(class) as f64 / self.ended().max(1) as f64
    }
}

/// The responses of a run or a period. Operations without requests are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RunResponses {
    pub total: ResponseCounts,
    pub by_op: BTreeMap<String, ResponseCounts>,
    /// Whether the errors are only lower bounds.
    #[serde(default)]
    pub lacks_failures: bool,
}

impl RunResponses {
    pub fn of_run(run: &RunView) -> RunResponses {
        let rows = run.by_op.iter().filter(|row| row.issued > 0);
        RunResponses {
            lacks_failures: !run.total.error_count().is_exact(),
            total: ResponseCounts::new(run.total.issued, run.total.outcomes),
            by_op: BTreeMap::from_iter(rows.filter_map(|row| {
                Some((row.op.clone()?, ResponseCounts::new(row.issued, row.outcomes)))
            })),
        }
    }

    pub fn of_period(run: &RunFile) -> RunResponses {
        let mut responses = RunResponses::default();
        for (op, counts) in run.totals.iter().filter(|(_, counts)| counts.issued > 0) {
            let counts = ResponseCounts::new(counts.issued, counts.counts_by_outcome());
            responses.total.add(&counts);
            responses.by_op.insert(op.clone(), counts);
        }
        responses
    }

    /// Counts the responses of each pair's first operation as those of its second.
    pub fn with_renamed(&self, pairs: &[(String, String)]) -> RunResponses {
        let mut renamed = self.clone();
        for (from, to) in pairs {
            if let Some(counts) = renamed.by_op.remove(from) {
                renamed.by_op.entry(to.clone()).or_default().add(&counts);
            }
        }
        renamed
    }

    fn sum(runs: &[RunResponses]) -> RunResponses {
        let mut sum = RunResponses::default();
        for run in runs {
            sum.total.add(&run.total);
            sum.lacks_failures |= run.lacks_failures;
            for (op, counts) in &run.by_op {
                sum.by_op.entry(op.clone()).or_default().add(counts);
            }
        }
        sum
    }

    /// Of an operation, or of all.
    pub fn of(&self, op: Option<&str>) -> Option<&ResponseCounts> {
        op.map_or(Some(&self.total), |op| self.by_op.get(op))
    }
}

struct ComparedShares {
    shares: Sides<f64>,
    /// The size of their difference, in standard errors.
    standard_errors: f64,
}

fn compare_shares(counts: Sides<u64>, totals: Sides<u64>) -> ComparedShares {
    let Sides { baseline: a, candidate: b } = counts.map(|count| count as f64);
    let Sides { baseline: m, candidate: n } = totals.map(|total| total as f64);
    let pooled = (a + b) / (m + n);
    let standard_error = (pooled * (1.0 - pooled) * (1.0 / m + 1.0 / n)).sqrt();
    ComparedShares {
        shares: Sides::new(a / m, b / n),
        standard_errors: (b / n - a / m).abs() / standard_error,
    }
}

/// Mixes differ if at least this share of the requests has moved to other operations.
const MIN_MIX_DIFFERENCE: f64 = 0.05;
/// Stricter than the limit for shares of responses, because equal plans must practically never count as
/// different.
const MIN_MIX_STANDARD_ERRORS: f64 = 4.0;
/// An operation that only one side has changes the mix above this share. Even a rare one can make
/// up the slowest percent.
const MIN_NEW_OPERATION_SHARE: f64 = 0.005;

/// Decides whether two sides have sent different mixes of operations.
fn mixes_differ(sides: Sides<&BTreeMap<String, ResponseCounts>>) -> bool {
    let totals = sides.map(|ops| ops.values().map(|op| op.issued).fold(0, u64::saturating_add));
    let only_in_b = sides.candidate.keys().filter(|op| !sides.baseline.contains_key(*op));
    let mut moved = 0.0;
    for op in sides.baseline.keys().chain(only_in_b) {
        let counts = sides.map(|ops| ops.get(op).map_or(0, |op| op.issued));
        let ComparedShares { shares, standard_errors } = compare_shares(counts, totals);
        let Sides { baseline: before, candidate: after } = shares;
        if standard_errors > MIN_MIX_STANDARD_ERRORS {
            let is_new_or_gone = counts.contains(&0) && before.max(after) > MIN_NEW_OPERATION_SHARE;
            moved += if is_new_or_gone { 1.0 } else { (after - before).abs() / 2.0 };
        }
    }
    moved >= MIN_MIX_DIFFERENCE
}
