//! The menus that choose how compared runs are grouped, and opening one row of a sweep.

use std::sync::Arc;

use fwit_analysis::grouping::{GroupRow, Grouping, GroupingChoice, NO_DIMENSION};
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource, RunStyle};
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;
use wasm_bindgen::JsCast as _;

use crate::browser::document;
use crate::page::components::Popover;
use crate::page::filter_bar::select_menu;
use crate::page::state::{CurrentRoute, file_path, with_current_filters};

pub fn group_runs(runs: &[Arc<OpenedRun>], choice: &GroupingChoice) -> Grouping {
    let (views, paths): (Vec<_>, Vec<_>) =
        runs.iter().map(|run| (&run.view, file_path(&run.view.file))).unzip();
    Grouping::new(&views, &paths, choice)
}

#[derive(PartialEq)]
struct MenuContent {
    chosen: String,
    /// Values and their labels.
    options: Vec<(String, String)>,
}

fn menu(
    label: &'static str,
    grouping: Memo<Grouping>,
    content: fn(&Grouping) -> MenuContent,
    choose: fn(&mut GroupingChoice, String),
) -> AnyView {
    let route = expect_context::<CurrentRoute>();
    let content = Memo::new(move |_| grouping.with(content));
    let change = Callback::new(move |value| {
        let mut runs = untrack(|| route.compared_runs());
        choose(&mut runs.grouping, value);
        route.replace_compared_runs(runs);
    });
    let chosen = Signal::derive(move || content.read().chosen.clone());
    let options = Signal::derive(move || content.read().options.clone());
    select_menu(format!("group-{}", label.to_lowercase()), label, options, chosen, change)
}

fn compare_by_content(grouping: &Grouping) -> MenuContent {
    let mut options = grouping.by_options();
    if grouping.list.is_none() {
        return MenuContent { chosen: grouping.by.clone(), options };
    }
    options.insert(0, (String::new(), "nothing, only list".into()));
    MenuContent { chosen: String::new(), options }
}

fn across_content(grouping: &Grouping) -> MenuContent {
    let dimensions = grouping.by_options().into_iter().take(grouping.dimensions.len());
    let mut options = Vec::from_iter(dimensions.filter(|(name, _)| *name != grouping.by));
    options.push((NO_DIMENSION.into(), "nothing".into()));
    MenuContent { chosen: grouping.across.clone().unwrap_or(NO_DIMENSION.into()), options }
}

/// The baseline of single runs is chosen in the list of runs instead.
fn baseline_content(grouping: &Grouping) -> MenuContent {
    let groups = grouping.names.iter().filter(|_| !grouping.is_by_single_run);
    MenuContent {
        chosen: grouping.names.first().cloned().unwrap_or_default(),
        options: groups.map(|name| (name.clone(), name.clone())).collect(),
    }
}

fn repeats_content(grouping: &Grouping) -> MenuContent {
    let mut options = vec![(String::new(), "automatic".to_string())];
    options.extend(grouping.repeats_options().map(|name| (name.clone(), format!("by {name}"))));
    MenuContent { chosen: grouping.repeats.clone().unwrap_or_default(), options }
}

/// Each choice resets those that depend on it.
pub(super) fn grouping_menu(grouping: Memo<Grouping>) -> AnyView {
    let by = menu("Compare", grouping, compare_by_content, |choice, by| {
        choice.by = by;
        choice.across = String::new();
        choice.baseline = String::new();
    });
    let across = menu("Across", grouping, across_content, |choice, across| {
        choice.across = across;
        choice.baseline = String::new();
    });
    let baseline =
        menu("Baseline", grouping, baseline_content, |choice, baseline| choice.baseline = baseline);
    let repeats = menu("Repeats", grouping, repeats_content, |choice, repeats| {
        *choice = GroupingChoice {
            repeats,
            pattern: choice.pattern.clone(),
            ..GroupingChoice::default()
        };
    });
    let route = expect_context::<CurrentRoute>();
    let set_pattern = move |pattern| {
        let mut runs = untrack(|| route.compared_runs());
        runs.grouping = GroupingChoice { pattern, ..GroupingChoice::default() };
        route.replace_compared_runs(runs);
    };
    let label = move || {
        grouping.with(|grouping| match &grouping.across {
            _ if grouping.list.is_some() => "As a list".into(),
            _ if grouping.is_by_single_run => "By run".into(),
            across => format!("By {}", across.as_ref().unwrap_or(&grouping.by)),
        })
    };
    view! {
        <Popover class="grouping" summary=view! { <span>{label}</span> }.into_any()>
            {by} {across} {baseline} {repeats}
            <label class="pattern">
                <span>"Pattern"</span>
                <input
                    id="group-pattern"
                    spellcheck="false"
                    autocapitalize="off"
                    placeholder="{stack}-{users}/run-{repeat}/*"
                    prop:value=move || route.compared_runs().grouping.pattern
                    on:change:target=move |event| set_pattern(event.target().value())
                />
            </label>
            <p class="hint" role="status">{move || grouping.read().problem.clone()}</p>
        </Popover>
    }
    .into_any()
}

/// Opens the runs of the table row in which an event happened.
pub(super) fn open_row(
    event: &web_sys::Event,
    compared: &ComparedRuns,
    grouping: &Grouping,
) -> Option<()> {
    let row = grouping.rows.get(row_index_of(event)?)?;
    let runs = runs_of_row(row, compared, grouping);
    let route = match runs.runs() {
        [only] => match &only.source {
            RunSource::Embedded(link) => Route::Linked(link.clone()),
            _ => Route::Result(only.id.clone()),
        },
        _ => Route::Compare(runs),
    };
    document::navigate_to_hash(&with_current_filters(&route));
    document::scroll_to_top();
    Some(())
}

fn row_index_of(event: &web_sys::Event) -> Option<usize> {
    let target = event.target()?.dyn_into::<web_sys::Element>().ok()?;
    let table_row = target.closest("tr").ok()??;
    let marker = table_row.query_selector("[data-row]").ok()??;
    marker.get_attribute("data-row")?.parse().ok()
}

/// With one run per group, the runs keep the styles of their groups. With repeats, the choice of
/// the groups is kept, if the row has runs of the baseline.
fn runs_of_row(row: &GroupRow, compared: &ComparedRuns, grouping: &Grouping) -> ComparedRuns {
    let indexes = Vec::from_iter(row.runs.iter().flatten().map(|run| grouping.selected[*run]));
    let mut runs = compared.with_only(&indexes);
    let groups = RunStyle::for_names(&grouping.names).into_iter().zip(&row.runs);
    let styles =
        Vec::from_iter(groups.filter(|(_, group)| !group.is_empty()).map(|(style, _)| style));
    if styles.len() == runs.runs().len() {
        runs = runs.with_styles(styles);
    } else if row.runs.first().is_some_and(|baseline| !baseline.is_empty()) {
        runs.grouping.baseline.clone_from(&compared.grouping.baseline);
        runs.grouping.repeats.clone_from(&compared.grouping.repeats);
        runs.grouping.pattern.clone_from(&compared.grouping.pattern);
    }
    runs.grouping.row.clone_from(&row.label);
    runs
}
