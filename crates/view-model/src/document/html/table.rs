//! Renders the parts of a table.

use maud::{Markup, html};

use super::prose::Prose;
use super::untrusted_text::UntrustedText;
use super::{color_css_class, render_inline_bar};
use crate::document::{ColumnHeader, DocumentTable, IntervalPlot, RowKind, TableCell};

/// Cell text longer than this many bytes may wrap.
const CELL_WRAP_THRESHOLD: usize = 32;
const HEADER_WRAP_THRESHOLD: usize = 24;

pub fn column_css_class(header: &ColumnHeader) -> String {
    let classes = [
        header.is_number.then_some("number"),
        header.is_interval.then_some("interval"),
        header.is_wide_only.then_some("wide-column"),
        (header.hide_priority > 0).then_some("spare"),
    ];
    Vec::from_iter(classes.into_iter().flatten()).join(" ")
}

pub fn render_column_header(header: &ColumnHeader) -> Markup {
    // The name of a run may be truncated, but a metric's name ends with its statistic.
    let wrap = (header.text.len() > HEADER_WRAP_THRESHOLD).then_some("long-header");
    html! {
        span class=[header.color.map(color_css_class).or(wrap)] { (Prose(&header.text)) }
        @if !header.unit.is_empty() { ", " (header.unit) }
    }
}

/// The cells of the row above the column headers. Empty if the columns have no groups.
pub fn render_column_groups(table: &DocumentTable) -> Markup {
    let runs =
        table.headers.chunk_by(|a, b| (&a.group, a.is_interval) == (&b.group, b.is_interval));
    html! {
        @for columns in runs.filter(|_| table.headers.iter().any(|header| header.group.is_some())) {
            @match &columns[0].group {
                Some((name, unit)) if !columns[0].is_interval => th scope="colgroup" colspan=(columns.len()) class=(group_css_class(&columns[0])) {
                    div { (UntrustedText(name)) " " span { (UntrustedText(unit)) } }
                },
                _ => td colspan=(columns.len()) class=(group_css_class(&columns[0])) {},
            }
        }
    }
}

/// A group is hidden with its columns.
fn group_css_class(first: &ColumnHeader) -> String {
    column_css_class(&ColumnHeader { is_number: false, ..first.clone() })
}

pub fn render_table_rows(table: &DocumentTable, rows: &[Vec<TableCell>]) -> Markup {
    let class = |row: &[TableCell]| match row.first()?.row {
        RowKind::Highlighted => Some("highlighted"),
        RowKind::Child if row.first()?.is_pinned => Some("child pinned"),
        RowKind::Child => Some("child"),
        RowKind::Plain | RowKind::Parent { .. } => None,
    };
    html! {
        @for row in rows {
            tr class=[class(row)] {
                @for (column, (cell, header)) in row.iter().zip(&table.headers).enumerate() {
                    (render_cell(cell, header, column == 0))
                }
            }
            "\n"
        }
    }
}

fn render_cell(cell: &TableCell, header: &ColumnHeader, is_row_header: bool) -> Markup {
    let wrap = if cell.text.len() > CELL_WRAP_THRESHOLD { " wrap" } else { "" };
    let class = format!("{}{wrap} {}", column_css_class(header), cell.tone.css_name());
    let title = cell.tooltip.as_deref().map(UntrustedText);
    let content = render_cell_content(cell);
    html! {
        @if is_row_header {
            th scope="row" class=(class) title=[title] { (content) }
        } @else {
            td class=(class) title=[title] { (content) }
        }
    }
}

fn render_cell_content(cell: &TableCell) -> Markup {
    let text = UntrustedText(&cell.text);
    html! {
        @if let RowKind::Parent { is_open } = cell.row {
            details.fold open[is_open] { summary { (text) } }
        } @else if let Some(link) = &cell.link {
            @let is_external = !link.starts_with('#');
            a href=(UntrustedText(link)) target=[is_external.then_some("_blank")] rel="noopener noreferrer" { (text) }
        } @else if let Some(row) = cell.opens_row {
            span.opens-row data-row=(row) role="link" tabindex="0" { (text) }
        } @else if let Some(operation) = &cell.selects_operation {
            span.selects-operation data-operation=(UntrustedText(operation)) { (text) }
        } @else if cell.details.is_empty() {
            (text)
        } @else {
            details {
                summary { (text) }
                ul {
                    @for line in cell.details.iter().filter(|line| !line.is_empty()) {
                        li { (UntrustedText(line)) }
                    }
                }
            }
        }
        @if let Some((share, color)) = cell.bar { (render_inline_bar(share, color)) }
        @if let Some(plot) = cell.plot { (render_interval_plot(plot)) }
    }
}

/// The neighbouring cells have the same figures as text.
fn render_interval_plot(
    IntervalPlot { estimate, interval: [low, high], margin }: IntervalPlot,
) -> Markup {
    let x = |position: f64| format!("{:.1}%", 50.0 + 48.0 * position.clamp(-1.0, 1.0));
    html! {
        svg.interval-plot aria-hidden="true" {
            rect x=(x(-margin)) y="15%" width=(format!("{:.1}%", 96.0 * margin.min(1.0))) height="70%" rx="3" {}
            line.zero x1="50%" x2="50%" y2="100%" {}
            line x1=(x(low)) x2=(x(high)) y1="50%" y2="50%" {}
            circle cx=(x(estimate)) cy="50%" r="3.3" {}
        }
    }
}
