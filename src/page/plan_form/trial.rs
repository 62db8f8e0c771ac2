//! Starts a trial, which sends one request of each operation.

use fwit_view_model::run::messages::existing_records_warning;
use leptos::prelude::*;

use crate::browser::focus;
use crate::page::state::{EngineClient, NoticeQueue, PlanFormState};

/// Starts a trial, and moves the focus to its report.
pub(super) fn start_trial(form: PlanFormState, engine: EngineClient, notices: NoticeQueue) {
    let Some(plan) = super::plan_or_show_problems(form) else { return };
    let warning = existing_records_warning(&[&plan]);
    let start = move |()| {
        engine.run_protocol_trial(&plan, form.entered_api_key());
        request_animation_frame(|| focus::reveal_and_focus("trial"));
    };
    match warning {
        Some(text) => notices.show_question(
            text,
            vec![
                ("Send anyway".into(), Callback::new(start)),
                ("Cancel".into(), Callback::new(|()| {})),
            ],
        ),
        None => start(()),
    }
}
