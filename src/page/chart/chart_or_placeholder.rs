//! Shows a chart, or a message if there is none.

use std::sync::Arc;

use leptos::prelude::*;

use super::figure::ChartFigure;
use fwit_chart::figure::Chart;
use fwit_view_model::charts::OptionalChart;

#[component]
pub fn ChartOrPlaceholder(
    /// Creates the chart. Called again when a signal in it changes.
    make: impl Fn() -> Result<OptionalChart, String> + Send + Sync + 'static,
    /// Shown if there is nothing to draw.
    #[prop(default = "Nothing was recorded.")]
    empty: &'static str,
    /// Height of the plot in CSS pixels.
    #[prop(default = 260.0)]
    height: f64,
    /// Charts with the same signal share their cursor.
    #[prop(optional_no_strip)]
    cursor: Option<RwSignal<Option<f64>>>,
    /// Charts with the same signal show the same part of the x axis.
    #[prop(optional_no_strip)]
    time_range: Option<RwSignal<Option<[f64; 2]>>>,
    /// Called with the index of the element that the user selected.
    #[prop(optional_no_strip)]
    on_pick: Option<Callback<usize>>,
) -> impl IntoView {
    let drawn = Memo::new_with_compare(move |_| make(), |_, _| true);
    let state = Memo::new(move |_| {
        drawn.with(|drawn| match drawn {
            Ok(chart) => Ok(chart.is_some()),
            Err(error) => Err(error.clone()),
        })
    });
    move || match (state.get(), drawn.with_untracked(|drawn| drawn.clone().ok().flatten())) {
        (Ok(_), Some(first)) => {
            let chart = Signal::derive(move || -> Arc<dyn Chart> {
                drawn.with(|drawn| drawn.clone().ok().flatten()).unwrap_or_else(|| first.clone())
            });
            view! { <ChartFigure chart height cursor time_range on_pick /> }.into_any()
        }
        (Err(error), _) => view! { <p class="wrong">{error}</p> }.into_any(),
        _ => view! { <p class="hint">{empty}</p> }.into_any(),
    }
}
