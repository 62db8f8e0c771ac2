//! An experiment whose load came from the user's own command (`fwit ab --load`). Its periods have a
//! few numbers instead of a run, and are judged by the same tests.

use serde::{Deserialize, Serialize};

use super::answer::{self, Counted};
use super::compare::{basis, broken, metric_file};
use super::stand_out::outliers;
use super::view::{ComparisonFile, ExperimentView, MetricUnit, PeriodView};
use super::wire::ExperimentFile;
use fwit_run::RunError;
use fwit_stats::design::PairOrder;
use fwit_stats::error::StatsError;
use fwit_stats::paired::log_ratios;
use fwit_stats::randomization::Redraws;
use fwit_stats::verdict::{Better, Metric, Variants, judge_family};

/// The most numbers per period. Each further one makes a difference harder to prove.
pub const NUMBERS_MAX: usize = 32;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Benchmark {
    pub numbers: Vec<Number>,
    /// In time order.
    pub periods: Vec<Measurement>,
}

/// A number that the command reports.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Number {
    pub name: String,
    pub unit: MetricUnit,
    pub higher_is_better: bool,
    /// The smallest change that matters: 0.05 is 5 %.
    pub margin: f64,
}

/// One call of the command.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measurement {
    pub pair: u32,
    #[serde(rename = "arm")]
    pub variant: u32,
    /// Since the experiment's start.
    pub started_s: f64,
    /// One per number; `None` if the output lacks it.
    pub values: Vec<Option<f64>>,
    /// Why it has no values.
    pub failure: Option<String>,
}

impl Benchmark {
    /// The periods of A and of B in each pair in which both have numbers.
    fn pairs(&self, planned: u32) -> Vec<[&Measurement; 2]> {
        let find = |place| {
            self.periods.iter().find(|p| (p.pair, p.variant) == place && p.failure.is_none())
        };
        (0..planned).filter_map(|pair| Some([find((pair, 0))?, find((pair, 1))?])).collect()
    }
}

/// Completes the view of an experiment without runs.
pub(super) fn view(
    file: &ExperimentFile,
    benchmark: &Benchmark,
    mut view: ExperimentView,
) -> Result<ExperimentView, RunError> {
    let invalid = |what: &str| RunError::Broken { place: "benchmark".into(), what: what.into() };
    let [a, b] = file.variants.as_slice() else { return Err(invalid("it needs two variants")) };
    if benchmark.numbers.len() > NUMBERS_MAX
        || benchmark.periods.len() > 2 * file.design.pairs as usize
    {
        return Err(invalid("it has too many numbers or periods"));
    }
    if benchmark.periods.iter().any(|p| p.pair >= file.design.pairs || p.variant > 1) {
        return Err(invalid("a period is of an unknown pair or variant"));
    }
    let pairs = benchmark.pairs(file.design.pairs);
    let comparison = compare(file, benchmark, Variants { a: &a.name, b: &b.name });
    view.comparisons = vec![comparison.map_err(|error| broken(&error))?];
    view.notes = file.trouble.iter().map(|why| format!("It ended early: {why}")).collect();
    view.pairs_used = pairs.len() as u32;
    view.metrics = benchmark.numbers.iter().map(|n| (n.name.clone(), n.unit)).collect();
    let period = |p: &Measurement| {
        let is_alone = pairs.iter().all(|[a, _]| a.pair != p.pair);
        PeriodView {
            pair: p.pair,
            attempt: 1,
            variant: p.variant,
            started_s: p.started_s,
            values: p.values.clone(),
            excluded: p
                .failure
                .clone()
                .or_else(|| is_alone.then(|| "its pair is incomplete".into())),
            ..PeriodView::default()
        }
    };
    view.periods = benchmark.periods.iter().map(period).collect();
    Ok(view)
}

fn compare(
    file: &ExperimentFile,
    benchmark: &Benchmark,
    variants: Variants,
) -> Result<ComparisonFile, StatsError> {
    let (pairs, names) = (benchmark.pairs(file.design.pairs), [variants.a, variants.b]);
    let order = |[a, b]: &[&Measurement; 2]| {
        if a.started_s < b.started_s { PairOrder::Ab } else { PairOrder::Ba }
    };
    let redraws = Redraws::new(&pairs.iter().map(order).collect::<Vec<_>>(), file.seed);
    let excluded = [0, 1].map(|variant| {
        let periods = || benchmark.periods.iter().filter(|p| p.variant == variant);
        [periods().filter(|p| p.failure.is_some()).count() as u32, periods().count() as u32]
    });
    let failed = excluded.iter().zip(names).filter(|([failed, _], _)| *failed > 0);
    let mut warnings: Vec<String> = failed
        .map(|([failed, all], name)| format!("The command failed in {failed} of {all} periods of {name}. Their pairs are excluded."))
        .collect();
    let mut family = Vec::new();
    for (i, number) in benchmark.numbers.iter().enumerate().filter(|_| !pairs.is_empty()) {
        let values = |variant: usize| {
            pairs.iter().map(|pair| *pair[variant].values.get(i)?).collect::<Option<Vec<f64>>>()
        };
        let (Some(a), Some(b)) = (values(0), values(1)) else {
            warnings
                .push(format!("“{}” is not compared, because some periods lack it.", number.name));
            continue;
        };
        let (better, sign) =
            if number.higher_is_better { (Better::Higher, -1.0) } else { (Better::Lower, 1.0) };
        for (values, name) in [&a, &b].into_iter().zip(names) {
            let badness: Vec<_> =
                values.iter().map(|value| sign * libm::log(*value)).enumerate().collect();
            if let count @ 1.. = outliers(&badness).1.len() {
                warnings.push(format!(
                    "In {count} of {} periods of {name}, {} was much worse than in its others.",
                    values.len(),
                    number.name
                ));
            }
        }
        let metric = Metric { name: number.name.clone(), better, margin: number.margin };
        family.push((metric, redraws.compare(log_ratios(&a, &b)?)?, number.unit, [a, b]));
    }
    let each: Vec<_> = family.iter().map(|(metric, comparison, ..)| (metric, comparison)).collect();
    let judged = judge_family(&redraws, &each, basis(file), variants)?;
    let primaries =
        family.iter().zip(&judged).map(|((metric, comparison, unit, [a, b]), judged)| {
            metric_file(metric, *unit, [a, b], comparison, judged, basis(file))
        });
    let primaries: Vec<_> = primaries.collect();
    let counted = Counted { pairs: pairs.len(), excluded, claim: super::claim_pairs(2) };
    let finding = [answer::answer(&primaries, variants, &counted)];
    Ok(ComparisonFile {
        a: variants.a.into(),
        b: variants.b.into(),
        variant: 1,
        headline: [&finding[..], &warnings].concat().join(" "),
        warnings,
        orders: redraws.orders(),
        excluded,
        primaries,
        exploratory: Vec::new(),
        control: Vec::new(),
        shift: Vec::new(),
    })
}
