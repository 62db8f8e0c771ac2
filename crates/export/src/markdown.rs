//! Writes a document as Markdown, for a pull request or a chat. Tables use the syntax of GitHub and
//! GitLab.

mod escape;

use fwit_view_model::document::{
    Block, CheckStatus, Document, DocumentTable, TableCell, TextStyle,
};
use fwit_view_model::tone::ColorTone;

pub use self::escape::escape_markdown;

/// Renders a document's lead, and its collapsed details.
pub fn render_markdown_summary(document: &Document) -> String {
    let mut out = format!(
        "### {}\n\n{}",
        escape_markdown(&document.title),
        render_blocks(&document.text_lead())
    );
    for (heading, blocks) in document.text_details() {
        out += &format!(
            "<details><summary>{heading}</summary>\n\n{}</details>\n\n",
            render_blocks(&blocks)
        );
    }
    let version = env!("CARGO_PKG_VERSION");
    out + &format!(
        "<sub>{} · written by fwit {version}</sub>\n",
        escape_markdown(&document.byline())
    )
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
        Block::Alternatives(_, options) => {
            options.iter().take(1).map(|option| render_blocks(&option.1)).collect()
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
