//! Finds a change in the share of one class of responses.

use fwit_quantities::sides::Sides;
use fwit_stats::repeats::test_difference;
use serde::Serialize;

use super::responses::{ResponseCounts, RunResponses};
use super::shares::{ComparedShares, compare_shares};
use crate::judgement::statistic::ResponseClass;

/// Two shares of counted requests differ from this many standard errors on. A comparison tests
/// dozens of shares.
const MIN_STANDARD_ERRORS: f64 = 3.0;
/// The same for the variation between runs or periods, as a p-value.
const MAX_P_BETWEEN_RUNS: f64 = 0.01;
/// If all runs of one side have a higher share than all of the other, this many on each side prove
/// a shift by themselves. By chance, that happens in 2 of 924 comparisons.
const MIN_SEPARATED_RUNS: usize = 6;
/// The margin of the share of errors.
pub(in crate::judgement) const MIN_ERROR_RISE: f64 = 0.01;
/// Healthy runs differ in “not found” and conflicts too, for example with more clients.
const MIN_MISS_RISE: f64 = 0.2;

/// How a shift compares with the smallest that matters, and with the noise between runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OutcomeShift {
    /// `None` for all operations together.
    pub op: Option<String>,
    pub class: ResponseClass,
    /// 0 to 1.
    pub shares: Sides<f64>,
    #[serde(skip)]
    pub kind: ShiftKind,
    /// Whether the share of `ok` responses has fallen by more than half.
    #[serde(skip)]
    pub has_lost_most: bool,
}

impl OutcomeShift {
    pub fn rise(&self) -> f64 {
        self.shares.candidate - self.shares.baseline
    }

    /// `sums` are those of the runs of each side.
    pub(super) fn find(
        class: ResponseClass,
        op: Option<&str>,
        sides: Sides<&[RunResponses]>,
        sums: &Sides<RunResponses>,
    ) -> Option<OutcomeShift> {
        let counts = sums.as_ref().map(|sum| sum.of(op)).transpose()?;
        let ComparedShares { shares, standard_errors } =
            compare_shares(counts.map(|side| side.count(class)), counts.map(ResponseCounts::ended));
        let rise = shares.candidate - shares.baseline;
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
