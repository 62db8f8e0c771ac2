//! Offers to delete the keys that the interruption of this browser's own run has left.

use fwit_analysis::checks::{CheckKind, describe_unchecked_cleanup};
use fwit_engine::workload::interrupted::{InterruptedRun, KeyRemoval, LeftoverKeys};
use fwit_plan::plan::validate_plan;
use fwit_run_file::format::RunFile;
use fwit_run_file::text_format::join_with_and;
use leptos::prelude::*;

use super::actions::PageActions;
use super::state::own_runs::CleanupRecord;

const RETRY_ADVICE: &str =
    "After a reload, enter the run's credentials and data files under New run, if it has any.";

pub fn render_leftover_keys(file: &RunFile) -> Option<AnyView> {
    let run = InterruptedRun::from_file(file)?;
    let record = CleanupRecord::find(file)?;
    let plan = validate_plan(&file.plan).ok()?;
    let LeftoverKeys { deletable_prefixes, advice } = run.list_leftover_keys(&plan);
    if deletable_prefixes.is_empty() && advice.is_empty() {
        return None;
    }
    let actions = expect_context::<PageActions>();
    let prefixes = Vec::from_iter(deletable_prefixes.iter().map(|prefix| format!("“{prefix}”")));
    let names = StoredValue::new(join_with_and(&prefixes));
    let success = RwSignal::new(record.success());
    let failure = RwSignal::new(None::<String>);
    let is_deleting = RwSignal::new(false);

    let text = move || {
        let names = names.get_value();
        match (success.get(), failure.get()) {
            (Some(outcome), _) => {
                format!("fwit has since deleted this run's keys that begin with {names}: {outcome}")
            }
            _ if is_deleting.get() => "Deleting the keys…".into(),
            (None, Some(failure)) => format!("{failure} {RETRY_ADVICE}"),
            (None, None) => format!("fwit can delete this run's keys, which begin with {names}."),
        }
    };
    let on_end = move |reply: Result<KeyRemoval, String>| match reply {
        Ok(removal) if removal.is_complete() => {
            record.save_success(&removal.describe());
            success.try_set(Some(removal.describe()));
        }
        Ok(removal) => drop(failure.try_set(Some(removal.describe()))),
        Err(message) => drop(failure.try_set(Some(message))),
    };
    let delete =
        move |_| actions.delete_leftover_keys(&plan, run.clone(), is_deleting, on_end.clone());
    let is_busy = move || is_deleting.get() || actions.engine.status.read().is_busy();
    let has_offer = !prefixes.is_empty();
    let is_offered = move || has_offer && success.read().is_none();
    let remains = describe_remains(file);
    let has_advice = !advice.is_empty();
    let note = view! {
        <div class="note leftover-keys" class:note-warn=move || has_advice || is_offered()>
            <p hidden=move || success.read().is_some()>{remains}</p>
            <p role="status" hidden=!has_offer>{text}</p>
            {advice.into_iter().map(|text| view! { <p>{text}</p> }).collect_view()}
            <button type="button" class="button" hidden=move || !is_offered() disabled=is_busy on:click=delete>
                "Delete its keys"
            </button>
        </div>
    };
    Some(note.into_any())
}

/// What the run had created by its last checkpoint.
fn describe_remains(file: &RunFile) -> String {
    let check = file.checks.iter().find(|check| check.kind == CheckKind::Cleanup);
    let checked = check.map(|check| format!("Cleanup: {}.", check.detail));
    let unchecked = file.cleanup.as_ref().and_then(|it| describe_unchecked_cleanup(it, &file.plan));
    Vec::from_iter(checked.into_iter().chain(unchecked)).join(" ")
}
