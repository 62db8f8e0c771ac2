//! Writes a document for a terminal: its frame, and on request its details.

use fwit_view_model::document::{self, Block, CheckStatus, Document, TextStyle};
use fwit_view_model::tone;

use crate::flags::TextFlags;
use crate::terminal::{
    TerminalCell, TerminalColumn, TerminalTable, TerminalTextBuilder, TerminalTone,
    truncate_distinctly,
};

const MAX_HEADER_CHARS: usize = 16;

/// `chart` adds what the details show in place of the main chart.
pub fn write_document(
    sheet: &mut TerminalTextBuilder,
    document: &Document,
    TextFlags { details }: TextFlags,
    chart: impl FnOnce(&mut TerminalTextBuilder),
) {
    if details {
        write_heading(sheet, document);
    } else {
        sheet.add_paragraph(TerminalTone::Faint, &document.text_title());
        sheet.add_blank_line();
    }
    write_blocks(sheet, &document.text_lead());
    if !details {
        return;
    }
    chart(sheet);
    for (heading, blocks) in document.text_details() {
        sheet.add_blank_line();
        sheet.add_paragraph(TerminalTone::Strong, heading);
        write_blocks(sheet, &blocks);
    }
    sheet.add_blank_line();
}

pub fn write_heading(sheet: &mut TerminalTextBuilder, document: &Document) {
    sheet.add_paragraph(TerminalTone::Strong, &document.title);
    sheet.add_paragraph(TerminalTone::Faint, &document.byline());
    sheet.add_blank_line();
}

fn to_terminal_tone(tone: tone::ColorTone) -> TerminalTone {
    match tone {
        tone::ColorTone::Plain => TerminalTone::Plain,
        tone::ColorTone::Faint => TerminalTone::Faint,
        tone::ColorTone::Good => TerminalTone::Good,
        tone::ColorTone::Warn => TerminalTone::Warn,
        tone::ColorTone::Bad => TerminalTone::Bad,
    }
}

pub fn write_blocks(sheet: &mut TerminalTextBuilder, blocks: &[Block]) {
    for block in blocks.iter().filter(|block| !block.is_empty()) {
        match block {
            Block::Text(style, text) => write_text(sheet, *style, text),
            Block::Check(status, text) => write_check(sheet, *status, text),
            Block::Note(note) => {
                let tone = to_terminal_tone(note.tone);
                let mark =
                    if matches!(tone, TerminalTone::Warn | TerminalTone::Bad) { "!" } else { "-" };
                sheet.add_blank_line();
                sheet.add_list_item(
                    mark,
                    tone,
                    format!("{} {}", note.prefix, note.line).trim_start(),
                );
                write_blocks(sheet, &note.reasons);
                sheet.add_blank_line();
            }
            Block::Tiles(_) | Block::Nodes(_) | Block::Facts(_) => {
                sheet.add_blank_line();
                for (name, text) in block.to_label_value_pairs() {
                    sheet.add_list_item(" ", TerminalTone::Plain, &format!("{name}: {text}"));
                }
                sheet.add_blank_line();
            }
            Block::Table(content) => {
                let (tables, omitted) = content.to_text_tables();
                tables.iter().for_each(|table| write_table(sheet, table));
                omitted.iter().for_each(|text| sheet.add_paragraph(TerminalTone::Faint, text));
            }
            Block::Alternatives(_, options) => {
                // A terminal has no switch, so it shows the default.
                if let Some((_, blocks)) = options.first() {
                    write_blocks(sheet, blocks);
                }
            }
            Block::LatencyBreakdown(_)
            | Block::Charts(_)
            | Block::Collapsible(..)
            | Block::Control(_) => {}
        }
    }
}

fn write_text(sheet: &mut TerminalTextBuilder, style: TextStyle, text: &str) {
    match style {
        TextStyle::Verdict | TextStyle::Heading => sheet.add_paragraph(TerminalTone::Strong, text),
        TextStyle::Lead | TextStyle::Plain => sheet.add_paragraph(TerminalTone::Plain, text),
        TextStyle::Hint => sheet.add_paragraph(TerminalTone::Faint, text),
        TextStyle::Warning => sheet.add_list_item("!", TerminalTone::Warn, text),
        TextStyle::Error => sheet.add_paragraph(TerminalTone::Bad, text),
        TextStyle::Code => {}
    }
}

fn write_check(sheet: &mut TerminalTextBuilder, status: CheckStatus, text: &str) {
    match status {
        CheckStatus::Passed => sheet.add_list_item("✓", TerminalTone::Good, text),
        CheckStatus::Failed => sheet.add_list_item("✗", TerminalTone::Bad, text),
        CheckStatus::Inconclusive | CheckStatus::NotChecked => {
            sheet.add_list_item("?", TerminalTone::Warn, &format!("{text} [{}]", status.label()));
        }
    }
}

fn write_table(sheet: &mut TerminalTextBuilder, content: &document::DocumentTable) {
    let columns = content.headers.iter().map(|head| {
        if head.is_number {
            let all = content.headers.iter().map(|other| other.text.as_str());
            TerminalColumn::right_aligned(&truncate_distinctly(&head.text, all, MAX_HEADER_CHARS))
        } else {
            TerminalColumn::left_aligned(&head.text)
        }
        .with_hide_priority(head.hide_priority)
        .with_whole_texts(head.is_never_cut)
    });
    let mut table = TerminalTable::new(columns.collect());
    for row in content.rows.iter().chain(&content.total) {
        table.add_row(
            row.iter()
                .map(|cell| TerminalCell::new(&cell.text, to_terminal_tone(cell.tone)))
                .collect(),
        );
    }
    sheet.add_blank_line();
    sheet.add_table(&table);
    sheet.add_blank_line();
}
