//! Writes a document as Markdown, for a pull request or a chat. Tables use the syntax of GitHub and
//! GitLab.

use fwit_view_model::document::{
    Block, CheckStatus, Document, DocumentTable, TableCell, TextStyle,
};
use fwit_view_model::tone::ColorTone;

/// GitHub rejects comments of more than 65,536 characters. The rest is for the headings.
const MAX_COMMENT_BYTES: usize = 60_000;
const OMITTED_SECTION: &str = "It is too long for a comment. The report has it.\n\n";

/// Renders a document's lead, and its collapsed details.
pub fn render_markdown_summary(document: &Document) -> String {
    let mut out = format!(
        "### {}\n\n{}",
        escape_markdown(&document.title),
        render_blocks(&document.text_lead())
    );
    let mut sections = Vec::new();
    for (heading, blocks) in document.text_details() {
        sections.push((heading, render_blocks(&blocks)));
    }
    omit_longest_sections(&mut sections, MAX_COMMENT_BYTES.saturating_sub(out.len()));
    for (heading, text) in sections {
        out += &format!("<details><summary>{heading}</summary>\n\n{text}</details>\n\n");
    }
    let version = env!("CARGO_PKG_VERSION");
    out + &format!(
        "<sub>{} · written by fwit {version}</sub>\n",
        escape_markdown(&document.byline())
    )
}

/// Replaces texts until all together have at most `max_bytes`.
fn omit_longest_sections(sections: &mut [(String, String)], max_bytes: usize) {
    let mut texts = Vec::from_iter(sections.iter_mut().map(|(_, text)| text));
    texts.sort_by_key(|text| text.len());
    let mut total = 0;
    for text in texts {
        total += text.len();
        if total > max_bytes {
            *text = OMITTED_SECTION.into();
        }
    }
}

fn render_blocks(blocks: &[Block]) -> String {
    // Consecutive checks are one list.
    let groups = blocks.chunk_by(|a, b| matches!((a, b), (Block::Check(..), Block::Check(..))));
    let texts = groups.map(|group| {
        group
            .iter()
            .filter(|block| !block.is_empty())
            .map(render_block)
            .collect::<Vec<_>>()
            .join("\n")
    });
    texts.filter(|text| !text.is_empty()).map(|text| text.trim_end().to_owned() + "\n\n").collect()
}

fn render_block(block: &Block) -> String {
    match block {
        Block::Text(TextStyle::Code, _) => String::new(),
        Block::Text(TextStyle::Verdict | TextStyle::Heading | TextStyle::Error, text) => {
            format!("**{}**", escape_markdown(text))
        }
        Block::Text(TextStyle::Warning, text) => format!("> {}", escape_markdown(text)),
        Block::Text(_, text) => escape_markdown(text),
        Block::Check(CheckStatus::Failed, text) => {
            format!("- **failed**: {}", escape_markdown(text))
        }
        Block::Check(status, text) => format!("- {}: {}", status.label(), escape_markdown(text)),
        Block::Note(note) => {
            let line = match (note.prefix, escape_markdown(&note.line)) {
                ("", line) if note.tone == ColorTone::Bad => format!("**{line}**"),
                ("", line) => line,
                (word, line) => format!("**{word}** {line}"),
            };
            let text = format!("{line}\n\n{}", render_blocks(&note.reasons));
            text.trim_end()
                .lines()
                .map(|line| format!("> {line}").trim_end().to_owned() + "\n")
                .collect()
        }
        Block::Table(content) => {
            let (tables, omitted) = content.to_text_tables();
            String::from_iter(tables.iter().map(render_table)) + &omitted.unwrap_or_default()
        }
        _ => {
            let item = |(name, text): &(String, String)| {
                format!("- {}: {}\n", escape_markdown(name), escape_markdown(text))
            };
            block.to_label_value_pairs().iter().map(item).collect()
        }
    }
}

fn render_table(table: &DocumentTable) -> String {
    let line = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
    let cell = |cell: &TableCell| escape_markdown(&cell.text);
    let mut out = line(table.headers.iter().map(|head| escape_markdown(&head.text)).collect());
    out += &line(
        table
            .headers
            .iter()
            .map(|head| if head.is_number { "---:" } else { "---" }.into())
            .collect(),
    );
    out.extend(
        table.rows.iter().chain(&table.total).map(|row| line(row.iter().map(cell).collect())),
    );
    out + "\n"
}

/// Longer texts are truncated.
const MAX_TEXT_CHARS: usize = 2_000;

/// Escapes a text, so that nothing in it becomes markup, HTML, a link, a mention or another line.
pub fn escape_markdown(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut before = ' ';
    let mut chars = text.chars().enumerate().peekable();
    while let Some((i, c)) = chars.next() {
        if i >= MAX_TEXT_CHARS {
            out.push('…');
            break;
        }
        let after = chars.peek().map_or(' ', |(_, c)| *c);
        let within = before.is_alphanumeric() && after.is_alphanumeric();
        before = c;
        match c {
            // Within a word, `_` is not markup, and `cache_set` is easier to read without an
            // escape.
            '_' if within => out.push('_'),
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            // Only a word joiner keeps GitHub from linking to an issue, or from notifying a user.
            '#' if after.is_ascii_digit() => out.push_str("\\#&#8288;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' | '#' | '!' | '$' => {
                out.push('\\');
                out.push(c);
            }
            // Prevents a bare address from becoming a link.
            ':' if after == '/' => out.push_str("&#58;"),
            '.' if out.ends_with("www") || out.ends_with("WWW") => out.push_str("&#46;"),
            '@' => out.push_str("&#64;&#8288;"),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {}
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
    escape_block_start(out)
}

/// Escapes characters at the start of a text that would begin a list, a numbered list or a rule.
fn escape_block_start(text: String) -> String {
    let trimmed = text.trim_start();
    if trimmed.starts_with(['-', '+', '=']) {
        return format!("\\{trimmed}");
    }
    let rest = trimmed.trim_start_matches(|c: char| c.is_ascii_digit());
    let has_number = rest.len() < trimmed.len();
    // A number begins a list only if a space follows, unlike in “1.5”.
    if has_number && (rest.starts_with(". ") || rest.starts_with(") ")) {
        return format!("{}\\{rest}", &text[..text.len() - rest.len()]);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_becomes_markup() {
        let text = escape_markdown("a|b `c` <img src=x onerror=alert(1)> [x](y) @you *b*\n# d");
        assert!(!text.contains(['\n', '<', '>', '@']), "{text}");
        for sign in ['|', '`', '[', ']', '*', '#'] {
            let bare =
                text.match_indices(sign).find(|(at, _)| *at == 0 || &text[at - 1..*at] != "\\");
            assert_eq!(bare.filter(|_| sign != '#'), None, "{sign} in {text}");
        }
        assert_eq!(escape_markdown("- x"), "\\- x");
        assert_eq!(escape_markdown("cache_set _x_"), "cache_set \\_x\\_");
        assert_eq!(escape_markdown("12.3"), "12.3");
        // A text must not begin a list or become a link.
        assert_eq!(escape_markdown("12. x"), "12\\. x");
        assert_eq!(escape_markdown("see http://a.b www.c.d"), "see http&#58;//a.b www&#46;c.d");
    }

    #[test]
    fn only_the_longest_sections_give_way() {
        let mut sections = [5, 90, 20].map(|bytes| (String::new(), "x".repeat(bytes)));
        omit_longest_sections(&mut sections, 100);
        assert_eq!(sections.map(|(_, text)| text == OMITTED_SECTION), [false, true, false]);
    }
}
