//! Menu items that compare a run with another run of the library.

use std::sync::Arc;

use fwit_view_model::library::{LibraryCard, LibraryCardKind};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::import_source::has_start_time;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use crate::browser::local_time::format_local_date_time;
use crate::page::components::MenuItem;
use crate::page::state::{RunLibrary, navigate_to};

/// A menu item that compares the run with the previous run of the same name, to see whether a change
/// helped.
#[component]
pub(super) fn CompareWithPreviousItem(run: Arc<OpenedRun>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let previous = Memo::new(move |_| {
        let view = &run.view;
        let last = library.cards.with(|cards| {
            let same = |card: &&LibraryCard| {
                card.kind == LibraryCardKind::Run && card.name == view.file.name
            };
            let previous = cards.iter().flatten().filter(same);
            let previous = previous.filter(|card| card.started_at < view.file.started_at);
            previous.max_by(|a, b| a.started_at.cmp(&b.started_at)).cloned()
        });
        let last = last.filter(|card| has_start_time(&card.started_at))?;
        let route = Route::Compare(vec![last.id.clone(), view.file.id.clone()].into());
        Some((route, format_local_date_time(&last.started_at)))
    });
    move || {
        previous.get().map(|(route, started_at)| {
            view! {
                <MenuItem label="Compare with the previous run" about=started_at on_click=move |_| navigate_to(&route) />
            }
        })
    }
}

#[derive(Clone, PartialEq)]
struct OtherRun {
    id: String,
    name: String,
    started_at: String,
}

impl OtherRun {
    fn from_card(card: &LibraryCard) -> OtherRun {
        OtherRun {
            id: card.id.clone(),
            name: card.name.clone(),
            started_at: card.started_at.clone(),
        }
    }

    fn label(&self) -> String {
        if has_start_time(&self.started_at) {
            format!("{} ({})", self.name, format_local_date_time(&self.started_at))
        } else {
            self.name.clone()
        }
    }
}

/// A menu of all other runs. The older of the two becomes the baseline.
pub(super) fn compare_with_any_item(run: Arc<OpenedRun>, is_in_library: bool) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let own_id = run.view.file.id.clone();
    let others = Memo::new(move |_| {
        let cards = library.cards.read();
        let runs = cards.iter().flatten().filter(|card| card.kind == LibraryCardKind::Run);
        Vec::from_iter(runs.filter(|card| card.id != own_id).map(OtherRun::from_card))
    });
    let compare = move |id: String| {
        let found = others.with_untracked(|all| all.iter().find(|other| other.id == id).cloned());
        let Some(other) = found else { return };
        let own = &run.view.file;
        let ids = if other.started_at <= own.started_at {
            vec![other.id, own.id.clone()]
        } else {
            vec![own.id.clone(), other.id]
        };
        navigate_to(&Route::Compare(ids.into()));
    };
    let option = |other: OtherRun| {
        let label = other.label();
        view! { <option value=other.id>{label}</option> }
    };
    view! {
        <li hidden=move || !is_in_library || others.read().is_empty()>
            <select class="menu-item" aria-label="Compare with another run" on:change:target=move |event| compare(event.target().value())>
                <option value="">"Compare with…"</option>
                {move || others.get().into_iter().map(option).collect_view()}
            </select>
        </li>
    }
}
