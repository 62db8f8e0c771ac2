//! Renders the blocks that look the same on the page and in the HTML report.
//!
//! The templates escape all values, except the SVG that `fwit_chart` has already escaped. The
//! output has no `style` attributes, because the hosted page's Content Security Policy forbids
//! them.

mod prose;
mod stacked_bars;
mod table;
mod untrusted_text;

use fwit_chart::color::ColorName;
use fwit_chart::legend_symbol::render_symbol_svg;
use fwit_chart::tooltip::Tooltip;
use maud::{Markup, PreEscaped, html};

pub use self::prose::Prose;
use self::stacked_bars::render_stacked_bars;
pub use self::table::{
    column_css_class, render_column_groups, render_column_header, render_table_rows,
};
pub use self::untrusted_text::UntrustedText;
use super::{Block, CheckStatus, MetricTile, StatusNote, TextStyle};
use crate::run::node_status::NodeStatusRow;

/// A `<p>` element, or nothing if the text is empty.
pub fn render_paragraph(class: Option<&str>, text: &str) -> Markup {
    html! { @if !text.is_empty() { p class=[class] { (UntrustedText(text)) } } }
}

/// A `<span>` element, or nothing if the text is empty.
fn render_span(class: &str, text: &str) -> Markup {
    html! { @if !text.is_empty() { span class=(class) { (UntrustedText(text)) } } }
}

/// Renders a block that has no controls or nested blocks. Other blocks yield nothing.
pub fn render_leaf_block(block: &Block) -> Markup {
    match block {
        Block::Text(style, text) => render_text(*style, text),
        Block::Check(status, text) => {
            let class = match status {
                CheckStatus::Passed => "badge badge-good",
                CheckStatus::Failed => "badge badge-bad",
                CheckStatus::NotChecked => "badge badge-warn",
                CheckStatus::Inconclusive => "badge",
            };
            html! { p { (render_span(class, status.label())) " " (UntrustedText(text)) } }
        }
        Block::Note(note) => html! { p class=(note_css_class(note)) { (render_note_line(note)) } },
        Block::Tiles(tiles) => render_tiles(tiles),
        Block::Nodes(nodes) => html! {
            ul.node-strip aria-label="Nodes" { @for node in nodes { (render_node_status(node)) } }
        },
        Block::Facts(facts) => html! {
            dl.facts {
                @for (label, text) in facts {
                    dt { (UntrustedText(label)) }
                    dd { (UntrustedText(text)) }
                }
            }
        },
        Block::LatencyBreakdown(bars) => render_stacked_bars(bars),
        _ => Markup::default(),
    }
}

fn render_text(style: TextStyle, text: &str) -> Markup {
    match style {
        TextStyle::Verdict => render_paragraph(Some("answer"), text),
        TextStyle::Lead => render_paragraph(Some("outcome"), text),
        TextStyle::Plain => render_paragraph(None, text),
        TextStyle::Hint | TextStyle::Warning => render_paragraph(Some("hint"), text),
        TextStyle::Error => render_paragraph(Some("wrong"), text),
        TextStyle::Heading => html! { @if !text.is_empty() { h3 { (UntrustedText(text)) } } },
        TextStyle::Code => html! { pre.code tabindex="0" { (UntrustedText(text)) } },
    }
}

pub fn note_css_class(note: &StatusNote) -> String {
    format!("verdict verdict-{}", note.tone.css_name())
}

pub fn render_note_line(note: &StatusNote) -> Markup {
    html! {
        @if !note.prefix.is_empty() { strong { (note.prefix) } }
        " " (UntrustedText(&note.line))
    }
}

pub fn render_tiles(tiles: &[MetricTile]) -> Markup {
    html! {
        dl.tiles {
            @for tile in tiles {
                div.tile data-tone=(tile.tone.css_name()) {
                    dt { (UntrustedText(&tile.name)) " " (render_span("tile-qualifier", &tile.qualifier)) }
                    dd {
                        @if let Some(before) = &tile.before { span.tile-before { (before) " → " } }
                        (render_span("tile-value", &tile.value))
                        (render_span("tile-unit", &tile.unit))
                        @if let Some((tone, text)) = &tile.change {
                            " " span class={ "pill " (tone.css_name()) } { (text) }
                        }
                    }
                }
            }
        }
    }
}

/// The table beside a chart's cursor.
pub fn render_tooltip(tooltip: &Tooltip) -> Markup {
    /// More rows would be higher than a chart.
    const MAX_ROWS: usize = 14;
    html! {
        table {
            tr { th { (UntrustedText(&tooltip.heading)) } @for name in &tooltip.columns { td.muted { (name) } } }
            @for row in tooltip.rows.iter().take(MAX_ROWS) {
                tr {
                    th.muted[row.key.is_none()] {
                        @if let Some(key) = row.key { (PreEscaped(render_symbol_svg(key.symbol, key.color))) }
                        (UntrustedText(&row.label))
                    }
                    @for cell in &row.cells { td class=(color_css_class(cell.color)) { (UntrustedText(&cell.text)) } }
                }
            }
        }
    }
}

/// The class that gives text the colour of a run.
pub fn color_css_class(color: ColorName) -> &'static str {
    color.css_property().trim_start_matches('-')
}

fn render_node_status(node: &NodeStatusRow) -> Markup {
    html! {
        li data-tone=(node.tone.css_name()) {
            @if !node.name.is_empty() { strong.node-name { (UntrustedText(&node.name)) } }
            " " (render_span("node-role", node.role))
            " " (render_span("node-state", &node.state))
            " " @if let Some(share) = node.share { (render_inline_bar(share, 0)) }
            (render_span("node-requests", &node.requests))
        }
    }
}

fn render_inline_bar(share: f64, color: usize) -> Markup {
    let percent = if share.is_finite() { 100.0 * share.clamp(0.0, 1.0) } else { 0.0 };
    let series = color % fwit_chart::color::SERIES_COLOR_COUNT + 1;
    html! {
        svg.bar aria-hidden="true" {
            rect width=(format!("{percent:.1}%")) height="100%"
                fill={ "var(--series-" (series) ")" } {}
        }
    }
}
