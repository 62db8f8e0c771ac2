//! Renders the bars of “Where the time goes”.

use maud::{Markup, html};

use super::untrusted_text::UntrustedText;
use crate::number_format::format_percent;
use crate::run::latency_breakdown;
use crate::run::latency_breakdown::LatencyBreakdownBar;

/// A narrower segment gets the class `part-small`. Widths are percentages of the longest bar.
const MAX_SMALL_PERCENT: f64 = 20.0;
/// Only a wider segment has room for its value.
const MIN_LABELLED_PERCENT: f64 = 6.0;

/// Stacked bars on a common scale, with their legend.
pub(super) fn render_stacked_bars(bars: &[LatencyBreakdownBar]) -> Markup {
    let max_us = bars.iter().map(|bar| bar.response_us).fold(1.0, f64::max);
    html! {
        ul.parts-legend {
            @for segment in latency_breakdown::legend_entries(bars) {
                li title=(segment.description) {
                    span class={ "parts-key part-" (segment.index) } {}
                    (segment.name)
                }
            }
        }
        div.parts-bars {
            @for bar in bars {
                div.parts-label title=(UntrustedText(&bar.label)) { (UntrustedText(&bar.label)) }
                svg.parts-bar role="img" aria-label=(UntrustedText(&bar.accessible_label())) {
                    (render_bar_segments(bar, max_us))
                }
                div.parts-sum {
                    (latency_breakdown::format_segment_ms(bar.response_us)) " " small { "ms" }
                }
            }
        }
    }
}

/// The segments of one bar, whose full width stands for `max_us`.
fn render_bar_segments(bar: &LatencyBreakdownBar, max_us: f64) -> Markup {
    let percent = |value: f64| format!("{value:.2}%");
    let mut end = 0.0;
    let segments = bar.segments.iter().map(|segment| {
        let start = end;
        let width = 100.0 * segment.mean_us / max_us;
        end += width;
        (segment, start, width)
    });
    html! {
        @for (segment, start, width) in segments {
            @let ms = latency_breakdown::format_segment_ms(segment.mean_us);
            @let fraction = format_percent(bar.segment_fraction(segment));
            g class={ "part-" (segment.index) @if width < MAX_SMALL_PERCENT { " part-small" } } {
                title { (segment.name) ": " (ms) " ms, " (fraction) ": " (segment.description) }
                rect x=(percent(start)) width=(percent(width)) height="100%" {}
                // If the value does not fit in the bar, it appears only in the tooltip.
                text x=(percent(start + width / 2.0)) y="50%" { @if width > MIN_LABELLED_PERCENT { (ms) } }
            }
        }
    }
}
