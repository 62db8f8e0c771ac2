//! Writes a document for a terminal: its first screen, and its brief sections.

use fwit_present::document::{self, Block, CheckStatus, Document, Style};

use crate::terminal::{Cell, Column, Sheet, Table, Tone};

/// The longest heading of a column, characters.
const HEAD_MAX: usize = 16;

/// `chart` adds what the terminal shows in place of the main chart.
pub fn write(sheet: &mut Sheet, document: &Document, chart: impl FnOnce(&mut Sheet)) {
    sheet.say(Tone::Strong, &document.title);
    sheet.say(Tone::Faint, &document.byline());
    sheet.gap();
    blocks(sheet, &document.lead);
    chart(sheet);
    for section in document.sections.iter().filter(|section| section.is_brief) {
        sheet.gap();
        sheet.say(Tone::Strong, section.heading);
        blocks(sheet, &section.blocks);
    }
    sheet.gap();
}

fn colour(tone: document::Tone) -> Tone {
    match tone {
        document::Tone::Plain => Tone::Plain,
        document::Tone::Faint => Tone::Faint,
        document::Tone::Good => Tone::Good,
        document::Tone::Warn => Tone::Warn,
        document::Tone::Bad => Tone::Bad,
    }
}

pub fn blocks(sheet: &mut Sheet, list: &[Block]) {
    for block in list.iter().filter(|block| !block.is_empty()) {
        match block {
            Block::Text(Style::Answer | Style::Heading, text) => sheet.say(Tone::Strong, text),
            Block::Text(Style::Lead | Style::Plain, text) => sheet.say(Tone::Plain, text),
            Block::Text(Style::Hint, text) => sheet.say(Tone::Faint, text),
            Block::Text(Style::Wrong, text) => sheet.say(Tone::Bad, text),
            Block::Check(CheckStatus::Passed, text) => sheet.item("✓", Tone::Good, text),
            Block::Check(CheckStatus::Failed, text) => sheet.item("✗", Tone::Bad, text),
            Block::Check(status, text) => {
                sheet.item("?", Tone::Warn, &format!("{text} [{}]", status.label()));
            }
            Block::Note(note) => {
                let tone = colour(note.tone);
                let mark = if matches!(tone, Tone::Warn | Tone::Bad) { "!" } else { "-" };
                sheet.gap();
                sheet.item(mark, tone, format!("{} {}", note.word, note.line).trim_start());
                blocks(sheet, &note.reasons);
                sheet.gap();
            }
            Block::Tiles(_) | Block::Nodes(_) | Block::Facts(_) => {
                sheet.gap();
                for (name, text) in block.as_list() {
                    sheet.item(" ", Tone::Plain, &format!("{name}: {text}"));
                }
                sheet.gap();
            }
            Block::Table(content) => table(sheet, content),
            Block::Choice(_, options) => {
                options.iter().take(1).for_each(|option| blocks(sheet, &option.1));
            }
            Block::Text(Style::Code, _)
            | Block::Parts(_)
            | Block::Charts(_)
            | Block::Fold(..)
            | Block::Control(_) => {}
        }
    }
}

/// A cell's change and interval are in lines below its value.
fn table(sheet: &mut Sheet, content: &document::Table) {
    let columns = content.heads.iter().map(|head| {
        let text = crate::terminal::cut(&head.text, HEAD_MAX);
        if head.is_number { Column::of_figures(&text) } else { Column::of_words(&text) }
            .spare(head.spare)
    });
    let mut table = Table::new(columns.collect());
    let (rows, omitted) = content.brief();
    for row in rows.iter().chain(&content.total) {
        for line in 0..row.iter().map(|cell| cell.lines().count()).max().unwrap_or(0) {
            let texts = row.iter().map(|cell| cell.lines().nth(line).unwrap_or_default());
            table.row(texts.map(|(tone, text)| Cell::new(text, colour(tone))).collect());
        }
    }
    sheet.gap();
    sheet.table(&table);
    omitted.iter().for_each(|text| sheet.say(Tone::Faint, text));
    sheet.gap();
}
