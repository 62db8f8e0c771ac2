//! The table of values beside a chart's cursor.

use fwit_chart::viewport::Viewport;
use fwit_view_model::document::html::render_tooltip;
use leptos::prelude::*;

use super::plot::{FigureSignals, PlotSize};

/// In a narrower chart, a tooltip does not fit on either side of the cursor.
const MIN_WIDTH_FOR_SIDES_PX: f64 = 640.0;

/// `own_view` has no cursor if the chart only follows that of another chart. There is no tooltip
/// then.
pub(super) fn render_cursor_tooltip(
    signals: FigureSignals,
    own_view: RwSignal<Viewport>,
) -> Option<impl IntoView> {
    let cursor = own_view.read().cursor?;
    let frame = signals.frame.get()?;
    let PlotSize { width, height } = signals.size.get()?;
    let tooltip = signals.chart.read().tooltip(&signals.view.read(), &frame);
    if tooltip.heading.is_empty() && tooltip.rows.is_empty() {
        return None;
    }
    let x = frame.x.to_px(cursor.x).clamp(0.0, width);
    let y = cursor.y.map_or(frame.plot.y, |y| frame.y.to_px(y));
    let side = |is_before: bool| if is_before { "calc(-100% - 14px)" } else { "14px" };
    let translate = if width >= MIN_WIDTH_FOR_SIDES_PX {
        format!("{} {:.0}%", side(x > width / 2.0), -100.0 * y / height)
    } else {
        format!("{:.0}% {}", -100.0 * x / width, side(y > height / 2.0))
    };
    Some(view! {
        <div
            class="chart-place"
            aria-hidden="true"
            style:left=format!("{x:.0}px")
            style:top=format!("{y:.0}px")
            style:translate=translate
            inner_html=render_tooltip(&tooltip).into_string()
        ></div>
    })
}
