//! The comparisons of an experiment as its file and `--json` have them (docs/reference/format.md).
//! They are written for other programs. fwit computes them anew, and never looks into them.

use std::collections::BTreeMap;

use fwit_quantities::sides::Sides;
use serde::{Deserialize, Serialize};

use super::judged::{JudgedVariant, ReportedMetric};
use super::test_results::{
    AbsoluteDifference, MetricUnit, PeriodCounts, ReportedVerdict, VariantPercentileRatio,
};
use crate::judgement::by_clients::ChangedClients;
use crate::judgement::{Basis, JudgedMetric};

/// One entry for each variant after the first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ComparisonsJson(Vec<VariantComparison>);

/// What only the JSON has of a comparison.
#[derive(Default)]
pub(super) struct JsonExtras {
    pub shift: Vec<(String, Vec<VariantPercentileRatio>)>,
    /// `None` unless the clients of a variant fall into groups.
    pub changed_clients: Option<BTreeMap<String, ChangedClients>>,
}

impl ComparisonsJson {
    /// Adds the next variant, without its sentences.
    pub(super) fn push(&mut self, names: Sides<&str>, judged: &JudgedVariant, extras: JsonExtras) {
        let convert = |list: &[ReportedMetric]| list.iter().map(MetricComparison::new).collect();
        self.0.push(VariantComparison {
            a: names.baseline.into(),
            b: names.candidate.into(),
            variant: self.0.len() as u32 + 1,
            headline: String::new(),
            warnings: Vec::new(),
            orders: judged.orders,
            excluded: judged.excluded,
            primaries: convert(&judged.primaries),
            exploratory: convert(&judged.exploratory),
            control: convert(&judged.control),
            shift: extras.shift,
            client_groups: extras.changed_clients.map(|changed_clients| ClientGroupComparison {
                metrics: convert(&judged.by_clients),
                changed_clients,
            }),
        });
    }

    /// The view model words each variant's headline and caveats, before a file is saved.
    pub fn set_sentences(&mut self, sentences: impl IntoIterator<Item = (String, Vec<String>)>) {
        for (comparison, (headline, warnings)) in self.0.iter_mut().zip(sentences) {
            (comparison.headline, comparison.warnings) = (headline, warnings);
        }
    }

    /// Those of all variants, in one list.
    pub fn primary_metrics(&self) -> impl Serialize {
        Vec::from_iter(self.0.iter().flat_map(|comparison| &comparison.primaries))
    }
}

/// One variant compared with the first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct VariantComparison {
    /// The first variant's name.
    a: String,
    /// The other variant's name.
    b: String,
    /// Index of the other variant.
    #[serde(rename = "arm")]
    variant: u32,
    /// The verdict in one sentence.
    headline: String,
    /// What may make the verdict misleading, one sentence each.
    #[serde(default)]
    warnings: Vec<String>,
    /// The number of included pairs in which A ran first, and in which B did.
    #[serde(default)]
    orders: [u32; 2],
    #[serde(default)]
    excluded: Sides<PeriodCounts>,
    /// The primary metrics, with p-values corrected for their number.
    primaries: Vec<MetricComparison>,
    /// Further, exploratory metrics. Their p-values are not corrected.
    exploratory: Vec<MetricComparison>,
    /// The A-A control: neighbouring periods of the same variant are compared, with the same
    /// analysis.
    control: Vec<MetricComparison>,
    /// The shift function of reads, writes and all operations.
    shift: Vec<(String, Vec<VariantPercentileRatio>)>,
    /// `None` unless the clients of a variant fall into groups.
    #[serde(default)]
    client_groups: Option<ClientGroupComparison>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct ClientGroupComparison {
    /// The medians of each group, and the spread. Their p-values are corrected for their number.
    metrics: Vec<MetricComparison>,
    /// By the names of the primary metrics whose change does not hold for each group.
    changed_clients: BTreeMap<String, ChangedClients>,
}

/// The comparison of one metric between two variants.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct MetricComparison {
    /// Stable identifier for scripts: `throughput`, `read.p50`, `op.get.p99`. For a benchmark
    /// metric, it is the name. Absent in older files.
    #[serde(default)]
    id: String,
    /// Display name: `throughput`, `read p50`.
    name: String,
    unit: MetricUnit,
    /// Geometric mean over A's periods.
    a: f64,
    /// Geometric mean over B's periods.
    b: f64,
    /// The change that tables and sentences show. It is infinite (null in JSON) if only `a` is zero.
    #[serde(with = "infinite_as_null")]
    ratio: f64,
    /// For a number that is zero in some periods, the test is on paired differences. `a` and `b`
    /// are arithmetic means then, and the ratio has no confidence interval.
    #[serde(default)]
    difference: Option<AbsoluteDifference>,
    /// Whether the verdict is inconclusive because of client-side delay.
    #[serde(default)]
    masked_by_delay: bool,
    /// The ratio in the worst case of the load generator's error. Null unless there is a difference,
    /// and that error matters.
    #[serde(default)]
    ratio_bound: Option<f64>,
    /// Whether the verdict is inconclusive because the variants did different work.
    #[serde(default)]
    not_comparable: bool,
    /// Whether the change is at least as large as `ratio`, because requests timed out.
    #[serde(default)]
    lower_bound: bool,
    /// Whether it is a tail of all periods together.
    #[serde(default)]
    pooled: bool,
    /// Its 95 % confidence interval; null below 6 pairs. If pairs were added after seeing results,
    /// an interval that is valid at any time.
    ci95: Option<[f64; 2]>,
    /// Its 90 % confidence interval.
    ci90: Option<[f64; 2]>,
    /// Two-sided p-value of the randomization test.
    p: f64,
    /// The p-value, corrected for the number of primary metrics (Westfall and Young) and of
    /// comparisons; equal to `p` if there is no correction.
    p_corrected: f64,
    /// Whether the p-values are valid. They are not if pairs were added after seeing results.
    #[serde(default = "default_true")]
    p_valid: bool,
    /// p-value of the equivalence test, corrected in the same way.
    p_equivalence: Option<f64>,
    /// The largest e-value so far, which is valid at any time. Null with balanced order.
    #[serde(default)]
    e: Option<f64>,
    /// The smallest ratio that matters, minus 1.
    margin: f64,
    verdict: ReportedVerdict,
    /// Estimated number of additional pairs that would show a difference of `planned_effect`; null
    /// if the pairs do not allow an estimate.
    more_pairs: Option<u64>,
    /// The same, if the spread is as large as its upper 80 % limit.
    #[serde(default)]
    more_pairs_at_most: Option<u64>,
    /// The difference that `more_pairs` is for, as a ratio minus 1.
    #[serde(default)]
    planned_effect: Option<f64>,
    /// The verdict as a sentence, without a full stop.
    text: String,
    /// Number of pairs.
    pairs: u32,
    /// Standard deviation of the pairs' log ratios, with drift removed.
    #[serde(default)]
    sd: f64,
    /// Whether B is better, according to `ratio`.
    improves: bool,
    /// Whether it is a latency, so that lower is better.
    #[serde(default)]
    latency: bool,
}

impl MetricComparison {
    fn new(reported: &ReportedMetric) -> MetricComparison {
        let ReportedMetric { judged: JudgedMetric { estimate, verdict }, tests, .. } = reported;
        let ci90 = if let Basis::Pairs { ci90, .. } = estimate.basis { ci90 } else { None };
        MetricComparison {
            id: tests.id.clone(),
            name: estimate.metric.name.clone(),
            unit: tests.unit,
            a: tests.means.baseline,
            b: tests.means.candidate,
            ratio: estimate.ratio,
            difference: tests.difference,
            masked_by_delay: verdict.masked_by().is_some(),
            ratio_bound: verdict.bound(),
            not_comparable: !verdict.is_comparable() && verdict.masked_by().is_none(),
            lower_bound: estimate.is_lower_bound && verdict.is_comparable(),
            pooled: reported.is_pooled(),
            ci95: reported.interval_of_ratio(),
            ci90: ci90.filter(|_| verdict.is_comparable()),
            p: tests.p,
            p_corrected: tests.p_corrected,
            p_valid: tests.are_p_values_valid,
            p_equivalence: tests.p_equivalence,
            e: tests.e,
            margin: estimate.metric.margin,
            verdict: tests.verdict,
            more_pairs: tests.more_pairs.map(|more| more.expected),
            more_pairs_at_most: tests.more_pairs.map(|more| more.at_most),
            planned_effect: tests.more_pairs.and_then(|more| more.effect),
            text: tests.text.clone(),
            pairs: tests.pairs,
            sd: tests.sd,
            improves: estimate.looks_better(),
            latency: !estimate.metric.is_higher_better(),
        }
    }
}

mod infinite_as_null {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(value: &f64, serializer: S) -> Result<S::Ok, S::Error> {
        Some(*value).filter(|value| value.is_finite()).serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<f64, D::Error> {
        Ok(Option::deserialize(deserializer)?.unwrap_or(f64::INFINITY))
    }
}

fn default_true() -> bool {
    true
}
