//! The kind of load that the start screen plans, and the runs that follow from it.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::sweep::{MAX_SWEEP_RUNS, SweepRun, plan_sweep, total_duration};
use fwit_engine::load::capacity::{
    CapacityOptions, DEFAULT_CAPACITY_LIMIT, DEFAULT_SEARCH_DURATION,
};
use fwit_plan::plan::settings::Setting;
use fwit_plan::plan::{
    DataFileEntry, Plan, PlanDraft, PlanField, SECTION_KEYS, SECTION_LOAD, SECTION_LOAD_MODEL,
    fields_in_section, preset_plan, validate_plan,
};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_quantities::units::{format_planned_duration, format_three_significant_digits};
use fwit_run_file::format::RunFile;
use fwit_run_file::membership::SweepMembership;
use fwit_view_model::page::plan_form::{
    DISABLE_STICKINESS_FIELD, automatic_plan_name, has_leader, select_protocol,
};
use fwit_view_model::run::browser::with_default_browser_load;
use serde::{Deserialize, Serialize};

use crate::sentence::{describe_size, describe_traffic};

pub const DURATION_FIELD: &str = "load.duration_s";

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
    pub compares_stickiness: bool,
    pub limit: String,
    pub max_rate: String,
}

impl Default for LoadDraft {
    fn default() -> LoadDraft {
        LoadDraft {
            kind: LoadKind::Steady,
            levels: String::new(),
            repeats: "3".into(),
            compares_stickiness: false,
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
        let load = PlannedLoad::repeating(runs)?;
        let mut plans = load.plans();
        let level_of = |plan: &Plan| {
            let draft = PlanDraft::from_plan(plan);
            draft.field_text(level_field(&draft)).unwrap_or_default()
        };
        let size_of = |plan: &Plan| level_of(plan).parse::<f64>().unwrap_or_default();
        plans.sort_by(|a, b| size_of(a).total_cmp(&size_of(b)));
        let mut levels = Vec::from_iter(plans.iter().map(|plan| level_of(plan)));
        levels.dedup();
        let repeats = sweep.runs.checked_div(sweep.combinations)?;
        let is_steady = levels.len() == 1 && repeats == 1;
        let stickiness = |run: &&RunFile| run.plan.disable_leader_stickiness;
        let draft = LoadDraft {
            kind: if is_steady { LoadKind::Steady } else { LoadKind::Sweep },
            levels: levels.join(", "),
            repeats: if is_steady { LoadDraft::default().repeats } else { repeats.to_string() },
            compares_stickiness: BTreeSet::from_iter(runs.iter().map(stickiness)).len() > 1,
            ..LoadDraft::default()
        };
        Some((Plan { name: common_name(&plans), ..(*plans.last()?).clone() }, draft))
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
        let level = draft.field_text(level_field(draft)).unwrap_or_default();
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

    /// Whether the load runs with and without stickiness.
    pub fn runs_both(&self, draft: &PlanDraft) -> bool {
        self.compares_stickiness && self.kind != LoadKind::Capacity && has_leader(draft)
    }

    /// `plan` is that of `draft`.
    pub fn plan_load(
        &self,
        draft: &PlanDraft,
        plan: Plan,
        order_seed: u64,
    ) -> Result<PlannedLoad, String> {
        let mut varied =
            Vec::from_iter(self.runs_both(draft).then(|| Setting::new("sticky", "false,true")));
        match self.kind {
            LoadKind::Capacity => plan_capacity_search(plan, &self.limit, &self.max_rate),
            LoadKind::Steady if varied.is_empty() => Ok(PlannedLoad::Run(plan)),
            LoadKind::Steady => {
                let mut runs = plan_sweep(&plan, None, &varied, 1, order_seed)?;
                runs.sort_by_key(|run| run.combination);
                Ok(PlannedLoad::Sweep(runs))
            }
            LoadKind::Sweep => {
                let repeats = self.repeats.trim().parse().ok().filter(|count| *count > 0);
                let repeats = repeats.ok_or("Repeats must be a whole number, 1 or more.")?;
                let name = if draft.is_open_model() { "rate" } else { "clients" };
                let text = self.level_text(draft);
                let levels = split_levels(draft, &text);
                if levels.len() > 1 {
                    varied.insert(0, Setting::new(name, &levels.join(",")));
                }
                plan_sweep(&plan, None, &varied, repeats, order_seed).map(PlannedLoad::Sweep)
            }
        }
    }

    /// Whether a field is on the first screen, and not under More settings.
    pub fn shows_first(&self, draft: &PlanDraft, field: &PlanField) -> bool {
        let is_size = [level_field(draft), DURATION_FIELD].contains(&&*field.path);
        field.path == DISABLE_STICKINESS_FIELD || (is_size && self.kind != LoadKind::Capacity)
    }
}

impl PlannedLoad {
    /// Several runs are repeated as a sweep. `None` if one is of another tool, or has an invalid plan.
    pub fn repeating(runs: &[&RunFile]) -> Option<PlannedLoad> {
        // The user may have renamed the run, and with it the test.
        let plan_of = |run: &RunFile| {
            Some(Plan {
                name: run.name.clone(),
                ..validate_plan(&run.plan).ok().filter(|_| run.source.is_none())?
            })
        };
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
                (describe_size(&first.plan, runs.len(), total_duration(runs)), &first.plan)
            }
            PlannedLoad::Capacity(plan, options) => {
                let rate = format_three_significant_digits(options.at_most.unwrap_or_default());
                let length = format_planned_duration(options.length);
                (format!("Up to {rate} requests/s, for at most {length}."), plan)
            }
        };
        format!("{size} {}", describe_traffic(&[plan]))
    }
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

/// How many of the settings under More settings differ from their defaults. The form and links
/// begin with different think times, and both count as defaults.
pub fn count_changed_settings(draft: &PlanDraft) -> usize {
    let Some(quick) = preset_plan("quick") else { return 0 };
    let defaults = [with_default_browser_load(quick.clone()), quick].map(|plan| {
        let mut default = PlanDraft::from_plan(&plan);
        default.custom.clone_from(&draft.custom);
        select_protocol(&mut default, &draft.protocol);
        default.name = automatic_plan_name(draft);
        default
    });
    let fields = [SECTION_LOAD, SECTION_LOAD_MODEL, SECTION_KEYS]
        .into_iter()
        .flat_map(|section| fields_in_section(section, draft.load_model()));
    let shown_first = [level_field(draft), DURATION_FIELD, DISABLE_STICKINESS_FIELD];
    let paths = fields.map(|field| &*field.path).filter(|path| !shown_first.contains(path));
    let is_changed = |path: &&str| {
        defaults.iter().all(|default| default.field_text(path) != draft.field_text(path))
    };
    let texts = [&draft.stages, &draft.thresholds, &draft.chaos, &draft.trusted_origins];
    paths.chain(["load.model"]).filter(is_changed).count()
        + texts.iter().filter(|text| !text.trim().is_empty()).count()
        + usize::from(draft.protocol != CUSTOM_PROTOCOL && draft.mix != defaults[0].mix)
}

/// The path of the field that sets the size of the load.
pub fn level_field(draft: &PlanDraft) -> &'static str {
    if draft.is_open_model() { "load.rate_per_s" } else { "load.entities" }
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
    use fwit_view_model::page::plan_form::automatic_plan_name;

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
            assert_eq!(draft.field_text(level_field(&draft)).unwrap(), highest);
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
    fn counts_the_changed_settings() {
        let mut draft = target_with("a:1").draft;
        draft.set_field_text("load.entities", "3");
        draft.name = automatic_plan_name(&draft);
        assert_eq!(count_changed_settings(&draft), 0);
        draft.set_field_text("cleanup", "true");
        draft.thresholds = "errors < 1%".into();
        assert_eq!(count_changed_settings(&draft), 2);
    }
}
