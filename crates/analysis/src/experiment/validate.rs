//! Validates an experiment file. The result is a runnable experiment, or a list of all problems.

use std::collections::BTreeSet;

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::plan::{Plan, ValidationProblem, validate_plan};
use fwit_quantities::units::Micros;
use fwit_stats::design::{
    PairOrder, balanced_block_orders, balanced_pair_orders, draw_variant_order_for_pair,
};
use serde_json::Value;

use super::format::{ExperimentDesign, ExperimentFile, MetricMargins, VariantSpec};
use super::metrics::PRIMARY_METRIC_NAMES;
use super::model::{
    Experiment, ExperimentVariant, InvalidChange, MAX_PAIRS, MAX_VARIANTS, PERIOD_RANGE_S,
    PILOT_PAIRS, apply_changes_and_list_problems,
};

/// Longest name of an experiment or a variant, in characters.
const MAX_NAME_CHARS: usize = 200;

impl Experiment {
    /// Creates an experiment from its file. Periods and other results in the file are ignored.
    ///
    /// # Errors
    /// All problems: those of the base plan under `base.`, those of a variant under `arms.N.`.
    pub fn from_file(file: &ExperimentFile) -> Result<Experiment, Vec<ValidationProblem>> {
        validate_experiment(file)
    }

    /// The same experiment with additional trusted origins.
    ///
    /// # Errors
    /// For invalid addresses, the problems as from [`Experiment::from_file`].
    pub fn with_trusted_origins(
        &self,
        origins: &[String],
    ) -> Result<Experiment, Vec<ValidationProblem>> {
        let mut file = self.file.clone();
        for origin in origins {
            if !file.base.cluster.trusted_origins.contains(origin) {
                file.base.cluster.trusted_origins.push(origin.clone());
            }
        }
        Experiment::from_file(&file)
    }
}

#[derive(Default)]
struct Problems {
    list: Vec<ValidationProblem>,
}

impl Problems {
    fn add(&mut self, field: &str, message: String) {
        self.list.push(ValidationProblem::new(field, message));
    }

    /// Adds problems whose fields are relative to `parent`.
    fn add_below(&mut self, parent: &str, problems: Vec<ValidationProblem>) {
        for problem in problems {
            self.add(&format!("{parent}.{}", problem.field), problem.message);
        }
    }
}

fn validate_experiment(file: &ExperimentFile) -> Result<Experiment, Vec<ValidationProblem>> {
    let mut problems = Problems::default();
    if file.name.chars().count() > MAX_NAME_CHARS {
        problems.add("name", format!("is longer than {MAX_NAME_CHARS} characters"));
    }
    validate_design(&file.design, &mut problems);
    validate_margins(&file.margins, &mut problems);
    validate_variant_names(&file.variants, &mut problems);
    let of_base = validate_plan(&file.base).err().unwrap_or_default();
    // Otherwise each variant would repeat the problems of the base plan.
    let is_base_valid = of_base.is_empty();
    problems.add_below("base", of_base);
    let variants = if is_base_valid { build_variants(file, &mut problems) } else { None };
    let order = resolve_period_order(file, &mut problems);
    match variants {
        Some(variants) if problems.list.is_empty() => {
            Ok(Experiment { file: setup_with_order(file, &order), variants, order })
        }
        _ => Err(problems.list),
    }
}

/// The file without its results, and with this order of its periods.
fn setup_with_order(file: &ExperimentFile, order: &[Vec<usize>]) -> ExperimentFile {
    let mut setup = file.clone();
    setup.periods = Vec::new();
    setup.comparisons = Default::default();
    setup.problem = None;
    setup.ended = None;
    setup.name = setup.name.trim().to_string();
    setup.design.order =
        order.iter().map(|pair| pair.iter().map(|variant| *variant as u32).collect()).collect();
    setup
}

fn validate_design(design: &ExperimentDesign, problems: &mut Problems) {
    let ExperimentDesign { pairs, period_s, settle_s, .. } = *design;
    if !(PILOT_PAIRS..=MAX_PAIRS).contains(&pairs) {
        let message =
            format!("{pairs} is out of range: from {PILOT_PAIRS} (a pilot) to {MAX_PAIRS}");
        problems.add("design.pairs", message);
    }
    if let Some(metric) = &design.stop_when_decided {
        if !PRIMARY_METRIC_NAMES.contains(&metric.as_str()) {
            let message =
                format!("“{metric}” is not a primary metric: {}", PRIMARY_METRIC_NAMES.join(", "));
            problems.add("design.stop_when_decided", message);
        } else if !design.extendable {
            let message = "needs a random order: set “extendable”";
            problems.add("design.stop_when_decided", message.into());
        }
    }
    if !PERIOD_RANGE_S.contains(&period_s) {
        let (shortest, longest) = PERIOD_RANGE_S.into_inner();
        problems.add(
            "design.period_s",
            format!("{period_s} is out of range: from {shortest} to {longest}"),
        );
    }
    if !(0.0..=period_s - 1.0).contains(&settle_s) {
        let message =
            format!("{settle_s} is out of range: from 0 to a second less than the period");
        problems.add("design.settle_s", message);
    }
}

fn validate_margins(margins: &MetricMargins, problems: &mut Problems) {
    let MetricMargins { throughput, p50, p90, p99 } = *margins;
    for (name, value) in [("throughput", throughput), ("p50", p50), ("p90", p90), ("p99", p99)] {
        if !(0.001..=1.0).contains(&value) {
            let message = format!("{value} is out of range: from 0.001 (0.1 %) to 1 (100 %)");
            problems.add(&format!("margins.{name}"), message);
        }
    }
}

fn validate_variant_names(variants: &[VariantSpec], problems: &mut Problems) {
    if !(2..=MAX_VARIANTS).contains(&variants.len()) {
        problems.add("arms", format!("there are {}: from 2 to {MAX_VARIANTS}", variants.len()));
    }
    let mut names = BTreeSet::new();
    for (index, variant) in variants.iter().enumerate() {
        let field = format!("arms.{index}.name");
        let name = variant.name.trim();
        if name.is_empty() || name.chars().count() > MAX_NAME_CHARS {
            problems.add(&field, format!("give it a name of up to {MAX_NAME_CHARS} characters"));
        } else if !names.insert(name) {
            problems.add(&field, format!("“{name}” is the name of another variant too"));
        }
    }
}

/// `None` unless each variant has a plan.
fn build_variants(
    file: &ExperimentFile,
    problems: &mut Problems,
) -> Option<Vec<ExperimentVariant>> {
    let base_json = fwit_plan::json::to_compact_string(&file.base);
    let base: Value = fwit_plan::json::parse_json(base_json.as_bytes()).ok()?;
    let mut variants = Vec::new();
    for (index, variant) in file.variants.iter().enumerate().take(MAX_VARIANTS) {
        let mut own_problems = Problems::default();
        if let Some(plan) = build_variant_plan(base.clone(), variant, &mut own_problems) {
            let name = variant.name.trim().to_string();
            variants.push(ExperimentVariant { name, plan: with_period_timing(plan, file) });
        }
        problems.add_below(&format!("arms.{index}"), own_problems.list);
    }

    let is_simulated = |variant: &ExperimentVariant| variant.plan.cluster.sim.is_some();
    let is_first_simulated = variants.first().is_some_and(is_simulated);
    if let Some(index) = variants.iter().position(|other| is_simulated(other) != is_first_simulated)
    {
        let message = "variants on a simulated and on a real cluster can't be compared";
        problems.add(&format!("arms.{index}.cluster"), message.into());
    }
    (variants.len() == file.variants.len()).then_some(variants)
}

/// Applies a variant's changes to the JSON of the base plan. The fields of the problems are
/// relative to the variant.
fn build_variant_plan(
    mut json: Value,
    variant: &VariantSpec,
    problems: &mut Problems,
) -> Option<Plan> {
    let invalid_changes = apply_changes_and_list_problems(&mut json, &variant.changes);
    let are_changes_valid = invalid_changes.is_empty();
    for InvalidChange { path, message } in invalid_changes {
        problems.add(&path, message);
    }
    let plan_file = match fwit_plan::json::from_value::<PlanFile>(&json) {
        Ok(plan_file) => plan_file,
        Err(error) => {
            if are_changes_valid {
                problems.add("changes", format!("The changed plan is not valid: {error}."));
            }
            return None;
        }
    };
    match validate_plan(&plan_file) {
        Ok(plan) if !plan.load.stages.is_empty() => {
            let message =
                "the load must be constant within a period: remove the stages from the plan";
            problems.add("load.stages", message.into());
        }
        Ok(plan) if let Some(limit) = plan.load.limit => {
            let unit = limit.unit.plural();
            let message = format!("a period lasts for a fixed time: remove the number of {unit}");
            problems.add(&format!("load.{unit}"), message);
        }
        Ok(plan) => return Some(plan),
        Err(of_plan) => problems.list.extend(of_plan),
    }
    None
}

fn with_period_timing(mut plan: Plan, file: &ExperimentFile) -> Plan {
    plan.load.warmup = Micros::from_secs(file.design.settle_s);
    plan.load.duration = Micros::from_secs(file.design.period_s - file.design.settle_s);
    // Thresholds are evaluated once, over all periods of the variant.
    plan.thresholds = Vec::new();
    plan
}

/// Determines the order of an experiment's periods.
fn resolve_period_order(file: &ExperimentFile, problems: &mut Problems) -> Vec<Vec<usize>> {
    let variants = file.variants.len().min(MAX_VARIANTS);
    let pairs = file.design.pairs.min(MAX_PAIRS) as usize;
    if file.design.order.is_empty() {
        if file.design.extendable {
            return (0..pairs)
                .map(|pair| draw_variant_order_for_pair(variants, pair, 1, file.seed))
                .collect();
        }
        if variants != 2 {
            return balanced_block_orders(variants, pairs, file.seed);
        }
        let orders = balanced_pair_orders(pairs, file.seed);
        return orders
            .into_iter()
            .map(|o| if o == PairOrder::Ab { vec![0, 1] } else { vec![1, 0] })
            .collect();
    }
    let complete = |row: &Vec<u32>| {
        row.len() == variants && (0..variants).all(|a| row.iter().any(|b| *b as usize == a))
    };
    if file.design.order.len() != pairs || !file.design.order.iter().all(complete) {
        let message = format!(
            "must be {pairs} lists that contain every variant's number (from 0) once, or empty"
        );
        problems.add("design.order", message);
    }
    file.design.order.iter().map(|row| row.iter().map(|a| *a as usize).collect()).collect()
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;
    use fwit_quantities::units::Micros;
    use serde_json::json;

    use super::super::model::{
        min_pairs_for_period_order, min_pairs_for_significance, stickiness_experiment,
    };
    use super::*;

    fn sample_experiment_file() -> ExperimentFile {
        stickiness_experiment(&preset_plan("quick").unwrap())
    }

    fn invalid_fields(file: &ExperimentFile) -> Vec<String> {
        Experiment::from_file(file).unwrap_err().into_iter().map(|p| p.field).collect()
    }

    #[test]
    fn template_has_ten_pairs_of_8_s_in_random_or_balanced_order() {
        let random_order = Experiment::from_file(&sample_experiment_file()).unwrap();
        assert_eq!(
            random_order.order,
            (0..10).map(|i| random_order.variant_order(i, 1)).collect::<Vec<_>>()
        );
        assert!(
            (0..10)
                .any(|pair| random_order.variant_order(pair, 2)
                    != random_order.variant_order(pair, 1))
        );
        let mut file = sample_experiment_file();
        file.design.extendable = false;
        let experiment = Experiment::from_file(&file).unwrap();
        assert_eq!(experiment.variant_order(3, 2), experiment.variant_order(3, 1));
        assert_eq!(
            (experiment.pair_count(), experiment.period_duration()),
            (10, Micros(8_000_000))
        );
        assert_eq!(experiment.order.iter().filter(|o| **o == [0, 1]).count(), 5);
        assert_eq!(experiment.order.iter().filter(|o| **o == [1, 0]).count(), 5);
        let plans = [0, 1].map(|variant| experiment.period_plan(variant, 3).unwrap());
        assert_eq!(plans[0].seed, plans[1].seed);
        assert_ne!(plans[0].seed, experiment.period_plan(0, 4).unwrap().seed);
        assert!(plans[0].routing.stays_home() && !plans[1].routing.stays_home());
        assert_eq!(plans[0].load.warmup, Micros(2_000_000));
        assert_eq!(plans[0].load.duration, Micros(6_000_000));
        // The random order is saved in the file, and is the same when the file is read again.
        let again = Experiment::from_file(&experiment.file).unwrap();
        assert_eq!(again, experiment);
    }

    #[test]
    fn reports_all_problems_with_their_fields() {
        let mut file = sample_experiment_file();
        file.design.pairs = 1;
        file.design.stop_when_decided = Some("speed".into());
        file.design.period_s = 10.0;
        file.design.settle_s = 9.5;
        file.margins.p99 = 0.0;
        file.variants[1].name = "not sticky".into();
        file.variants[1].changes.insert("load.entities".into(), json!(0));
        file.variants[0].changes.insert("load.fly".into(), json!(1));
        file.design.order = vec![vec![0, 0]];
        let reported = invalid_fields(&file);
        for field in [
            "design.pairs",
            "design.stop_when_decided",
            "design.settle_s",
            "margins.p99",
            "arms.1.name",
            "arms.1.load.clients",
            "arms.0.changes",
            "design.order",
        ] {
            assert!(reported.iter().any(|f| f == field), "{field} in {reported:?}");
        }
        file.base.load.timeout_ms = -1.0;
        assert!(invalid_fields(&file).contains(&"base.load.timeout".to_string()));
    }

    #[test]
    fn orders_three_variants_by_a_latin_square() {
        let mut file = sample_experiment_file();
        file.variants.push(VariantSpec {
            name: "more".into(),
            changes: [("load.entities".to_string(), json!(30))].into(),
        });
        file.design.pairs = 6;
        file.design.extendable = false;
        let experiment = Experiment::from_file(&file).unwrap();
        for position in 0..3 {
            for variant in 0..3 {
                assert_eq!(
                    experiment.order.iter().filter(|row| row[position] == variant).count(),
                    2
                );
            }
        }
        assert_eq!(experiment.variants[2].plan.load.clients, 30);
        assert_eq!(
            (
                min_pairs_for_significance(2),
                min_pairs_for_significance(3),
                min_pairs_for_significance(8)
            ),
            (6, 9, 11)
        );
        assert_eq!(
            (min_pairs_for_period_order(2, false), min_pairs_for_period_order(2, true)),
            (6, 10)
        );
    }
}
