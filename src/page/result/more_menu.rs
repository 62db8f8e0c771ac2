//! The More menu of a run's result.

use std::sync::Arc;

use fwit_plan::plan::Plan;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::compare_items::{CompareWithPreviousItem, compare_with_any_item};
use super::export::ExportItems;
use super::linked::{KeepLinkedRunItems, UnsavedRunMarker};
use crate::page::actions::PageActions;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::state::{EngineStatus, LibraryItem, navigate_to};

pub(super) fn more_menu(
    actions: PageActions,
    run: Arc<OpenedRun>,
    plan: Option<Plan>,
    run_again: Option<Callback<()>>,
) -> impl IntoView {
    let is_in_library = use_context::<UnsavedRunMarker>().is_none();
    let busy = move || actions.engine.status.with(EngineStatus::is_busy);
    let run = StoredValue::new(run);
    let save = move |_| {
        let run = run.get_value();
        actions.download_item_json(&run.view.file.name, LibraryItem::Run(run.clone()));
    };
    let delete = move |_| {
        actions.delete_with_undo(vec![LibraryItem::Run(run.get_value()).summary_card()]);
        navigate_to(&Route::LIBRARY);
    };
    view! {
        <DropdownMenu label="More">
            {run_again.map(|start| view! {
                <MenuItem label="Run again" disabled=Signal::derive(busy) on_click=move |_| start.run(()) />
            })}
            <KeepLinkedRunItems run=run.get_value() />
            <CompareWithPreviousItem run=run.get_value() />
            {compare_with_any_item(run.get_value(), is_in_library)}
            <MenuItem label="Save JSON" about="The complete run, which this page can open again" on_click=save />
            <ExportItems run=run.get_value() />
            {plan.map(|plan| plan_items(actions, plan))}
            {is_in_library.then(|| view! { <MenuItem label="Delete" on_click=delete /> })}
        </DropdownMenu>
    }
}

fn plan_items(actions: PageActions, plan: Plan) -> impl IntoView {
    let used = plan.clone();
    view! {
        <MenuItem label="Use this plan" on_click=move |_| actions.plan_form.open_with_plan(&used) />
        <MenuItem label="Copy plan link" on_click=move |_| actions.copy_plan_link(&plan) />
    }
}
