//! An experiment that can be run.

use std::collections::BTreeMap;

use fwit_plan::data::{RunInputs, SuppliedInputs};
use fwit_plan::json;
use fwit_plan::plan::name::GeneratedNameParts;
use fwit_plan::plan::routing::{NOT_STICKY, STICKY};
use fwit_plan::plan::serialization::{PlanFile, to_plan_file};
use fwit_plan::plan::set_value_at_path;
use fwit_plan::plan::spellings::written_path;
use fwit_plan::plan::{Plan, ROUTING_FIELDS, Routing};
use fwit_quantities::units::Micros;
use fwit_stats::design::draw_variant_order_for_pair;
use fwit_stats::metric_family::SIGNIFICANCE_LEVEL;
use fwit_stats::random::RandomStream;
use fwit_stats::randomization::smallest_attainable_p;
use serde_json::Value;

use super::format::{ExperimentDesign, ExperimentFile, FORMAT_NAME, MetricMargins, VariantSpec};

/// The time that a period takes beyond its length, for connections and last events, µs.
const PERIOD_OVERHEAD_US: u64 = 1_000_000;

/// The names that experiment files got from the page's templates.
const QUESTIONS: [&str; 5] = [
    "Sticky or not?",
    "Twice the clients?",
    "Think time or none?",
    "Two clusters?",
    "The same twice (A-A)",
];

/// An experiment that can be run. It is always valid.
#[derive(Clone, Debug, PartialEq)]
pub struct Experiment {
    /// Its file without results. The results are added to a copy of it.
    pub file: ExperimentFile,
    /// The variants. The others are compared with the first.
    pub variants: Vec<ExperimentVariant>,
    /// For each pair, the indexes of the variants in the order of their periods.
    pub order: Vec<Vec<usize>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ExperimentVariant {
    pub name: String,
    /// Its plan: the settle time is the warm-up, and the rest of a period is the measured window.
    pub plan: Plan,
}

impl Experiment {
    /// For assembling its result: its file has masks where it repeats a supplied credential.
    #[must_use]
    pub fn with_masked_file(&self, inputs: &RunInputs, api_key: Option<&str>) -> Experiment {
        let mut masked = self.clone();
        let settings = (masked.file.base, masked.file.variants);
        (masked.file.base, masked.file.variants) = inputs.mask_secrets_in(settings, api_key);
        masked
    }

    /// The plan of each variant.
    pub fn plans(&self) -> Vec<&Plan> {
        self.variants.iter().map(|variant| &variant.plan).collect()
    }

    pub fn pair_count(&self) -> usize {
        self.order.len()
    }

    pub(super) fn period_duration(&self) -> Micros {
        Micros::from_secs(self.file.design.period_s)
    }

    /// Estimated duration: the periods, each with its overhead.
    pub fn estimated_duration(&self) -> Micros {
        self.estimated_duration_of(self.pair_count() * self.variants.len())
    }

    pub(super) fn estimated_duration_of(&self, periods: usize) -> Micros {
        Micros((self.period_duration().0 + PERIOD_OVERHEAD_US).saturating_mul(periods as u64))
    }

    /// The order of a pair's periods in this attempt. With random order, it is drawn again for a
    /// repeated pair.
    pub fn variant_order(&self, pair: usize, attempt: u32) -> Vec<usize> {
        if self.file.design.extendable && attempt > 1 {
            return draw_variant_order_for_pair(self.variants.len(), pair, attempt, self.file.seed);
        }
        self.order.get(pair).cloned().unwrap_or_default()
    }

    /// The seed of both variants of a pair. It is below 2^53, so that JavaScript can represent it.
    fn pair_seed(&self, pair: usize) -> u64 {
        RandomStream::new(self.file.seed, "experiment-pair", pair as u64).next_u64()
            >> (u64::BITS - f64::MANTISSA_DIGITS)
    }

    pub fn period_plan(&self, variant: usize, pair: usize) -> Option<Plan> {
        let mut plan = self.variants.get(variant)?.plan.clone();
        plan.seed = self.pair_seed(pair);
        Some(plan)
    }

    /// Whether the variants differ only in whether clients stick to the leader. Their changes say so,
    /// because without a leader their plans are equal.
    pub fn compares_only_stickiness(&self) -> bool {
        let changed = Vec::from_iter(self.file.variants.iter().flat_map(|it| it.changes.keys()));
        let plans = self.plans();
        let differ = plans.windows(2).any(|pair| pair[0].routing != pair[1].routing);
        !changed.is_empty()
            && changed.iter().all(|path| ROUTING_FIELDS.contains(&&*written_path(path)))
            && plans.iter().all(|plan| plan.routing.is_stickiness())
            && (differ
                || plans.iter().all(|plan| !plan.cluster.protocol.supports_leader_discovery()))
    }

    /// Gives the experiment a descriptive name, if it has none or only a question.
    pub fn with_default_name(mut self) -> Experiment {
        let name = self.file.name.trim();
        let question = QUESTIONS.into_iter().find(|question| *question == name);
        if !name.is_empty() && question.is_none() {
            return self;
        }
        let parts: Vec<GeneratedNameParts> = self
            .variants
            .iter()
            .map(|variant| GeneratedNameParts::from_plan(&variant.plan))
            .collect();
        let Some(first) = parts.first() else { return self };
        let routing =
            first.routing.clone().filter(|_| parts.iter().all(|it| it.routing == first.routing));
        let subject = GeneratedNameParts { routing, ..first.clone() }.name();
        self.file.name = match question {
            Some(question) if question.ends_with('?') => format!("{question} {subject}"),
            Some(question) => format!("{question}: {subject}"),
            None => subject,
        };
        self
    }

    /// Reads the data files of all variants, and records them in the base plan.
    ///
    /// # Errors
    /// As for [`RunInputs::load`].
    pub fn load_inputs(&mut self, supplied: SuppliedInputs) -> Result<RunInputs, String> {
        let protocols: Vec<_> =
            self.variants.iter().map(|variant| &*variant.plan.cluster.protocol).collect();
        let inputs = RunInputs::load(&protocols, supplied)?;
        // An entry would make a variant invalid whose protocol does not use the file.
        if let Some(first) =
            protocols.first().filter(|first| protocols.iter().all(|other| other == *first))
        {
            inputs.describe_files(first, &mut self.file.base.data);
        }
        Ok(inputs)
    }
}

/// The smallest number of pairs that can show a significant difference with this number of
/// variants: the smallest possible p-value, times the number of comparisons, must be at most 0.05.
pub fn min_pairs_for_significance(variant_count: usize) -> u32 {
    /// More than any number of variants needs.
    const SEARCH_LIMIT: u32 = 30;
    let comparisons = variant_count.saturating_sub(1).max(1) as f64;
    let fails = |n: &u32| {
        comparisons * smallest_attainable_p(*n as usize, *n as usize / 2) > SIGNIFICANCE_LEVEL
    };
    (MIN_PAIRS..SEARCH_LIMIT).rev().find(fails).map_or(MIN_PAIRS, |n| n + 1)
}

/// The number of pairs that is enough to show a difference. With balanced order, it is
/// [`min_pairs_for_significance`]. With random order, it is the number at which the orders are
/// balanced enough in 95 % of experiments.
pub fn min_pairs_for_period_order(variants: usize, random_order: bool) -> u32 {
    /// Required share of random orders that can show a difference.
    const MIN_USABLE_ORDER_SHARE: f64 = 0.95;
    /// More than any number of variants needs.
    const SEARCH_LIMIT: u32 = 60;
    let fewest = min_pairs_for_significance(variants);
    if !random_order {
        return fewest;
    }
    let comparisons = variants.saturating_sub(1).max(1) as f64;
    (fewest..SEARCH_LIMIT)
        .find(|pairs| usable_order_share(*pairs as usize, comparisons) >= MIN_USABLE_ORDER_SHARE)
        .unwrap_or(SEARCH_LIMIT)
}

/// The probability that a random order of this many pairs can show a significant difference. The
/// number of pairs in which A runs first is binomial.
fn usable_order_share(pairs: usize, comparisons: f64) -> f64 {
    let mut combinations = 1.0;
    let mut share = 0.0;
    for a_first in 0..=pairs {
        if comparisons * smallest_attainable_p(pairs, a_first) <= SIGNIFICANCE_LEVEL {
            share += combinations / libm::exp2(pairs as f64);
        }
        combinations *= (pairs - a_first) as f64 / (a_first + 1) as f64;
    }
    share
}

/// The smallest number of pairs of an experiment: a pilot, which shows how many are needed.
pub const PILOT_PAIRS: u32 = 2;
/// The smallest number of pairs that gives a 95 % confidence interval.
const MIN_PAIRS: u32 = 6;
pub const MAX_PAIRS: u32 = 200;
pub const PERIOD_RANGE_S: std::ops::RangeInclusive<f64> = 2.0..=3_600.0;
pub const MAX_VARIANTS: usize = 8;

/// Fields that variants can't change: the experiment sets them itself, or changes would make the
/// variants incomparable.
pub(super) const FIXED_PLAN_PATHS: [&str; 6] =
    ["format", "version", "seed", "load.warmup", "load.duration", "verify"];

/// A change that cannot be applied.
#[derive(Debug)]
pub(super) struct InvalidChange {
    pub path: String,
    pub message: String,
}

/// Sets fields in a plan file's JSON.
pub(super) fn apply_changes_and_list_problems(
    plan: &mut Value,
    changes: &BTreeMap<String, Value>,
) -> Vec<InvalidChange> {
    let mut problems = Vec::new();
    for (path, value) in changes {
        let problem = if FIXED_PLAN_PATHS.contains(&&*written_path(path)) {
            Some("is set by the experiment and can't differ between variants".to_string())
        } else {
            set_value_at_path(plan, path, value).err()
        };
        problems.extend(problem.map(|message| InvalidChange { path: path.clone(), message }));
    }
    problems
}

impl ExperimentFile {
    /// The base plan with a variant's changes; `None` if the result is not a plan file.
    pub(super) fn variant_plan(&self, variant: &VariantSpec) -> Option<PlanFile> {
        let mut plan = json::parse_json(json::to_compact_string(&self.base).as_bytes()).ok()?;
        // Validation reports the paths that cannot be set.
        apply_changes_and_list_problems(&mut plan, &variant.changes);
        json::from_value(&plan).ok()
    }
}

/// The experiment “Sticky or not?”: one plan, run with clients that send everything to the leader
/// and with clients that stay on their chosen node. Many systems never redirect, so sticky clients
/// use the leader that the nodes report.
pub fn stickiness_experiment(plan: &Plan) -> ExperimentFile {
    let variant = |name: String, routing: &Routing| {
        let mut file = to_plan_file(plan);
        let before = file.saved_routing_fields();
        file.set_routing(routing);
        // The first field spells the stickiness, and is always given.
        let fields = file.saved_routing_fields().into_iter().filter(|it| !before[1..].contains(it));
        VariantSpec { name, changes: fields.collect() }
    };
    let other = match plan.routing.is_stickiness() {
        true => variant(STICKY.into(), &Routing::LEADER),
        false => variant(plan.routing_label(), &plan.routing),
    };
    let variants = vec![variant(NOT_STICKY.into(), &Routing::HOME), other];
    let mut file = default_experiment_file(plan, "Sticky or not?", variants);
    file.design = template_design();
    file
}

/// An experiment with the default design and this base plan.
pub fn default_experiment_file(
    plan: &Plan,
    name: &str,
    variants: Vec<VariantSpec>,
) -> ExperimentFile {
    ExperimentFile {
        cleanup: None,
        format: FORMAT_NAME.into(),
        version: super::format::EXPERIMENT_FORMAT_VERSION,
        id: String::new(),
        name: name.into(),
        labels: fwit_run_file::labels::UserLabels::default(),
        edited: fwit_run_file::labels::EditTimes::default(),
        test: None,
        seed: plan.seed,
        base: to_plan_file(plan),
        variants,
        design: ExperimentDesign { extendable: true, ..ExperimentDesign::default() },
        margins: MetricMargins::default(),
        started_at: String::new(),
        finished_at: String::new(),
        ended: None,
        problem: None,
        environment: BTreeMap::new(),
        calibration: BTreeMap::new(),
        extended: Vec::new(),
        comparisons: Default::default(),
        periods: Vec::new(),
        benchmark: None,
    }
}

/// The design of a template experiment, which takes about three minutes. Files without a design
/// have longer periods.
pub(super) fn template_design() -> ExperimentDesign {
    ExperimentDesign {
        period_s: 8.0,
        settle_s: 2.0,
        extendable: true,
        ..ExperimentDesign::default()
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;
    use serde_json::json;

    use super::*;
    use crate::experiment::stickiness_experiment;

    #[test]
    fn sets_values_inside_objects_and_arrays() {
        let mut plan =
            json!({ "load": { "entities": 5 }, "cluster": { "nodes": [{ "url": "a" }] } });
        let changes = BTreeMap::from([
            ("load.entities".to_string(), json!(9)),
            ("cluster.nodes.0.url".to_string(), json!("b")),
            ("disable_leader_stickiness".to_string(), json!(true)),
        ]);
        assert!(apply_changes_and_list_problems(&mut plan, &changes).is_empty());
        assert_eq!(plan["load"]["entities"], 9);
        assert_eq!(plan["cluster"]["nodes"][0]["url"], "b");
        assert_eq!(plan["disable_leader_stickiness"], true);
    }

    #[test]
    fn reports_every_invalid_path() {
        let mut plan = json!({ "load": { "entities": 5 }, "nodes": [1] });
        let wrong = [
            "seed",
            "load.warmup_s",
            "lod.entities",
            "nodes.7",
            "nodes.x.y",
            "load.entities.x",
            "",
        ];
        let changes = wrong.iter().map(|p| ((*p).to_string(), json!(1))).collect();
        let problems = apply_changes_and_list_problems(&mut plan, &changes);
        assert_eq!(problems.len(), wrong.len(), "{problems:?}");
    }

    #[test]
    fn default_name_describes_the_plan() {
        for (preset, name) in [
            ("quick", "Sticky or not? 50 clients, 3 nodes"),
            ("busy leader", "Sticky or not? busy leader, 50 clients"),
        ] {
            let file = stickiness_experiment(&preset_plan(preset).unwrap());
            assert_eq!(Experiment::from_file(&file).unwrap().with_default_name().file.name, name);
        }
    }

    #[test]
    fn keeps_a_custom_name() {
        let mut file = stickiness_experiment(&preset_plan("quick").unwrap());
        file.name = "after the update".into();
        let experiment = Experiment::from_file(&file).unwrap();
        assert_eq!(experiment.clone().with_default_name(), experiment);
    }
}
