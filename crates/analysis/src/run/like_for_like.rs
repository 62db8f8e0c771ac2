//! Decides whether two runs have done the same work: the same mix of operations, with the same
//! kinds of responses. Otherwise a lower latency does not mean a faster system.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::LATENCY_STEP_US;
use fwit_stats::repeats::geometric_mean;
use serde::Serialize;

use super::browser_share::BrowserLimit;
use super::view::{Measure, Percentile, RunView, StatsRow};

/// A difference between two shares is beyond noise from this many standard errors on. A comparison
/// tests dozens of shares.
const MIN_STANDARD_ERRORS: f64 = 3.0;
const MIN_ERROR_RISE: f64 = 0.01;
/// Healthy runs differ in “not found” and conflicts too, for example with more clients.
const MIN_MISS_RISE: f64 = 0.2;
/// Mixes differ if at least this share of the requests has moved to other operations.
const MIN_MIX_DIFFERENCE: f64 = 0.05;

/// Responses that are usually cheaper than a success.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ResponseClass {
    Errors,
    NotFound,
    Conflicts,
}

impl ResponseClass {
    pub fn label(self) -> &'static str {
        match self {
            Self::Errors => "errors",
            Self::NotFound => "“not found”",
            Self::Conflicts => "conflicts",
        }
    }

    fn count_in(self, row: &StatsRow) -> u64 {
        match self {
            Self::Errors => row.errors(),
            Self::NotFound => row.outcome_count(RequestOutcome::NotFound),
            Self::Conflicts => row.outcome_count(RequestOutcome::Conflict),
        }
    }
}

/// A change in the share of such responses.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OutcomeShift {
    /// `None` for all operations together.
    pub op: Option<String>,
    pub class: ResponseClass,
    /// In the baseline and in the other run, 0 to 1.
    pub shares: [f64; 2],
}

impl OutcomeShift {
    pub fn rise(&self) -> f64 {
        self.shares[1] - self.shares[0]
    }
}

/// In which ways a run has done other work than the baseline.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct WorkDifference {
    /// The material shifts. Rises come first, then those of all operations, then the largest.
    pub shifts: Vec<OutcomeShift>,
    pub mix_differs: bool,
    /// Whether a file's latencies include a material share of failed requests.
    pub latencies_include_failures: bool,
    /// Set if the browser's own delay could explain the difference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub browser_limit: Option<BrowserLimit>,
}

impl WorkDifference {
    pub fn between(baseline: &RunView, other: &RunView) -> WorkDifference {
        WorkDifference::between_groups([&[baseline], &[other]])
    }

    /// Compares the summed counts of repeats.
    pub fn between_groups(groups: [&[&RunView]; 2]) -> WorkDifference {
        let [a, b] = groups.map(|runs| {
            let mut sums = vec![StatsRow::default()];
            for row in runs.iter().flat_map(|run| run.by_op.iter().chain([&run.total])) {
                match sums.iter_mut().find(|sum| sum.op == row.op) {
                    Some(sum) => {
                        sum.issued = sum.issued.saturating_add(row.issued);
                        sum.outcomes = std::array::from_fn(|index| {
                            sum.outcomes[index].saturating_add(row.outcomes[index])
                        });
                    }
                    None => sums.push(row.clone()),
                }
            }
            sums
        });
        WorkDifference {
            latencies_include_failures: groups.into_iter().flatten().any(|run| {
                run.latencies_include_failures() && run.total.error_share() > MIN_ERROR_RISE
            }),
            browser_limit: BrowserLimit::between(groups),
            ..WorkDifference::between_rows([&a[0], &b[0]], [&a[1..], &b[1..]])
        }
    }

    pub(crate) fn between_rows(totals: [&StatsRow; 2], by_op: [&[StatsRow]; 2]) -> WorkDifference {
        let [a, b] = by_op.map(|rows| Vec::from_iter(rows.iter().filter(|row| row.issued > 0)));
        let shared: Vec<[&StatsRow; 2]> = a
            .iter()
            .filter_map(|row| Some([*row, *b.iter().find(|other| other.op == row.op)?]))
            .collect();
        // A tool's summary has one operation, under any name, for all requests.
        let is_summary = shared.is_empty() && a.len().min(b.len()) <= 1;
        let mix_differs = !is_summary && mixes_differ([&a, &b]);
        let mut shifts = Vec::new();
        for class in [ResponseClass::Errors, ResponseClass::NotFound, ResponseClass::Conflicts] {
            let totals = Some(totals).filter(|_| class == ResponseClass::Errors || !mix_differs);
            shifts.extend(
                totals.iter().chain(&shared).filter_map(|rows| material_shift(class, *rows)),
            );
        }
        let rank = |shift: &OutcomeShift| (shift.rise() < 0.0, shift.op.is_some());
        shifts
            .sort_by(|a, b| rank(a).cmp(&rank(b)).then(b.rise().abs().total_cmp(&a.rise().abs())));
        WorkDifference { shifts, mix_differs, ..WorkDifference::default() }
    }

    pub fn worst_rise(&self) -> Option<&OutcomeShift> {
        self.shifts.first().filter(|shift| shift.rise() > 0.0)
    }

    /// The shift that could explain why an operation, or all together, looks better or worse.
    pub fn confounding_shift(&self, op: Option<&str>, looks_better: bool) -> Option<&OutcomeShift> {
        self.shifts.iter().find(|shift| {
            (shift.rise() > 0.0) == looks_better && (op.is_none() || shift.op.as_deref() == op)
        })
    }
}

/// Whether a latency of several operations together has changed by a `ratio` that no percentile of
/// any operation comes near. A slight change of the mix does that, if it moves a percentile across
/// the gap between a fast and a slow operation.
pub fn is_beyond_each_operation(ratio: f64, groups: [&[&RunView]; 2], measure: Measure) -> bool {
    const TOLERANCE: f64 = 1.25;
    let ops = groups[0].first().map(|run| run.op_names()).unwrap_or_default();
    let typical = |runs: &[&RunView], op: &str, percentile: Percentile| {
        let rows = runs.iter().flat_map(|run| &run.by_op);
        let values = rows
            .filter(|row| row.op.as_deref() == Some(op))
            .filter_map(|row| row.latency(measure).percentile_us_if_enough_samples(percentile));
        geometric_mean(&Vec::from_iter(values.map(|us| us.max(1) as f64)))
    };
    let ratios_of = |op: &&str| {
        Vec::from_iter(Percentile::ALL.into_iter().filter_map(|percentile| {
            Some(typical(groups[1], op, percentile)? / typical(groups[0], op, percentile)?)
        }))
    };
    let by_op = Vec::from_iter(ops.iter().map(ratios_of).filter(|ratios| !ratios.is_empty()));
    let mut ratios = by_op.iter().flatten();
    by_op.len() > 1
        && (ratios.clone().all(|part| ratio > part * TOLERANCE)
            || ratios.all(|part| ratio < part / TOLERANCE))
}

/// The two shares, and their difference in standard errors.
fn compare_shares(counts: [u64; 2], totals: [u64; 2]) -> ([f64; 2], f64) {
    let ([a, b], [m, n]) = (counts.map(|count| count as f64), totals.map(|total| total as f64));
    let pooled = (a + b) / (m + n);
    ([a / m, b / n], (b / n - a / m).abs() / (pooled * (1.0 - pooled) * (1.0 / m + 1.0 / n)).sqrt())
}

fn material_shift(class: ResponseClass, rows: [&StatsRow; 2]) -> Option<OutcomeShift> {
    let (shares, standard_errors) = compare_shares(
        rows.map(|row| class.count_in(row)),
        rows.map(|row| row.successes() + row.errors()),
    );
    let (size, min_size) = (
        (shares[1] - shares[0]).abs(),
        if class == ResponseClass::Errors { MIN_ERROR_RISE } else { MIN_MISS_RISE },
    );
    (size > min_size && standard_errors > MIN_STANDARD_ERRORS).then(|| OutcomeShift {
        op: rows[0].op.clone(),
        class,
        shares,
    })
}

fn mixes_differ(runs: [&[&StatsRow]; 2]) -> bool {
    let totals = runs.map(|rows| rows.iter().map(|row| row.issued).fold(0, u64::saturating_add));
    let mut moved = 0.0;
    for (side, row) in
        runs.iter().enumerate().flat_map(|(side, rows)| rows.iter().map(move |row| (side, row)))
    {
        let counts = runs.map(|rows| {
            rows.iter().find(|other| other.op == row.op).map_or(0, |other| other.issued)
        });
        let (shares, standard_errors) = compare_shares(counts, totals);
        // Equal plans must practically never count as different.
        if standard_errors > MIN_STANDARD_ERRORS + 1.0 {
            // Even a rare operation can make up the slowest percent.
            moved += if counts.contains(&0) && shares[side] > 0.005 {
                1.0
            } else {
                (shares[1] - shares[0]).abs() / 4.0
            };
        }
    }
    moved >= MIN_MIX_DIFFERENCE
        || !runs[0].iter().any(|row| runs[1].iter().any(|other| other.op == row.op))
}

/// Whether the rounding in one of these runs' files could explain the difference of two latencies.
pub fn is_within_rounding([a_us, b_us]: [f64; 2], runs: &[&RunView]) -> bool {
    let steps = runs
        .iter()
        .filter_map(|run| run.file.environment.get(LATENCY_STEP_US)?.parse::<f64>().ok());
    steps.reduce(f64::max).is_some_and(|step| a_us != b_us && (a_us - b_us).abs() <= step)
}
