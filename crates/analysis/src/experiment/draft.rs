//! The contents of the experiment set-up form. Fields are kept as text and validated together, so
//! that all invalid fields can be marked at once.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

use super::changes;
use super::format::{ExperimentDesign, ExperimentFile, MetricMargins, VariantSpec};
use super::model::{Experiment, default_experiment_file, template_design};
use super::variant_fields::generate_variant_names;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::{
    LoadModel, NODES_FIELD, Plan, PlanDraft, ValidationProblem, find_plan_field, validate_plan,
};
use fwit_quantities::units::parse_decimal;

/// The form's fields as typed. Field paths of problems are those of the experiment file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExperimentDraft {
    pub name: String,
    #[serde(rename = "arms")]
    pub variants: Vec<VariantDraft>,
    /// Fields that were selected for the table of the variants: paths in the plan file.
    pub picked: Vec<String>,
    pub pairs: String,
    pub period_s: String,
    pub settle_s: String,
    /// Random order: pairs may be added later.
    pub extendable: bool,
    /// The experiment ends when this primary metric is decided; empty for none.
    pub stop_when_decided: String,
    /// Percent: throughput, p50, p90, p99.
    pub margins: [String; 4],
}

/// One variant in the form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VariantDraft {
    /// If empty, the name is generated from the variant's differences.
    pub name: String,
    /// One change per line: `load.entities = 50`.
    pub changes: String,
}

/// Paths of the margins, in the order of [`ExperimentDraft::margins`].
const MARGIN_NAMES: [&str; 4] = ["throughput", "p50", "p90", "p99"];

/// A predefined experiment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExperimentTemplate {
    /// With leader stickiness and without.
    Sticky,
    /// The plan's number of clients, and twice as many.
    Clients,
    /// With the plan's think time, and without.
    Think,
    /// The plan's cluster and another one.
    Clusters,
    /// The same plan twice: how much do results vary without a difference?
    Same,
}

impl ExperimentTemplate {
    pub const ALL: [ExperimentTemplate; 5] = [
        ExperimentTemplate::Sticky,
        ExperimentTemplate::Clients,
        ExperimentTemplate::Think,
        ExperimentTemplate::Clusters,
        ExperimentTemplate::Same,
    ];

    /// The question that the template investigates.
    pub fn label(self) -> &'static str {
        match self {
            ExperimentTemplate::Sticky => "Sticky or not?",
            ExperimentTemplate::Clients => "Twice the clients?",
            ExperimentTemplate::Think => "Think time or none?",
            ExperimentTemplate::Clusters => "Two clusters?",
            ExperimentTemplate::Same => "The same twice (A-A)",
        }
    }

    /// Whether the form contains this template, applied to the plan.
    pub fn is_used_by_draft(self, draft: &ExperimentDraft, plan: &Plan) -> bool {
        // The user types the clusters' addresses.
        let clusters = draft.picked.iter().any(|path| *path == NODES_FIELD.path);
        if clusters || self == ExperimentTemplate::Clusters {
            return clusters && self == ExperimentTemplate::Clusters;
        }
        let variants = ExperimentDraft::from_template(self, plan).variants;
        variants
            .iter()
            .map(|variant| &variant.changes)
            .eq(draft.variants.iter().map(|variant| &variant.changes))
    }

    /// Whether the template makes sense for a plan. For example, the open model has no think time.
    pub fn is_applicable_to(self, base: &PlanDraft) -> bool {
        match self {
            ExperimentTemplate::Think => !base.is_open_model(),
            ExperimentTemplate::Clusters => !base.is_simulated(),
            _ => true,
        }
    }

    fn build_variants(self, plan: &Plan) -> Vec<VariantSpec> {
        let variant = |name: String, path: &str, value: Value| VariantSpec {
            name,
            changes: BTreeMap::from_iter([(path.to_string(), value)]),
        };
        let clients = plan.load.clients;
        let with_clients = |n: u32| variant(format!("{n} clients"), "load.entities", n.into());
        let think = match plan.load.model {
            LoadModel::Closed { think, .. } => think.as_millis(),
            LoadModel::Open { .. } => 0.0,
        };
        match self {
            ExperimentTemplate::Sticky => super::stickiness_experiment(plan).variants,
            ExperimentTemplate::Clients => {
                vec![with_clients(clients), with_clients(clients.saturating_mul(2))]
            }
            ExperimentTemplate::Think => {
                let mut none = variant("no think time".into(), "load.think_ms", 0.0.into());
                none.changes.insert("load.think_jitter_ms".into(), 0.0.into());
                vec![variant(format!("{think} ms think time"), "load.think_ms", think.into()), none]
            }
            ExperimentTemplate::Same | ExperimentTemplate::Clusters => ["first", "second"]
                .map(|name| VariantSpec { name: name.into(), changes: BTreeMap::new() })
                .into(),
        }
    }
}

impl ExperimentDraft {
    /// The form for a template applied to a plan.
    pub fn from_template(template: ExperimentTemplate, plan: &Plan) -> ExperimentDraft {
        let mut file =
            default_experiment_file(plan, template.label(), template.build_variants(plan));
        file.design = template_design();
        let mut draft = Self::from_file(&file);
        if template == ExperimentTemplate::Clusters {
            // Omits the extra addresses, which only the plan's own cluster has, so that both
            // clusters get the same number of connections.
            let nodes =
                PlanDraft::from_plan(plan).field_text(&NODES_FIELD.path).unwrap_or_default();
            (0..2).for_each(|variant| draft.set_cell(variant, &NODES_FIELD.path, &nodes));
        }
        draft
    }

    /// The form for an experiment from a file.
    pub fn from_file(file: &ExperimentFile) -> ExperimentDraft {
        let m = &file.margins;
        let lines = |variant: &VariantSpec| {
            let lines =
                variant.changes.iter().map(|(path, value)| changes::format_change(path, value));
            lines.collect::<Vec<_>>().join("\n")
        };
        let variants = file.variants.iter();
        let mut draft = ExperimentDraft {
            name: file.name.clone(),
            variants: variants
                .map(|a| VariantDraft { name: a.name.clone(), changes: lines(a) })
                .collect(),
            picked: Vec::new(),
            pairs: file.design.pairs.to_string(),
            period_s: file.design.period_s.to_string(),
            settle_s: file.design.settle_s.to_string(),
            extendable: file.design.extendable,
            stop_when_decided: file.design.stop_when_decided.clone().unwrap_or_default(),
            margins: [m.throughput, m.p50, m.p90, m.p99]
                .map(|v| ((v * 1e6).round() / 1e4).to_string()),
        };
        // Clear generated names, so that they are generated again when the changes are edited.
        if let Ok(base) = validate_plan(&file.base) {
            let names = draft.default_variant_names(&PlanDraft::from_plan(&base));
            for (variant, name) in draft.variants.iter_mut().zip(names) {
                if variant.name == name {
                    variant.name.clear();
                }
            }
        }
        draft
    }

    /// Names for the variants, generated from their differences.
    pub fn default_variant_names(&self, base: &PlanDraft) -> Vec<String> {
        let changes: Vec<&str> =
            self.variants.iter().map(|variant| variant.changes.as_str()).collect();
        generate_variant_names(base, &changes)
    }

    /// The experiment that the form describes, with this base plan.
    ///
    /// # Errors
    /// All problems: first invalid numbers and changes, then those of the experiment.
    pub fn to_experiment(&self, plan: &Plan) -> Result<Experiment, Vec<ValidationProblem>> {
        let mut problems = Vec::new();
        let mut number = |field: String, text: &str, fallback: f64| {
            let value = parse_decimal(&text.replace(',', "."));
            value.unwrap_or_else(|| {
                problems.push(ValidationProblem::new(
                    field,
                    format!("“{}” is not a number", text.trim()),
                ));
                fallback
            })
        };
        let default = ExperimentDesign::default();
        let pairs = number("design.pairs".into(), &self.pairs, 10.0);
        let design = ExperimentDesign {
            pairs: if pairs.fract() == 0.0 && (0.0..1e6).contains(&pairs) {
                pairs as u32
            } else {
                0
            },
            period_s: number("design.period_s".into(), &self.period_s, default.period_s),
            settle_s: number("design.settle_s".into(), &self.settle_s, default.settle_s),
            order: Vec::new(),
            extendable: self.extendable,
            stop_when_decided: Some(self.stop_when_decided.clone()).filter(|m| !m.is_empty()),
        };
        let mut margin = |i: usize| {
            let text = self.margins.get(i).map_or("", String::as_str);
            number(
                format!("margins.{}", MARGIN_NAMES.get(i).copied().unwrap_or_default()),
                text,
                5.0,
            ) / 100.0
        };
        let margins =
            MetricMargins { throughput: margin(0), p50: margin(1), p90: margin(2), p99: margin(3) };
        let mut variants = Vec::with_capacity(self.variants.len());
        let names = self.default_variant_names(&PlanDraft::from_plan(plan));
        for (i, (variant, name)) in self.variants.iter().zip(names).enumerate() {
            let (changes, invalid_lines) = parse_changes(&variant.changes);
            let with_variant_path = |p: ValidationProblem| {
                ValidationProblem::new(format!("arms.{i}.{}", p.field), p.message)
            };
            problems.extend(invalid_lines.into_iter().map(with_variant_path));
            let name = if variant.name.trim().is_empty() { name } else { variant.name.clone() };
            variants.push(VariantSpec { name, changes });
        }
        let mut file = default_experiment_file(plan, &self.name, variants);
        file.base = to_plan_file(plan);
        (file.design, file.margins) = (design, margins);
        match Experiment::from_file(&file) {
            Ok(experiment) if problems.is_empty() => Ok(experiment),
            Ok(_) => Err(problems),
            Err(more) => {
                let unparsed_fields: Vec<String> =
                    problems.iter().map(|p| p.field.clone()).collect();
                problems.extend(more.into_iter().filter(|p| !unparsed_fields.contains(&p.field)));
                Err(problems)
            }
        }
    }
}

/// A variant's changes by path, and problems for lines that are not changes.
fn parse_changes(text: &str) -> (BTreeMap<String, Value>, Vec<ValidationProblem>) {
    let (mut parsed, mut problems) = (BTreeMap::new(), Vec::new());
    for line in changes::non_empty_lines(text) {
        let Some((path, value)) = changes::parse_change(line) else {
            let message = format!(
                "“{line}” is not a change: write a field's path, “=” and its value, such as \
                 load.entities = 50"
            );
            problems.push(ValidationProblem::new("changes", message));
            continue;
        };
        // `null` omits a field, as in a file.
        let value = match find_plan_field(path).filter(|_| value != "null") {
            Some(field) => field.parse_value(&changes::unquote_value(value)),
            None => Ok(changes::parse_json_or_string(value)),
        };
        match value {
            Ok(value) => {
                parsed.insert(path.to_string(), value);
            }
            Err(message) => problems.push(ValidationProblem::new(path, message)),
        }
    }
    (parsed, problems)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::plan::preset_plan;

    fn invalid_fields(draft: &ExperimentDraft) -> Vec<String> {
        let plan = preset_plan("quick").unwrap();
        draft.to_experiment(&plan).unwrap_err().into_iter().map(|p| p.field).collect()
    }

    #[test]
    fn every_template_can_be_started() {
        let plan = preset_plan("quick").unwrap();
        for template in ExperimentTemplate::ALL {
            let draft = ExperimentDraft::from_template(template, &plan);
            let experiment = draft.to_experiment(&plan).unwrap();
            assert_eq!((experiment.variants.len(), experiment.pair_count()), (2, 10));
            if template != ExperimentTemplate::Clusters {
                assert_eq!(ExperimentDraft::from_file(&experiment.file), draft);
            }
            assert!(draft.variants.iter().all(|variant| variant.name.is_empty()), "{draft:?}");
            let differ = experiment.variants[0].plan != experiment.variants[1].plan;
            let alike = matches!(template, ExperimentTemplate::Same | ExperimentTemplate::Clusters);
            assert_eq!(differ, !alike, "{template:?}");
        }
    }

    #[test]
    fn every_template_applicable_to_an_open_plan_is_valid() {
        let mut plan = preset_plan("quick").unwrap();
        plan.load.model = LoadModel::Open {
            rate_per_s: 50.0,
            arrivals: fwit_plan::plan::ArrivalDistribution::Poisson,
        };
        let base = PlanDraft::from_plan(&plan);
        for template in ExperimentTemplate::ALL {
            let is_valid =
                ExperimentDraft::from_template(template, &plan).to_experiment(&plan).is_ok();
            assert_eq!(template.is_applicable_to(&base), is_valid, "{template:?}");
        }
    }

    #[test]
    fn cluster_variant_is_given_as_a_list_of_addresses() {
        let plan = preset_plan("quick").unwrap();
        let mut draft = ExperimentDraft::from_template(ExperimentTemplate::Clusters, &plan);
        draft.set_cell(1, "cluster.nodes", "10.0.0.1:80, 10.0.0.2:80");
        assert!(
            ExperimentTemplate::Clusters.is_used_by_draft(&draft, &plan)
                && !ExperimentTemplate::Same.is_used_by_draft(&draft, &plan)
        );
        let experiment = draft.to_experiment(&plan).unwrap();
        let [first, other] = experiment.variants.as_slice() else { panic!() };
        assert_eq!((first.name.as_str(), other.name.as_str()), ("127.0.0.1:7101", "10.0.0.1:80"));
        assert_eq!(other.plan.cluster.nodes.len(), 2);
        // The form of a saved file gives the same experiment.
        let again = ExperimentDraft::from_file(&experiment.file).to_experiment(&plan).unwrap();
        assert_eq!(again.variants, experiment.variants);
    }

    #[test]
    fn text_changes_can_switch_a_variant_to_the_open_model() {
        let plan = preset_plan("quick").unwrap();
        let mut draft = ExperimentDraft::from_template(ExperimentTemplate::Same, &plan);
        draft.variants[1].changes =
            "load.model = open\nload.rate_per_s = 2,5\nload.think_ms = null\n\
            load.think_jitter_ms = null\nload.arrivals = constant"
                .into();
        let experiment = draft.to_experiment(&plan).unwrap();
        assert_eq!(
            experiment.variants[1].plan.load.model,
            LoadModel::Open {
                rate_per_s: 2.5,
                arrivals: fwit_plan::plan::ArrivalDistribution::Constant
            }
        );
    }

    #[test]
    fn reports_all_invalid_form_fields_at_once() {
        let mut draft = ExperimentDraft::from_template(
            ExperimentTemplate::Sticky,
            &preset_plan("quick").unwrap(),
        );
        draft.pairs = "many".into();
        draft.margins[1] = "x".into();
        draft.period_s = "1".into();
        draft.variants[0].changes = "load.entities\nload.think_ms = 5".into();
        draft.variants[1].changes = "load.model = fast".into();
        let reported = invalid_fields(&draft);
        for field in [
            "design.pairs",
            "margins.p50",
            "design.period_s",
            "arms.0.changes",
            "arms.1.load.model",
        ] {
            assert!(reported.iter().any(|f| f == field), "{field} in {reported:?}");
        }
        assert_eq!(reported.iter().filter(|f| *f == "design.pairs").count(), 1);
        draft.variants[1].changes =
            "load.entities = many\nload.timeout_ms = 0\nload.fly = 1".into();
        let reported = invalid_fields(&draft);
        for field in ["arms.1.load.entities", "arms.1.changes"] {
            assert!(reported.iter().any(|f| f == field), "{field} in {reported:?}");
        }
        draft = ExperimentDraft::from_template(
            ExperimentTemplate::Sticky,
            &preset_plan("quick").unwrap(),
        );
        draft.pairs = "7.5".into();
        assert_eq!(invalid_fields(&draft), ["design.pairs"]);
    }
}
