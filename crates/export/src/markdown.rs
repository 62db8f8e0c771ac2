//! Writes a document as Markdown, for a pull request or a chat. Tables use the syntax of GitHub and
//! GitLab.

use fwit_present::document::{Block, Cell, CheckStatus, Document, Style, Table, Tone};

/// Longer texts are cut, characters.
const TEXT_MAX: usize = 2_000;

/// The first screen of a document, and its brief sections. All but the first are folded.
pub fn markdown(document: &Document) -> String {
    let mut out = format!("### {}\n\n{}", escaped(&document.title), blocks(&document.lead));
    for (i, section) in document.sections.iter().filter(|section| section.is_brief).enumerate() {
        let (open, heading) = (if i == 0 { " open" } else { "" }, section.heading);
        out += &format!(
            "<details{open}><summary>{heading}</summary>\n\n{}</details>\n\n",
            blocks(&section.blocks)
        );
    }
    let version = env!("CARGO_PKG_VERSION");
    out + &format!("<sub>{} · written by fwit {version}</sub>\n", escaped(&document.byline()))
}

fn blocks(blocks: &[Block]) -> String {
    // Consecutive checks are one list.
    let groups = blocks.chunk_by(|a, b| matches!((a, b), (Block::Check(..), Block::Check(..))));
    let texts = groups.map(|group| {
        group.iter().filter(|block| !block.is_empty()).map(block).collect::<Vec<_>>().join("\n")
    });
    texts.filter(|text| !text.is_empty()).map(|text| text.trim_end().to_owned() + "\n\n").collect()
}

fn block(block: &Block) -> String {
    match block {
        Block::Text(Style::Code, _) => String::new(),
        Block::Text(Style::Answer | Style::Heading | Style::Wrong, text) => {
            format!("**{}**", escaped(text))
        }
        Block::Text(_, text) => escaped(text),
        Block::Check(CheckStatus::Failed, text) => format!("- **failed**: {}", escaped(text)),
        Block::Check(status, text) => format!("- {}: {}", status.label(), escaped(text)),
        Block::Note(note) => {
            let line = match (note.word, escaped(&note.line)) {
                ("", line) if note.tone == Tone::Bad => format!("**{line}**"),
                ("", line) => line,
                (word, line) => format!("**{word}** {line}"),
            };
            let text = format!("{line}\n\n{}", blocks(&note.reasons));
            text.trim_end()
                .lines()
                .map(|line| format!("> {line}").trim_end().to_owned() + "\n")
                .collect()
        }
        Block::Choice(_, options) => {
            options.iter().take(1).map(|option| blocks(&option.1)).collect()
        }
        Block::Table(content) => table(content),
        _ => {
            let item = |(name, text): &(String, String)| {
                format!("- {}: {}\n", escaped(name), escaped(text))
            };
            block.as_list().iter().map(item).collect()
        }
    }
}

fn table(table: &Table) -> String {
    let line = |cells: Vec<String>| format!("| {} |\n", cells.join(" | "));
    let cell =
        |cell: &Cell| cell.lines().map(|(_, text)| escaped(text)).collect::<Vec<_>>().join("<br>");
    let mut out = line(table.heads.iter().map(|head| escaped(&head.text)).collect());
    out += &line(
        table.heads.iter().map(|head| if head.is_number { "---:" } else { "---" }.into()).collect(),
    );
    let (rows, omitted) = table.brief();
    out.extend(rows.iter().chain(&table.total).map(|row| line(row.iter().map(cell).collect())));
    out + "\n" + &omitted.unwrap_or_default()
}

/// Escapes a text, so that nothing in it becomes markup, HTML, a link, a mention or another line.
pub fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut before = ' ';
    let mut chars = text.chars().enumerate().peekable();
    while let Some((i, c)) = chars.next() {
        if i >= TEXT_MAX {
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
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' | '#' | '!' | '$' => {
                out.push('\\');
                out.push(c);
            }
            // Prevents a bare address from becoming a link.
            ':' if after == '/' => out.push_str("&#58;"),
            '.' if out.ends_with("www") || out.ends_with("WWW") => out.push_str("&#46;"),
            // An HTML entity prevents a mention, which would notify another user.
            '@' => out.push_str("&#64;"),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {}
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
    // Escapes signs that would begin a list, a numbered list or a rule at the start of the text.
    match out.trim_start().chars().next() {
        Some('-' | '+' | '=') => format!("\\{}", out.trim_start()),
        Some(c) if c.is_ascii_digit() => {
            let rest = out.trim_start().trim_start_matches(|c: char| c.is_ascii_digit());
            let place = out.len() - rest.len();
            // It begins a list only if a space follows, unlike in “1.5”.
            if rest.starts_with(". ") || rest.starts_with(") ") {
                format!("{}\\{rest}", &out[..place])
            } else {
                out
            }
        }
        _ => out,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_becomes_markup() {
        let text = escaped("a|b `c` <img src=x onerror=alert(1)> [x](y) @you *b*\n# d");
        assert!(!text.contains(['\n', '<', '>', '@']), "{text}");
        for sign in ['|', '`', '[', ']', '*', '#'] {
            let bare =
                text.match_indices(sign).find(|(at, _)| *at == 0 || &text[at - 1..*at] != "\\");
            assert_eq!(bare.filter(|_| sign != '#'), None, "{sign} in {text}");
        }
        assert_eq!(escaped("- x"), "\\- x");
        assert_eq!(escaped("cache_set _x_"), "cache_set \\_x\\_");
        assert_eq!(escaped("12.3"), "12.3");
        // A text must not begin a list or become a link.
        assert_eq!(escaped("12. x"), "12\\. x");
        assert_eq!(escaped("see http://a.b www.c.d"), "see http&#58;//a.b www&#46;c.d");
    }
}
