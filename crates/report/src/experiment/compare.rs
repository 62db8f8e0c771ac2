//! Compares the variants pair by pair: estimates, intervals, tests, verdicts, the A-A control and
//! the shift function.

use super::answer::{self, Counted};
use super::metrics::{GROUPS, Measured, What, exploratory, measured, primaries};
use super::model::{claim_pairs, pairs_for_claim};
use super::own_delay;
use super::view::{ComparisonFile, MetricFile, MetricUnit, ShiftFile, VerdictName};
use super::wire::ExperimentFile;
use fwit_quantities::sample::{Measure, TimeSources};
use fwit_run::RunError;
use fwit_stats::design::{PairOrder, control_pairs};
use fwit_stats::error::StatsError;
use fwit_stats::paired::{Interval, log_ratios};
use fwit_stats::randomization::{Comparison, Redraws};
use fwit_stats::shift::shift_function;
use fwit_stats::verdict::{Basis, Better, Judged, Metric, Variants, Verdict, judge_family};

/// The comparisons, the periods' numbers and the included pairs.
#[derive(Clone, Debug)]
pub struct Compared {
    /// Each variant compared with the first.
    pub comparisons: Vec<ComparisonFile>,
    /// The numbers of every period, in the file's order.
    pub(super) measured: Vec<Measured>,
    /// For each included pair, the index of each variant's period in the file.
    pub(super) pairs: Vec<Vec<usize>>,
    /// Primary metrics that could not be compared, and why.
    pub(super) missing: Vec<String>,
    /// For each variant, the share of answers timed by the page's clock, if these shares differ.
    /// Response times are compared then, because one clock measures them for all variants.
    pub(super) clocks: Option<Vec<f64>>,
    /// Whether this machine was so busy that the answer says it.
    pub(super) is_busy: bool,
}

/// For each variant, the share of answers timed by the page's clock; `None` if the variants do not
/// differ in it.
fn clocks(file: &ExperimentFile) -> Option<Vec<f64>> {
    let share = |variant: usize| {
        let periods =
            file.periods.iter().filter(|p| p.variant as usize == variant && p.invalid.is_none());
        let mut sources = TimeSources::default();
        periods.for_each(|p| sources.merge(p.run.time_sources));
        sources.page_share().unwrap_or_default()
    };
    let shares: Vec<f64> = (0..file.variants.len()).map(share).collect();
    TimeSources::are_two_clocks(shares.iter().copied()).then_some(shares)
}

/// Compares each variant with the first.
pub fn compare(file: &ExperimentFile) -> Result<Compared, RunError> {
    compared(file, basis(file), false)
}

/// The primary metrics of each comparison for an experiment in progress. Verdicts rest on e-values
/// alone, which are valid at any time.
pub fn at_any_time(file: &ExperimentFile) -> Result<Vec<ComparisonFile>, RunError> {
    Ok(compared(file, Basis { looked: true, ..basis(file) }, true)?.comparisons)
}

/// If `primaries_alone` is set, control, shift function and further metrics are not computed.
fn compared(
    file: &ExperimentFile,
    basis: Basis,
    primaries_alone: bool,
) -> Result<Compared, RunError> {
    let clocks = clocks(file);
    let measure = if clocks.is_some() { Measure::Response } else { Measure::Cluster };
    let measured: Vec<Measured> = file.periods.iter().map(|p| measured(&p.run, measure)).collect();
    let pairs = pairs(file);
    let mut out = Compared {
        comparisons: Vec::new(),
        measured,
        pairs,
        missing: Vec::new(),
        clocks,
        is_busy: false,
    };
    let Some(first) = file.variants.first() else { return Ok(out) };
    for variant in 1..file.variants.len() {
        let variants =
            Variants { a: &first.name, b: file.variants.get(variant).map_or("", |a| &a.name) };
        let redraws = Redraws::new(&out.orders(file, variant), file.seed);
        // The primary metrics of this comparison are one family for the correction.
        let mut family: Vec<Paired> = Vec::new();
        for what in primaries() {
            match out.paired(file, &what, variant, &redraws) {
                Some(paired) => family.push(paired),
                None if out.pairs.is_empty() => {}
                None => {
                    let name = what.metric(&file.margins).name;
                    if !out.missing.contains(&name) {
                        out.missing.push(name);
                    }
                }
            }
        }
        let mut primaries = views(&redraws, &family, basis, variants).map_err(|e| broken(&e))?;
        let both = [out.periods(0), out.periods(variant)];
        let both = both.each_ref().map(Vec::as_slice);
        confirm(&mut primaries, &family, &redraws, (basis, variants, both))
            .map_err(|e| broken(&e))?;
        let busy = own_delay::sentence([variants.a, variants.b], both);
        let mut more = Vec::new();
        let further = if primaries_alone { Vec::new() } else { exploratory(&out.measured) };
        for what in further {
            // Exploratory metrics are judged one by one, without a correction.
            let paired: Vec<Paired> =
                out.paired(file, &what, variant, &redraws).into_iter().collect();
            more.extend(views(&redraws, &paired, basis, variants).map_err(|e| broken(&e))?);
        }
        let counted = counted(file, &out.pairs, variant);
        let (mut control, mut shift) = (Vec::new(), Vec::new());
        if !primaries_alone {
            control = out.control(file, variant).map_err(|e| broken(&e))?;
            shift = out.shift(file, variant).map_err(|e| broken(&e))?;
        }
        out.is_busy |= busy.is_some();
        let warnings: Vec<String> =
            busy.into_iter().chain(answer::left_out(variants, &counted)).collect();
        let finding = [answer::answer(&primaries, variants, &counted)];
        let comparison = ComparisonFile {
            a: variants.a.to_string(),
            b: variants.b.to_string(),
            variant: variant as u32,
            headline: [&finding[..], &warnings].concat().join(" "),
            warnings,
            exploratory: more,
            control,
            shift,
            orders: redraws.orders(),
            excluded: counted.excluded,
            primaries,
        };
        out.comparisons.push(comparison);
    }
    Ok(out)
}

/// Repeats the test with fwit's own delay subtracted, if the delay could matter, and takes back
/// what does not hold then.
fn confirm(
    primaries: &mut [MetricFile],
    family: &[Paired],
    redraws: &Redraws,
    (basis, variants, [a, b]): (Basis, Variants<'_>, [&[&Measured]; 2]),
) -> Result<(), StatsError> {
    let undelayed = |p: &Paired| {
        [a, b].into_iter().all(|periods| p.what.is_undelayed(p.metric.margin, periods))
    };
    if family.iter().all(undelayed) {
        return Ok(());
    }
    let mut without = Vec::with_capacity(family.len());
    for paired in family {
        let values = |periods: &[&Measured]| -> Vec<f64> {
            periods.iter().filter_map(|period| paired.what.without_delay(period)).collect()
        };
        let (a, b) = (values(a), values(b));
        let comparison = redraws.compare(log_ratios(&a, &b)?)?;
        let (what, metric) = (paired.what.clone(), paired.metric.clone());
        without.push(Paired { what, metric, a, b, comparison });
    }
    let without = views(redraws, &without, basis, variants)?;
    for ((metric, without), paired) in primaries.iter_mut().zip(&without).zip(family) {
        own_delay::confirm(metric, without, own_delay::delays(&paired.what, [a, b]));
    }
    Ok(())
}

/// The basis of this experiment's verdicts.
pub(super) fn basis(file: &ExperimentFile) -> Basis {
    Basis {
        comparisons: file.variants.len().saturating_sub(1),
        random_order: file.design.extendable,
        looked: !file.extended.is_empty() || file.design.stop_when_decided.is_some(),
        fewest: u64::from(pairs_for_claim(file.variants.len(), file.design.extendable)),
    }
}

/// The metrics of one comparison, judged together.
fn views(
    redraws: &Redraws,
    family: &[Paired],
    basis: Basis,
    variants: Variants<'_>,
) -> Result<Vec<MetricFile>, StatsError> {
    let each: Vec<_> = family.iter().map(|p| (&p.metric, &p.comparison)).collect();
    let judged = judge_family(redraws, &each, basis, variants)?;
    Ok(family
        .iter()
        .zip(&judged)
        .map(|(p, j)| MetricFile {
            id: p.what.id(),
            ..metric_file(&p.metric, p.what.unit(), [&p.a, &p.b], &p.comparison, j, basis)
        })
        .collect())
}

/// The number of included pairs, and of excluded periods of the first variant and of this one.
fn counted(file: &ExperimentFile, pairs: &[Vec<usize>], variant: usize) -> Counted {
    let counts_of = |variant: usize| {
        let periods = || file.periods.iter().filter(|p| p.variant as usize == variant);
        [periods().filter(|p| p.invalid.is_some()).count() as u32, periods().count() as u32]
    };
    Counted {
        pairs: pairs.len(),
        excluded: [counts_of(0), counts_of(variant)],
        claim: claim_pairs(file.variants.len()),
    }
}

pub(super) fn broken(error: &StatsError) -> RunError {
    RunError::Broken { place: "the comparison".into(), what: error.to_string() }
}

/// The pairs without an excluded period, in time order.
fn pairs(file: &ExperimentFile) -> Vec<Vec<usize>> {
    let mut tries: Vec<(u32, u32)> = Vec::new();
    for period in &file.periods {
        if !tries.contains(&(period.pair, period.attempt)) {
            tries.push((period.pair, period.attempt));
        }
    }
    let place = |attempt: (u32, u32), variant: usize| {
        file.periods.iter().position(|p| {
            (p.pair, p.attempt) == attempt && p.variant as usize == variant && p.invalid.is_none()
        })
    };
    tries
        .into_iter()
        .filter_map(|attempt| {
            (0..file.variants.len()).map(|variant| place(attempt, variant)).collect()
        })
        .collect()
}

/// One metric of two variants.
struct Paired {
    what: What,
    metric: Metric,
    a: Vec<f64>,
    b: Vec<f64>,
    comparison: Comparison,
}

impl Paired {
    /// `None` if a pair lacks the metric.
    fn new(
        file: &ExperimentFile,
        what: &What,
        values: impl Iterator<Item = (Option<f64>, Option<f64>)>,
        redraws: &Redraws,
    ) -> Option<Paired> {
        let (a, b): (Vec<f64>, Vec<f64>) =
            values.map(|(a, b)| Some((a?, b?))).collect::<Option<_>>()?;
        let comparison = redraws.compare(log_ratios(&a, &b).ok()?).ok()?;
        Some(Paired { what: what.clone(), metric: what.metric(&file.margins), a, b, comparison })
    }
}

pub(super) fn metric_file(
    metric: &Metric,
    unit: MetricUnit,
    [a, b]: [&[f64]; 2],
    c: &Comparison,
    judged: &Judged,
    basis: Basis,
) -> MetricFile {
    MetricFile {
        id: metric.name.clone(),
        name: metric.name.clone(),
        unit,
        a: geometric_mean(a),
        b: geometric_mean(b),
        ratio: c.ratio(),
        difference: None,
        masked_by_delay: false,
        ci95: judged.interval.map(ratios),
        ci90: c.ci90.filter(|_| !basis.looked).map(ratios),
        p: c.p,
        p_corrected: judged.p,
        p_valid: !basis.looked,
        p_equivalence: Some(judged.p_equivalence),
        e: judged.log_e.map(libm::exp),
        margin: metric.margin,
        verdict: match judged.verdict {
            Verdict::Larger => VerdictName::Different,
            Verdict::MarginOpen => VerdictName::DifferentMarginOpen,
            Verdict::Smaller => VerdictName::SmallerThanMargin,
            Verdict::Equivalent => VerdictName::NoRelevantDifference,
            Verdict::Inconclusive => VerdictName::Inconclusive,
        },
        more_pairs: judged.plan.map(|p| p.more.pairs),
        more_pairs_at_most: judged.plan.map(|p| p.more.at_most),
        planned_effect: judged.plan.map(|p| p.effect),
        text: judged.text.clone(),
        pairs: c.log_ratios.len() as u32,
        // The spread of a single pair is undefined.
        sd: if c.sd.is_finite() { c.sd } else { 0.0 },
        all_periods: None,
        improves: (c.estimate > 0.0) == (metric.better == Better::Higher),
        latency: metric.better == Better::Lower,
    }
}

/// Geometric mean of positive values. The ratio of two such means corresponds to the mean log
/// ratio.
fn geometric_mean(values: &[f64]) -> f64 {
    let logs: f64 = values.iter().map(|v| libm::log(*v)).sum();
    libm::exp(logs / values.len().max(1) as f64)
}

/// Converts an interval of log ratios to ratios.
fn ratios(i: Interval) -> [f64; 2] {
    [libm::exp(i.low), libm::exp(i.high)]
}

impl Compared {
    fn value(&self, what: &What, period: Option<&usize>) -> Option<f64> {
        what.value_of(self.measured.get(*period?)?)
    }

    /// Which variant ran first in each included pair.
    fn orders(&self, file: &ExperimentFile, variant: usize) -> Vec<PairOrder> {
        let at =
            |pair: &[usize], variant: usize| Some(file.periods.get(*pair.get(variant)?)?.started_s);
        let order = |pair: &Vec<usize>| {
            if at(pair, 0) < at(pair, variant) { PairOrder::Ab } else { PairOrder::Ba }
        };
        self.pairs.iter().map(order).collect()
    }

    fn paired(
        &self,
        file: &ExperimentFile,
        what: &What,
        variant: usize,
        redraws: &Redraws,
    ) -> Option<Paired> {
        let both = |pair: &Vec<usize>| {
            (self.value(what, pair.first()), self.value(what, pair.get(variant)))
        };
        Paired::new(file, what, self.pairs.iter().map(both), redraws)
    }

    /// The numbers of a variant's counted periods.
    fn periods(&self, variant: usize) -> Vec<&Measured> {
        self.pairs.iter().filter_map(|pair| self.measured.get(*pair.get(variant)?)).collect()
    }

    /// The A-A control: compares neighbouring periods of the same variant, for both variants. There
    /// is no true difference to find.
    fn control(
        &self,
        file: &ExperimentFile,
        variant: usize,
    ) -> Result<Vec<MetricFile>, StatsError> {
        let mut places: Vec<(usize, usize)> = Vec::new();
        for variant in [0, variant] {
            let periods: Vec<usize> =
                self.pairs.iter().filter_map(|p| p.get(variant).copied()).collect();
            let pairs = control_pairs(periods.len()).into_iter();
            places.extend(pairs.filter_map(|(i, j)| Some((*periods.get(i)?, *periods.get(j)?))));
        }
        let order = |(i, j): &(usize, usize)| if i < j { PairOrder::Ab } else { PairOrder::Ba };
        let redraws = Redraws::new(&places.iter().map(order).collect::<Vec<_>>(), file.seed);
        let mut list = Vec::new();
        for what in primaries() {
            let both =
                |(i, j): &(usize, usize)| (self.value(&what, Some(i)), self.value(&what, Some(j)));
            list.extend(Paired::new(file, &what, places.iter().map(both), &redraws));
        }
        views(&redraws, &list, Basis::PLAIN, Variants { a: "one half", b: "the other half" })
    }

    fn shift(
        &self,
        file: &ExperimentFile,
        variant: usize,
    ) -> Result<Vec<(String, Vec<ShiftFile>)>, StatsError> {
        let mut out = Vec::new();
        for (group, name) in GROUPS.iter().enumerate() {
            let answers_of = |place: Option<&usize>| {
                Some(self.measured.get(*place?)?.groups.get(group)?.answers.clone())
            };
            let pairs: Vec<_> = self
                .pairs
                .iter()
                .filter_map(|p| Some((answers_of(p.first())?, answers_of(p.get(variant))?)))
                .collect();
            let points = shift_function(&pairs, file.seed)?;
            let views: Vec<ShiftFile> = points
                .into_iter()
                .map(|p| ShiftFile {
                    p: p.p,
                    pairs: p.pairs as u32,
                    ratio: p.estimate.map(libm::exp),
                    ci95: p.ci95.map(ratios),
                    band: p.simultaneous.map(ratios),
                    p_corrected: Some(p.p_adjusted).filter(|p| p.is_finite()),
                })
                .collect();
            if views.iter().any(|v| v.ratio.is_some()) {
                out.push(((*name).to_string(), views));
            }
        }
        Ok(out)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::merge::tests::period;
    use super::super::model::sticky_or_not;
    use super::*;
    use fwit_model::plan::preset;

    /// Ten pairs, the second variant `factor` times slower, with random noise in each period.
    pub(in crate::experiment) fn experiment(factor: f64) -> ExperimentFile {
        let mut file = sticky_or_not(&preset("quick").unwrap());
        for pair in 0..10 {
            let order = if pair % 2 == 0 { [0, 1] } else { [1, 0] };
            for (place, variant) in order.into_iter().enumerate() {
                let slower = if variant == 1 { factor } else { 1.0 };
                file.periods.push(period(pair, variant, 2 * pair + place as u32, slower));
            }
        }
        file
    }

    #[test]
    fn a_large_difference_is_claimed_with_its_size_and_equal_throughput_is_equivalent() {
        let compared = compare(&experiment(1.5)).unwrap();
        let c = &compared.comparisons[0];
        let names: Vec<&str> = c.primaries.iter().map(|m| m.name.as_str()).collect();
        assert_eq!(names, crate::experiment::PRIMARY_NAMES);
        let read = &c.primaries[1];
        assert_eq!((read.verdict, read.pairs, read.improves), (VerdictName::Different, 10, false));
        let [low, high] = read.ci95.unwrap();
        assert!(low < 1.5 && 1.5 < high && (read.ratio - 1.5).abs() < 0.05, "{read:?}");
        assert!(read.p <= read.p_corrected && read.p_corrected < 0.05);
        assert_eq!(c.primaries[0].verdict, VerdictName::NoRelevantDifference);
        assert!(c.headline.starts_with("Sticky is worse: reads take "), "{}", c.headline);
        assert!(read.text.contains("sticky takes 1.5"), "{}", read.text);
        assert!(read.text.contains("as long as not sticky (95 % interval 1."), "{}", read.text);
        // Comparing a variant with itself shows no difference.
        assert_eq!(c.control.len(), 5);
        assert!(c.control.iter().all(|m| m.verdict != VerdictName::Different), "{:?}", c.control);
        assert_eq!(c.control[1].pairs, 10);
        // The shift is the same at all percentiles.
        assert_eq!(c.shift.iter().map(|s| s.0.as_str()).collect::<Vec<_>>(), GROUPS);
        let median = c.shift[0].1.iter().find(|p| p.p == 0.5).unwrap();
        assert!((median.ratio.unwrap() - 1.5).abs() < 0.05 && median.band.is_some());
    }

    #[test]
    fn without_a_difference_none_is_claimed() {
        let compared = compare(&experiment(1.0)).unwrap();
        let c = &compared.comparisons[0];
        assert!(c.primaries.iter().all(|m| m.verdict != VerdictName::Different), "{}", c.headline);
    }

    #[test]
    fn only_whole_pairs_that_count_are_compared() {
        let mut file = experiment(1.5);
        file.periods[4].invalid = Some("the leader changed".into());
        let compared = compare(&file).unwrap();
        assert_eq!((compared.pairs.len(), compared.comparisons[0].primaries[0].pairs), (9, 9));
        for period in &mut file.periods[4..] {
            period.invalid = Some("no".into());
        }
        let few = compare(&file).unwrap();
        let headline = &few.comparisons[0].headline;
        let begin = "Not enough pairs for an answer: 2 count, and 6 are needed. Seen, not proven: \
                     the";
        assert!(headline.starts_with(begin) && headline.contains(". Excluded"), "{headline}");
        file.periods.clear();
        assert!(compare(&file).unwrap().comparisons[0].headline.contains("No pair of periods"));
    }

    #[test]
    fn swapping_the_variants_turns_every_ratio_round() {
        let mut file = experiment(1.3);
        let straight = compare(&file).unwrap().comparisons.remove(0);
        file.variants.reverse();
        for period in &mut file.periods {
            period.variant = 1 - period.variant;
        }
        let turned = compare(&file).unwrap().comparisons.remove(0);
        for (s, t) in straight.primaries.iter().zip(&turned.primaries) {
            assert!((s.ratio * t.ratio - 1.0).abs() < 1e-9);
            assert_eq!((s.p, s.verdict), (t.p, t.verdict));
        }
    }
}
