//! The blocks about a run's traffic: who sent the requests, and their bytes.

use fwit_analysis::run::view::{RunView, StatsRow};

use super::table::table_row;
use super::{Block, DocumentTable, TableCell, hint_block, number_column, text_block, text_column};
use crate::number_format::{format_bytes, join_some_with_and};
use crate::run::browser;
use crate::run::nodes::{served_by_node, shorten_name};
use crate::tone::ColorTone;

/// `Served: n1 69 %, n2 31 %.` Empty unless there are several nodes with requests to share.
pub(super) fn describe_node_shares(run: &RunView) -> String {
    const MAX_NAMED_NODES: usize = 5;
    let names = run.file.nodes.iter().map(|node| &node.name);
    let mut nodes = Vec::from_iter(names.zip(served_by_node(run).unwrap_or_default()));
    let total: f64 = nodes.iter().map(|(_, served)| served).sum();
    if nodes.len() < 2 || total <= 0.0 {
        return String::new();
    }
    if nodes.len() > MAX_NAMED_NODES {
        nodes.sort_by(|a, b| b.1.total_cmp(&a.1));
    }
    let shares = nodes
        .iter()
        .map(|(name, served)| format!("{} {:.0} %", shorten_name(name), 100.0 * served / total));
    format!("Served: {}.", join_some_with_and(&Vec::from_iter(shares), MAX_NAMED_NODES))
}

/// The section with the bytes that a run sent and received.
pub(super) fn bytes_transferred_blocks(run: &RunView) -> Vec<Block> {
    let is_uncompressed = run.total.bytes.is_some_and(|bytes| bytes.received.is_some());
    let cells = |row: &StatsRow| {
        let per = |n: u64, divisor: f64| {
            if divisor > 0.0 {
                format_bytes((n as f64 / divisor).round() as u64)
            } else {
                "–".into()
            }
        };
        let sizes = |n| {
            table_row![
                format_bytes(n),
                per(n, run.file.window.measured_s),
                per(n, row.completed as f64)
            ]
        };
        let name = table_row![row.op.as_deref().unwrap_or("all")];
        let bytes = row.bytes?;
        let of_responses = if is_uncompressed { bytes.received } else { bytes.transferred };
        Some([name, sizes(bytes.sent), sizes(of_responses?)].concat())
    };
    let total @ Some(_) = cells(&run.total) else { return Vec::new() };
    let (responses, encoding) = if is_uncompressed {
        ("received", "uncompressed")
    } else {
        ("transferred", "compressed as they arrived")
    };
    let sizes = ["sent", "per second", "per request", responses, "per second", "per response"];
    let heads = [text_column("operation")].into_iter().chain(sizes.map(number_column)).collect();
    let table = DocumentTable::new(
        "Bytes by operation",
        heads,
        run.by_op.iter().filter_map(cells).collect(),
    );
    vec![
        DocumentTable { total, ..table }.into_block(),
        hint_block(format!(
            "Bodies of successful requests and their responses, {encoding}, on all hops, without headers."
        )),
    ]
}

/// Empty unless the run was joined from parts.
pub fn part_blocks(run: &RunView) -> Vec<Block> {
    if run.file.joined.is_some() { load_generator_blocks(run, "Parts") } else { Vec::new() }
}

pub(super) fn browser_blocks(run: &RunView) -> Vec<Block> {
    if run.file.joined.is_none() { load_generator_blocks(run, "Browsers") } else { Vec::new() }
}

fn load_generator_blocks(run: &RunView, title: &str) -> Vec<Block> {
    let rows = browser::browser_rows(run).into_iter().map(|b| {
        let name = TableCell { tooltip: Some(b.environment), ..b.name.into() };
        let notes = TableCell::with_tone(
            b.status,
            if b.is_warning { ColorTone::Bad } else { ColorTone::Plain },
        );
        table_row![
            name,
            b.rate,
            b.errors,
            b.in_flight,
            b.service_p50,
            b.service_p99,
            b.start_offset,
            notes
        ]
    });
    let mut heads = vec![
        text_column(run.file.part_kind().noun()),
        number_column("successful/s"),
        number_column("errors"),
        number_column("in flight").with_hide_priority(1),
    ];
    heads.extend(["service p50", "p99"].map(|name| number_column(name).with_unit("ms")));
    heads.extend([number_column("began").with_unit("s"), text_column("notes")]);
    let table = DocumentTable::new(title, heads, rows.collect());
    browser::browser_table_notes(run)
        .into_iter()
        .map(text_block)
        .chain([table.into_block()])
        .collect()
}
