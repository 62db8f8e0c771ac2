//! The variants of an experiment: a table of the fields that differ, or their changes as text.

use leptos::prelude::*;

use crate::browser::document;
use crate::page::components::Icon;
use crate::page::plan_form::{SelectField, TextAreaField, TextField};
use crate::page::state::{ExperimentFormState, PlanFormState};
use fwit_analysis::experiment::MAX_VARIANTS;
use fwit_page_forms::experiment_form::{plan_field_label, variant_cell_options, variant_label};
use fwit_plan::plan::PlanField;
use fwit_view_model::page::plan_form::input_mode;

#[component]
pub fn VariantsEditor(form: ExperimentFormState) -> impl IntoView {
    let base = expect_context::<PlanFormState>().draft;
    let count = Memo::new(move |_| form.draft.with(|d| d.as_ref().map_or(0, |d| d.variants.len())));
    let names = Memo::new(move |_| {
        form.draft.with(|d| {
            d.as_ref().map(|d| base.with(|b| d.default_variant_names(b))).unwrap_or_default()
        })
    });
    let are_identical = Memo::new(move |_| {
        form.experiment.with(|experiment| match experiment {
            Some(Ok(experiment)) => {
                experiment.variants.windows(2).all(|two| two[0].plan == two[1].plan)
            }
            _ => false,
        })
    });
    let add = move |_| {
        let new = count.get_untracked();
        form.edit_draft(|d| d.add_variant());
        focus_field(form, &format!("arms.{new}.name"));
    };
    view! {
        <fieldset class="panel" id=form.validation.field_dom_id("arms") tabindex="-1">
            <legend>"Variants"</legend>
            {move || {
                if form.as_text.get() {
                    view! { <VariantsTextEditor form count names /> }.into_any()
                } else {
                    view! { <VariantsTable form count names /> }.into_any()
                }
            }}
            <Show when=move || are_identical.get()>
                <p class="note">
                    "The variants do not differ: this shows how much the results of one setting vary."
                </p>
            </Show>
            <div class="row arms-buttons">
                <Show when=move || count.get() < MAX_VARIANTS>
                    <button type="button" class="button" on:click=add>
                        <Icon name="add" />
                        "Add a variant"
                    </button>
                </Show>
                <span class="spacer"></span>
                <button
                    type="button"
                    class="button-quiet"
                    on:click=move |_| form.as_text.update(|on| *on = !*on)
                >
                    <Icon name="swap" />
                    {move || if form.as_text.get() { "As a table" } else { "As text" }}
                </button>
            </div>
        </fieldset>
    }
}

/// Focuses a field that will be rendered in the next frame.
fn focus_field(form: ExperimentFormState, field: &str) {
    let id = form.validation.field_dom_id(field);
    request_animation_frame(move || document::reveal_and_focus(&id));
}

/// Renders a variant's name field. Until the user types a name, it is derived from the differences.
fn variant_name_field(
    form: ExperimentFormState,
    variant_index: usize,
    names: Memo<Vec<String>>,
) -> impl IntoView {
    view! {
        <TextField
            form
            field=format!("arms.{variant_index}.name")
            owner="Name"
            label=variant_label(variant_index)
            placeholder=Signal::derive(move || {
                names.with(|n| n.get(variant_index).cloned().unwrap_or_default())
            })
            value=Signal::derive(move || {
                form.draft_text(|d| d.variants.get(variant_index).map(|variant| variant.name.clone()).unwrap_or_default())
            })
            set=move |text: String| {
                form.edit_draft(|d| {
                    if let Some(variant) = d.variants.get_mut(variant_index) {
                        variant.name = text;
                    }
                });
            }
        />
    }
}

/// The button that removes a variant, if there are more than two.
fn remove_variant_button(
    form: ExperimentFormState,
    variant_index: usize,
    variant_count: usize,
) -> Option<impl IntoView> {
    (variant_count > 2).then(|| {
        view! {
            <button
                type="button"
                class="button-icon"
                aria-label=format!("Remove variant {}", variant_index + 1)
                title="Remove this variant"
                on:click=move |_| {
                    form.edit_draft(|d| d.remove_variant(variant_index));
                    form.validation.clear_touched();
                    focus_field(form, "arms.0.name");
                }
            >
                <Icon name="trash" />
            </button>
        }
    })
}

#[component]
fn VariantsTable(
    form: ExperimentFormState,
    count: Memo<usize>,
    names: Memo<Vec<String>>,
) -> impl IntoView {
    let base = expect_context::<PlanFormState>().draft;
    let head = move |count: usize| {
        (0..count)
            .map(|i| {
                view! {
                    <th scope="col">
                        <div class="arm-head">{variant_name_field(form, i, names)} {remove_variant_button(form, i, count)}</div>
                    </th>
                }
            })
            .collect_view()
    };
    let row = move |field: PlanField, count: usize| {
        let (label, path) = (plan_field_label(&field.path), field.path.clone());
        let hint = (!field.form_hint().is_empty())
            .then(|| view! { <p class="hint">{field.form_hint()}</p> });
        view! {
            <tr>
                <th scope="row">
                    <div class="row-head">
                        <span>{label.clone()} {hint}</span>
                        <button
                            type="button"
                            class="button-icon"
                            aria-label=format!("{label}: as in the plan in all variants")
                            title="Remove: as in the plan in all variants"
                            on:click=move |_| {
                                form.edit_draft(|d| d.remove_field_row(&path));
                                document::reveal_and_focus("x-add");
                            }
                        >
                            <Icon name="trash" />
                        </button>
                    </div>
                </th>
                {(0..count)
                    .map(|i| view! { <td>{variant_field_cell(form, &field, i)}</td> })
                    .collect_view()}
            </tr>
        }
    };
    view! {
        <p class="hint">
            "What differs between the variants. An empty field is as in the plan, whose value it \
             shows. The others are compared with variant 1."
        </p>
        <div class="arms-scroll">
            <table class="arms">
                <thead>
                    <tr>
                        <td></td>
                        {move || head(count.get())}
                    </tr>
                </thead>
                <tbody>
                    {move || {
                        let count = count.get();
                        form.rows.get().into_iter().map(|f| row(f, count)).collect_view()
                    }}
                    {move || view! { <OtherVariantChangesRow form count=count.get() base /> }}
                </tbody>
            </table>
        </div>
        <AddFieldMenu form />
    }
}

/// Renders one field of one variant, with the same control as in the plan form.
fn variant_field_cell(
    form: ExperimentFormState,
    field: &PlanField,
    variant_index: usize,
) -> AnyView {
    let base = expect_context::<PlanFormState>().draft;
    let field_path = format!("arms.{variant_index}.{}", field.path);
    let path = StoredValue::new(field.path.to_string());
    let value = Signal::derive(move || {
        path.with_value(|path| form.draft_text(|d| d.cell_text(variant_index, path)))
    });
    let plan = Signal::derive(move || {
        path.with_value(|path| base.with(|b| b.field_text(path)).unwrap_or_default())
    });
    let set = move |text: String| {
        path.with_value(|path| form.edit_draft(|d| d.set_cell(variant_index, path, &text)));
    };
    let (field_name, label) = (plan_field_label(&field.path), variant_label(variant_index));
    if variant_cell_options(field, "", "").is_empty() {
        let placeholder = Signal::derive(move || format!("plan: {}", plan.get()));
        view! {
            <TextField
                form
                field=field_path
                owner=field_name
                label
                unit=field.unit
                keyboard=input_mode(field.kind)
                placeholder
                value
                set
            />
        }
        .into_any()
    } else {
        let field = field.clone();
        let options =
            Signal::derive(move || variant_cell_options(&field, &plan.get(), &value.get()));
        view! { <SelectField form field=field_path owner=field_name label options value set /> }
            .into_any()
    }
}

/// The changes of variants that have no row in the table, and the problems of a variant as a whole.
#[component]
fn OtherVariantChangesRow(
    form: ExperimentFormState,
    count: usize,
    base: RwSignal<fwit_plan::plan::PlanDraft>,
) -> impl IntoView {
    let variants = Memo::new(move |_| {
        let variant = |i: usize| {
            let rest = form
                .draft
                .with(|d| d.as_ref().map(|d| base.with(|b| d.changes_outside_table(i, b))));
            (
                rest.unwrap_or_default(),
                form.validation.visible_problem_messages(&format!("arms.{i}.changes")),
            )
        };
        (0..count).map(variant).collect::<Vec<_>>()
    });
    let is_empty = move || {
        variants.with(|variants| variants.iter().all(|(a, b)| a.is_empty() && b.is_empty()))
    };
    let as_text = move |_| {
        let first = variants
            .with_untracked(|variants| variants.iter().position(|(lines, _)| !lines.is_empty()));
        form.as_text.set(true);
        focus_field(form, &format!("arms.{}.changes", first.unwrap_or_default()));
    };
    let cells = move || {
        let cell = |(i, (lines, problems)): (usize, (Vec<String>, Vec<String>))| {
            let has_content = !(lines.is_empty() && problems.is_empty());
            view! {
                <td id=form.validation.field_dom_id(&format!("arms.{i}.changes")) tabindex="-1">
                    {has_content.then(|| view! { <span class="arm-of-cell">{variant_label(i)}</span> })}
                    {lines.into_iter().map(|l| view! { <code>{l}</code> }).collect_view()}
                    <div class="problems">
                        {problems.into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
                    </div>
                </td>
            }
        };
        variants.get().into_iter().enumerate().map(cell).collect_view()
    };
    view! {
        <Show when=move || !is_empty()>
            <tr>
                <th scope="row">
                    <div class="row-head">
                        <span>
                            "Other"
                            <p class="hint">
                                <button type="button" class="button-link" on:click=as_text>
                                    "Change it as text"
                                </button>
                            </p>
                        </span>
                    </div>
                </th>
                {cells}
            </tr>
        </Show>
    }
}

/// A menu for adding a row for a field that has none yet.
#[component]
fn AddFieldMenu(form: ExperimentFormState) -> impl IntoView {
    let base = expect_context::<PlanFormState>().draft;
    let unused_fields = Memo::new(move |_| {
        form.draft.with(|d| {
            d.as_ref().map(|d| base.with(|b| d.fields_without_row(b))).unwrap_or_default()
        })
    });
    let select = NodeRef::<leptos::html::Select>::new();
    let add = move |_| {
        let Some(select) = select.get_untracked() else { return };
        let path = select.value();
        if path.is_empty() {
            document::reveal_and_focus("x-add");
            return;
        }
        form.edit_draft(|d| d.add_field_row(&path));
        select.set_value("");
        focus_field(form, &format!("arms.0.{path}"));
    };
    let groups = move || {
        let fields = unused_fields.get();
        fields
            .chunk_by(|a, b| a.group == b.group)
            .map(|group| {
                let options = group.iter().map(|field| {
                    view! { <option value=field.path.to_string()>{plan_field_label(&field.path)}</option> }
                });
                let label = group.first().map_or("", |field| field.group);
                view! { <optgroup label=label>{options.collect_view()}</optgroup> }
            })
            .collect_view()
    };
    view! {
        <div class="row arms-add">
            <label for="x-add">"A field that differs"</label>
            <select id="x-add" class="button" node_ref=select>
                <option value="">"Choose…"</option>
                {groups}
            </select>
            <button type="button" class="button" on:click=add>
                <Icon name="add" />
                "Add"
            </button>
        </div>
    }
}

#[component]
fn VariantsTextEditor(
    form: ExperimentFormState,
    count: Memo<usize>,
    names: Memo<Vec<String>>,
) -> impl IntoView {
    let variant = move |i: usize, count: usize| {
        view! {
            <div class="arm-text">
                <div class="arm-head">{variant_name_field(form, i, names)} {remove_variant_button(form, i, count)}</div>
                <TextAreaField
                    form
                    field=format!("arms.{i}.changes")
                    owner=variant_label(i)
                    label="Changes"
                    value=Signal::derive(move || {
                        form.draft_text(|d| d.variants.get(i).map(|a| a.changes.clone()).unwrap_or_default())
                    })
                    set=move |text: String| {
                        form.edit_draft(|d| {
                            if let Some(variant) = d.variants.get_mut(i) {
                                variant.changes = text;
                            }
                        });
                    }
                />
            </div>
        }
    };
    view! {
        <p class="hint">
            "One change a line: a field of the plan file and its value, such as "
            <code>"load.entities = 50"</code> " or " <code>"disable_leader_stickiness = true"</code>
            ". The others are compared with variant 1."
        </p>
        {move || {
            let count = count.get();
            (0..count).map(|i| variant(i, count)).collect_view()
        }}
    }
}
