//! The form's requests: the protocol, its rows and weights, and the trial.

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_engine::diagnostics::trial::{TrialReport, TrialRequestResult, TrialRole};
use fwit_page_forms::protocol::{custom_protocol_json_from_built_in, protocol_options};
use fwit_page_forms::request_rows::{
    RequestRole, RequestRow, RowEdit, RowId, add_row, describe_row_use, edit_row,
    is_picked_as_token, is_step_on, parse_draft_protocol, pick_response_field, request_row,
    row_field_prefix, row_ids, switch_step,
};
use fwit_page_forms::target::OWN_PROTOCOL;
use fwit_plan::plan::{PlanDraft, SIM_PRESETS, ValidationProblem};
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, HttpMethod, SIMULATED_PROTOCOL};
use fwit_quantities::units::{Micros, capitalize};
use fwit_request_import::OperationChoice;
use fwit_view_model::run::messages::{describe_trial, existing_records_warning};
use leptos::prelude::*;

use super::fields::{TextAreaField, TextField};
use crate::browser::focus;
use crate::page::components::{Badge, BadgeTone, ManualLink};
use crate::page::state::{EngineClient, NoticeQueue, PlanFormState, TrialState};

/// The requests of an HTTP API as editable rows.
#[component]
pub fn RequestRows(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let protocol = Memo::new(move |_| form.draft.with(parse_draft_protocol));
    let notices = expect_context::<crate::page::state::NoticeQueue>();
    let flow_names =
        move || Vec::from_iter(protocol.read().iter().flat_map(|file| file.flows.keys().cloned()));
    view! {
        <section class="requests" aria-label="Requests">
            <div class="row">
                <h2>"Requests"</h2>
                <span class="spacer"></span>
                <button type="button" class="button-quiet" on:click=move |_| form.edit_draft(add_row)>"Add request"</button>
                <button type="button" class="button-quiet" disabled=move || engine.trial.get() == TrialState::Running on:click=move |_| start_trial(form, engine, notices)>
                    "Send one of each"
                </button>
            </div>
            <For each=move || protocol.read().as_ref().map(row_ids).unwrap_or_default() key=|id| *id let:id>
                <RequestRowFields form protocol id />
            </For>
            <For each=flow_names key=Clone::clone let:name><FlowRow form name /></For>
        </section>
    }
}

#[component]
fn RequestRowFields(
    form: PlanFormState,
    protocol: Memo<Option<ProtocolFile>>,
    id: RowId,
) -> impl IntoView {
    let row = Memo::new(move |_| {
        protocol.read().as_ref().and_then(|file| request_row(file, id)).unwrap_or_default()
    });
    let (role, _) = id;
    let is_operation = role == RequestRole::Operation;
    let weight = move || weight_of(form, &row.get().name);
    let set_weight = move |text: String| set_weight_of(form, &row.get_untracked().name, text);
    let step_switch = Memo::new(move |_| {
        is_step_on(&form.draft.read(), protocol.read().as_ref()?, &row.read().name)
    });
    let is_on =
        move || !is_operation || step_switch.get() == Some(true) || is_switched_on(&weight());
    let toggle = move |switch: web_sys::HtmlInputElement| {
        let is_step = step_switch.get_untracked().is_some();
        if is_step {
            let name = row.get_untracked().name;
            form.edit_draft(|draft| switch_step(draft, &name, switch.checked()));
        }
        if !is_step || !switch.checked() {
            set_weight(weight_for_switch(switch.checked()));
        }
        // A step stays off while it lacks the value of another.
        switch.set_checked(untrack(is_on));
    };
    let usage =
        move || protocol.read().as_ref().map(|file| describe_row_use(&form.draft.read(), file, id));
    let title = move || format!("{} {}", row.read().method, row.read().path);
    view! {
        <div class="request" class:is-off=move || !is_on()>
            <input
                type="checkbox"
                role="switch"
                disabled=!is_operation
                aria-label=move || format!("Send {}", title())
                prop:checked=is_on
                on:change:target=move |event| toggle(event.target())
            />
            <code><b>{move || row.read().method.clone()}</b>{move || row.read().path.clone()}</code>
            <span>{usage}" "<small>{move || row.read().summary.clone()}</small></span>
            <details class="menu">
                <summary>"Edit"<span class="visually-hidden">{title}</span></summary>
                {render_row_editor(form, id, row)}
            </details>
            <div class="problems">{move || render_row_problems(form, id)}</div>
        </div>
    }
}

/// Each message begins with the field of the request that it is about.
fn render_row_problems(form: PlanFormState, id: RowId) -> impl IntoView {
    let prefix = row_field_prefix(id);
    let own_message = |problem: &ValidationProblem| {
        let field = format!("{}.", problem.field);
        let place =
            field.strip_prefix(&prefix)?.trim_start_matches("request.").trim_end_matches('.');
        let message = &problem.message;
        Some(if place.is_empty() { message.clone() } else { format!("{place}: {message}") })
    };
    let messages = Vec::from_iter(form.validation.problems.read().iter().filter_map(own_message));
    messages.into_iter().map(|message| view! { <p>{message}</p> }).collect_view()
}

/// A flow's weight, and the problems of its steps.
#[component]
fn FlowRow(form: PlanFormState, name: String) -> impl IntoView {
    let flow = StoredValue::new(name.clone());
    let field = format!("cluster.custom.flows.{name}");
    let weight = move || weight_of(form, &flow.get_value());
    let set_weight = move |text: String| set_weight_of(form, &flow.get_value(), text);
    let is_on = move || is_switched_on(&weight());
    let problems = move || {
        let all = form.validation.problems.read();
        let own = all
            .iter()
            .filter(|problem| format!("{}.", problem.field).starts_with(&format!("{field}.")));
        own.map(|problem| view! { <p>{problem.message.clone()}</p> }).collect_view()
    };
    view! {
        <div class="request" class:is-off=move || !is_on()>
            <input
                type="checkbox"
                role="switch"
                aria-label=format!("Send the flow {name}")
                prop:checked=is_on
                on:change:target=move |event| set_weight(weight_for_switch(event.target().checked()))
            />
            <code><b>"Flow"</b>{name.clone()}</code>
            <span>"Weight "{weight}</span>
            <details class="menu">
                <summary>"Edit"<span class="visually-hidden">{name}</span></summary>
                <div class="request-fields">
                    <label class="field">
                        "Weight"
                        <input type="text" inputmode="numeric" prop:value=weight on:input:target=move |event| set_weight(event.target().value()) />
                    </label>
                    <ManualLink page="flows.html" text="Steps, pauses and captured values" />
                </div>
            </details>
            <div class="problems">{problems}</div>
        </div>
    }
}

/// The fields under "Edit".
fn render_row_editor(form: PlanFormState, id: RowId, row: Memo<RequestRow>) -> impl IntoView {
    let (own_role, _) = id;
    let is_operation = own_role == RequestRole::Operation;
    let edit = move |edit: RowEdit| form.edit_draft(|draft| edit_row(draft, id, edit));
    let choose_role = move |menu: web_sys::HtmlSelectElement| {
        let role = RequestRole::ALL.into_iter().find(|role| role.label() == menu.value());
        // This row shows another request afterwards.
        menu.set_value(own_role.label());
        edit(RowEdit::Role(role.unwrap_or(own_role)));
    };
    let weight = move || weight_of(form, &row.get().name);
    let set_weight = move |text: String| set_weight_of(form, &row.get_untracked().name, text);
    let text_field = move |name: &'static str,
                           hint: &'static str,
                           get: fn(&RequestRow) -> &String,
                           to_edit: fn(String) -> RowEdit| {
        view! {
            <label class="field">
                {name}
                <textarea rows="1" spellcheck="false" placeholder=hint prop:value=move || get(&row.read()).clone() on:change:target=move |event| edit(to_edit(event.target().value()))></textarea>
            </label>
        }
    };
    view! {
        <div class="request-fields">
            <label class="field">
                "When"
                <select on:change:target=move |event| choose_role(event.target())>
                    {RequestRole::ALL.map(|role| view! { <option selected=role == own_role>{role.label()}</option> })}
                </select>
            </label>
            <label class="field">
                "Method"
                <select on:change:target=move |event| edit(RowEdit::Method(event.target().value()))>
                    {HttpMethod::ALL.map(|method| view! { <option prop:selected=move || row.read().method == method.name()>{method.name()}</option> })}
                </select>
            </label>
            {is_operation.then(|| view! {
                <label class="field">
                    "Weight"
                    <input type="text" inputmode="numeric" prop:value=weight on:input:target=move |event| set_weight(event.target().value()) />
                </label>
            })}
            {text_field("Path", "/items/{id}", |row| &row.path, RowEdit::Path)}
            {text_field("Body", r#"{"name": "${text(12)}", "count": "${int(1,9)}", "owner": "${users.email}"}"#, |row| &row.body, RowEdit::Body)}
            {text_field("Headers, one per line", "X-Request-Id: ${uuid}", |row| &row.headers, RowEdit::Headers)}
            {(own_role == RequestRole::Login).then(|| text_field("Token in the response", "/token, or a header's name", |row| &row.capture, RowEdit::Capture))}
            {is_operation.then(|| view! {
                {text_field("ID in the response", "/id, or a header such as Location", |row| &row.capture, RowEdit::Capture)}
                {text_field("Name in results", "", |row| &row.name, RowEdit::Name)}
                <label class="radio">
                    <input type="checkbox" prop:checked=move || row.read().is_read on:change:target=move |event| edit(RowEdit::IsRead(event.target().checked())) />
                    "It only reads"
                </label>
            })}
            <p class="row">
                <button type="button" class="button" on:click=move |_| edit(RowEdit::Remove)>"Remove request"</button>
                <ManualLink page="your-api.html" text="IDs, logins, data files and generated values" />
            </p>
        </div>
    }
}

fn weight_path(name: &str) -> String {
    format!("mix.{name}")
}

/// Tracks the draft.
fn weight_of(form: PlanFormState, name: &str) -> String {
    form.draft.read().field_text(&weight_path(name)).unwrap_or_default()
}

fn set_weight_of(form: PlanFormState, name: &str, weight: String) {
    form.edit_draft(|draft| draft.set_field_text(&weight_path(name), weight));
}

/// A weight that is empty or half typed does not switch its row off.
fn is_switched_on(weight: &str) -> bool {
    weight.trim() != "0"
}

/// The weight that a row gets from its switch.
fn weight_for_switch(is_on: bool) -> String {
    u8::from(is_on).to_string()
}

/// Maximum number of operations that the list shows at a time.
const MAX_SHOWN_CHOICES: usize = 300;

/// Lets the user choose the operations of an OpenAPI document.
#[component]
pub fn OperationChooser(form: PlanFormState) -> impl IntoView {
    let choices = form.target.operations;
    let filter = RwSignal::new(String::new());
    let matching = Memo::new(move |_| {
        let words = filter.read().to_lowercase();
        let all = choices.read();
        let matches = |choice: &OperationChoice| {
            let text = format!("{} {}", choice.label, choice.id).to_lowercase();
            words.split_whitespace().all(|word| text.contains(word))
        };
        all.iter()
            .enumerate()
            .filter(|(_, listed)| matches(&listed.operation))
            .map(|(index, listed)| (index, listed.operation.clone()))
            .collect::<Vec<_>>()
    });
    let chosen = move || {
        choices
            .read()
            .iter()
            .filter(|listed| listed.is_chosen)
            .map(|listed| listed.operation.label.clone())
            .collect::<Vec<_>>()
    };
    let set_chosen = move |index: usize, is_chosen: bool| {
        choices.update(|all| {
            all.get_mut(index).into_iter().for_each(|entry| entry.is_chosen = is_chosen);
        });
    };
    // Dangerous operations can only be chosen one by one.
    let set_matching = move |is_chosen: bool| {
        let matching = matching
            .get_untracked()
            .into_iter()
            .filter(|(_, choice)| !is_chosen || choice.risk.is_none());
        matching.for_each(|(index, _)| set_chosen(index, is_chosen));
    };
    let item = move |(index, choice): (usize, OperationChoice)| {
        view! {
            <label class="radio">
                <input
                    type="checkbox"
                    prop:checked=move || choices.read().get(index).is_some_and(|entry| entry.is_chosen)
                    on:change:target=move |event| set_chosen(index, event.target().checked())
                />
                <code>{choice.label}</code>
                {choice.risk.map(|risk| view! { <span class="wrong">{risk}</span> })}
            </label>
        }
    };
    view! {
        <fieldset class="operation-chooser">
            <legend>"Choose the operations"</legend>
            <div class="row">
                <input type="search" aria-label="Filter the operations" placeholder="Filter" on:input:target=move |event| filter.set(event.target().value()) />
                <button type="button" class="button-link" on:click=move |_| set_matching(true)>"All"</button>
                <button type="button" class="button-link" on:click=move |_| set_matching(false)>"None"</button>
                <span class="hint">{move || format!("{} match. Dangerous operations are off until you choose them.", matching.read().len())}</span>
            </div>
            <div class="operation-choices">{move || matching.get().into_iter().take(MAX_SHOWN_CHOICES).map(item).collect_view()}</div>
            <button
                type="button"
                class="button"
                disabled=move || chosen().is_empty()
                on:click=move |_| form.apply_text(chosen())
            >
                {move || format!("Use {} chosen", chosen().len())}
            </button>
        </fieldset>
    }
}

/// The report. Empty until the user starts a trial.
#[component]
pub fn ProtocolTrialReport() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    // Ignore the extra addresses, because a search may add them while the trial is running.
    let trial_inputs = Memo::new(move |_| {
        let urls = |d: &PlanDraft| d.nodes.iter().map(|n| n.url.clone()).collect::<Vec<_>>();
        form.draft.with(|d| (d.protocol.clone(), d.custom.clone(), urls(d)))
    });
    Effect::new(move |before: Option<(String, String, Vec<String>)>| {
        let now = trial_inputs.get();
        // Discard a result that is for another protocol or other nodes.
        if before.is_some_and(|before| before != now) {
            engine.trial.set(TrialState::NotStarted);
        }
        now
    });
    view! {
        <section
            class="check"
            id="trial"
            tabindex="-1"
            aria-live="polite"
            aria-label="One request of each operation"
        >
            {move || match engine.trial.get() {
                TrialState::NotStarted => ().into_any(),
                TrialState::Running => {
                    view! { <p class="busy">"Sending one request of each operation…"</p> }.into_any()
                }
                TrialState::Failed(error) => view! { <p class="wrong">{error}</p> }.into_any(),
                TrialState::Done(report) => render_trial_report(report).into_any(),
            }}
        </section>
    }
}

fn render_trial_report(TrialReport { steps, problems, notes }: TrialReport) -> impl IntoView {
    let failed = steps.iter().filter(|s| s.is_error).count();
    let not_found = steps.iter().filter(|s| s.status == NOT_FOUND).count();
    let count = steps.len();
    // After a 404, the user probably has to pick the ID in another response.
    let needs_id = not_found > 0;
    let advice = match failed {
        0 if needs_id => {
            " If the server chooses the IDs, click the ID in the response that creates an item."
        }
        0 => "",
        _ => " Open them to see why.",
    };
    let summary = (failed > 0 || problems.is_empty())
        .then(|| describe_trial(count, failed, not_found) + advice);
    view! {
        <h2>"One request of each operation"</h2>
        {summary.map(|text| view! { <p>{text}</p> })}
        {problems.into_iter().map(|text| view! { <p class="wrong">{text}</p> }).collect_view()}
        <ul class="check-list">
            {steps.into_iter().map(|s| view! { <li>{render_trial_step(s, needs_id)}</li> }).collect_view()}
        </ul>
        {notes.into_iter().map(|text| view! { <p class="hint">{text}</p> }).collect_view()}
    }
}

const NOT_FOUND: u16 = 404;

/// One request in the report of a trial, with its response.
fn render_trial_step(step: TrialRequestResult, needs_id: bool) -> impl IntoView {
    let tone = match step.status {
        _ if step.is_error => BadgeTone::Bad,
        NOT_FOUND => BadgeTone::Warn,
        _ => BadgeTone::Good,
    };
    let can_pick = !step.fields.is_empty()
        && step.captured.is_none()
        && (needs_id || step.fields.iter().any(|field| field.is_secret));
    let status = step.status_label().map(|status| status + " · ").unwrap_or_default();
    let captured = step.captured.map(|text| format!(" · {text}")).unwrap_or_default();
    let facts =
        (!step.request.is_empty()).then(|| format!("{status}{}{captured}", Micros(step.took_us)));
    let needs_preflight = !step.preflight_reasons.is_empty();
    let lines: Vec<(&str, String)> = [
        ("sent", step.body),
        ("response", step.response),
        ("value", step.value.unwrap_or_default()),
        ("version", step.version.unwrap_or_default()),
        ("preflight", step.preflight_reasons.join(", ")),
    ]
    .into_iter()
    .filter(|(_, text)| !text.is_empty())
    .collect();
    let failure_advice = step.failure.map(|error| {
        let advice = advice_after_failure(
            expect_context::<EngineClient>().sends_natively(),
            needs_preflight,
        );
        view! {
            <p class="hint">"Error: "{error}</p>
            <p class="advice">{advice}</p>
        }
    });
    view! {
        <details class="trial-step" open=step.is_error || can_pick>
            <summary>
                <strong>{step.op}</strong>
                <span class="check-facts">{facts}</span>
                <span class="badges">
                    <Badge text=step.class tone />
                </span>
            </summary>
            <code class="trial-request">{step.request}</code>
            <dl>
                {lines
                    .into_iter()
                    .map(|(name, text)| view! { <dt>{name}</dt><dd><code>{text}</code></dd> })
                    .collect_view()}
            </dl>
            {step.problem.map(|text| view! { <p class="wrong">{format!("{}.", capitalize(&text))}</p> })}
            {render_response_fields(step.role, step.fields)}
            {failure_advice}
        </details>
    }
}

/// The values of a response. A click uses one as the ID or the token, and repeats the trial.
fn render_response_fields(role: TrialRole, fields: Vec<ResponseField>) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    let notices = expect_context::<NoticeQueue>();
    let button = move |field: ResponseField| {
        let action =
            if is_picked_as_token(role, &field) { "Use as the token" } else { "Use as the ID" };
        let place = field.place.to_string();
        let text = field.text.clone();
        let pick = move |_| {
            form.edit_draft(|draft| pick_response_field(draft, role, &field));
            // The change discards the current report first.
            request_animation_frame(move || start_trial(form, engine, notices));
        };
        view! {
            <button type="button" class="response-field" on:click=pick>
                <code>{place}</code>
                <code>{text}</code>
                <span>{action}</span>
            </button>
        }
    };
    view! { <div class="response-fields">{fields.into_iter().map(button).collect_view()}</div> }
}

/// For a request that got no response.
fn advice_after_failure(is_native: bool, needs_preflight: bool) -> &'static str {
    if is_native {
        "“Check connections” shows more."
    } else if needs_preflight {
        "Before it sends this, a browser sends the node a CORS preflight: the node must allow \
         what is listed under “preflight”, or a gateway must. “Check connections” shows more."
    } else {
        "No response that this page may read: the node is unreachable, or it sends no \
         Access-Control-Allow-Origin. “Check connections” shows which."
    }
}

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

/// The fields for the weight of each operation.
#[component]
pub(super) fn OperationMixFields(form: PlanFormState) -> impl IntoView {
    let ops = Memo::new(move |_| {
        form.draft.with(|d| d.mix.iter().map(|(op, _)| op.clone()).collect::<Vec<_>>())
    });
    let set_all_weights = move |weight: &'static str| {
        form.edit_draft(|d| d.mix.iter_mut().for_each(|(_, w)| *w = weight.to_string()));
    };
    let mix_errors = Memo::new(move |_| form.validation.visible_problem_messages("mix"));
    view! {
        <fieldset id="f-mix" tabindex="-1">
            <legend>"Operation weights"</legend>
            <p class="hint">
                "Weight of each operation: 2 comes twice as often as 1, 0 never. "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("1")>
                    "All equal"
                </button>
                ", "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("0")>
                    "all 0"
                </button>
            </p>
            <div class="mix">
                {move || ops.get().into_iter().enumerate().map(|(index, op)| render_weight_field(form, index, op)).collect_view()}
            </div>
            <div class="problems">
                {move || mix_errors.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
            </div>
        </fieldset>
    }
}

/// `index` is the operation's place in the mix.
fn render_weight_field(form: PlanFormState, index: usize, op: String) -> impl IntoView {
    let value = Signal::derive(move || {
        form.draft.with(|draft| {
            draft.mix.get(index).map(|(_, weight)| weight.clone()).unwrap_or_default()
        })
    });
    let set = move |text: String| {
        form.edit_draft(|draft| {
            if let Some((_, weight)) = draft.mix.get_mut(index) {
                *weight = text;
            }
        });
    };
    view! { <TextField form field=format!("mix.{op}") label=op keyboard="numeric" value set /> }
}

/// An editor for a user-defined protocol, as JSON.
#[component]
pub fn ProtocolJsonEditor(form: PlanFormState) -> impl IntoView {
    // The protocol is the user's own from then on, so a change of the box does not discard it.
    let set = move |text: String| {
        form.edit_draft(|draft| {
            draft.custom = text;
            draft.adapt_to_new_protocol();
        });
        form.show_nodes_in_box();
    };
    view! {
        <details class="fold custom-protocol">
            <summary>"Edit the protocol as JSON"</summary>
            <div class="field">
                <label for="f-custom-from">"Start from"</label>
                <select
                    id="f-custom-from"
                    on:change:target=move |event| {
                        custom_protocol_json_from_built_in(&event.target().value()).map(set);
                        event.target().set_value("");
                    }
                >
                    <option value="">"choose to replace the text below"</option>
                    {protocol_options().into_iter().map(|(name, title)| view! { <option value=name>{title}</option> }).collect_view()}
                </select>
            </div>
            <TextAreaField form field="cluster.custom" label="Protocol, JSON" value=Signal::derive(move || form.draft.read().custom.clone()) set />
            <p class="hint"><ManualLink page="protocols.html" text="How to describe a protocol" /></p>
        </details>
    }
}

/// The menu that chooses the protocol of the nodes.
#[component]
pub fn ProtocolMenu(form: PlanFormState) -> impl IntoView {
    let choice = form.target.choice;
    let selected = Memo::new(move |_| match form.draft.read().protocol.as_str() {
        CUSTOM_PROTOCOL if choice.read().is_active() => OWN_PROTOCOL.into(),
        name => name.to_string(),
    });
    let own_title = Memo::new(move |_| choice.read().own_protocol_title(&form.draft.read()));
    let option = move |(name, title): (&'static str, String)| {
        view! { <option value=name prop:selected=move || selected.get() == name>{title}</option> }
    };
    let choose = move |name: String| match name.as_str() {
        SIMULATED_PROTOCOL => form.apply_preset(SIM_PRESETS[0].name),
        name => form.choose_protocol(name),
    };
    view! {
        <label class="protocol-menu">
            "Protocol: "
            <select id="f-cluster-dialect" on:change:target=move |event| choose(event.target().value())>
                {option((CUSTOM_PROTOCOL, "HTTP requests".into()))}
                {move || own_title.get().map(|title| option((OWN_PROTOCOL, title)))}
                {protocol_options().into_iter().map(option).collect_view()}
                {option((SIMULATED_PROTOCOL, "simulated cluster".into()))}
            </select>
        </label>
    }
}
