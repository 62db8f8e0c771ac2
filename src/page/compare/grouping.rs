//! The menus that choose how compared runs are grouped, and opening one row of a sweep.

use std::sync::Arc;

use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource};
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

/// The selected value, and all values with their labels.
type MenuContent = (String, Vec<(String, String)>);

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
    let chosen = Signal::derive(move || content.get().0);
    let options = Signal::derive(move || content.get().1);
    select_menu(format!("group-{}", label.to_lowercase()), label, options, chosen, change)
}

pub(super) fn grouping_menu(grouping: Memo<Grouping>) -> AnyView {
    let by = menu(
        "Compare",
        grouping,
        |grouping| match grouping.list {
            Some(_) => {
                let as_list = (String::new(), "nothing, only list".into());
                (String::new(), [as_list].into_iter().chain(grouping.by_options()).collect())
            }
            None => (grouping.by.clone(), grouping.by_options()),
        },
        |choice, by| {
            choice.by = by;
            choice.across = String::new();
            choice.baseline = String::new();
        },
    );
    let across_options = |grouping: &Grouping| {
        let others = grouping
            .by_options()
            .into_iter()
            .take(grouping.dimensions.len())
            .filter(|(name, _)| *name != grouping.by);
        (
            grouping.across.clone().unwrap_or(NO_DIMENSION.into()),
            others.chain([(NO_DIMENSION.into(), "nothing".into())]).collect(),
        )
    };
    let across = menu("Across", grouping, across_options, |choice, across| {
        choice.across = across;
        choice.baseline = String::new();
    });
    let baselines = |grouping: &Grouping| {
        (
            grouping.names.first().cloned().unwrap_or_default(),
            grouping
                .names
                .iter()
                .filter(|_| !grouping.is_by_single_run)
                .map(|name| (name.clone(), name.clone()))
                .collect(),
        )
    };
    let baseline =
        menu("Baseline", grouping, baselines, |choice, baseline| choice.baseline = baseline);
    let repeats_options = |grouping: &Grouping| {
        let labels = grouping.repeats_options().map(|name| (name.clone(), format!("by {name}")));
        let options = [(String::new(), "automatic".into())].into_iter().chain(labels);
        (grouping.repeats.clone().unwrap_or_default(), options.collect())
    };
    let repeats = menu("Repeats", grouping, repeats_options, |choice, repeats| {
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
    let line = event.target()?.dyn_into::<web_sys::Element>().ok()?.closest("tr").ok()??;
    let row = grouping.rows.get(
        line.query_selector("[data-row]")
            .ok()??
            .get_attribute("data-row")?
            .parse::<usize>()
            .ok()?,
    )?;
    let mut runs = compared
        .with_only(&Vec::from_iter(row.runs.iter().flatten().map(|run| grouping.selected[*run])));
    let present = Vec::from_iter(
        fwit_view_model::comparison::compared_runs::RunStyle::for_names(&grouping.names)
            .into_iter()
            .zip(&row.runs)
            .filter(|(_, group)| !group.is_empty())
            .map(|(style, _)| style),
    );
    if present.len() == runs.runs().len() {
        runs = runs.with_styles(present);
    } else if !row.runs[0].is_empty() {
        runs.grouping.baseline.clone_from(&compared.grouping.baseline);
        runs.grouping.repeats.clone_from(&compared.grouping.repeats);
        runs.grouping.pattern.clone_from(&compared.grouping.pattern);
    }
    runs.grouping.row.clone_from(&row.label);
    let route = match runs.runs() {
        [only] => {
            if let RunSource::Embedded(link) = &only.source {
                Route::Linked(link.clone())
            } else {
                Route::Result(only.id.clone())
            }
        }
        _ => Route::Compare(runs),
    };
    document::navigate_to_hash(&with_current_filters(&route));
    web_sys::window().map(|window| window.scroll_to_with_x_and_y(0.0, 0.0))
}
