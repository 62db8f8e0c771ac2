//! The control for the routings that the form runs and compares.

use fwit_page_forms::load::LoadKind;
use fwit_page_forms::routings::{StickinessChoice, offered_routings};
use fwit_plan::plan::{ROUTING_FIELDS, Routing};
use fwit_quantities::units::capitalize;
use fwit_view_model::page::plan_form::has_leader;
use leptos::prelude::*;

use crate::page::components::RadioSwitch;
use crate::page::state::PlanFormState;

/// `None` opens the list of all routings.
const CHOICES: [(Option<StickinessChoice>, &str); 4] = [
    (Some(StickinessChoice::Yes), "Yes"),
    (Some(StickinessChoice::No), "No"),
    (Some(StickinessChoice::Both), "Compare both"),
    (None, "Other"),
];

#[component]
pub fn RoutingControl(form: PlanFormState, kind: Memo<LoadKind>) -> impl IntoView {
    let routings = Memo::new(move |_| form.load.read().list_routings(&form.draft.read()));
    let has_leader = Memo::new(move |_| form.draft.with(has_leader));
    let is_list_open = RwSignal::new(false);
    let choice = Memo::new(move |_| {
        StickinessChoice::from_routings(&routings.read()).filter(|_| !is_list_open.get())
    });
    let switch = move || {
        // A capacity search has one routing.
        let is_offered =
            |it: &(_, _)| it.0 != Some(StickinessChoice::Both) || kind.get() != LoadKind::Capacity;
        let (choices, labels): (Vec<_>, Vec<&str>) = CHOICES.into_iter().filter(is_offered).unzip();
        let choices = StoredValue::new(choices);
        let chosen =
            Signal::derive(move || choices.read_value().iter().position(|it| *it == choice.get()));
        let on_choice = move |index: usize| {
            let choice = choices.read_value()[index];
            is_list_open.set(choice.is_none());
            choose(form, choice.map(StickinessChoice::routings).unwrap_or_default());
        };
        let labels = labels.into_iter().map(Into::into).collect();
        view! { <RadioSwitch name="sticky" legend="Stick to the leader" labels chosen on_choice /> }
    };
    let shows_list = move || match has_leader.get() {
        true => choice.get().is_none(),
        false => {
            *routings.read() != [Routing::HOME]
                || kind.get() == LoadKind::Sweep && form.draft.read().nodes().len() > 1
        }
    };
    view! {
        <div class="field" hidden=move || !has_leader.get()>
            <span aria-hidden="true">"Stick to the leader"</span>
            {switch}
        </div>
        <Show when=shows_list>{move || render_list(form, kind, routings, is_list_open)}</Show>
    }
}

fn choose(form: PlanFormState, routings: Vec<Routing>) {
    if !routings.is_empty() {
        form.edit("the routing", |draft, load| load.routings.choose(draft, routings));
    }
}

/// Each routing that is ticked becomes a variant.
fn render_list(
    form: PlanFormState,
    kind: Memo<LoadKind>,
    routings: Memo<Vec<Routing>>,
    is_list_open: RwSignal<bool>,
) -> impl IntoView {
    let offered = Memo::new(move |_| offered_routings(&form.draft.read(), &routings.read()));
    let checkbox = move |(routing, label): (Routing, String)| {
        let routing = StoredValue::new(routing);
        let is_ticked = move || routings.read().contains(&routing.read_value());
        let toggle = move |_| {
            let keeps_others = kind.get_untracked() != LoadKind::Capacity;
            let (own, before) = (routing.get_value(), routings.get_untracked());
            let is_chosen = |it: &Routing| {
                if *it == own { !before.contains(it) } else { keeps_others && before.contains(it) }
            };
            is_list_open.set(true);
            choose(
                form,
                offered.get_untracked().into_iter().map(|(it, _)| it).filter(is_chosen).collect(),
            );
        };
        let is_last = move || is_ticked() && routings.read().len() == 1;
        view! { <label><input type="checkbox" prop:checked=is_ticked disabled=is_last on:change=toggle />{capitalize(&label)}</label> }
    };
    let problems = move || {
        let all = form.validation.problems.read();
        let own = all.iter().filter(|problem| ROUTING_FIELDS.contains(&problem.field.as_str()));
        own.map(|problem| view! { <p>{problem.to_string()}</p> }).collect_view()
    };
    view! {
        <div class="field routing-list">
            <span id="routings">"Routings to run and compare"</span>
            <div class="routings" role="group" aria-labelledby="routings">{move || offered.get().into_iter().map(checkbox).collect_view()}</div>
            <div class="problems">{problems}</div>
        </div>
    }
}
