//! The buttons beside the headline of an experiment's result.

use std::sync::Arc;

use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedExperiment;
use leptos::prelude::*;

use super::add_pairs::AddPairsPanel;
use crate::page::actions::PageActions;
use crate::page::browser_remedy::browser_remedy_button;
use crate::page::components::{DropdownMenu, MenuItem};
use crate::page::frame::DocumentSource;
use crate::page::share::{SaveDocumentItems, ShareButton};
use crate::page::state::{LibraryItem, NoticeQueue, navigate_to};

#[component]
pub(super) fn ExperimentActions(
    opened: Arc<OpenedExperiment>,
    source: DocumentSource,
) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let is_benchmark = opened.view.is_benchmark;
    let stored = StoredValue::new(opened.clone());
    let item = move || LibraryItem::Experiment(stored.get_value());
    let save = move |_| actions.download_item_json(&stored.get_value().view.name, item());
    let delete = move |_| {
        actions.delete_with_undo(vec![item().summary_card()]);
        navigate_to(&Route::LIBRARY);
    };
    let files = Callback::new(move |()| vec![stored.get_value().json.clone()]);
    let open_setup = move || {
        notices.ok_or_show_error(actions.open_experiment_setup(&stored.get_value().json));
    };
    let runs =
        Vec::from_iter(opened.view.variants.iter().filter_map(|variant| variant.run.as_ref()));
    let remedy =
        opened.view.is_limited_by_browser().then(|| browser_remedy_button(&runs, "button"));
    view! {
        <DropdownMenu label="More">
            {(!is_benchmark).then(|| view! { <MenuItem label="Use this set-up" on_click=move |_| open_setup() /> })}
            <MenuItem label="Save JSON" on_click=save />
            <SaveDocumentItems source name="experiment" files />
            <MenuItem label="Delete" on_click=delete />
        </DropdownMenu>
        {remedy}
        {(!is_benchmark).then(|| view! { <AddPairsPanel opened /> })}
        <ShareButton source name="experiment" files is_primary=true />
    }
}
