//! The blocks about a run's requests: latencies, the slowest, bytes, errors.

use fwit_quantities::sample::Outcome;
use fwit_quantities::units::{Micros, capital};
use fwit_report::run::view::{ErrorGroup, ErrorSample, Measure, Row, RunView, measures};

use super::run::Filters;
use super::table::row;
use super::{Block, Cell, Control, Head, Link, Table, Tone, hint, number, pictures, text, words};
use crate::browser_share::{self, MARK, MARK_WORDS};
use crate::figure::{self, bytes, count};
use crate::table::{Column, asked, cell};
use crate::{errors, sentence, slowest};

/// The number of slowest requests in a table.
const SLOWEST: usize = 20;

fn heading(column: Column) -> Head {
    let spare = match column {
        Column::Count | Column::Percentile(0 | 3) | Column::Errors => 0,
        Column::Max => 1,
        Column::Percentile(4) => 2,
        Column::Rate => 3,
        Column::Percentile(1) => 4,
        Column::Mean => 5,
        Column::Percentile(_) | Column::Redirected => 6,
    };
    let unit = if column.is_latency() { "ms" } else { "" };
    Head { is_sortable: true, unit, spare, ..number(&column.heading()) }
}

/// Counts, rates, latencies and errors. `by` names what the rows are of. Percentiles that are small
/// beside the browser's own time are marked.
pub(super) fn latencies(run: &RunView, by: &[&str], rows: &[Row], measure: Measure) -> Table {
    let share = browser_share::of_run(run);
    let figure = |column: Column, row: &Row| {
        let mut cell =
            Cell { value: column.value(row, measure), ..cell(column, row, measure).into() };
        if column == Column::Errors && row.errors() > 0 {
            cell.tone = Tone::Bad;
        }
        if share.is_some_and(|share| share.marks(column, row, measure)) {
            cell.text += MARK;
            *cell.why.get_or_insert_default() += &format!(" It is {MARK_WORDS}.");
        }
        cell
    };
    // These are not errors. They have columns only if the run has any.
    let outcomes = [Outcome::NotFound, Outcome::Conflict];
    let outcomes: Vec<Outcome> = outcomes.into_iter().filter(|o| run.total.count(*o) > 0).collect();
    let (columns, last) = Column::ALL.split_at(Column::ALL.len() - 1);
    let cells = |row: &Row| {
        let mut cells: Vec<Cell> = row.op.iter().chain(&row.node).map(Cell::from).collect();
        cells.resize(by.len(), "all".into());
        cells.extend(columns.iter().map(|column| figure(*column, row)));
        let counts = outcomes.iter().map(|outcome| row.count(*outcome));
        cells.extend(counts.map(|n| Cell { value: Some(n as f64), ..count(n).into() }));
        cells.extend(last.iter().map(|column| figure(*column, row)));
        cells
    };
    let mut heads: Vec<Head> = by.iter().copied().map(words).collect();
    heads.extend(columns.iter().copied().map(heading));
    heads.extend(outcomes.iter().map(|o| Head { is_sortable: true, ..number(o.label()) }));
    heads.extend(last.iter().copied().map(heading));
    let label = format!("Latency by {}", by.join(" and "));
    let total = (by.len() == 1 && rows.len() != 1).then(|| cells(&run.total));
    Table { total, ..Table::new(label, heads, rows.iter().map(cells).collect()) }
}

/// Explains the mark of [`latencies`], if one of these rows has it.
fn mark_legend(run: &RunView, rows: &[Row], measure: Measure) -> Option<Block> {
    let share = browser_share::of_run(run)?;
    let is_marked = |row: &Row| Column::ALL.iter().any(|column| share.marks(*column, row, measure));
    rows.iter().chain([&run.total]).any(is_marked).then(|| hint(share.legend()))
}

pub(super) fn by_operation(whole: &RunView, filters: Filters) -> Vec<Block> {
    let run = filters.part.map_or(whole, |part| &part.run);
    let measure = filters.measure.unwrap_or(Measure::Cluster);
    let by_fwit = whole.source.is_none();
    let mut table = latencies(run, &["operation"], &run.by_op, measure);
    if filters.part.is_some_and(|part| part.selection.seconds.is_some()) {
        // Runs do not keep redirects by second. They are the last column.
        table.heads.pop();
    }
    let mut blocks = Vec::from_iter(by_fwit.then_some(Block::Control(Control::Measure)));
    blocks.extend((run.total.issued > 0).then(|| text(sentence::outcome(run))));
    blocks.push(table.block());
    blocks.push(hint("Latencies in ms. ≈ is a rough value, – means too few answers."));
    blocks.extend(mark_legend(run, &run.by_op, measure));
    blocks.extend(browser_share::sentence(whole).filter(|_| by_fwit).map(hint));
    blocks.extend(figure::answers_alone(run.total.measure(measure)).map(hint));
    if filters.measure.is_none() && by_fwit {
        blocks.extend(measures(&[&run.total]).into_iter().skip(1).map(|measure| {
            let label = format!("{} time: {}", capital(measure.label()), measure.about());
            let table = latencies(run, &["operation"], &run.by_op, measure);
            Block::Fold(label.clone(), vec![Table { label, ..table }.block()])
        }));
    }
    blocks
}

pub(super) fn by_node(run: &RunView, measure: Measure) -> Vec<Block> {
    if run.source.is_some() && run.nodes.len() < 2 {
        return Vec::new();
    }
    let (rows, others) = asked(&run.by_node);
    let both = latencies(run, &["operation", "node"], &run.by_op_node, measure);
    let mut blocks = vec![latencies(run, &["node"], &rows, measure).block()];
    blocks.push(Block::Fold("By operation and node".into(), vec![both.block()]));
    blocks.extend(others.map(hint));
    blocks.extend(mark_legend(run, &run.by_op_node, measure));
    blocks
}

pub(super) fn slowest(run: &RunView, filters: Filters) -> Vec<Block> {
    let table = |op: Option<&str>| {
        let heads = slowest::COLUMNS.into_iter().zip([0, 0, 0, 0, 1, 2, 3]);
        let heads =
            heads.map(|((name, is_number), spare)| Head { is_number, spare, ..words(name) });
        let rows = slowest::of(run, op, SLOWEST).into_iter().map(|slow| {
            let mut cells = slowest::cells(slow).map(Cell::from);
            let [.., id] = &mut cells;
            id.link = slowest::trace_link(filters.trace_viewer, &slow.id);
            cells.into()
        });
        let name = op.unwrap_or("all operations");
        let table =
            Table::new(format!("Slowest requests of {name}"), heads.collect(), rows.collect());
        (name.to_owned(), vec![Table { brief_rows: Some(5), ..table }.block()])
    };
    let ops = [None].into_iter().chain(run.by_op.iter().map(|row| row.op.as_deref()));
    let is_traced = run.slowest.iter().any(|slow| slowest::trace_id(&slow.id).is_some());
    let mut blocks: Vec<Block> = run.slow_because.iter().map(text).collect();
    blocks.extend(is_traced.then_some(Block::Control(Control::TraceViewer)));
    blocks.push(Block::Choice("Requests of", ops.map(table).collect()));
    blocks
}

pub(super) fn traffic(run: &RunView) -> Vec<Block> {
    let cells = |row: &Row| {
        let per = |n: u64, of: f64| {
            if of > 0.0 { bytes((n as f64 / of).round() as u64) } else { "–".into() }
        };
        let sizes = |n| row![bytes(n), per(n, run.window.measured_s), per(n, row.completed as f64)];
        let name = row![row.op.as_deref().unwrap_or("all")];
        Some([name, sizes(row.bytes?.sent), sizes(row.bytes?.received)].concat())
    };
    let total @ Some(_) = cells(&run.total) else { return Vec::new() };
    let sizes = ["sent", "per second", "per request", "received", "per second", "per answer"];
    let heads = [words("operation")].into_iter().chain(sizes.map(number)).collect();
    let table =
        Table::new("Bytes by operation", heads, run.by_op.iter().filter_map(cells).collect());
    vec![
        Table { total, ..table }.block(),
        hint(
            "Uncompressed bodies of answered requests and their answers, on all hops, without headers.",
        ),
    ]
}

pub(super) fn errors(run: &RunView, filters: Filters) -> Vec<Block> {
    if run.errors.is_empty() {
        let warmup = run.seconds.iter().filter(|s| f64::from(s.t_s) < run.window.warmup_s);
        return vec![match warmup.map(|second| u64::from(second.errors)).sum() {
            _ if run.total.errors() > 0 => hint("The file does not say what the errors were."),
            0 => hint("No request failed."),
            n => hint(format!(
                "No request failed in the measured time. In the warm-up, {} failed.",
                count(n)
            )),
        }];
    }
    let selection = filters.part.map(|part| part.selection.clone()).unwrap_or_default();
    let groups = errors::selected(&run.errors, &selection);
    let is_timed = run.seconds.iter().any(|second| second.errors > 0);
    let chart = is_timed.then(|| errors::of_run(run, &selection.ops));
    let mut blocks = vec![pictures(200.0, Link::Time, chart.into_iter().collect())];
    if groups.is_empty() {
        blocks.push(hint("Nothing failed in this part."));
    } else if selection.seconds.is_some() {
        blocks.push(hint(
            "These errors occurred in the selected seconds. Counts are of the whole run.",
        ));
    }
    blocks.extend(errors::advice(&run.errors).into_iter().map(text));
    blocks.push(messages(&groups));
    blocks
}

/// One row per message and node, most frequent first. Operations often fail for the same reason.
pub(super) fn messages(groups: &[&ErrorGroup]) -> Block {
    let sample = |s: &ErrorSample| {
        let status = if s.status == 0 { "no status".into() } else { format!("HTTP {}", s.status) };
        format!("at {}, client {}: {status} after {}", Micros(s.at_us), s.client, Micros(s.took_us))
    };
    let mut alike = std::collections::BTreeMap::<_, Vec<&ErrorGroup>>::new();
    for group in groups {
        alike.entry((group.outcome.label(), &group.text, &group.node)).or_default().push(group);
    }
    let rows = alike.into_iter().filter_map(|((kind, message, node), groups)| {
        let first = groups.iter().min_by_key(|group| group.first_us)?;
        let last = groups.iter().max_by_key(|group| group.last_us)?;
        let sum = groups.iter().fold(0_u64, |sum, group| sum.saturating_add(group.count));
        let details = groups.iter().flat_map(|group| &group.samples).map(sample).collect();
        Some(row![
            Cell::toned(kind, Tone::Bad),
            Cell { value: Some(sum as f64), ..count(sum).into() },
            Cell { details, ..Cell::from(if message.is_empty() { "none" } else { message }) },
            node,
            errors::names(groups.iter().map(|group| (group.op.as_str(), group.count))),
            errors::when(first, first.first_us),
            errors::when(last, last.last_us),
        ])
    });
    let heads = vec![
        words("kind"),
        number("count"),
        words("message"),
        words("node"),
        words("operations").spare(2),
        number("first").spare(3),
        number("last").spare(3),
    ];
    let mut table = Table { brief_rows: Some(8), ..Table::new("Messages", heads, rows.collect()) };
    table.sort(1, true);
    table.block()
}
