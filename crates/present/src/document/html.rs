//! The HTML of blocks that look the same in the page and in a report.
//!
//! Invariant: all text is escaped here. There are no `style` attributes, which the hosted page's
//! Content Security Policy forbids.

use fwit_chart::sign;

use super::{Block, Cell, CheckStatus, Head, Note, Style, Table, Tile};
use crate::figure::percent;
use crate::nodes::NodeLine;
use crate::parts::{self, PartsBar};

/// Longer texts in cells may wrap, characters.
const WRAPS_FROM: usize = 32;

/// Escapes text for HTML. Control characters other than line feeds are removed, as are characters
/// that change the text's direction.
pub fn esc(text: &str) -> String {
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

/// An element that contains a text. Nothing if the text is empty.
pub fn element(name: &'static str, class: &'static str, text: &str) -> String {
    match (text, class) {
        ("", _) => String::new(),
        (_, "") => format!("<{name}>{}</{name}>", esc(text)),
        _ => format!("<{name} class=\"{class}\">{}</{name}>", esc(text)),
    }
}

/// A block without controls or nested blocks; nothing for the others.
pub fn leaf(block: &Block) -> String {
    match block {
        Block::Text(style, text) => match style {
            Style::Answer => element("p", "answer", text),
            Style::Lead => element("p", "outcome", text),
            Style::Heading => element("h3", "", text),
            Style::Plain => element("p", "", text),
            Style::Hint => element("p", "hint", text),
            Style::Wrong => element("p", "wrong", text),
            Style::Code => format!("<pre class=\"code\" tabindex=\"0\">{}</pre>", esc(text)),
        },
        Block::Check(status, text) => {
            let class = match status {
                CheckStatus::Passed => "badge badge-good",
                CheckStatus::Failed => "badge badge-bad",
                CheckStatus::NotChecked => "badge badge-warn",
                CheckStatus::Inconclusive => "badge",
            };
            let badge = element("span", class, status.label());
            format!("<p>{badge} {}</p>", esc(text))
        }
        Block::Note(note) => format!("<p class=\"{}\">{}</p>", note_class(note), note_line(note)),
        Block::Tiles(tiles) => {
            format!("<dl class=\"tiles\">{}</dl>", tiles.iter().map(tile).collect::<String>())
        }
        Block::Nodes(lines) => {
            let lines: String = lines.iter().map(node).collect();
            format!("<ul class=\"node-strip\" aria-label=\"Nodes\">{lines}</ul>")
        }
        Block::Facts(facts) => {
            let fact = |(label, text): &(String, String)| {
                format!("<dt>{}</dt><dd>{}</dd>", esc(label), esc(text))
            };
            format!("<dl class=\"facts\">{}</dl>", facts.iter().map(fact).collect::<String>())
        }
        Block::Parts(bars) => stacked(bars),
        _ => String::new(),
    }
}

pub fn note_class(note: &Note) -> String {
    format!("verdict verdict-{}", note.tone.name())
}

pub fn note_line(note: &Note) -> String {
    format!("{} {}", element("strong", "", note.word), esc(&note.line))
}

fn tile(tile: &Tile) -> String {
    format!(
        "<div class=\"tile\" data-tone=\"{}\"><dt>{}</dt><dd>{}{}{}</dd></div>",
        tile.tone.name(),
        tile.name,
        element("span", "tile-value", &tile.value),
        element("span", "tile-unit", tile.unit),
        element("span", "tile-note", &tile.note),
    )
}

fn node(line: &NodeLine) -> String {
    format!(
        "<li data-tone=\"{}\">{} {} {} {}{} {}{}</li>",
        line.tone.name(),
        element("strong", "node-name", &line.name),
        element("span", "node-role", line.role),
        element("span", "node-state", &line.state),
        line.share.map(|share| bar((share, 0))).unwrap_or_default(),
        element("span", "node-requests", &line.requests),
        element("span", "node-advice", &line.advice),
        element("code", "node-advice code", line.code),
    )
}

fn bar((share, colour): (f64, usize)) -> String {
    format!(
        "<svg class=\"bar\" aria-hidden=\"true\"><rect width=\"{:.1}%\" height=\"100%\" \
         fill=\"var(--series-{})\"/></svg>",
        if share.is_finite() { 100.0 * share.clamp(0.0, 1.0) } else { 0.0 },
        colour % fwit_chart::colour::SERIES + 1
    )
}

/// The class of a column's cells.
pub fn column_class(head: &Head) -> &'static str {
    match (head.is_number, head.spare > 0) {
        (true, true) => "number spare",
        (true, false) => "number",
        (false, true) => "spare",
        (false, false) => "",
    }
}

pub fn head(head: &Head) -> String {
    esc(&head.text) + &element("small", "", head.unit)
}

pub fn rows(table: &Table, rows: &[Vec<Cell>]) -> String {
    let mut out = String::new();
    for row in rows {
        out += "<tr>";
        for (i, (cell, head)) in row.iter().zip(&table.heads).enumerate() {
            let (open, close) = if i == 0 { ("th scope=\"row\"", "th") } else { ("td", "td") };
            let wrap = if cell.text.len() > WRAPS_FROM { " wrap" } else { "" };
            out += &format!("<{open} class=\"{}{wrap} {}\"", column_class(head), cell.tone.name());
            out.extend(cell.why.iter().map(|why| format!(" title=\"{}\"", esc(why))));
            out += &format!(">{}</{close}>", content(cell));
        }
        out += "</tr>\n";
    }
    out
}

fn content(cell: &Cell) -> String {
    let mut out = esc(&cell.text);
    if let Some(link) = &cell.link {
        let link = esc(link);
        out = format!("<a href=\"{link}\" target=\"_blank\" rel=\"noopener noreferrer\">{out}</a>");
    }
    if !cell.details.is_empty() {
        let items: String = cell.details.iter().map(|line| element("li", "", line)).collect();
        out = format!("<details><summary>{out}</summary><ul>{items}</ul></details>");
    }
    if let Some((mark, colour)) = cell.sign {
        out = format!("<span class=\"run-sign\">{}</span> {out}", sign::svg(mark, colour));
    }
    out.extend(cell.bar.map(bar));
    if let Some((tone, text)) = &cell.change {
        out += &format!("<small class=\"change {}\">{}</small>", tone.name(), esc(text));
    }
    out.extend(cell.interval.iter().map(|text| element("small", "interval", text)));
    out
}

/// Stacked bars on a common scale, with their legend.
fn stacked(bars: &[PartsBar]) -> String {
    let most = bars.iter().map(|bar| bar.response_us).fold(1.0, f64::max);
    let mut out = String::from("<ul class=\"parts-legend\">");
    for (place, name, about) in parts::legend(bars) {
        let key = format!("<span class=\"parts-key part-{place}\"></span>");
        out += &format!("<li title=\"{}\">{key}{}</li>", esc(about), esc(name));
    }
    out += "</ul><div class=\"parts-bars\">";
    for bar in bars {
        out += &format!("<div class=\"parts-label\" title=\"{0}\">{0}</div>", esc(&bar.label));
        out +=
            &format!("<svg class=\"parts-bar\" role=\"img\" aria-label=\"{}\">", esc(&bar.words()));
        let mut x = 0.0;
        for part in &bar.parts {
            let (width, ms) = (100.0 * part.us / most, parts::ms(part.us));
            let title =
                format!("{}: {ms} ms, {}: {}", part.name, percent(bar.share(part)), part.about);
            // If the figure does not fit, only the tooltip has it.
            out += &format!(
                "<g class=\"part-{}{}\"><title>{}</title><rect x=\"{x:.2}%\" width=\"{width:.2}%\" \
                 height=\"100%\"/><text x=\"{:.2}%\" y=\"50%\">{}</text></g>",
                part.place,
                if width < 20.0 { " part-small" } else { "" },
                esc(&title),
                x + width / 2.0,
                esc(if width > 6.0 { &ms } else { "" })
            );
            x += width;
        }
        let sum = esc(&parts::ms(bar.response_us));
        out += &format!("</svg><div class=\"parts-sum\">{sum} <small>ms</small></div>");
    }
    out + "</div>" + &element("p", "hint", &parts::not_split(bars).unwrap_or_default())
}
