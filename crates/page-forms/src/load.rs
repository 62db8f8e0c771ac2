//! The kind of load that the start screen plans, and the runs that follow from it.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::grouping::ROUTING_DIMENSION;
use fwit_analysis::run::view::RunView;
use fwit_analysis::sweep::{MAX_SWEEP_RUNS, SweepRun, plan_round, repeat_round, total_duration};
use fwit_engine::load::capacity::{
    CapacityOptions, DEFAULT_CAPACITY_LIMIT, DEFAULT_SEARCH_DURATION,
};
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::settings::{Setting, change_plan};
use fwit_plan::plan::{
    DataFileEntry, LoadModel, Plan, PlanDraft, PlanField, Routing, validate_plan,
};
use fwit_quantities::units::{format_planned_duration, format_three_significant_digits};
use fwit_run_file::format::RunFile;
use fwit_run_file::membership::SweepMembership;
use fwit_view_model::run::browser::plans_of;
use fwit_view_model::run::read_routing::checking_stale_reads;
use fwit_view_model::run::routing::differ_in_routing;
use serde::{Deserialize, Serialize};

use crate::extra_addresses::extend_generated_addresses;
use crate::routings::ComparedRoutings;
use crate::sentence::{describe_size, describe_traffic};

pub const DURATION_FIELD: &str = "load.duration";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoadKind {
    Steady,
    Sweep,
    Capacity,
}

/// The settings that a plan does not have, as typed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadDraft {
    pub kind: LoadKind,
    /// The clients or rates of a sweep. The plan's draft has the highest, so that it gets enough
    /// connections for all. The list lapses when a preset or a file replaces that value.
    levels: String,
    pub repeats: String,
    #[serde(default)]
    pub routings: ComparedRoutings,
    pub limit: String,
    pub max_rate: String,
}

impl Default for LoadDraft {
    fn default() -> LoadDraft {
        LoadDraft {
            kind: LoadKind::Steady,
            levels: String::new(),
            repeats: "3".into(),
            routings: ComparedRoutings::default(),
            limit: DEFAULT_CAPACITY_LIMIT.into(),
            max_rate: String::new(),
        }
    }
}

#[derive(Clone, Debug)]
pub enum PlannedLoad {
    Run(Plan),
    Sweep(Vec<SweepRun>),
    Capacity(Plan, CapacityOptions),
}

impl LoadDraft {
    /// The plan and the load with which the form repeats these runs. `None` unless they are a sweep.
    pub fn for_sweep(runs: &[&RunFile]) -> Option<(Plan, LoadDraft)> {
        let sweep = runs.first()?.sweep.as_ref()?;
        let mut by_variant = runs.to_vec();
        by_variant.sort_by_key(|run| run.sweep.as_ref().map(|sweep| sweep.combination));
        let load = PlannedLoad::repeating(&by_variant)?;
        let mut plans = load.plans();
        let level_of = |plan: &Plan| level_text(&PlanDraft::from_plan(plan));
        let size_of = |plan: &Plan| level_of(plan).parse::<f64>().unwrap_or_default();
        plans.sort_by(|a, b| size_of(a).total_cmp(&size_of(b)));
        let mut levels = Vec::from_iter(plans.iter().map(|plan| level_of(plan)));
        levels.dedup();
        let repeats = sweep.runs.checked_div(sweep.combinations)?;
        let is_steady = levels.len() == 1 && repeats == 1;
        // The form's plan is the highest one whose reads no routing has replaced.
        let own =
            plans.iter().rposition(|plan| !plan.routing.names_reads()).unwrap_or(plans.len() - 1);
        let draft = LoadDraft {
            routings: ComparedRoutings::new(by_variant.iter().map(|run| run.plan.routing())),
            kind: if is_steady { LoadKind::Steady } else { LoadKind::Sweep },
            levels: levels.join(", "),
            repeats: if is_steady { LoadDraft::default().repeats } else { repeats.to_string() },
            ..LoadDraft::default()
        };
        Some((Plan { name: common_name(&plans), ..plans[own].clone() }, draft))
    }

    /// The plan and the load of a sweep that tries their routings at a quarter of the runs' load, at
    /// that load, and at four times as much. `None` unless they compare routings at one constant load.
    pub fn for_other_loads(runs: &[&RunView]) -> Option<(Plan, LoadDraft)> {
        // With their warm-ups, 18 runs of three routings take under three minutes, which leaves two for their checks.
        const REPEATS: &str = "2";
        const TIMES: [(&str, &str); 2] = [("duration", "7s"), ("warmup", "2s")];
        let plans = plans_of(runs).filter(|_| differ_in_routing(runs))?;
        let level = constant_level(plans.first()?)?;
        if plans.iter().any(|plan| constant_level(plan) != Some(level) || !plan.chaos.is_empty()) {
            return None;
        }

        let plan = plans.iter().rfind(|plan| !plan.routing.names_reads()).or(plans.first())?;
        let mut levels = vec![(level / 4.0).ceil().min(level), level, 4.0 * level];
        levels.dedup();
        let name =
            if matches!(plan.load.model, LoadModel::Open { .. }) { "rate" } else { "clients" };
        let highest = (4.0 * level).to_string();
        let settings = [(name, &*highest)].into_iter().chain(TIMES);
        let settings = Vec::from_iter(settings.map(|(name, value)| Setting::new(name, value)));
        let mut plan = change_plan(plan, &settings).ok()?;
        extend_generated_addresses(&mut plan);

        let draft = LoadDraft {
            kind: LoadKind::Sweep,
            levels: Vec::from_iter(levels.iter().map(f64::to_string)).join(", "),
            repeats: REPEATS.into(),
            routings: ComparedRoutings::new(plans.iter().map(|plan| plan.routing.clone())),
            ..LoadDraft::default()
        };
        Some((checking_stale_reads(plan), draft))
    }

    /// A new sweep has three levels up to the present one.
    pub fn select_kind(&mut self, kind: LoadKind, draft: &PlanDraft) {
        self.kind = kind;
        let level = self.level_text(draft);
        if let (LoadKind::Sweep, Ok(highest)) = (kind, level.trim().parse::<f64>()) {
            let mut levels =
                Vec::from([16.0, 4.0].map(|part| (highest / part).ceil().min(highest)));
            levels.push(highest);
            levels.dedup();
            self.levels = Vec::from_iter(levels.iter().map(f64::to_string)).join(", ");
        }
    }

    pub fn level_text(&self, draft: &PlanDraft) -> String {
        let level = draft.field_text(level_field(draft));
        let has_list = self.kind == LoadKind::Sweep && highest_level(draft, &self.levels) == level;
        if has_list { self.levels.clone() } else { level }
    }

    /// A list makes the load a sweep.
    pub fn enter_level(&mut self, draft: &mut PlanDraft, text: &str) {
        if split_levels(draft, text).len() > 1 {
            self.kind = LoadKind::Sweep;
        }
        self.levels = text.into();
        let level = if self.kind == LoadKind::Sweep { highest_level(draft, text) } else { text };
        draft.set_field_text(level_field(draft), level);
    }

    /// Those that run: at least one, and only one in a capacity search.
    pub fn list_routings(&self, draft: &PlanDraft) -> Vec<Routing> {
        match self.kind {
            LoadKind::Capacity => ComparedRoutings::default().list(draft),
            _ => self.routings.list(draft),
        }
    }

    /// `plan` is that of `draft`.
    pub fn plan_load(
        &self,
        draft: &PlanDraft,
        plan: Plan,
        order_seed: u64,
    ) -> Result<PlannedLoad, String> {
        let is_compared = self.list_routings(draft).len() > 1;
        match self.kind {
            LoadKind::Capacity => plan_capacity_search(plan, &self.limit, &self.max_rate),
            LoadKind::Steady if !is_compared => Ok(PlannedLoad::Run(plan)),
            LoadKind::Steady => self.plan_variants(draft, &plan, &[]).map(PlannedLoad::Sweep),
            LoadKind::Sweep => {
                let repeats = self.repeats.trim().parse().ok().filter(|count| *count > 0);
                let repeats = repeats.ok_or("Repeats must be a whole number, 1 or more.")?;
                let name = if draft.is_open_model() { "rate" } else { "clients" };
                let text = self.level_text(draft);
                let levels = split_levels(draft, &text);
                let levels = (levels.len() > 1).then(|| Setting::new(name, &levels.join(",")));
                let round = self.plan_variants(draft, &plan, levels.as_slice())?;
                repeat_round(round, repeats, order_seed).map(PlannedLoad::Sweep)
            }
        }
    }

    /// One run of each variant at each of the `levels`.
    fn plan_variants(
        &self,
        draft: &PlanDraft,
        plan: &Plan,
        levels: &[Setting],
    ) -> Result<Vec<SweepRun>, String> {
        let routings = self.list_routings(draft);
        let mut round = plan_round(plan, None, levels)?;
        if routings.len() > 1 {
            let variant = |run: &SweepRun, routing: &Routing| {
                let plan = run.plan.clone().with_routing(routing.clone());
                // Only the draft's own routing has been checked against its nodes.
                validate_plan(&to_plan_file(&plan)).map_err(|problems| problems[0].to_string())?;
                let setting = Setting::new(ROUTING_DIMENSION, &plan.routing_label());
                Ok(SweepRun {
                    plan,
                    settings: [&run.settings[..], &[setting]].concat(),
                    combination: 0,
                })
            };
            let variants = round.iter().flat_map(|run| routings.iter().map(|it| variant(run, it)));
            round = variants.collect::<Result<_, String>>()?;
        }
        round.iter_mut().enumerate().for_each(|(index, run)| run.combination = index);
        Ok(round)
    }

    /// Whether a field is on the first screen, and not under More settings.
    pub fn shows_first(&self, draft: &PlanDraft, field: &PlanField) -> bool {
        let is_size = [level_field(draft), DURATION_FIELD].contains(&&*field.path);
        is_size && self.shows_size()
    }

    /// Whether the first screen has the level and the duration, or the stages in their place.
    pub fn shows_size(&self) -> bool {
        self.kind != LoadKind::Capacity
    }
}

impl PlannedLoad {
    /// Several runs are repeated as a sweep. `None` if one is of another tool, or has an invalid plan.
    pub fn repeating(runs: &[&RunFile]) -> Option<PlannedLoad> {
        // The user may have renamed the run, and with it the test.
        let plan_of = |run: &RunFile| Some(Plan { name: run.name.clone(), ..run.to_plan()? });
        let [run] = runs else {
            let planned = with_missing_repeats(runs).into_iter().enumerate().map(|(index, run)| {
                let combination = run.sweep.as_ref().map_or(index, |sweep| sweep.combination);
                Some(SweepRun { plan: plan_of(run)?, settings: Vec::new(), combination })
            });
            return planned.collect::<Option<_>>().map(PlannedLoad::Sweep);
        };
        let plan = plan_of(run)?;
        Some(
            match run
                .capacity
                .as_ref()
                .map(|found| CapacityOptions::for_repeating_search(found, &plan))
            {
                Some(search) => PlannedLoad::Capacity(plan, search),
                None => PlannedLoad::Run(plan),
            },
        )
    }

    /// With the data files that the user has chosen since.
    #[must_use]
    pub fn with_data(mut self, data: &BTreeMap<String, DataFileEntry>) -> PlannedLoad {
        match &mut self {
            PlannedLoad::Run(plan) | PlannedLoad::Capacity(plan, _) => plan.data.clone_from(data),
            PlannedLoad::Sweep(runs) => {
                runs.iter_mut().for_each(|run| run.plan.data.clone_from(data));
            }
        }
        self
    }

    pub fn plans(&self) -> Vec<&Plan> {
        match self {
            PlannedLoad::Run(plan) | PlannedLoad::Capacity(plan, _) => vec![plan],
            PlannedLoad::Sweep(runs) => runs.iter().map(|run| &run.plan).collect(),
        }
    }

    pub fn describe(&self) -> String {
        let (size, plan) = match self {
            PlannedLoad::Run(plan) => (describe_size(plan, 1, plan.load.total_duration()), plan),
            PlannedLoad::Sweep(runs) => {
                let Some(first) = runs.first() else { return String::new() };
                let size = describe_size(&first.plan, runs.len(), total_duration(runs));
                (size + &describe_highest_level(runs).unwrap_or_default(), &first.plan)
            }
            PlannedLoad::Capacity(plan, options) => {
                let rate = format_three_significant_digits(options.at_most.unwrap_or_default());
                let length = format_planned_duration(options.length);
                let has_flows = plan.flows_of(&plan.shared_population()).next().is_some();
                let unit = if has_flows { "passes" } else { "requests" };
                (format!("Up to {rate} {unit}/s, for at most {length}."), plan)
            }
        };
        format!("{size} {}", describe_traffic(&[plan]))
    }
}

/// The clients, or the requests per second. `None` for stages, and for a number of requests or passes.
fn constant_level(plan: &Plan) -> Option<f64> {
    let level = match plan.load.model {
        LoadModel::Closed { .. } => f64::from(plan.load.clients),
        LoadModel::Open { rate_per_s, .. } => rate_per_s,
    };
    (plan.load.stages.is_empty() && plan.load.limit.is_none()).then_some(level)
}

/// A sentence with a leading space. `None` if all runs have the same load.
fn describe_highest_level(runs: &[SweepRun]) -> Option<String> {
    let mut combinations = Vec::from_iter(runs);
    combinations.sort_by_key(|run| run.combination);
    combinations.dedup_by_key(|run| run.combination);
    let levels: Vec<f64> =
        combinations.iter().map(|run| constant_level(&run.plan)).collect::<Option<_>>()?;
    let highest = levels.iter().copied().reduce(f64::max)?;
    let is_open = matches!(runs.first()?.plan.load.model, LoadModel::Open { .. });
    let unit = if is_open { "requests/s" } else { "clients" };
    levels.iter().any(|level| *level < highest).then(|| format!(" Up to {highest} {unit}."))
}

/// `None` unless the runs are of one sweep, and have each of its settings.
fn sweep_with_all_settings<'a>(runs: &[&'a RunFile]) -> Option<&'a SweepMembership> {
    let all: Vec<_> = runs.iter().map(|run| run.sweep.as_ref()).collect::<Option<_>>()?;
    let first = *all.first()?;
    let combinations = BTreeSet::from_iter(all.iter().map(|sweep| sweep.combination));
    let is_one = all.iter().all(|sweep| sweep.id == first.id);
    (is_one && combinations.len() == first.combinations && first.runs <= MAX_SWEEP_RUNS)
        .then_some(first)
}

/// A stopped sweep gets the repeats that it had planned.
fn with_missing_repeats<'a>(runs: &[&'a RunFile]) -> Vec<&'a RunFile> {
    let mut all = runs.to_vec();
    let Some(sweep) = sweep_with_all_settings(runs) else { return all };
    let combination = |run: &RunFile| run.sweep.as_ref().map(|sweep| sweep.combination);
    for round in 1..=sweep.runs / sweep.combinations {
        for run in runs {
            if all.iter().filter(|other| combination(other) == combination(run)).count() < round {
                all.push(run);
            }
        }
    }
    all
}

/// The parts that the names of all plans have, without the settings that tell them apart.
pub fn common_name(plans: &[&Plan]) -> String {
    let Some(first) = plans.first() else { return String::new() };
    let is_common =
        |part: &&str| plans.iter().all(|plan| plan.name.split(", ").any(|it| it == *part));
    let name = Vec::from_iter(first.name.split(", ").filter(is_common)).join(", ");
    if name.is_empty() || first.has_automatic_name() { first.name.clone() } else { name }
}

/// Without `max_rate`, the highest rate follows from the plan.
pub fn plan_capacity_search(
    plan: Plan,
    limit: &str,
    max_rate: &str,
) -> Result<PlannedLoad, String> {
    let at_most = match max_rate.replace([',', ' '], "").as_str() {
        "" => None,
        text => Some(text.parse().map_err(|_| "The highest rate is a number, such as 2000.")?),
    };
    let options = CapacityOptions { limit: limit.into(), at_most, length: DEFAULT_SEARCH_DURATION };
    let (plan, search) = options.prepare_search(plan)?;
    Ok(PlannedLoad::Capacity(plan, CapacityOptions { at_most: Some(search.max_rate()), ..options }))
}

/// The path of the field that sets the size of the load.
pub fn level_field(draft: &PlanDraft) -> &'static str {
    if draft.is_open_model() { "load.rate" } else { "load.clients" }
}

fn level_text(draft: &PlanDraft) -> String {
    draft.field_text(level_field(draft))
}

/// The rate `2,5` and the number `1,000` are single values.
fn split_levels<'a>(draft: &PlanDraft, text: &'a str) -> Vec<&'a str> {
    let is_decimal =
        draft.is_open_model() && text.matches(',').count() == 1 && !text.contains(", ");
    if is_decimal || text.contains(",00") {
        return vec![text];
    }
    text.split(',').map(str::trim).filter(|value| !value.is_empty()).collect()
}

/// The whole text unless it is a list of numbers.
fn highest_level<'a>(draft: &PlanDraft, text: &'a str) -> &'a str {
    let parse = |value: &'a str| Some((value.parse::<f64>().ok()?, value));
    let levels: Option<Vec<_>> = split_levels(draft, text).into_iter().map(parse).collect();
    let highest = levels.unwrap_or_default().into_iter().max_by(|a, b| a.0.total_cmp(&b.0));
    highest.map_or(text, |(_, value)| value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::tests::target_with;
    use fwit_run_file::format::NodeRecord;
    use fwit_view_model::page::simulated_example::ExampleSettings;

    #[test]
    fn only_a_list_of_levels_makes_a_sweep() {
        for (model, text, highest, kind) in [
            ("closed", "2, 32,8,", "32", LoadKind::Sweep),
            ("closed", "2,", "2,", LoadKind::Steady),
            ("closed", "1,000", "1,000", LoadKind::Steady),
            ("closed", "2, x", "2, x", LoadKind::Sweep),
            ("open", "2,5", "2,5", LoadKind::Steady),
            ("open", "0.5, 2", "2", LoadKind::Sweep),
        ] {
            let mut load = LoadDraft::default();
            let mut draft = target_with("a:1").draft;
            draft.set_field_text("load.model", model);
            load.enter_level(&mut draft, text);
            assert_eq!(draft.field_text(level_field(&draft)), highest);
            assert_eq!((load.kind, load.level_text(&draft)), (kind, text.into()));
        }
    }

    #[test]
    fn a_stopped_sweep_is_repeated_and_edited_as_it_was_planned() {
        let mut draft = target_with("a:1").draft;
        draft.set_field_text("name", "Staging");
        let mut load = LoadDraft::default();
        load.enter_level(&mut draft, "5, 10");
        let Ok(PlannedLoad::Sweep(planned)) = load.plan_load(&draft, draft.to_plan().unwrap(), 1)
        else {
            panic!()
        };
        let finished = [0, 1, 2].map(|index| RunFile {
            name: planned[index].plan.name.clone(),
            plan: fwit_plan::plan::serialization::to_result_plan_file(&planned[index].plan),
            sweep: Some(fwit_analysis::sweep::sweep_membership("s", &planned, index)),
            ..fwit_analysis::run::sample::sample_run_view("a", 1.0).file
        });
        let runs = finished.each_ref();
        let again = PlannedLoad::repeating(&runs).unwrap();
        let count =
            |clients| again.plans().iter().filter(|plan| plan.load.clients == clients).count();
        assert_eq!([count(5), count(10)], [3, 3]);
        let (plan, edited) = LoadDraft::for_sweep(&runs).unwrap();
        assert_eq!((plan.name.as_str(), plan.load.clients, edited), ("Staging", 10, load));
    }

    #[test]
    fn routings_are_tried_at_other_loads_within_five_minutes_and_can_be_edited() {
        let [not_sticky, sticky] = ExampleSettings::default().plans().unwrap();
        let run_of = |plan: &Plan| {
            let mut run = fwit_analysis::run::sample::sample_run_view(&plan.name, 1.0);
            run.file.plan = fwit_plan::plan::serialization::to_result_plan_file(plan);
            run.file.nodes = vec![NodeRecord { leads: Some(true), ..NodeRecord::default() }];
            run
        };
        let followers = Routing::from_reads(fwit_plan::plan::Target::Followers);
        let runs = [&not_sticky, &sticky, &sticky.clone().with_routing(followers)].map(run_of);
        assert!(LoadDraft::for_other_loads(&[&runs[1], &runs[1]]).is_none());
        let (plan, load) = LoadDraft::for_other_loads(&runs.each_ref()).unwrap();
        let planned = load.plan_load(&PlanDraft::from_plan(&plan), plan, 1).unwrap();
        assert_eq!(
            planned.describe(),
            "18 runs, 2 min 42 s of load. Up to 48 clients. Simulated: nothing is sent."
        );

        let PlannedLoad::Sweep(planned) = planned else { panic!() };
        let variant = |SweepRun { plan, .. }: &SweepRun| {
            assert!(plan.switches.verify);
            (plan.load.clients, plan.routing_label())
        };
        let routings = ["not sticky", "sticky", "reads from followers"];
        let expected = [3, 12, 48]
            .into_iter()
            .flat_map(|level| routings.map(|label| (level, label.to_owned())));
        assert_eq!(BTreeSet::from_iter(planned.iter().map(variant)), expected.collect());

        let finished = Vec::from_iter(planned.iter().enumerate().map(|(index, run)| RunFile {
            sweep: Some(fwit_analysis::sweep::sweep_membership("s", &planned, index)),
            ..run_of(&run.plan).file
        }));
        let (plan, edited) = LoadDraft::for_sweep(&Vec::from_iter(&finished)).unwrap();
        assert_eq!((plan.load.clients, plan.routing, edited), (48, sticky.routing, load));
    }
}
