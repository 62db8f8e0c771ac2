//! The report's latency tables: by operation, by node, by both, and for each measure.

use fwit_present::browser_share::{self, BrowserShare, MARK, MARK_WORDS};
use fwit_present::figure;
use fwit_present::table::{Column, cell};
use fwit_quantities::sample::Measure;
use fwit_report::run::view::{Row, RunView, Shown, measures};

use super::text::{Cell, Section, Table, folded, hint, section};

/// The section with the tables by operation.
pub(super) fn by_operation(run: &RunView) -> Option<Section> {
    let by_fwit = run.source.is_none();
    let share = browser_share::of_run(run);
    let mut body = String::new();
    if by_fwit {
        let words = Measure::Cluster.about();
        body += &hint(&format!("Latency: {words}."));
        body += &browser_share::sentence(run).map_or_else(String::new, |text| hint(&text));
    }
    let table = |measure: Measure| {
        let label = "Latency by operation";
        let rows = &run.by_op;
        let mut out = latencies(label, &["operation"], rows, Some(&run.total), measure, share);
        out += &figure::answers_alone(run.total.measure(measure))
            .map_or_else(String::new, |text| hint(&text));
        out
    };
    body += &table(Measure::Cluster);
    body += &hint(
        "≈ is a rough value, – means too few answers: a reliable percentile has ten slower ones.",
    );
    if by_fwit {
        for measure in measures(&[&run.total]).into_iter().skip(1) {
            let name = fwit_quantities::units::capital(measure.label());
            body += &folded(&format!("{name} time: {}", measure.about()), &table(measure));
        }
    }
    section("operations", "By operation", &body)
}

/// The section with the tables by node, and by operation and node. Files of other tools may not
/// have the nodes.
pub(super) fn by_node(run: &RunView) -> Option<Section> {
    if run.source.is_some() && run.nodes.len() < 2 {
        return None;
    }
    let share = browser_share::of_run(run);
    let (rows, total) = (&run.by_node, Some(&run.total));
    let mut body =
        latencies("Latency by node asked", &["node"], rows, total, Measure::Cluster, share);
    let both = latencies(
        "Latency by operation and node",
        &["operation", "node"],
        &run.by_op_node,
        None,
        Measure::Cluster,
        share,
    );
    if !both.is_empty() {
        body += &folded("By operation and node", &both);
    }
    section("nodes-asked", "By node asked", &body)
}

/// A table of counts, rates, latencies and errors, and an explanation of its marks.
fn latencies(
    label: &'static str,
    names: &[&str],
    rows: &[Row],
    total: Option<&Row>,
    measure: Measure,
    share: Option<BrowserShare>,
) -> String {
    let unit = |column: Column| {
        if column.is_latency() { format!("{}, ms", column.heading()) } else { column.heading() }
    };
    let columns = Column::ALL.map(unit);
    let names_then = names.iter().map(|name| (*name, false));
    let headings: Vec<(&str, bool)> =
        names_then.chain(columns.iter().map(|c| (c.as_str(), true))).collect();
    let mut table = Table::new(label, &headings);
    let mut marked = false;
    let mut cells = |row: &Row| -> Vec<Cell> {
        let figures = Column::ALL.map(|column| {
            let mark = share.is_some_and(|share| share.marks(column, row, measure));
            marked |= mark;
            figure_cell(column, row, measure, mark)
        });
        figures.into()
    };
    for row in rows {
        let (op, node) = (row.op.clone().unwrap_or_default(), row.node.clone().unwrap_or_default());
        let heads = match (names, &row.op) {
            ([_, _], _) => vec![Cell::text(op), Cell::text(node)],
            (_, Some(_)) => vec![Cell::text(op)],
            (_, None) => vec![Cell::text(node)],
        };
        table.row(heads.into_iter().chain(cells(row)));
    }
    if let Some(total) = total {
        table.total(std::iter::once(Cell::text("all")).chain(cells(total)));
    }
    let legend = share.filter(|_| marked).map_or_else(String::new, |s| hint(&s.legend()));
    table.html() + &legend
}

fn figure_cell(column: Column, row: &Row, measure: Measure, mark: bool) -> Cell {
    let cell = cell(column, row, measure);
    let class = match (cell.shown, column) {
        (Shown::Greyed | Shown::Hidden, _) => "number greyed",
        (Shown::Full, Column::Errors) if row.errors() > 0 => "number wrong",
        (Shown::Full, _) => "number",
    };
    // An uncertain figure has a sign, so that it is not marked by colour alone.
    let sign = if cell.shown == Shown::Greyed { "≈" } else { "" };
    let why = match (cell.why, mark) {
        (Some(why), true) => Some(format!("{why} It is {MARK_WORDS}.")),
        (None, true) => Some(MARK_WORDS.to_string()),
        (why, false) => why,
    };
    let mark = if mark { MARK } else { "" };
    Cell::number(format!("{sign}{}{mark}", cell.text)).class(class).title(why)
}
