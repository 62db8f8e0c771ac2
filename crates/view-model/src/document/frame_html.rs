//! Renders the parts of a result's frame that look the same on the page and in the HTML report.

use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::sentence::Headline;
use fwit_quantities::units::capitalize;
use maud::{Markup, html};

use super::html::{Prose, UntrustedText, color_css_class, render_tiles};
use super::{ChartPanel, Document};
use crate::comparison::compared_runs::{MAX_NAMED_GROUPS, RunStyle};

/// Longer texts are set smaller, so that they do not move the filters on a wide screen.
const MAX_HEADLINE_CHARS: usize = 76;
const MAX_REASON_CHARS: usize = 160;

/// The names of the runs in their colours, the baseline first.
pub fn render_keys(keys: &[RunStyle]) -> Markup {
    let shown = match keys {
        [baseline, others @ ..] if keys.len() > MAX_NAMED_GROUPS => {
            let name = format!("{} others", others.len());
            vec![baseline.clone(), RunStyle { name, ..RunStyle::default_for_index(1) }]
        }
        _ => keys.to_vec(),
    };
    html! {
        @for (index, key) in shown.iter().enumerate() {
            @if index == 1 { span.versus { " → " } }
            span class={ "key " (color_css_class(key.color())) @if key.line_style == 0 { " key-round" } }
                title=(UntrustedText(&key.name)) { (UntrustedText(&key.name)) }
            " "
        }
    }
}

pub fn render_keys_or_title(keys: &[RunStyle], title: &str) -> Markup {
    if keys.is_empty() {
        html! { (UntrustedText(title)) }
    } else {
        render_keys(keys)
    }
}

pub fn headline_css_class(headline: &Headline) -> &'static str {
    if headline.text.chars().count() > MAX_HEADLINE_CHARS { "answer is-long" } else { "answer" }
}

pub fn reason_css_class(headline: &Headline) -> &'static str {
    if headline.reason.chars().count() > MAX_REASON_CHARS { "outcome is-long" } else { "outcome" }
}

pub fn render_headline_text(headline: &Headline) -> Markup {
    match headline.failure() {
        Some(rest) => html! { span.wrong { (Headline::FAILED) } (Prose(rest)) },
        None => html! { (Prose(&headline.text)) },
    }
}

pub fn render_reason(headline: &Headline) -> Markup {
    html! { (Prose(&headline.reason)) }
}

/// The label of the button for the caveats. `None` if there are none.
pub fn caveats_label(caveats: &Caveats) -> Option<String> {
    let first = capitalize(caveats.causes().next()?.title());
    Some(match caveats.causes().count() - 1 {
        0 => first,
        more => format!("{first}; {more} more"),
    })
}

pub fn render_caveat(cause: Cause, line: &str) -> Markup {
    html! { strong { (capitalize(cause.title())) } p { (Prose(line)) } }
}

/// The first screen with empty canvases, which the page shows while its code is loading. It
/// reserves the space of the controls, so that the charts stay in place.
pub fn render_preview(document: &Document) -> Markup {
    let Document { keys, facts, headline, board, .. } = document;
    html! {
        article.frame.preview {
            p.keys { (render_keys(keys)) }
            p.context { (UntrustedText(&facts.join(" · "))) }
            h1 class=(headline_css_class(headline)) { (render_headline_text(headline)) }
            p class=(reason_css_class(headline)) { (render_reason(headline)) }
            div.acts {}
            div.filter-row {}
            div.board {
                @for column in board {
                    div.is-wide[column.is_wide].has-chart[column.chart.is_some()] {
                        div.column-head { (render_tiles(&column.tiles)) }
                        @if let Some(panel) = &column.chart { (render_empty_figure(panel)) }
                    }
                }
            }
        }
    }
}

fn render_empty_figure(panel: &ChartPanel) -> Markup {
    let Ok(Some(chart)) = &panel.chart else {
        return html! { p.no-chart { (UntrustedText(&panel.note)) } };
    };
    html! {
        div {
            figure.chart {
                div.chart-head { figcaption.chart-title { (UntrustedText(chart.title())) } }
                p.chart-sentence { (UntrustedText(&chart.summary_text())) }
                div.chart-plot { canvas.chart-data-canvas aria-hidden="true" {} }
            }
            p.hint.chart-note { (UntrustedText(&panel.note)) }
        }
    }
}
