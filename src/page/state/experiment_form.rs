//! The state of the experiment form.

use leptos::prelude::*;

use super::form_validation::FormValidation;
use super::navigation::navigate_to;
use super::plan_form::PlanFormState;
use crate::browser::prefs;
use fwit_analysis::experiment::{self, Experiment, ExperimentDraft, ExperimentTemplate};
use fwit_page_forms::experiment_form::assign_problems_to_controls;
use fwit_plan::json;
use fwit_plan::plan::{PlanDraft, PlanField, ValidationProblem, serialization};
use fwit_view_model::page::route::Route;

/// The session storage key of the draft, so that it survives a reload.
const DRAFT_STORAGE_KEY: &str = "experiment-draft";

#[derive(Clone, Copy)]
pub struct ExperimentFormState {
    /// The fields as typed; `None` before the user has chosen a question.
    pub draft: RwSignal<Option<ExperimentDraft>>,
    /// Whether the variants' changes are shown as text instead of a table.
    pub as_text: RwSignal<bool>,
    /// The experiment that this form and the plan form describe, or all its problems. `None` until
    /// the user has chosen a question.
    pub experiment: Memo<Option<Result<Experiment, Vec<ValidationProblem>>>>,
    /// The rows of the variants' table: the fields that differ.
    pub rows: Memo<Vec<PlanField>>,
    /// All problems, at the controls that show them.
    pub validation: FormValidation,
}

impl ExperimentFormState {
    /// Restores the draft from before a reload, if there is one.
    pub fn new(form: PlanFormState) -> ExperimentFormState {
        let before = prefs::get_session_value(DRAFT_STORAGE_KEY);
        let before = before.and_then(|text| json::parse_json::<Option<_>>(text.as_bytes()).ok());
        let draft: RwSignal<Option<ExperimentDraft>> = RwSignal::new(before.flatten());
        Effect::new(move |_| {
            prefs::set_session_value(DRAFT_STORAGE_KEY, &draft.with(json::to_compact_string));
        });
        let as_text = RwSignal::new(false);
        let experiment = Memo::new(move |_| {
            let plan = form.draft.with(PlanDraft::to_plan).map_err(|problems| {
                let with_base_prefix = |p: ValidationProblem| {
                    ValidationProblem::new(format!("base.{}", p.field), p.message)
                };
                problems.into_iter().map(with_base_prefix).collect::<Vec<_>>()
            });
            draft.with(|d| d.as_ref().map(|d| plan.and_then(|plan| d.to_experiment(&plan))))
        });
        let rows = Memo::new(move |_| {
            draft
                .with(|d| d.as_ref().map(|d| form.draft.with(|base| d.table_fields(base))))
                .unwrap_or_default()
        });
        let problems = Memo::new(move |_| {
            let problems = experiment.with(|experiment| match experiment {
                Some(Err(problems)) => problems.clone(),
                _ => Vec::new(),
            });
            if as_text.get() {
                assign_problems_to_controls(problems, &[])
            } else {
                rows.with(|rows| assign_problems_to_controls(problems, rows))
            }
        });
        ExperimentFormState {
            draft,
            as_text,
            experiment,
            rows,
            validation: FormValidation::new("x", problems),
        }
    }

    /// Fills the form from a template, applied to the plan in the plan form if that plan is valid.
    pub fn apply_template(self, form: PlanFormState, template: ExperimentTemplate) {
        if let Ok(plan) = form.draft.with_untracked(PlanDraft::to_plan) {
            self.draft.set(Some(ExperimentDraft::from_template(template, &plan)));
            self.validation.reset();
        }
    }

    /// Like [`ExperimentFormState::apply_template`], and navigates to the form.
    pub fn open_with_template(self, form: PlanFormState, template: ExperimentTemplate) {
        self.apply_template(form, template);
        navigate_to(&Route::Experiment(None));
    }

    /// Fills this form and the plan form from an experiment file.
    pub fn fill_from_json(self, form: PlanFormState, json: &str) -> Result<(), String> {
        let (file, _) =
            experiment::read_experiment(json.as_bytes()).map_err(|error| error.to_string())?;
        let base = fwit_plan::json::to_compact_string(&file.base);
        let plan =
            serialization::parse_plan(&base).map_err(|_| "Its plan can't be read.".to_string())?;
        form.fill_from_plan(&plan);
        self.draft.set(Some(ExperimentDraft::from_file(&file)));
        self.validation.reset();
        Ok(())
    }

    pub fn edit_draft(self, change: impl FnOnce(&mut ExperimentDraft)) {
        self.draft.update(|draft| {
            if let Some(draft) = draft {
                change(draft);
            }
        });
    }

    /// Returns a text field of the draft, and tracks it.
    pub fn draft_text(self, get: impl Fn(&ExperimentDraft) -> String) -> String {
        self.draft.with(|draft| draft.as_ref().map(get).unwrap_or_default())
    }
}

impl From<ExperimentFormState> for FormValidation {
    fn from(form: ExperimentFormState) -> FormValidation {
        form.validation
    }
}
