//! One row of a test's list: what it shows when it is closed, and how it moves.

mod editor;
mod response;

use fwit_engine::diagnostics::trial::TrialRequestResult;
use fwit_page_forms::list_edits::edit_row;
use fwit_page_forms::request_list::RowEdit;
use fwit_page_forms::request_rows::{RequestRow, common_base_path};
use fwit_page_forms::request_text::RequestField;
use fwit_page_forms::row_id::{RequestRole, RowId};
use fwit_quantities::units::Micros;
use fwit_view_model::run::facts::describe_flow_load;
use leptos::ev::{KeyboardEvent, PointerEvent};
use leptos::prelude::*;

use super::fields::PlanTextField;
use super::trial::{NOT_FOUND, paragraph};
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::components::render_button;
use crate::page::state::{PlanFormState, TrialState};

/// What the rows share.
#[derive(Clone, Copy)]
pub(super) struct StepListState {
    actions: StoredValue<PageActions>,
    rows: Memo<Vec<RequestRow>>,
    /// What the address puts before the path of each row.
    base_path: Memo<String>,
    /// For each row, the index of its result in the trial.
    results: Memo<Vec<Option<usize>>>,
    is_trial_current: Memo<bool>,
    pub open: RwSignal<Option<RowId>>,
    /// The dragged step, and the one whose place it would take.
    drag: RwSignal<Option<[RowId; 2]>>,
    /// For screen readers.
    pub announcement: RwSignal<String>,
}

impl StepListState {
    pub fn new(
        rows: Memo<Vec<RequestRow>>,
        results: Memo<Vec<Option<usize>>>,
        is_trial_current: Memo<bool>,
    ) -> StepListState {
        let actions = expect_context::<PageActions>();
        let form = actions.plan_form;
        let unfinished_row = form.target.row_text.read_untracked().as_ref().map(|typed| typed.row);
        StepListState {
            actions: StoredValue::new(actions),
            base_path: Memo::new(move |_| form.draft.with(common_base_path)),
            rows,
            results,
            is_trial_current,
            open: RwSignal::new(unfinished_row),
            drag: RwSignal::default(),
            announcement: RwSignal::default(),
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct RowHandle {
    list: StepListState,
    id: RowId,
    row: Memo<RequestRow>,
    result: Memo<Option<TrialRequestResult>>,
}

impl RowHandle {
    pub fn new(list: StepListState, first: RequestRow) -> RowHandle {
        let id = first.id;
        let position = move || list.rows.read().iter().position(|row| row.id == id);
        let row = Memo::new(move |_| {
            position().map_or_else(|| first.clone(), |at| list.rows.read()[at].clone())
        });
        let trial = list.actions.read_value().engine.trial;
        let result = Memo::new(move |_| {
            let index = (*list.results.read().get(position()?)?)?;
            let TrialState::Done(report) = &*trial.read() else { return None };
            report.steps.get(index).cloned()
        });
        RowHandle { list, id, row, result }
    }

    fn form(self) -> PlanFormState {
        self.list.actions.read_value().plan_form
    }

    fn edit(self, edit: RowEdit) {
        // Another request takes the place of this one.
        if matches!(edit, RowEdit::Remove | RowEdit::Role(_) | RowEdit::MoveToFlow(_)) {
            self.form().target.row_text.set(None);
            self.list.open.set(None);
            focus::focus_when_rendered("f-mix");
        }
        let notices = self.list.actions.read_value().notices;
        notices.ok_or_show_error(self.try_edit(edit));
    }

    fn try_edit(self, edit: RowEdit) -> Result<(), String> {
        self.form().edit_requests("the change of the list", |draft| edit_row(draft, self.id, edit))
    }

    fn text(self, read: impl Fn(&RequestRow) -> String + Send + Sync + 'static) -> Signal<String> {
        Signal::derive(move || read(&self.row.read()))
    }

    fn move_by(self, offset: isize) {
        if let RowId::Step { flow, index } = self.id {
            self.move_to(RowId::Step { flow, index: index.saturating_add_signed(offset) });
        }
    }

    fn move_to(self, target: RowId) {
        let RowId::Step { index, .. } = target else { return };
        if target == self.id || self.list.rows.read_untracked().iter().all(|row| row.id != target) {
            return;
        }
        self.list.announcement.set(format!(
            "{} is now step {}.",
            self.row.read_untracked().title(),
            index + 1
        ));
        self.list
            .open
            .update(|open| *open = open.filter(|open| *open == self.id).and(Some(target)));
        self.edit(RowEdit::Move(index));
        focus::focus_when_rendered(&grip_id(target));
    }

    /// The step of its flow at this height of the window, or the nearest one.
    fn step_at(self, y: f64) -> Option<RowId> {
        let RowId::Step { flow, .. } = self.id else { return None };
        let steps = (1..).map(|index| RowId::Step { flow, index });
        let begins_above = |id: &RowId| {
            document()
                .get_element_by_id(&id.element_id())
                .is_some_and(|row| row.get_bounding_client_rect().top() <= y)
        };
        steps.take_while(begins_above).last().or(Some(RowId::Step { flow, index: 0 }))
    }

    /// The edge at which the dragged step would be inserted.
    fn drop_edge(self) -> Option<&'static str> {
        match self.list.drag.get().filter(|[from, to]| *to == self.id && from != to)? {
            [RowId::Step { index: from, .. }, RowId::Step { index: to, .. }] if from < to => {
                Some("below")
            }
            _ => Some("above"),
        }
    }
}

fn grip_id(id: RowId) -> String {
    format!("move-{}", id.element_id())
}

pub(super) fn render_row(handle: RowHandle) -> AnyView {
    let RowHandle { list, id, row, result } = handle;
    let is_open = Memo::new(move |_| list.open.get() == Some(id));
    let toggle = move |_| {
        if let Some(field_id) = handle.form().target.refused_row_field() {
            return focus::reveal_and_focus(&field_id);
        }
        handle.form().target.row_text.set(None);
        list.open.set((!is_open.get_untracked()).then_some(id));
    };
    let number = match id {
        RowId::Step { index, .. } => Some(index + 1),
        RowId::Request(..) => None,
    };
    let switch = move |switch: web_sys::HtmlInputElement| {
        handle.edit(RowEdit::Switch(switch.checked()));
        // A step stays off while it lacks the value of another.
        switch.set_checked(row.read_untracked().is_on);
    };
    // The first failure of a trial opens its row.
    Effect::new(move |_| {
        if result.read().as_ref().is_some_and(|result| result.is_error)
            && list.open.read_untracked().is_none()
            && list.is_trial_current.get_untracked()
        {
            list.open.set(Some(id));
        }
    });
    let problems = list.actions.read_value().plan_form.validation.problems;
    let messages = Memo::new(move |_| {
        Vec::from_iter(
            problems.read().iter().filter_map(|problem| row.read().describe_problem(problem)),
        )
    });
    let heading = Memo::new(move |_| row.read().heading.clone());
    view! {
        {move || heading.get().map(|name| render_flow_heading(list, name))}
        <div class="request" id=id.element_id() class:is-off=move || !row.read().is_on class:is-open=is_open data-drop=move || handle.drop_edge()>
            <div class="request-line">
                {number.map(|_| render_grip(handle))}
                <input
                    type="checkbox"
                    role="switch"
                    disabled=id.role() != RequestRole::Operation
                    aria-label=handle.text(|row| format!("Send {}", row.title()))
                    prop:checked=move || row.read().is_on
                    on:change:target=move |event| switch(event.target())
                />
                <span class="request-number">{number}</span>
                <button type="button" class="request-title" aria-expanded=move || is_open.get().to_string() on:click=toggle>
                    <b>{handle.text(|row| RequestField::Method.read(&row.request))}</b>" "
                    <span>{move || mark_placeholders(&(list.base_path.get() + &RequestField::Path.read(&row.read().request)))}</span>
                </button>
                <span class="request-summary" class:needs-consent=move || row.read().needs_consent>{move || mark_placeholders(&row.read().summary)}</span>
                <span class="request-pause">{handle.text(|row| if row.pause.is_empty() { String::new() } else { format!("Pause {}", row.pause) })}</span>
                <span class="request-result">{move || render_result(handle)}</span>
            </div>
            <div class="problems" role="alert">{move || Vec::from_iter(messages.get().into_iter().map(|text| paragraph("", text)))}</div>
            {move || is_open.get().then(|| untrack(|| editor::render_editor(handle)))}
        </div>
    }.into_any()
}

fn render_flow_heading(list: StepListState, name: String) -> AnyView {
    let form = list.actions.read_value().plan_form;
    let flow = name.clone();
    let own_load =
        Memo::new(move |_| form.draft.read().file().load.flows.get(&flow).map(describe_flow_load));
    let heading = move || {
        match own_load.get() {
        Some(load) => view! { <p><strong>{format!("Flow {name}")}</strong>{format!(", with its own load of {load}")}</p> }.into_any(),
        None => view! { <PlanTextField form path=format!("mix.{name}") label=format!("Weight of the flow {name}") keyboard="numeric" /> }.into_any(),
    }
    };
    view! { <div class="flow-heading">{heading}</div> }.into_any()
}

/// Moves its step with a mouse, a finger, or the arrow keys.
fn render_grip(handle: RowHandle) -> AnyView {
    let RowHandle { list: StepListState { drag, .. }, id, .. } = handle;
    let on_key = move |event: KeyboardEvent| {
        match event.key().as_str() {
            "ArrowUp" => handle.move_by(-1),
            "ArrowDown" => handle.move_by(1),
            "Escape" => drag.set(None),
            _ => return,
        }
        event.prevent_default();
    };
    let on_down = move |event: PointerEvent| {
        if event_target::<web_sys::Element>(&event).set_pointer_capture(event.pointer_id()).is_ok()
        {
            drag.set(Some([id, id]));
        }
    };
    let on_move = move |event: PointerEvent| {
        if drag.read_untracked().is_some() {
            drag.set(handle.step_at(event.client_y().into()).map(|target| [id, target]));
        }
    };
    let on_up = move |_| {
        if let Some([_, target]) = drag.try_update(Option::take).flatten() {
            handle.move_to(target);
        }
    };
    view! {
        <button
            type="button"
            class="grip"
            id=grip_id(id)
            title="Drag it, or press the up or down arrow"
            aria-label=handle.text(|row| format!("Move {}", row.title()))
            on:keydown=on_key
            on:pointerdown=on_down
            on:pointermove=on_move
            on:pointerup=on_up
            on:pointercancel=move |_| drag.set(None)
        ></button>
    }
    .into_any()
}

/// A result has no verdict once the requests have changed.
fn render_result(handle: RowHandle) -> Option<AnyView> {
    if handle.row.read().needs_consent {
        return Some(render_button("button", "Allow", move || handle.edit(RowEdit::Switch(true))));
    }
    let result = handle.result.get()?;
    let (tone, mark) = match result.status {
        _ if !handle.list.is_trial_current.get() => ("plain", "was"),
        _ if result.is_error => ("bad", "✗"),
        NOT_FOUND => ("warn", ""),
        _ => ("good", "✓"),
    };
    let status = if result.status == 0 { result.class } else { result.status.to_string() };
    let time = (result.status > 0).then(|| Micros(result.took_us).to_string());
    Some(
        view! { <span data-tone=tone>{format!("{mark} {status}")}</span> <span>{time}</span> }
            .into_any(),
    )
}

fn mark_placeholders(text: &str) -> Vec<AnyView> {
    let mut parts = Vec::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("${")
        && let Some((name, after)) = after.split_once('}')
    {
        parts.extend([
            before.to_owned().into_any(),
            view! { <var>{format!("${{{name}}}")}</var> }.into_any(),
        ]);
        rest = after;
    }
    parts.push(rest.to_owned().into_any());
    parts
}
