//! The button that sets `always_creates` in the form, so that a withheld request is sent.

use fwit_page_forms::list_edits::set_always_creates;
use fwit_page_forms::request_list::RequestList;
use fwit_plan::plan::validate_plan;
use fwit_run_file::format::RunFile;
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use super::actions::PageActions;
use super::state::{navigate_to, own_runs};

/// `None` unless the form has this operation, without `always_creates`.
pub fn render_always_creates_offer(name: String, on_set: fn()) -> Option<AnyView> {
    let PageActions { plan_form: form, notices, .. } = expect_context();
    let list = form.draft.with_untracked(RequestList::from_draft)?;
    if !list.has_unproven_create(&name) {
        return None;
    }
    let text = format!(
        "fwit withheld requests for the records of “{name}”. Allow them only if it never returns \
         a record that existed before."
    );
    let allow = move |_| {
        let result =
            form.edit_requests("“always_creates”", |draft| set_always_creates(draft, &name));
        notices.ok_or_show_error(result);
        on_set();
    };
    let offer = view! {
        <div class="note note-warn unproven-create">
            <p>{text}</p>
            <button type="button" class="button" on:click=allow>"Allow: it always creates"</button>
        </div>
    };
    Some(offer.into_any())
}

/// The offers for this browser's own run, while the form has its test.
pub fn render_offers_for_run(run: &RunFile) -> Option<AnyView> {
    let names = &run.health.unproven_creates;
    if names.is_empty() || !own_runs::contains(run) {
        return None;
    }
    let PageActions { plan_form, library, .. } = expect_context();
    let sent = validate_plan(&run.plan).ok()?;
    let edited = plan_form.draft.read_untracked().to_plan().ok()?;
    if untrack(|| plan_form.continued_test_id(&edited))? != library.test_id_of(run) {
        return None;
    }
    // The query may have a masked secret.
    let is_same_endpoint = |name: &&String| {
        let [sent, edited] = [&sent, &edited].map(|plan| {
            let spec = plan.cluster.protocol.source_file().find_operation(name)?;
            Some(fwit_plan::url_parts::without_query(&spec.request.label()).to_owned())
        });
        sent == edited
    };
    let open_form = || navigate_to(&Route::Plan(PlanPrefill::default()));
    let offer = |name: &String| render_always_creates_offer(name.clone(), open_form);
    Some(names.iter().filter(is_same_endpoint).filter_map(offer).collect_view().into_any())
}
