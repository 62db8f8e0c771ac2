//! Words the caveats of an experiment.

use fwit_analysis::experiment::caveat::{
    EventCounts, ExperimentCaveat, Outlier, PeriodCaveat, VariantOutliers,
};
use fwit_analysis::experiment::describe_failed_periods;
use fwit_analysis::judgement::Metric;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::text_format::{
    format_count_with_noun, format_integer, format_percent, join_sentences, join_with_and,
};

use super::run_caveats::{describe_file_caveat, describe_redirects};

/// `names` are those of the variants.
pub(super) fn describe(caveat: &ExperimentCaveat, names: &[String]) -> Option<String> {
    let against_first = |variant: usize| Sides::new(0, variant).map(|it| names[it].as_str());
    Some(match caveat {
        ExperimentCaveat::EndedEarly(reason) => {
            format!("It ended early: {}.", reason.trim_end_matches('.'))
        }
        ExperimentCaveat::DifferentClocks => {
            "The variants were not timed by the same clock, so response times are compared.".into()
        }
        ExperimentCaveat::OtherMix => "Only single operations are comparable.".into(),
        ExperimentCaveat::LimitedByBrowser => {
            "It leaves figures undecided. Use a lighter load, or “fwit serve --native”.".into()
        }
        ExperimentCaveat::FewPairs { needed } => {
            format!("No difference can be proven with fewer than {needed} pairs.")
        }
        ExperimentCaveat::UnevenOrders { variant, orders: [ab, ba] } => format!(
            "{} ran first in {ab} pairs and {} in {ba}, which can't separate a difference from a \
             drift. Add pairs.",
            names[0], names[*variant]
        ),
        ExperimentCaveat::AddedPairs => {
            "Results were seen before the end, so verdicts use e-values, which need more pairs."
                .into()
        }
        ExperimentCaveat::Outliers(variants) => {
            join_sentences(variants.iter().map(|it| describe_outliers(it, &names[it.variant])))?
        }
        ExperimentCaveat::Carryover { slow, fast, metric } => format!(
            "Periods after “{}” are worse than periods after “{}” ({}). Use a longer settle time, \
             or for `fwit ab`, --one-at-a-time.",
            names[*slow], names[*fast], metric.name
        ),
        ExperimentCaveat::InEachPeriod(caveat) => {
            format!("In each period: {}", describe_file_caveat(caveat)?)
        }
        ExperimentCaveat::InSomePeriods(_, examples) => {
            join_sentences(examples.iter().filter_map(|PeriodCaveat { variant, pair, caveat }| {
                let (name, line) = (&names[*variant], describe_file_caveat(caveat)?);
                Some(format!("With {name}, for example in pair {}: {line}", pair + 1))
            }))?
        }
        ExperimentCaveat::ErrorShares(shares) => {
            let parts = shares.iter().map(|(variant, share)| {
                format!("{} with {}", format_percent(*share), names[*variant])
            });
            format!("Requests failed: {}.", Vec::from_iter(parts).join(", "))
        }
        ExperimentCaveat::LeaderChanges(counts) => {
            let parts = counts.iter().map(|(variant, count)| {
                format!("{} of {}", format_count_with_noun(*count, "period"), names[*variant])
            });
            let periods = join_with_and(&Vec::from_iter(parts));
            format!("The results include that the leader changed in {periods}.")
        }
        ExperimentCaveat::LostEvents(counts) => {
            let parts = counts.iter().map(|EventCounts { variant, delivered, lost }| {
                let [delivered, lost] = [*delivered, *lost].map(format_integer);
                format!("{delivered} delivered and {lost} lost with {}", names[*variant])
            });
            format!("Events: {}.", Vec::from_iter(parts).join("; "))
        }
        ExperimentCaveat::MissingMetrics { missing, bounded } => {
            describe_missing(missing, bounded)?
        }
        ExperimentCaveat::ExcludedPeriods { excluded, all } => {
            format!("{excluded} of {all} periods are excluded. Details lists why.")
        }
        ExperimentCaveat::SamePlan => {
            "All variants run the same plan: this shows how much results vary without a change."
                .into()
        }

        ExperimentCaveat::BusyGenerator { variant, delay_us } => {
            describe_busy_generator(against_first(*variant), *delay_us)
        }
        ExperimentCaveat::Redirects(variant, chain) => describe_redirects(&names[*variant], chain),
        ExperimentCaveat::UnsentLoad(variant, unsent) => {
            format!("In a period of “{}”, {unsent}.", names[*variant])
        }

        ExperimentCaveat::AssumedDirections(metrics) => describe_assumed_directions(metrics),
        ExperimentCaveat::OutlyingNumbers { variant, outliers, all, metric } => format!(
            "In {outliers} of {all} periods of {}, {} was much worse than in its others.",
            names[*variant], metric.name
        ),
        ExperimentCaveat::IncompleteNumbers(numbers) => {
            format!("Not compared, because some periods lack it: {}.", numbers.join(", "))
        }
        ExperimentCaveat::FailedPeriods(periods) => {
            let failed = describe_failed_periods(*periods, against_first(1));
            format!("{failed}. Their pairs are excluded.")
        }
    })
}

fn describe_outliers(found: &VariantOutliers, name: &str) -> String {
    let describe = |Outlier { pair, metric, value, usual }: &Outlier| {
        let [value, usual] = [*value, *usual].map(|it| match metric.is_higher_better() {
            true => format!("{}/s", format_three_significant_digits(it)),
            false => Micros(it as u64).to_string(),
        });
        format!("pair {} ({} {value} instead of {usual})", pair + 1, metric.name)
    };
    format!(
        "{} of {} periods of “{name}” were much worse than its others: {}.",
        found.outliers.len(),
        found.period_count,
        Vec::from_iter(found.outliers.iter().map(describe)).join(", ")
    )
}

fn describe_missing(missing: &[Metric], bounded: &[Metric]) -> Option<String> {
    let [missing, bounded] = [missing, bounded].map(|metrics| {
        let names = Vec::from_iter(metrics.iter().map(|metric| metric.name.as_str()));
        (!names.is_empty()).then(|| names.join(", "))
    });
    let lines = [
        missing.map(|names| format!("A period had too few successful requests for {names}.")),
        bounded.map(|it| format!("Because of abandoned requests, {it} may be higher than shown.")),
    ];
    join_sentences(lines.into_iter().flatten())
}

fn describe_busy_generator(names: Sides<&str>, delay_us: Sides<f64>) -> String {
    /// The delays of two variants are given separately if they differ by more than this factor.
    const MAX_SIMILAR_RATIO: f64 = 1.5;
    let Sides { baseline, candidate } = names;
    let longer_us = delay_us.baseline.max(delay_us.candidate);
    let times = if longer_us > MAX_SIMILAR_RATIO * delay_us.baseline.min(delay_us.candidate) {
        let Sides { baseline: a, candidate: b } = delay_us.map(|us| Micros(us as u64));
        format!("{a} too long with “{baseline}” and {b} with “{candidate}”")
    } else {
        format!("{} too long with “{baseline}” and “{candidate}”", Micros(longer_us as u64))
    };
    format!("The load generator was busy: times are up to {times}.")
}

fn describe_assumed_directions(metrics: &[Metric]) -> String {
    const MAX_NAMED: usize = 3;
    let mut names = Vec::from_iter(metrics.iter().take(MAX_NAMED).map(|metric| {
        let direction = if metric.is_higher_better() { "higher" } else { "lower" };
        format!("a {direction} “{}”", metric.name)
    }));
    if metrics.len() > MAX_NAMED {
        names.push(format!("{} more", metrics.len() - MAX_NAMED));
    }
    format!("Assumed to be better: {}. --better sets the direction.", names.join(", "))
}
