//! The fields of an open row.

use fwit_page_forms::request_list::{RequestList, RowEdit};
use fwit_page_forms::request_text::RequestField;
use fwit_page_forms::row_id::{RequestRole, RowId};
use fwit_plan::protocol::HttpMethod;
use fwit_plan::secret::SECRET_MASK;
use leptos::prelude::*;

use super::RowHandle;
use super::response::render_response;
use crate::browser::focus;
use crate::page::components::{ManualLink, render_button};
use crate::page::state::RowText;

/// A field whose text is applied when the user leaves it. Only one row is open, so its ID is unique.
struct RowField {
    id: &'static str,
    label: &'static str,
    example: &'static str,
    to_edit: fn(String) -> RowEdit,
}

const PATH: RowField = RowField {
    id: "row-path",
    label: "Path",
    example: "/items/{id}",
    to_edit: |text| RowEdit::Request(RequestField::Path, text),
};
const BODY: RowField = RowField {
    id: "row-body",
    label: "Body",
    example: r#"{"name": "${text(12)}"}"#,
    to_edit: |text| RowEdit::Request(RequestField::Body, text),
};
const HEADERS: RowField = RowField {
    id: "row-headers",
    label: "Headers",
    example: "X-Request-Id: ${uuid}",
    to_edit: |text| RowEdit::Request(RequestField::Headers, text),
};
const STATUS: RowField = RowField {
    id: "row-status",
    label: "Expect status",
    example: "2xx",
    to_edit: RowEdit::ExpectedStatus,
};
const TEXT: RowField =
    RowField { id: "row-text", label: "Expect text", example: "", to_edit: RowEdit::ExpectedText };
const PAUSE: RowField =
    RowField { id: "row-pause", label: "Pause after", example: "1s..3s", to_edit: RowEdit::Pause };
const WEIGHT: RowField =
    RowField { id: "row-weight", label: "Weight", example: "", to_edit: RowEdit::Weight };
const NAME: RowField =
    RowField { id: "row-name", label: "Name in results", example: "", to_edit: RowEdit::Name };
const ID: RowField = RowField {
    id: "row-key",
    label: "ID in the response",
    example: "/id, or Location",
    to_edit: RowEdit::KeyPlace,
};
const TOKEN: RowField =
    RowField { label: "Token in the response", example: "/token, or a header", ..ID };

impl RowField {
    fn render(&self, handle: RowHandle, value: Signal<String>) -> AnyView {
        let RowField { id, label, example, to_edit } = *self;
        let has_lines = [BODY.id, HEADERS.id].contains(&id);
        let row_text = handle.form().target.row_text;
        let keep = move |text: String, problem| {
            row_text.set(Some(RowText { row: handle.id, field_id: id.into(), text, problem }));
        };
        let typed = Memo::new(move |_| {
            row_text.get().filter(|typed| typed.row == handle.id && typed.field_id == id)
        });
        let apply = move |text: String| {
            let result = match &text {
                same if *same == value.get_untracked() => Ok(()),
                masked if masked.contains(SECRET_MASK) => {
                    Err(format!("Replace {SECRET_MASK} by the secret, which was not kept."))
                }
                new => handle.try_edit(to_edit(new.clone())),
            };
            match result {
                Ok(()) => row_text.set(None),
                Err(problem) => keep(text, Some(problem)),
            }
        };
        // The user has left this field by a reload.
        request_animation_frame(move || {
            if let Some(Some(left)) = typed.try_get_untracked().filter(|_| !focus::has_focus(id)) {
                apply(left.text);
            }
        });
        let shown = Memo::new(move |_| typed.get().map_or_else(|| value.get(), |typed| typed.text));
        let problem = Memo::new(move |_| typed.get()?.problem);
        let on_key = move |event: leptos::ev::KeyboardEvent| {
            // Ctrl + Enter starts the load, which needs this text.
            if event.key() == "Enter" && (!has_lines || event.ctrl_key() || event.meta_key()) {
                event.prevent_default();
                apply(event_target_value(&event));
            }
        };
        view! {
            <label class="field" class:field-wrong=move || problem.read().is_some()>
                {label}
                <textarea id=id rows="1" spellcheck="false" autocapitalize="off" placeholder=example prop:value=shown on:keydown=on_key on:input:target=move |event| keep(event.target().value(), None) on:change:target=move |event| apply(event.target().value())></textarea>
                <span class="problems" role="alert">{move || problem.get().map(|text| view! { <p>{text}</p> })}</span>
            </label>
        }.into_any()
    }
}

fn render_menu(
    label: &'static str,
    options: Vec<impl Into<String>>,
    chosen: Signal<String>,
    choose: Callback<String>,
) -> AnyView {
    let option = move |name: String| {
        let text = name.clone();
        view! { <option prop:selected=move || chosen.get() == name>{text}</option> }
    };
    view! {
        <label class="field">
            {label}
            <select on:change:target=move |event| choose.run(event.target().value())>{options.into_iter().map(Into::into).map(option).collect_view()}</select>
        </label>
    }.into_any()
}

pub(super) fn render_editor(handle: RowHandle) -> AnyView {
    let mut buttons = Vec::new();
    if matches!(handle.id, RowId::Step { .. }) {
        buttons.extend([("Move up", -1), ("Move down", 1)].map(|(label, offset)| {
            render_button("button-quiet", label, move || handle.move_by(offset))
        }));
    }
    buttons.push(render_button("button-quiet", "Remove", move || handle.edit(RowEdit::Remove)));
    let typed = handle.form().target.row_text.get();
    let has_rare_text =
        typed.is_some_and(|typed| [HEADERS.id, NAME.id, ID.id].contains(&&*typed.field_id));
    view! {
        <div class="request-editor">
            <div>
                <div class="request-fields">{render_main_fields(handle)}</div>
                <div class="request-more">
                    <details class="fold" open=has_rare_text>
                        <summary>"Headers and more"</summary>
                        <div class="request-fields">{render_rare_fields(handle)}</div>
                        <ManualLink page="your-api.html" text="IDs, logins, data files and generated values" />
                    </details>
                    <p>{buttons}</p>
                </div>
            </div>
            {render_response(handle)}
        </div>
    }.into_any()
}

fn render_main_fields(handle: RowHandle) -> Vec<AnyView> {
    let part = move |field: RequestField| handle.text(move |row| field.read(&row.request));
    let only_in_yaml = |text: &'static str| view! { <p class="hint">{text}</p> }.into_any();
    let row = handle.row.get_untracked();
    let has_body = Memo::new(move |_| {
        handle.row.with(|row| row.request.method.has_body() || row.request.body.is_some())
    });
    let mut fields = vec![
        render_menu(
            "Method",
            HttpMethod::ALL.map(HttpMethod::name).to_vec(),
            part(RequestField::Method),
            Callback::new(move |name| handle.edit(RowEdit::Request(RequestField::Method, name))),
        ),
        PATH.render(handle, part(RequestField::Path)),
        if row.request.multipart.is_empty() {
            (move || has_body.get().then(|| BODY.render(handle, part(RequestField::Body))))
                .into_any()
        } else {
            only_in_yaml("Its multipart body is in the YAML.")
        },
    ];
    if handle.id.role() == RequestRole::Login {
        fields.push(TOKEN.render(handle, handle.text(|row| row.key_place.clone())));
        return fields;
    }
    fields.push(STATUS.render(handle, handle.text(|row| row.expected_status.clone())));
    fields.push(match row.expected_text {
        Some(_) => {
            TEXT.render(handle, handle.text(|row| row.expected_text.clone().unwrap_or_default()))
        }
        None => only_in_yaml("It has a further check in the YAML."),
    });
    match handle.id {
        RowId::Step { .. } => {
            fields.push(PAUSE.render(handle, handle.text(|row| row.pause.clone())));
        }
        RowId::Request(RequestRole::Operation, _) => {
            fields.push(WEIGHT.render(handle, handle.text(|row| row.weight.clone())));
        }
        RowId::Request(..) => {}
    }
    fields
}

fn render_rare_fields(handle: RowHandle) -> Vec<AnyView> {
    let own_role = handle.id.role();
    let choose_role = move |label: String| {
        let role = RequestRole::ALL.into_iter().find(|role| role.label() == label);
        handle.edit(RowEdit::Role(role.unwrap_or(own_role)));
    };
    let mut fields = vec![
        HEADERS.render(handle, handle.text(|row| RequestField::Headers.read(&row.request))),
        render_menu(
            "When",
            RequestRole::ALL.map(RequestRole::label).to_vec(),
            own_role.label().into(),
            Callback::new(choose_role),
        ),
    ];
    if own_role != RequestRole::Operation {
        return fields;
    }
    fields.extend(render_flow_menu(handle));
    let kind = handle.text(|row| if row.is_read { "Reads" } else { "Writes" }.into());
    fields.push(render_menu(
        "Effect",
        vec!["Reads", "Writes"],
        kind,
        Callback::new(move |kind: String| handle.edit(RowEdit::IsRead(kind == "Reads"))),
    ));
    fields.push(NAME.render(handle, handle.text(|row| row.name.clone())));
    if !handle.id.has_named_captures() {
        fields.push(ID.render(handle, handle.text(|row| row.key_place.clone())));
    }
    fields
}

/// `None` unless the row is a step, and there is another flow to move it to.
fn render_flow_menu(handle: RowHandle) -> Option<AnyView> {
    let RowId::Step { flow, .. } = handle.id else { return None };
    let names = RequestList::from_draft(&handle.form().draft.read())?.flow_names();
    let (own, options) = (names.get(flow).filter(|_| names.len() > 1)?.clone(), names.clone());
    let choose = move |name: String| {
        let index = names.iter().position(|other| *other == name);
        handle.edit(RowEdit::MoveToFlow(index.unwrap_or(flow)));
    };
    Some(render_menu("Flow", options, own.into(), Callback::new(choose)))
}
