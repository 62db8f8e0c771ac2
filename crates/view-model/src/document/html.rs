//! Renders the blocks that look the same on the page and in the HTML report.
//!
//! The templates escape all values, except the SVG that `fwit_chart` has already escaped. The
//! output has no `style` attributes, because the hosted page's Content Security Policy forbids
//! them.

use fwit_analysis::judgement::caveat::Cause;
use fwit_chart::color::ColorName;
use fwit_chart::legend_symbol::render_symbol_svg;
use fwit_chart::scene::MarkerShape;
use fwit_chart::tooltip::Tooltip;
use fwit_quantities::units::capitalize;
use maud::{Markup, PreEscaped, Render, html};

use super::table::PassBar;
use super::table::TimelineSpan;
use super::{
    Block, ChartPanel, CheckStatus, ColumnHeader, Document, DocumentTable, IntervalPlot,
    MetricTile, RowKind, StatusNote, TableCell, TextStyle,
};
use crate::caveat_lines::Caveats;
use crate::comparison::compared_runs::{MAX_NAMED_GROUPS, RunStyle};
use crate::headline::Headline;
use crate::number_format::format_percent;
use crate::run::latency_breakdown::{self, LatencyBreakdownBar};
use crate::run::nodes::NodeStatusRow;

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
                div.tile.is-long[tile.has_long_figures()] data-tone=(tile.tone.css_name()) {
                    dt data-chart-note=[Some(tile.chart_note).filter(|note| !note.is_empty())] { (UntrustedText(&tile.name)) " " (render_span("tile-qualifier", &tile.qualifier)) }
                    dd {
                        @if let Some(keys) = &tile.keys { (render_tile_key(&keys.baseline)) }
                        @if let Some(before) = &tile.before { span.tile-before { (before) " → " } }
                        @if let Some(keys) = &tile.keys { (render_tile_key(&keys.candidate)) }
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

fn key_css_class(key: &RunStyle) -> String {
    let shape = match key.marker() {
        MarkerShape::Circle => " key-round",
        MarkerShape::TriangleUp => " key-triangle",
        MarkerShape::TriangleDown => " key-triangle-down",
        MarkerShape::Diamond => " key-diamond",
        MarkerShape::Plus | MarkerShape::Cross => " key-plus",
        MarkerShape::Square => "",
    };
    format!("key {}{shape}", color_css_class(key.color()))
}

fn render_tile_key(key: &RunStyle) -> Markup {
    html! { span class=(key_css_class(key)) role="img" aria-label=(UntrustedText(&key.name)) {} }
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
fn color_css_class(color: ColorName) -> &'static str {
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

/// Text from a file or a node. Besides being escaped, it loses control characters other than line
/// feeds, and the characters that change the direction of the surrounding text.
#[derive(Clone, Copy, Debug)]
pub struct UntrustedText<'a>(pub &'a str);

impl Render for UntrustedText<'_> {
    fn render_to(&self, buffer: &mut String) {
        let printable = self.0.chars().filter_map(|c| match c {
            '\n' => Some(c),
            '\t' => Some(' '),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => None,
            _ => (!c.is_control()).then_some(c),
        });
        printable.collect::<String>().render_to(buffer);
    }
}

/// A narrower segment gets the class `part-small`. Widths are percentages of the longest bar.
const MAX_SMALL_PERCENT: f64 = 20.0;
/// Only a wider segment has room for its value.
const MIN_LABELLED_PERCENT: f64 = 6.0;

/// Stacked bars on a common scale, with their legend.
fn render_stacked_bars(bars: &[LatencyBreakdownBar]) -> Markup {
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

/// Cell text longer than this many bytes may wrap.
const CELL_WRAP_THRESHOLD: usize = 32;
const HEADER_WRAP_THRESHOLD: usize = 24;

pub fn column_css_class(header: &ColumnHeader) -> String {
    let classes = [
        header.is_number.then_some("number"),
        header.is_interval.then_some("interval"),
        header.is_wide_only.then_some("wide-column"),
        (header.hide_priority > 0).then_some("spare"),
    ];
    Vec::from_iter(classes.into_iter().flatten()).join(" ")
}

pub fn render_column_header(header: &ColumnHeader) -> Markup {
    // The name of a run may be truncated, but a metric's name ends with its statistic.
    let wrap = (header.text.len() > HEADER_WRAP_THRESHOLD).then_some("long-header");
    html! {
        span class=[header.color.map(color_css_class).or(wrap)] { (Prose(&header.text)) }
        @if !header.unit.is_empty() { ", " (header.unit) }
    }
}

/// The cells of the row above the column headers. Empty if the columns have no groups.
pub fn render_column_groups(table: &DocumentTable) -> Markup {
    let runs =
        table.headers.chunk_by(|a, b| (&a.group, a.is_interval) == (&b.group, b.is_interval));
    html! {
        @for columns in runs.filter(|_| table.headers.iter().any(|header| header.group.is_some())) {
            @match &columns[0].group {
                Some((name, unit)) if !columns[0].is_interval => th scope="colgroup" colspan=(columns.len()) class=(group_css_class(&columns[0])) {
                    div { (UntrustedText(name)) " " span { (UntrustedText(unit)) } }
                },
                _ => td colspan=(columns.len()) class=(group_css_class(&columns[0])) {},
            }
        }
    }
}

/// A group is hidden with its columns.
fn group_css_class(first: &ColumnHeader) -> String {
    column_css_class(&ColumnHeader { is_number: false, ..first.clone() })
}

pub fn render_table_rows(table: &DocumentTable, rows: &[Vec<TableCell>]) -> Markup {
    let class = |row: &[TableCell]| match row.first()?.row {
        RowKind::Highlighted => Some("highlighted"),
        RowKind::Child if row.first()?.is_pinned => Some("child pinned"),
        RowKind::Child => Some("child"),
        RowKind::Plain | RowKind::Parent { .. } => None,
    };
    html! {
        @for row in rows {
            tr class=[class(row)] {
                @for (column, (cell, header)) in row.iter().zip(&table.headers).enumerate() {
                    (render_cell(cell, header, column == 0))
                }
            }
            "\n"
        }
    }
}

fn render_cell(cell: &TableCell, header: &ColumnHeader, is_row_header: bool) -> Markup {
    let wrap = if cell.text.len() > CELL_WRAP_THRESHOLD { " wrap" } else { "" };
    let class = format!("{}{wrap} {}", column_css_class(header), cell.tone.css_name());
    let title = cell.tooltip.as_deref().map(UntrustedText);
    let content = render_cell_content(cell);
    html! {
        @if is_row_header {
            th scope="row" class=(class) title=[title] { (content) }
        } @else {
            td class=(class) title=[title] { (content) }
        }
    }
}

fn render_cell_content(cell: &TableCell) -> Markup {
    let text = UntrustedText(&cell.text);
    html! {
        @if let Some(series) = cell.key {
            svg.row-key aria-hidden="true" viewBox="0 0 2 2" {
                circle cx="1" cy="1" r="1" fill={ "var(--series-" (series + 1) ")" } {}
            }
        }
        @if cell.selects_group {
            span.selects-group role="link" tabindex="0" data-group=(text) { (text) }
        } @else if let RowKind::Parent { is_open } = cell.row {
            details.fold open[is_open] { summary { (text) } }
        } @else if let Some(link) = &cell.link {
            @let is_external = !link.starts_with('#');
            a href=(UntrustedText(link)) target=[is_external.then_some("_blank")] rel="noopener noreferrer" { (text) }
        } @else if let Some(row) = cell.opens_row {
            span.opens-row data-row=(row) role="link" tabindex="0" { (text) }
        } @else if let Some(operation) = &cell.selects_operation {
            span.selects-operation data-operation=(UntrustedText(operation)) { (text) }
        } @else if cell.details.is_empty() {
            (text)
        } @else {
            details {
                summary { (text) }
                ul {
                    @for line in cell.details.iter().filter(|line| !line.is_empty()) {
                        li { (UntrustedText(line)) }
                    }
                }
            }
        }
        @if let Some((share, color)) = cell.bar { (render_inline_bar(share, color)) }
        @if let Some(plot) = cell.plot { (render_interval_plot(plot)) }
        @if let Some(bar) = &cell.pass_bar { (render_pass_bar(bar)) }
        @if !cell.spans.is_empty() { (render_timeline(&cell.spans)) }
    }
}

/// The neighbouring cells have the same figures as text.
fn render_timeline(spans: &[TimelineSpan]) -> Markup {
    /// Of the height that each span has.
    const FILLED_SHARE: f64 = 0.85;
    let percent = |share: f64| format!("{:.1}%", 100.0 * share);
    let pitch = 1.0 / spans.len() as f64;
    html! {
        svg.timeline aria-hidden="true" {
            @for (index, span) in spans.iter().enumerate() {
                @let series = span.color % fwit_chart::color::SERIES_COLOR_COUNT + 1;
                rect.pale[span.is_pale] x=(percent(span.from)) y=(percent(pitch * index as f64))
                    width=(percent(span.length)) height=(percent(pitch * FILLED_SHARE)) rx="2"
                    fill={ "var(--series-" (series) ")" } {}
            }
        }
    }
}

fn render_pass_bar(PassBar { passed, failed, label }: &PassBar) -> Markup {
    const MIN_LABELLED_SHARE: f64 = 0.3;
    let percent = |share: f64| format!("{:.1}%", 100.0 * share);
    html! {
        svg.pass-bar aria-hidden="true" {
            rect width=(percent(*passed)) height="100%" rx="3" {}
            rect.failed x=(percent(*passed)) width=(percent(*failed)) height="100%" rx="3" {}
            @if *failed >= MIN_LABELLED_SHARE {
                text x=(percent(passed + failed / 2.0)) y="50%" { (label) }
            }
        }
    }
}

/// The neighbouring cells have the same figures as text.
fn render_interval_plot(
    IntervalPlot { estimate, interval: [low, high], margin }: IntervalPlot,
) -> Markup {
    let x = |position: f64| format!("{:.1}%", 50.0 + 48.0 * position.clamp(-1.0, 1.0));
    html! {
        svg.interval-plot aria-hidden="true" {
            rect x=(x(-margin)) y="15%" width=(format!("{:.1}%", 96.0 * margin.min(1.0))) height="70%" rx="3" {}
            line.zero x1="50%" x2="50%" y2="100%" {}
            line x1=(x(low)) x2=(x(high)) y1="50%" y2="50%" {}
            circle cx=(x(estimate)) cy="50%" r="3.3" {}
        }
    }
}

const UNITS: [&str; 9] = ["%", "µs", "ms", "s", "min", "h", "kB", "MB", "GB"];

/// Renders sentences, so that no line ends between a number and its unit.
///
/// Escaped like [`UntrustedText`]. It keeps ordinary spaces, because readers copy and search it.
#[derive(Clone, Copy, Debug)]
struct Prose<'a>(pub &'a str);

impl Render for Prose<'_> {
    fn render_to(&self, buffer: &mut String) {
        let mut words = self.0.split(' ').peekable();
        while let Some(word) = words.next() {
            match words.next_if(|next| is_number(word) && is_unit(next)) {
                Some(unit) => html! { span.amount { (word) " " (unit) } }.render_to(buffer),
                None => UntrustedText(word).render_to(buffer),
            }
            if words.peek().is_some() {
                buffer.push(' ');
            }
        }
    }
}

fn is_number(word: &str) -> bool {
    word.ends_with(|c: char| c.is_ascii_digit())
        && word.chars().all(|c| c.is_ascii_digit() || "“(+−–≈≥≤<>.,".contains(c))
}

fn is_unit(word: &str) -> bool {
    UNITS.contains(&word.trim_end_matches(|c: char| ".,;:)”".contains(c)))
}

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
            span class=(key_css_class(key))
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
    if headline.reason().chars().count() > MAX_REASON_CHARS { "outcome is-long" } else { "outcome" }
}

pub fn render_headline_text(headline: &Headline) -> Markup {
    match headline.failure() {
        Some(rest) => html! { span.wrong { (Headline::FAILED) } (Prose(rest)) },
        None => html! { (Prose(&headline.text)) },
    }
}

pub fn render_reason(headline: &Headline) -> Markup {
    html! { (Prose(&headline.reason())) }
}

/// The label of the button for the caveats. `None` if there are none.
///
/// It always names single runs, because the page's headline relies on that.
pub fn caveats_label(caveats: &Caveats) -> Option<String> {
    let first = caveats.causes().next()?;
    let (named, others): (Vec<_>, Vec<_>) =
        caveats.causes().partition(|cause| [first, Cause::SingleRuns].contains(cause));
    let label = capitalize(&Vec::from_iter(named.into_iter().map(Cause::title)).join("; "));
    Some(match others.len() {
        0 => label,
        more => format!("{label}; {more} more"),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_different_markers_have_different_shapes() {
        let style_sheet = include_str!("../../../../style/frame.css");
        let shape_of = |line_style| {
            let class = key_css_class(&RunStyle { line_style, ..RunStyle::default_for_index(0) });
            let shape = class.split(' ').rfind(|name| name.starts_with("key")).unwrap().to_owned();
            assert!(style_sheet.contains(&format!(".{shape}::before {{")), "{shape}");
            shape
        };
        assert_eq!(std::collections::BTreeSet::from_iter((0..6).map(shape_of)).len(), 6);
    }

    #[test]
    fn only_a_number_with_a_unit_is_kept_together() {
        assert_eq!(
            Prose("3 <b>1 s  (≈61.1 ms), “49 %” slower").render().into_string(),
            r#"3 &lt;b&gt;1 s  <span class="amount">(≈61.1 ms),</span> <span class="amount">“49 %”</span> slower"#
        );
    }
}
