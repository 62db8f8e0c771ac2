//! The five verdicts of a comparison, and their text.
//!
//! | difference shown | 95 % interval | equivalence shown | verdict |
//! | --- | --- | --- | --- |
//! | yes | outside the margin | no | different, larger than the margin |
//! | yes | partly outside the margin | no | different, margin open |
//! | yes | | yes | different, smaller than the margin |
//! | no | | yes | no relevant difference |
//! | no | | no | inconclusive, with the approximate number of pairs needed |
//!
//! A difference is shown if its p is at most 0.05, corrected for all primary metrics and all
//! comparisons with the first variant. Equivalence is shown if the p of equivalence, with the same
//! correction, is at most 0.05. A large p-value alone never leads to "no relevant difference",
//! because equivalence has to be shown (two one-sided tests; Schuirmann 1987). Margins are set
//! before the run.
//!
//! If pairs were added after a look at the results, or the experiment stopped as soon as it was
//! decided, the e-process replaces both p-values: see [`super::e_process`].

use super::e_process;
use super::error::StatsError;
use super::paired::Interval;
use super::power::{Needed, PLANNED_MARGINS, pairs_needed};
use super::randomization::{Comparison, Redraws};
use fwit_quantities::ratio::{Kind, ratio_range, ratio_signs, ratio_words};

/// Whether lower or higher values are better.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Better {
    /// For latencies.
    Lower,
    /// For throughput.
    Higher,
}

/// A metric to compare, and the smallest difference that matters.
#[derive(Debug, Clone, PartialEq)]
pub struct Metric {
    /// The name in text, such as "read p50".
    pub name: String,
    /// Whether lower or higher values are better.
    pub better: Better,
    /// The smallest ratio that matters, minus 1: 0.05 is 5 %.
    pub margin: f64,
}

impl Metric {
    /// Throughput, with a margin of 5 %.
    pub fn throughput() -> Self {
        Self { name: "throughput".to_owned(), better: Better::Higher, margin: 0.05 }
    }

    /// A latency percentile such as ("read", 0.5). The margin is 5 % up to the median, 10 % up to
    /// p90, and 20 % for higher percentiles.
    pub fn latency(op: &str, p: f64) -> Self {
        let margin = if p <= 0.5 {
            0.05
        } else if p <= 0.9 {
            0.10
        } else {
            0.20
        };
        let percent = (p * 1e6).round() / 1e4;
        Self { name: format!("{op} p{percent}"), better: Better::Lower, margin }
    }

    /// The margin as a log ratio, ln(1 + margin).
    pub fn log_margin(&self) -> f64 {
        libm::log1p(self.margin)
    }
}

/// The names of the two variants. Ratios are `b` / `a`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Variants<'a> {
    /// The reference.
    pub a: &'a str,
    /// The variant compared with the reference.
    pub b: &'a str,
}

/// One of the five verdicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// B differs from A by more than the margin.
    Larger,
    /// B differs from A, but it is open whether by more than the margin.
    MarginOpen,
    /// B differs from A by less than the margin.
    Smaller,
    /// No relevant difference: equivalent within the margin.
    Equivalent,
    /// There are too few pairs for a verdict.
    Inconclusive,
}

impl Verdict {
    /// Whether the verdict is a difference of any size.
    pub fn is_difference(self) -> bool {
        matches!(self, Verdict::Larger | Verdict::MarginOpen | Verdict::Smaller)
    }
}

/// The number of additional pairs needed to show a true difference of a given size.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Plan {
    /// The difference as a ratio, minus 1. Always above 0.
    pub effect: f64,
    /// Pairs needed in addition to the existing ones.
    pub more: Needed,
}

/// A verdict with its statistics and text.
#[derive(Debug, Clone, PartialEq)]
pub struct Judged {
    pub verdict: Verdict,
    /// p of the difference, corrected for the other metrics and comparisons.
    pub p: f64,
    /// p of equivalence, with the same correction.
    pub p_equivalence: f64,
    /// ln of the largest e-value so far, if all orders were random.
    pub log_e: Option<f64>,
    /// The 95 % interval that matches the verdict. If there was a look at the results before the
    /// end, it is the interval that is valid at any time.
    pub interval: Option<Interval>,
    /// The number of additional pairs that would show a difference which this experiment is too
    /// small for, based on the spread of its pairs. `None` if there are too few pairs to calculate
    /// it.
    pub plan: Option<Plan>,
    /// One sentence for the user, without a full stop.
    pub text: String,
}

/// The significance level of all tests.
pub const ALPHA: f64 = 0.05;

/// The design of an experiment, as far as its verdicts depend on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Basis {
    /// The number of comparisons with the first variant.
    pub comparisons: usize,
    /// Whether the order of each pair was random, as by a fair coin. Only then are there e-values.
    pub random_order: bool,
    /// Whether pairs were added after a look at the results, or the experiment stopped as soon as
    /// it was decided. If so, only e-values are used.
    pub looked: bool,
    /// The minimum number of pairs that can show a difference.
    pub fewest: u64,
}

impl Basis {
    /// One comparison with a fixed number of pairs, and no look before the end.
    pub const PLAIN: Basis =
        Basis { comparisons: 1, random_order: false, looked: false, fewest: 6 };
}

/// ln of the smallest e-value that shows a difference at any time, for this number of metrics and
/// comparisons.
pub fn log_e_claim(metrics: usize, comparisons: usize) -> f64 {
    libm::log((metrics * comparisons).max(1) as f64 / ALPHA)
}

/// Calculates the verdicts for all metrics of one comparison. A difference is reported only if its
/// p is at most 0.05. This p is corrected for the other metrics by testing them with the same
/// random orders, and multiplied by the number of comparisons. If only e-values are used (see
/// [`Basis::looked`]), the e-value has to be large enough instead. Without a correction, about
/// every fifth experiment with five metrics would report a difference where there is none.
pub fn judge_family(
    redraws: &Redraws,
    family: &[(&Metric, &Comparison)],
    basis: Basis,
    variants: Variants<'_>,
) -> Result<Vec<Judged>, StatsError> {
    let ratios: Vec<&[f64]> = family.iter().map(|(_, c)| c.log_ratios.as_slice()).collect();
    let margins: Vec<f64> = family.iter().map(|(m, _)| m.log_margin()).collect();
    let with_margins: Vec<(&[f64], f64)> =
        ratios.iter().copied().zip(margins.iter().copied()).collect();
    let times = basis.comparisons.max(1) as f64;
    let p = redraws.family(&ratios)?;
    let p_equivalence = redraws.equivalence(&with_margins)?;
    let bar = log_e_claim(family.len(), basis.comparisons);
    let mut list = Vec::with_capacity(family.len());
    for (i, (metric, comparison)) in family.iter().enumerate() {
        // The corrected p is never smaller than the metric's own, so that the verdict can't
        // contradict the interval.
        let p = (p[i] * times).min(1.0).max(comparison.p);
        let p_equivalence = (p_equivalence[i] * times).min(1.0);
        let log_e = basis
            .random_order
            .then(|| e_process::log_e(&comparison.log_ratios, margins[i]))
            .transpose()?
            .map(|path| e_process::largest(&path));
        let (shown, same, interval) = if basis.looked {
            let same = e_process::log_e_equivalent(&comparison.log_ratios, margins[i])?;
            let interval = e_process::interval(&comparison.log_ratios, margins[i], ALPHA)?;
            let enough = |log: f64| basis.random_order && log >= bar;
            let interval = interval.filter(|_| basis.random_order);
            (log_e.is_some_and(enough), enough(e_process::largest(&same)), interval)
        } else {
            (p <= ALPHA, p_equivalence <= ALPHA, comparison.ci95)
        };
        let verdict = decide(shown, same, interval, margins[i]);
        let plan = plan(metric, comparison, family.len() * basis.comparisons.max(1), basis.fewest);
        let text = sentence(metric, comparison, interval, variants, verdict, plan);
        list.push(Judged { verdict, p, p_equivalence, log_e, interval, plan, text });
    }
    Ok(list)
}

fn decide(shown: bool, same: bool, interval: Option<Interval>, margin: f64) -> Verdict {
    let beyond = interval.is_some_and(|i| i.low > margin || i.high < -margin);
    match (shown, same) {
        (true, true) => Verdict::Smaller,
        (true, false) if beyond => Verdict::Larger,
        (true, false) => Verdict::MarginOpen,
        (false, true) => Verdict::Equivalent,
        (false, false) => Verdict::Inconclusive,
    }
}

/// Plans with more additional pairs than this are not shown.
const WORTH_WAITING: u64 = 50;

/// The additional pairs needed to show a difference of 1.5 margins, or the observed difference if
/// that is larger. If there are enough pairs for this already, the plan is for 1 margin, then for
/// half a margin. `None` if more than [`WORTH_WAITING`] pairs are needed.
fn plan(metric: &Metric, comparison: &Comparison, tests: usize, fewest: u64) -> Option<Plan> {
    let have = comparison.log_ratios.len() as u64;
    let plan_for = |margins: f64| {
        let effect = (margins * metric.log_margin()).max(comparison.estimate.abs());
        let needed =
            pairs_needed(comparison.sd, comparison.freedom, effect, ALPHA / tests as f64, fewest)
                .ok()?;
        let pairs = needed.pairs.checked_sub(have).filter(|more| *more > 0)?;
        let more = Needed { pairs, at_most: needed.at_most - have };
        Some(Plan { effect: libm::expm1(effect), more })
    };
    let plan = [PLANNED_MARGINS, 1.0, 0.5].into_iter().find_map(plan_for);
    plan.filter(|plan| plan.more.pairs <= WORTH_WAITING)
}

fn sentence(
    metric: &Metric,
    comparison: &Comparison,
    interval: Option<Interval>,
    variants: Variants<'_>,
    verdict: Verdict,
    plan: Option<Plan>,
) -> String {
    let (name, margin) = (&metric.name, percent(metric.margin));
    let range = interval.map_or_else(
        || "no 95 % interval yet".to_owned(),
        |i| format!("95 % interval {}", ratio_range(libm::exp(i.low), libm::exp(i.high))),
    );
    let seen = described(metric.better, comparison.estimate, variants);
    match verdict {
        Verdict::Larger => format!("{name}: {seen} ({range})"),
        Verdict::MarginOpen => {
            format!(
                "{name}: {seen} ({range}); whether by more than your margin of {margin} is open"
            )
        }
        Verdict::Smaller => {
            format!("{name}: {seen} ({range}); that is less than your margin of {margin}")
        }
        Verdict::Equivalent => {
            format!("{name}: no relevant difference (within \u{b1}{margin}; {range})")
        }
        Verdict::Inconclusive => {
            let so_far = ratio_signs(comparison.ratio());
            let largest = interval.map(|i| libm::expm1(i.low.abs().max(i.high.abs())));
            let needed = match (plan, largest) {
                (Some(plan), _) => takes(plan),
                (None, Some(largest)) => format!("no more than {} apart", percent(largest)),
                (None, None) => "more pairs are needed".to_owned(),
            };
            format!(
                "{name}: inconclusive ({} against {} so far {so_far}, {range}); {needed}",
                variants.b, variants.a
            )
        }
    }
}

/// For example, "about 12 more pairs would show a difference of 7.6 %".
fn takes(plan: Plan) -> String {
    format!("about {} would show a difference of {}", more(plan.more.pairs), percent(plan.effect))
}

/// For example, "1 more pair" or "33 more pairs".
pub fn more(pairs: u64) -> String {
    format!("{pairs} more {}", if pairs == 1 { "pair" } else { "pairs" })
}

/// For example, "sticky is 12.3 % faster than random" or "sticky takes 2.00 times as long as
/// random".
fn described(better: Better, log_ratio: f64, variants: Variants<'_>) -> String {
    let kind = match better {
        Better::Lower => Kind::LATENCY,
        Better::Higher => Kind::HEIGHT,
    };
    let words = ratio_words(libm::exp(log_ratio), kind);
    let is = if better == Better::Lower && words.ends_with("long") { "takes" } else { "is" };
    let than = if words.contains('%') { "than" } else { "as" };
    format!("{} {is} {words} {than} {}", variants.b, variants.a)
}

fn percent(share: f64) -> String {
    let p = share * 100.0;
    if (p - p.round()).abs() < 1e-9 { format!("{p:.0} %") } else { format!("{p:.1} %") }
}

/// The change between two variants, compared with the change between two runs of the same variant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AgainstControl {
    /// The change is not larger.
    NoMore,
    /// The change is at most three times as large.
    SameSize,
    /// The change is more than three times as large. This suggests a difference, but does not prove
    /// it.
    Beyond,
}

/// Compares ln(B / A) with ln(A' / A), where A' is a control run with A's settings.
pub fn against_control(log_ratio: f64, control: f64) -> AgainstControl {
    let (change, noise) = (log_ratio.abs(), control.abs());
    if change <= noise {
        AgainstControl::NoMore
    } else if change <= 3.0 * noise {
        AgainstControl::SameSize
    } else {
        AgainstControl::Beyond
    }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;
