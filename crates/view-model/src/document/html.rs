//! Renders the blocks that look the same on the page and in the HTML report.
//!
//! All text is escaped here. The output has no `style` attributes, because the hosted page's
//! Content Security Policy forbids them.

use fwit_chart::legend_symbol;

use super::{
    Block, CheckStatus, ColumnHeader, DocumentTable, MetricTile, StatusNote, TableCell, TextStyle,
};
use crate::number_format::format_percent;
use crate::run::latency_breakdown::{self, LatencyBreakdownBar};
use crate::run::node_status::NodeStatusRow;

/// Cell text longer than this many bytes may wrap.
const CELL_WRAP_THRESHOLD: usize = 32;

/// Escapes text for HTML. Control characters other than line feeds are removed, as are characters
/// that change the text's direction.
pub fn escape_html(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            '\n' => out.push('\n'),
            '\t' => out.push(' '),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {}
            c if c.is_control() => {}
            c => out.push(c),
        }
    }
    out
}

/// An HTML element with escaped text. Empty if the text is empty.
pub fn text_element(name: &'static str, class: &'static str, text: &str) -> String {
    match (text, class) {
        ("", _) => String::new(),
        (_, "") => format!("<{name}>{}</{name}>", escape_html(text)),
        _ => format!("<{name} class=\"{class}\">{}</{name}>", escape_html(text)),
    }
}

/// Renders a block that has no controls or nested blocks. Returns an empty string for other blocks.
pub fn render_leaf_block(block: &Block) -> String {
    match block {
        Block::Text(style, text) => match style {
            TextStyle::Verdict => text_element("p", "answer", text),
            TextStyle::Lead => text_element("p", "outcome", text),
            TextStyle::Heading => text_element("h3", "", text),
            TextStyle::Plain => text_element("p", "", text),
            TextStyle::Hint => text_element("p", "hint", text),
            TextStyle::Error => text_element("p", "wrong", text),
            TextStyle::Code => {
                format!("<pre class=\"code\" tabindex=\"0\">{}</pre>", escape_html(text))
            }
        },
        Block::Check(status, text) => {
            let class = match status {
                CheckStatus::Passed => "badge badge-good",
                CheckStatus::Failed => "badge badge-bad",
                CheckStatus::NotChecked => "badge badge-warn",
                CheckStatus::Inconclusive => "badge",
            };
            let badge = text_element("span", class, status.label());
            format!("<p>{badge} {}</p>", escape_html(text))
        }
        Block::Note(note) => {
            format!("<p class=\"{}\">{}</p>", note_css_class(note), render_note_line(note))
        }
        Block::Tiles(tiles) => {
            format!(
                "<dl class=\"tiles\">{}</dl>",
                tiles.iter().map(render_tile).collect::<String>()
            )
        }
        Block::Nodes(lines) => {
            let lines: String = lines.iter().map(render_node_status).collect();
            format!("<ul class=\"node-strip\" aria-label=\"Nodes\">{lines}</ul>")
        }
        Block::Facts(facts) => {
            let fact = |(label, text): &(String, String)| {
                format!("<dt>{}</dt><dd>{}</dd>", escape_html(label), escape_html(text))
            };
            format!("<dl class=\"facts\">{}</dl>", facts.iter().map(fact).collect::<String>())
        }
        Block::LatencyBreakdown(bars) => render_stacked_bars(bars),
        _ => String::new(),
    }
}

pub fn note_css_class(note: &StatusNote) -> String {
    format!("verdict verdict-{}", note.tone.css_name())
}

pub fn render_note_line(note: &StatusNote) -> String {
    format!("{} {}", text_element("strong", "", note.prefix), escape_html(&note.line))
}

fn render_tile(tile: &MetricTile) -> String {
    format!(
        "<div class=\"tile\" data-tone=\"{}\"><dt>{}</dt><dd>{}{}{}</dd></div>",
        tile.tone.css_name(),
        tile.name,
        text_element("span", "tile-value", &tile.value),
        text_element("span", "tile-unit", tile.unit),
        text_element("span", "tile-note", &tile.note),
    )
}

fn render_node_status(line: &NodeStatusRow) -> String {
    format!(
        "<li data-tone=\"{}\">{} {} {} {}{} {}{}</li>",
        line.tone.css_name(),
        text_element("strong", "node-name", &line.name),
        text_element("span", "node-role", line.role),
        text_element("span", "node-state", &line.state),
        line.share.map(|share| render_inline_bar((share, 0))).unwrap_or_default(),
        text_element("span", "node-requests", &line.requests),
        text_element("span", "node-advice", &line.advice),
        text_element("code", "node-advice code", line.config_snippet),
    )
}

fn render_inline_bar((share, colour): (f64, usize)) -> String {
    format!(
        "<svg class=\"bar\" aria-hidden=\"true\"><rect width=\"{:.1}%\" height=\"100%\" \
         fill=\"var(--series-{})\"/></svg>",
        if share.is_finite() { 100.0 * share.clamp(0.0, 1.0) } else { 0.0 },
        colour % fwit_chart::colour::SERIES_COLOUR_COUNT + 1
    )
}

pub fn column_css_class(head: &ColumnHeader) -> &'static str {
    match (head.is_number, head.hide_priority > 0) {
        (true, true) => "number spare",
        (true, false) => "number",
        (false, true) => "spare",
        (false, false) => "",
    }
}

pub fn render_column_header(head: &ColumnHeader) -> String {
    escape_html(&head.text) + &text_element("small", "", head.unit)
}

pub fn render_table_rows(table: &DocumentTable, rows: &[Vec<TableCell>]) -> String {
    let mut out = String::new();
    for row in rows {
        out += "<tr>";
        for (i, (cell, head)) in row.iter().zip(&table.headers).enumerate() {
            let (open, close) = if i == 0 { ("th scope=\"row\"", "th") } else { ("td", "td") };
            let wrap = if cell.text.len() > CELL_WRAP_THRESHOLD { " wrap" } else { "" };
            out += &format!(
                "<{open} class=\"{}{wrap} {}\"",
                column_css_class(head),
                cell.tone.css_name()
            );
            out.extend(
                cell.tooltip.iter().map(|tooltip| format!(" title=\"{}\"", escape_html(tooltip))),
            );
            out += &format!(">{}</{close}>", render_cell_content(cell));
        }
        out += "</tr>\n";
    }
    out
}

fn render_cell_content(cell: &TableCell) -> String {
    let mut out = escape_html(&cell.text);
    if let Some(link) = &cell.link {
        let link = escape_html(link);
        out = format!("<a href=\"{link}\" target=\"_blank\" rel=\"noopener noreferrer\">{out}</a>");
    }
    if !cell.details.is_empty() {
        let items: String = cell.details.iter().map(|line| text_element("li", "", line)).collect();
        out = format!("<details><summary>{out}</summary><ul>{items}</ul></details>");
    }
    if let Some((mark, colour)) = cell.legend_symbol {
        out = format!(
            "<span class=\"run-sign\">{}</span> {out}",
            legend_symbol::render_symbol_svg(mark, colour)
        );
    }
    out.extend(cell.bar.map(render_inline_bar));
    if let Some((tone, text)) = &cell.change {
        out +=
            &format!("<small class=\"change {}\">{}</small>", tone.css_name(), escape_html(text));
    }
    out.extend(cell.interval.iter().map(|text| text_element("small", "interval", text)));
    out
}

/// Stacked bars on a common scale, with their legend.
fn render_stacked_bars(bars: &[LatencyBreakdownBar]) -> String {
    let max_us = bars.iter().map(|bar| bar.response_us).fold(1.0, f64::max);
    let mut out = String::from("<ul class=\"parts-legend\">");
    for latency_breakdown::LatencySegment { index, name, description, .. } in
        latency_breakdown::legend_entries(bars)
    {
        let key = format!("<span class=\"parts-key part-{index}\"></span>");
        out +=
            &format!("<li title=\"{}\">{key}{}</li>", escape_html(description), escape_html(name));
    }
    out += "</ul><div class=\"parts-bars\">";
    for bar in bars {
        out +=
            &format!("<div class=\"parts-label\" title=\"{0}\">{0}</div>", escape_html(&bar.label));
        out += &format!(
            "<svg class=\"parts-bar\" role=\"img\" aria-label=\"{}\">",
            escape_html(&bar.accessible_label())
        );
        let mut x = 0.0;
        for part in &bar.segments {
            let (width, ms) =
                (100.0 * part.mean_us / max_us, latency_breakdown::format_segment_ms(part.mean_us));
            let title = format!(
                "{}: {ms} ms, {}: {}",
                part.name,
                format_percent(bar.segment_fraction(part)),
                part.description
            );
            // If the value does not fit in the bar, it appears only in the tooltip.
            out += &format!(
                "<g class=\"part-{}{}\"><title>{}</title><rect x=\"{x:.2}%\" width=\"{width:.2}%\" \
                 height=\"100%\"/><text x=\"{:.2}%\" y=\"50%\">{}</text></g>",
                part.index,
                if width < 20.0 { " part-small" } else { "" },
                escape_html(&title),
                x + width / 2.0,
                escape_html(if width > 6.0 { &ms } else { "" })
            );
            x += width;
        }
        let sum = escape_html(&latency_breakdown::format_segment_ms(bar.response_us));
        out += &format!("</svg><div class=\"parts-sum\">{sum} <small>ms</small></div>");
    }
    out + "</div>"
        + &text_element(
            "p",
            "hint",
            &latency_breakdown::unsplit_requests_note(bars).unwrap_or_default(),
        )
}
