//! A run as tables and sentences for a terminal, with the figures and words of the page.

use fwit_model::plan::validate;
use fwit_present::source::{about, has_time};
use fwit_present::table::{self, Column as Figure};
use fwit_present::{figure, sentence, slowest};
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_report::run::view::{Ended, HealthVerdict, Row, RunView, Shown, ThresholdResult};

use super::histogram;
use crate::terminal::{Cell, Column, Sheet, Table, Tone};

/// The columns for each operation. A narrow terminal drops those with the highest number first, and
/// never those with 0.
const FIGURES: [(Figure, u8); 9] = [
    (Figure::Count, 0),
    (Figure::Rate, 3),
    (Figure::Mean, 5),
    (Figure::Percentile(0), 0),
    (Figure::Percentile(1), 4),
    (Figure::Percentile(3), 0),
    (Figure::Percentile(4), 2),
    (Figure::Max, 1),
    (Figure::Errors, 0),
];

/// Maximum number of slowest requests that are listed.
const SLOWEST: usize = 5;

/// Maximum number of groups of errors that are listed.
const ERRORS_MAX: usize = 8;

pub fn run(sheet: &mut Sheet, run: &RunView) {
    let name = if run.name.is_empty() { "Run without a name" } else { &run.name };
    sheet.say(Tone::Strong, name);
    sheet.say(Tone::Faint, &head(run));
    if let Some(source) = &run.source {
        sheet.say(Tone::Plain, &about(source));
    } else if let Ok(plan) = validate(&run.plan) {
        sheet.say(Tone::Plain, &sentence::plan(&plan));
    }
    sheet.gap();
    for line in &run.headlines {
        sheet.item("!", Tone::Bad, line);
    }
    if run.total.issued > 0 {
        sheet.say(Tone::Strong, &sentence::outcome(run));
    }
    sheet.gap();
    latencies(sheet, run);
    histogram::of(sheet, run);
    slowest(sheet, run);
    errors(sheet, run);
    thresholds(sheet, &run.thresholds);
    notes(sheet, run);
}

/// When the run started, how long it took, what ran it, and how it ended.
fn head(run: &RunView) -> String {
    let mut parts = Vec::new();
    if has_time(&run.started_at) {
        let at: String = run.started_at.chars().take(19).collect();
        parts.push(format!("{} UTC", at.replace('T', " ")));
    }
    if let Some(source) = &run.source {
        let version = source.version.as_deref().unwrap_or_default();
        parts.push(format!("{} {version}", source.tool).trim().to_string());
        parts.push(source.form.clone());
    } else {
        parts
            .push(format!("{} measured", sentence::span(Micros::from_secs(run.window.measured_s))));
        parts.push(sentence::ended(run.ended).to_string());
    }
    parts.push(run.id.clone());
    parts.retain(|part| !part.is_empty());
    parts.join(" · ")
}

/// The table of operations.
fn latencies(sheet: &mut Sheet, run: &RunView) {
    let figures =
        FIGURES.iter().map(|(figure, spare)| Column::of_figures(&figure.heading()).spare(*spare));
    let mut table = Table::new([Column::of_words("")].into_iter().chain(figures).collect());
    // The row of the whole run is the last one.
    let rows = run.by_op.iter().filter(|_| run.by_op.len() > 1);
    let rows: Vec<&Row> = rows.chain([&run.total]).collect();
    for row in &rows {
        let whole = row.op.is_none();
        let tone = if whole { Tone::Strong } else { Tone::Plain };
        let name = match (&row.op, run.by_op.as_slice()) {
            (Some(op), _) | (None, [Row { op: Some(op), .. }]) => op.as_str(),
            _ => "all",
        };
        let cells = FIGURES.iter().map(|(figure, _)| cell(row, *figure, tone));
        table.row([Cell::new(name, tone)].into_iter().chain(cells).collect());
    }
    sheet.table(&table);
    let uncertain = rows.iter().any(|row| {
        FIGURES
            .iter()
            .any(|(figure, _)| table::cell(*figure, row, Measure::Cluster).shown != Shown::Full)
    });
    let few = if uncertain { "; ≈ is a rough value, – means too few answers" } else { "" };
    sheet.say(Tone::Faint, &format!("Latencies in ms{few}."));
    if let Some(alone) = figure::answers_alone(&run.total.cluster) {
        sheet.say(Tone::Faint, &alone);
    }
    sheet.gap();
}

fn cell(row: &Row, figure: Figure, tone: Tone) -> Cell {
    let cell = table::cell(figure, row, Measure::Cluster);
    match (cell.shown, figure) {
        (Shown::Greyed, _) => Cell::new(&format!("≈{}", cell.text), Tone::Faint),
        (_, Figure::Errors) if row.errors() > 0 => Cell::new(&cell.text, Tone::Bad),
        _ => Cell::new(&cell.text, tone),
    }
}

/// What the slowest requests have in common, and a few of them.
fn slowest(sheet: &mut Sheet, run: &RunView) {
    let few = slowest::of(run, None, SLOWEST);
    if few.is_empty() {
        return;
    }
    sheet.gap();
    for sentence in &run.slow_because {
        sheet.say(Tone::Plain, sentence);
    }
    // Narrow terminals have no room for where the time went, and for the key.
    let spare = [0, 0, 0, 0, 1, 2, 3];
    let columns = slowest::COLUMNS.iter().zip(spare).map(|((name, is_number), spare)| {
        let column = if *is_number { Column::of_figures(name) } else { Column::of_words(name) };
        column.spare(spare)
    });
    let mut table = Table::new(columns.collect());
    for slow in few {
        table.row(slowest::cells(slow).iter().map(|text| Cell::from(text.as_str())).collect());
    }
    sheet.table(&table);
    sheet.say(Tone::Faint, "The slowest requests.");
}

/// Errors, most frequent first.
fn errors(sheet: &mut Sheet, run: &RunView) {
    if run.errors.is_empty() {
        return;
    }
    sheet.gap();
    // Different operations often fail for the same reason at the same node.
    let mut kinds: Vec<(&str, &str, &str, Vec<&str>, u64)> = Vec::new();
    for group in &run.errors {
        let (what, message, node) =
            (group.outcome.label(), group.text.as_str(), group.node.as_str());
        match kinds.iter_mut().find(|kind| (kind.0, kind.1, kind.2) == (what, message, node)) {
            Some((.., ops, count)) => {
                ops.push(&group.op);
                *count += group.count;
            }
            None => kinds.push((what, message, node, vec![&group.op], group.count)),
        }
    }
    kinds.sort_by_key(|kind| std::cmp::Reverse(kind.4));
    let more = kinds.len().saturating_sub(ERRORS_MAX);
    let mut table = Table::new(vec![
        Column::of_figures("errors"),
        Column::of_words("what"),
        Column::of_words("where").spare(1),
        Column::of_words("said"),
    ]);
    for advice in fwit_present::errors::advice(&run.errors) {
        sheet.say(Tone::Plain, advice);
    }
    for (what, message, node, ops, count) in kinds.into_iter().take(ERRORS_MAX) {
        let ops = match ops.as_slice() {
            [one] => (*one).to_string(),
            several => format!("{} operations", several.len()),
        };
        let place: Vec<&str> = [&*ops, node].into_iter().filter(|part| !part.is_empty()).collect();
        table.row(vec![
            Cell::new(&figure::count(count), Tone::Bad),
            what.into(),
            place.join(" at ").into(),
            message.into(),
        ]);
    }
    sheet.table(&table);
    if more > 0 {
        sheet.say(Tone::Faint, &format!("and {more} more kinds"));
    }
    sheet.gap();
}

/// The results of the plan's thresholds.
pub fn thresholds(sheet: &mut Sheet, all: &[ThresholdResult]) {
    let Some((failed, text)) = sentence::thresholds(all) else { return };
    sheet.gap();
    sheet.say(if failed { Tone::Bad } else { Tone::Strong }, &text);
    for t in all {
        let (mark, tone) = match t.pass {
            Some(true) => ("✓", Tone::Good),
            Some(false) => ("✗", Tone::Bad),
            None => ("?", Tone::Warn),
        };
        let ended = if t.stopped { "; it ended the run" } else { "" };
        sheet.item(mark, tone, &format!("{}: {}{ended}", t.text, t.words));
    }
    sheet.gap();
}

/// Warnings about the numbers, and what the file does not contain.
fn notes(sheet: &mut Sheet, run: &RunView) {
    sheet.gap();
    if let Some(source) = &run.source {
        let others = source.readings.join(", ");
        let other = (!others.is_empty())
            .then(|| format!("Another reading can be chosen with --read-as: {others}."));
        for warning in source.warnings.iter().chain(&run.warnings).chain(&other) {
            sheet.item("!", Tone::Warn, warning);
        }
        return;
    }
    if run.ended != Ended::Completed {
        let text = format!(
            "The run was {}: what was measured until then counts.",
            sentence::ended(run.ended)
        );
        sheet.item("!", Tone::Warn, &text);
    }
    let tone = match run.health.verdict {
        HealthVerdict::Healthy | HealthVerdict::NotJudged => Tone::Good,
        HealthVerdict::Doubtful => Tone::Warn,
        HealthVerdict::ClientLimited => Tone::Bad,
    };
    let tone = if run.is_simulated() { Tone::Plain } else { tone };
    let (word, meaning) = sentence::verdict(run.health.verdict, run.is_simulated());
    sheet.say(tone, &format!("{word} {meaning}"));
    for sign in run.health.limits.iter().chain(&run.health.signs) {
        sheet.item("-", Tone::Plain, sign);
    }
    for hint in run.health.hints.iter().chain(&run.warnings) {
        sheet.item("-", Tone::Faint, hint);
    }
}

#[cfg(test)]
mod tests {
    use fwit_report::run::sample::sample;

    use super::*;

    fn plain(view: &RunView, width: usize) -> String {
        let mut sheet = Sheet::new(width);
        run(&mut sheet, view);
        anstream::adapter::strip_str(&sheet.text()).to_string()
    }

    #[test]
    fn a_run_fits_the_terminal_and_says_what_the_page_says() {
        let mut view = sample("a", 1.0);
        view.headlines = vec!["2 acknowledged writes were \x1b[2Jlost.".into()];
        view.thresholds = vec![ThresholdResult {
            text: "errors < 1%".into(),
            value: Some(0.02),
            words: "2.00 %".into(),
            pass: Some(false),
            stopped: false,
        }];
        for width in [60, 80, 100] {
            let text = plain(&view, width);
            assert!(text.contains("! 2 acknowledged writes were  [2Jlost."), "{text}");
            assert!(text.contains("✗ errors < 1%: 2.00 %") && text.contains("≈"), "{text}");
            let wide = text.lines().find(|l| l.chars().count() > width);
            assert_eq!(wide, None);
        }
    }
}
