//! The menu that chooses how compared runs are grouped.

use fwit_analysis::grouping::{Grouping, GroupingChoice, NO_DIMENSION};
use leptos::prelude::*;

use crate::page::components::Popover;
use crate::page::select_menu::select_menu;
use crate::page::state::CurrentRoute;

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
