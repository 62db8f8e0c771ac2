//! The editable list of compared runs. Every change is stored in the URL.

use fwit_chart::color::ColorName;
use fwit_chart::legend_symbol;
use fwit_chart::readout::LegendSymbol;
use fwit_view_model::comparison::compared_runs::{
    COLOR_NAMES, ComparedRuns, MAX_COMPARED_RUNS, MAX_NAME_CHARS, RunSource, RunStyle,
    line_style_label,
};
use fwit_view_model::library::LibraryCardKind;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::import_source::has_start_time;
use leptos::prelude::*;

use crate::browser::clock::format_local_date_time;
use crate::browser::{focus, location};
use crate::page::components::{Icon, IconName, SimulatedBadge};
use crate::page::intervals::OpenedComparisonRuns;
use crate::page::state::{CurrentRoute, RunLibrary, with_current_filters};

/// Renders a run's symbol, as in the chart legends.
fn run_legend_symbol(run_style: &RunStyle) -> impl IntoView + use<> {
    let svg = legend_symbol::render_symbol_svg(run_style.legend_symbol(), run_style.color());
    view! { <span class="run-sign" aria-hidden="true" inner_html=svg></span> }
}

/// Rows are keyed by position, not by run, so that the focus stays in place when the user moves a
/// run.
#[component]
pub(super) fn ComparedRunList(
    compared_runs: Memo<ComparedRuns>,
    #[prop(into)] runs: Signal<OpenedComparisonRuns>,
    styles: Memo<Vec<RunStyle>>,
) -> impl IntoView {
    let count = Memo::new(move |_| compared_runs.with(|compared_runs| compared_runs.runs().len()));
    let editing = RwSignal::new(None::<usize>);
    view! {
        <ol class="sides" aria-label="Runs compared, the baseline first">
            <For each=move || 0..count.get() key=|position| *position let:position>
                <ComparedRunRow position compared_runs runs styles count editing />
            </For>
        </ol>
        <AddRunMenu compared_runs />
    }
}

/// The actions on the run at one position of the list.
#[derive(Clone, Copy)]
struct RunRow {
    route: CurrentRoute,
    compared_runs: Memo<ComparedRuns>,
    styles: Memo<Vec<RunStyle>>,
    count: Memo<usize>,
    /// The position of the row whose colours and lines are shown.
    editing: RwSignal<Option<usize>>,
    position: usize,
    run_style: Memo<RunStyle>,
}

impl RunRow {
    fn name(self) -> String {
        self.run_style.with(|style| style.name.clone())
    }

    fn toggle_editing(self) {
        let was_open = self.editing.get_untracked() == Some(self.position);
        self.editing.set(if was_open { None } else { Some(self.position) });
    }

    fn update_style(self, change: &dyn Fn(&mut RunStyle)) {
        let changed =
            self.compared_runs.with_untracked(|runs| runs.with_style(self.position, change));
        self.route.replace_compared_runs(changed);
    }

    /// At the top of the list, Up is disabled, so Down gets the focus.
    fn move_up(self) {
        self.move_to(self.position - 1, if self.position == 1 { "side-down" } else { "side-up" });
    }

    fn move_down(self) {
        let becomes_last = self.position + 2 >= self.count.get_untracked();
        self.move_to(self.position + 1, if becomes_last { "side-up" } else { "side-down" });
    }

    /// `focus` begins the id of the button that gets the focus in the new row.
    fn move_to(self, new_position: usize, focus: &str) {
        // The runs keep the colours that their names gave them.
        let colored =
            self.compared_runs.get_untracked().with_colors_of(&self.styles.read_untracked());
        let moved = colored.with_run_moved(self.position, new_position);
        self.editing.set(None);
        self.route.replace_compared_runs(moved);
        focus::focus_when_rendered(&format!("{focus}-{new_position}"));
    }

    fn remove(self) {
        self.editing.set(None);
        // Add a history entry, so that Back restores the run.
        let remaining = self.compared_runs.with_untracked(|runs| runs.without_run(self.position));
        location::navigate_to_hash(&with_current_filters(&Route::Compare(remaining)));
        let last_remaining = self.count.get_untracked() - 2;
        focus::focus_when_rendered(&format!("side-look-{}", self.position.min(last_remaining)));
    }
}

#[component]
fn ComparedRunRow(
    position: usize,
    compared_runs: Memo<ComparedRuns>,
    runs: Signal<OpenedComparisonRuns>,
    styles: Memo<Vec<RunStyle>>,
    count: Memo<usize>,
    editing: RwSignal<Option<usize>>,
) -> impl IntoView {
    let side = Memo::new(move |_| {
        compared_runs.with(|compared_runs| compared_runs.runs().get(position).cloned())
    });
    let run_style = Memo::new(move |_| {
        let styles = styles.read();
        styles.get(position).cloned().unwrap_or_else(|| RunStyle::default_for_index(position))
    });
    let row = RunRow {
        route: expect_context(),
        compared_runs,
        styles,
        count,
        editing,
        position,
        run_style,
    };
    let run = move || {
        let is_saved = !matches!(side.get()?.source, RunSource::Embedded(_));
        let run = runs.with(|runs| runs.get(position).cloned())?;
        let view = &run.view;
        Some(view! {
            <a href=is_saved.then(|| format!("#/run/{}", view.file.id)) title=view.file.name.clone()>
                {view.file.name.clone()}
            </a>
            <span class="row hint">
                {view.is_simulated().then(|| view! { <SimulatedBadge /> })}
                {has_start_time(&view.file.started_at).then(|| format_local_date_time(&view.file.started_at))}
            </span>
        })
    };
    let is_open = move || editing.get() == Some(position);
    view! {
        <li class="side">
            <button
                type="button"
                class="side-look"
                id=format!("side-look-{position}")
                aria-expanded=move || is_open().to_string()
                aria-label=move || format!("Colour and line of {}", row.name())
                title="Colour and line"
                on:click=move |_| row.toggle_editing()
            >
                {move || run_style.with(run_legend_symbol)}
            </button>
            <input
                type="text"
                class="label-input"
                id=format!("side-name-{position}")
                maxlength=MAX_NAME_CHARS.to_string()
                aria-label=format!("Label of run {}", position + 1)
                placeholder=move || row.name()
                prop:value=move || side.get().map(|side| side.style.name).unwrap_or_default()
                on:input:target=move |event| {
                    let name = event.target().value();
                    row.update_style(&|run_style| run_style.name.clone_from(&name));
                }
            />
            <span class="side-run">{run}</span>
            {render_order_buttons(row)}
            <Show when=is_open>{render_style_pickers(row)}</Show>
        </li>
    }
}

fn render_order_buttons(row: RunRow) -> impl IntoView {
    let RunRow { position, count, .. } = row;
    let is_baseline = position == 0;
    view! {
        <span class="side-acts">
            {if is_baseline {
                view! { <span class="badge" title="The others are compared with it">"baseline"</span> }
                    .into_any()
            } else {
                view! {
                    <button
                        type="button"
                        class="button-quiet"
                        title="Compare the others with it"
                        aria-label=move || format!("Make baseline: {}", row.name())
                        on:click=move |_| row.move_to(0, "side-look")
                    >
                        "Make baseline"
                    </button>
                }
                    .into_any()
            }}
            <button
                type="button"
                class="button-icon"
                id=format!("side-up-{position}")
                disabled=is_baseline
                aria-label=move || format!("Move {} up", row.name())
                title="Up"
                on:click=move |_| row.move_up()
            >
                "↑"
            </button>
            <button
                type="button"
                class="button-icon"
                id=format!("side-down-{position}")
                disabled=move || { position + 1 >= count.get() }
                aria-label=move || format!("Move {} down", row.name())
                title="Down"
                on:click=move |_| row.move_down()
            >
                "↓"
            </button>
            <button
                type="button"
                class="button-icon"
                disabled=move || count.get() <= 2
                aria-label=move || format!("Take {} out of the comparison", row.name())
                title="Remove"
                on:click=move |_| row.remove()
            >
                <Icon name=IconName::Close />
            </button>
        </span>
    }
}

/// Adds one of the library's other runs to the comparison.
#[component]
fn AddRunMenu(compared_runs: Memo<ComparedRuns>) -> impl IntoView {
    let library = expect_context::<RunLibrary>();
    let others = Memo::new(move |_| {
        let ids = compared_runs.with(ComparedRuns::ids);
        let cards = library.cards.read();
        let runs = cards.iter().flatten().filter(|card| card.kind == LibraryCardKind::Run);
        let others = runs.filter(|card| !ids.contains(&card.id));
        others.map(|card| (card.id.clone(), card.name.clone())).collect::<Vec<_>>()
    });
    let add = move |id: String| {
        let runs = compared_runs.with_untracked(|runs| runs.with_run_added(id));
        location::navigate_to_hash(&with_current_filters(&Route::Compare(runs)));
    };
    move || {
        let options =
            others.get().into_iter().map(|(id, name)| view! { <option value=id>{name}</option> });
        (options.len() > 0).then(|| view! {
            <select class="button" aria-label="Add a run" on:change:target=move |event| add(event.target().value())>
                <option value="">"Add a run…"</option>
                {options.collect_view()}
            </select>
        })
    }
}

struct SymbolOption {
    svg: String,
    label: String,
}

/// Lets the user choose how a compared run is drawn.
fn render_style_pickers(row: RunRow) -> impl IntoView {
    let RunRow { position, run_style, .. } = row;
    let color_option = |index: usize| {
        let svg =
            legend_symbol::render_symbol_svg(LegendSymbol::Patch, ColorName::for_series(index));
        SymbolOption { svg, label: COLOR_NAMES[index].to_string() }
    };
    let line_option = |index: usize| {
        let style = RunStyle { line_style: index, ..RunStyle::default_for_index(index) };
        let svg = legend_symbol::render_symbol_svg(style.legend_symbol(), ColorName::Text);
        SymbolOption { svg, label: line_style_label(index) }
    };
    view! {
        <div class="side-looks">
            <SymbolPicker
                legend="Colour"
                name=format!("color-{position}")
                options=(0..MAX_COMPARED_RUNS).map(color_option).collect()
                chosen=Signal::derive(move || run_style.with(|style| style.color))
                on_choice=Callback::new(move |index| row.update_style(&|style| style.color = index))
            />
            <SymbolPicker
                legend="Line"
                name=format!("line-{position}")
                options=(0..MAX_COMPARED_RUNS).map(line_option).collect()
                chosen=Signal::derive(move || run_style.with(|style| style.line_style))
                on_choice=Callback::new(move |index| row.update_style(&|style| style.line_style = index))
            />
        </div>
    }
}

/// A radio group of colour or line symbols.
#[component]
fn SymbolPicker(
    legend: &'static str,
    name: String,
    options: Vec<SymbolOption>,
    chosen: Signal<usize>,
    on_choice: Callback<usize>,
) -> impl IntoView {
    let option = |(n, SymbolOption { svg, label: description }): (usize, SymbolOption)| {
        let title = description.clone();
        view! {
            <label title=title>
                <input
                    type="radio"
                    name=name.clone()
                    aria-label=description
                    prop:checked=move || chosen.get() == n
                    on:change=move |_| on_choice.run(n)
                />
                <span aria-hidden="true" inner_html=svg></span>
            </label>
        }
    };
    view! {
        <fieldset class="signs">
            <legend>{legend}</legend>
            {options.into_iter().enumerate().map(option).collect_view()}
        </fieldset>
    }
}
