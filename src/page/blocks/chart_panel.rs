//! A document's charts, which the user can interact with.

use fwit_view_model::document::{ChartPanel, ChartSync};
use leptos::prelude::*;

use super::DocumentInteraction;
use crate::page::chart::ChartFigure;
use crate::page::memo::memo_without_eq;

pub(super) fn render_charts(
    panels: Memo<Vec<ChartPanel>>,
    interaction: DocumentInteraction,
) -> AnyView {
    let slot = move |index: usize| {
        render_chart_panel(memo_without_eq(move || panels.read().get(index).cloned()), interaction)
    };
    view! { <div class="charts"><For each=move || 0..panels.read().len() key=|index| *index children=slot /></div> }.into_any()
}

/// Without a chart, its note takes its place.
pub fn render_chart_panel(
    panel: Memo<Option<ChartPanel>>,
    interaction: DocumentInteraction,
) -> AnyView {
    let chart = memo_without_eq(move || panel.read().as_ref()?.chart.clone().ok().flatten());
    let shape =
        Memo::new(move |_| panel.read().as_ref().map(|panel| (panel.link, chart.read().is_some())));
    let height =
        Memo::new(move |_| panel.read().as_ref().map(ChartPanel::css_height).unwrap_or_default());
    let note = move || {
        panel.read().as_ref().map(|panel| panel.chart.clone().err().unwrap_or(panel.note.clone()))
    };
    let figure = move |(link, _): (ChartSync, bool)| {
        let Some(first) = chart.get_untracked() else {
            return view! { <p class="no-chart" style:height=height>{note}</p> }.into_any();
        };
        let chart = Signal::derive(move || chart.get().unwrap_or_else(|| first.clone()));
        let DocumentInteraction { cursor, time_range, range, .. } =
            if link == ChartSync::Time { interaction } else { DocumentInteraction::default() };
        let on_pick = interaction.open_run.filter(|_| link == ChartSync::Runs);
        let zoom = interaction.zoom.filter(|_| link != ChartSync::Time);
        let on_click = interaction.enlarge;
        view! { <div><ChartFigure chart height cursor time_range range zoom on_pick on_click /> <p class="hint chart-note">{note}</p></div> }.into_any()
    };
    (move || shape.get().map(figure)).into_any()
}
