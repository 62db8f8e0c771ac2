//! The lists of values in the plan form, which turn a run into a sweep.

use fwit_analysis::sweep::{Setting, SweepRun, plan_sweep, total_duration};
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;
use serde::{Deserialize, Serialize};

use super::plan_form::has_leader;
use crate::number_format::format_count_with_noun;
use crate::run::messages::format_planned_duration;

/// The paths of the fields that take a list, and their short names.
const LIST_FIELDS: [(&str, &str); 2] = [("load.entities", "clients"), ("load.rate_per_s", "rate")];

/// The plan's draft has the highest value of each list, so that it gets enough connections for all.
/// A list lapses when a preset or a file replaces that value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SweepDraft {
    lists: [String; 2],
    pub varies_stickiness: bool,
    /// `None` for the default.
    pub repeats: Option<u32>,
}

pub fn takes_list(path: &str) -> bool {
    LIST_FIELDS.iter().any(|(known, _)| *known == path)
}

/// `None` for a single number, such as `1,000`, or the rate `2,5`.
fn parse_list<'a>(path: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let is_decimal =
        path == LIST_FIELDS[1].0 && text.matches(',').count() == 1 && !text.contains(", ");
    let values = Vec::from_iter(text.split(',').map(str::trim).filter(|value| !value.is_empty()));
    (takes_list(path)
        && text.contains(',')
        && !text.contains(",00")
        && !is_decimal
        && values.iter().all(|value| value.parse::<f64>().is_ok()))
    .then_some(values)
}

fn highest_value<'a>(path: &str, text: &'a str) -> Option<&'a str> {
    parse_list(path, text)?.into_iter().max_by_key(|value| value.parse().map_or(0, f64::to_bits))
}

impl SweepDraft {
    /// Takes the text that was typed into a field, and returns the text for the plan's draft.
    pub fn enter(&mut self, path: &str, text: &str) -> String {
        if let Some(index) = LIST_FIELDS.iter().position(|(known, _)| *known == path) {
            self.lists[index] = text.into();
        }
        highest_value(path, text).unwrap_or(text).into()
    }

    pub fn list_in(&self, draft: &PlanDraft, path: &str) -> Option<&str> {
        let text = &self.lists[LIST_FIELDS.iter().position(|(known, _)| *known == path)?];
        (highest_value(path, text)? == draft.field_text(path)?).then_some(text)
    }

    pub fn varied(&self, draft: &PlanDraft) -> Vec<Setting> {
        let lists = LIST_FIELDS.iter().take(1 + usize::from(draft.is_open_model())).filter_map(
            |(path, name)| {
                Some(Setting::new(
                    name,
                    &parse_list(path, self.list_in(draft, path)?)
                        .filter(|values| values.len() > 1)?
                        .join(","),
                ))
            },
        );
        lists
            .chain(
                (self.varies_stickiness && has_leader(draft))
                    .then(|| Setting::new("sticky", "true,false")),
            )
            .collect()
    }

    pub fn repeats(&self) -> u32 {
        self.repeats.unwrap_or(MIN_REPEATS_FOR_INTERVAL as u32)
    }

    /// `None` if nothing is varied.
    pub fn plan_runs(
        &self,
        draft: &PlanDraft,
        plan: &Plan,
        order_seed: u64,
    ) -> Option<Result<Vec<SweepRun>, String>> {
        let varied = self.varied(draft);
        (!varied.is_empty()).then(|| plan_sweep(plan, &varied, self.repeats(), order_seed))
    }
}

pub fn describe_sweep(runs: &[SweepRun]) -> String {
    let kind = if runs.iter().all(|run| run.plan.cluster.sim.is_some()) {
        "simulated load"
    } else {
        "load"
    };
    // The duration of a run with a number of requests is only a limit.
    let requests: Option<u64> = runs.iter().map(|run| run.plan.load.requests.map(u64::from)).sum();
    let total = match requests {
        Some(count) => format!("at most {}", format_count_with_noun(count, "request")),
        None => format!("{} of {kind}", format_planned_duration(total_duration(runs))),
    };
    format!(
        "A sweep of {}, with {total} in total.",
        format_count_with_noun(runs.len() as u64, "run")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comma_within_a_number_makes_no_list() {
        for (field, text, expected) in [
            (0, "2, 32,8,", "32"),
            (0, "2,8", "8"),
            (0, "1,000", "1,000"),
            (0, "2, x", "2, x"),
            (1, "2,5", "2,5"),
            (1, "0.5, 2", "2"),
        ] {
            assert_eq!(SweepDraft::default().enter(LIST_FIELDS[field].0, text), expected);
        }
    }
}
