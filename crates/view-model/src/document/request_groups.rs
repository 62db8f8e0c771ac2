//! The tables of the groups that sampled requests fall into, for a run and for a pair.

use fwit_analysis::run::explain::group_changes::{GroupChanges, has_other_median};
use fwit_analysis::run::view::RunView;
use fwit_chart::axis::ChartAxis;
use fwit_chart::scatter::padded_domain;
use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sides::Sides;
use fwit_run_file::explanation::{Attribute, RequestGroup};

use super::table::table_row;
use super::{Block, ChartSync, DocumentTable, TableCell, charts_block, number_column, text_column};
use crate::charts::request_dots::{RequestDots, group_color, position_of};
use crate::charts::some_chart;
use crate::comparison::compared_runs::RunStyle;
use crate::number_format::format_ms;
use crate::tone::ColorTone;
use crate::wording::explanation::{attribute_name, format_share, group_name, rough_mark};

const PAIR_CHART_HEIGHT: f64 = 240.0;
/// With fewer sampled requests, a group's p99 is its slowest one.
const MIN_REQUESTS_FOR_P99: u32 = 100;

fn name_cell(group: &RequestGroup, index: usize, count: usize) -> TableCell {
    TableCell { key: Some(group_color(index, count)), ..group_name(&group.condition).into() }
}

/// If the sample is there, each row `is_filter`.
pub(super) fn groups_table(
    groups: &[RequestGroup],
    is_approximate: bool,
    is_filter: bool,
) -> Block {
    let mark = rough_mark(is_approximate);
    let row = |(index, group): (usize, &RequestGroup)| {
        let mark_of_p99 = rough_mark(is_approximate || group.sampled < MIN_REQUESTS_FOR_P99);
        table_row![
            TableCell { selects_group: is_filter, ..name_cell(group, index, groups.len()) },
            format!("{mark}{}", format_share(group.share)),
            format!("{mark}{}", format_ms(group.p50_us as f64)),
            format!("{mark_of_p99}{}", format_ms(group.p99_us as f64)),
            format!("{mark}{}", format_share(group.share_of_time)),
        ]
    };
    let headers = vec![
        text_column("Group"),
        number_column("requests"),
        number_column("p50").with_unit("ms"),
        number_column("p99").with_unit("ms").with_hide_priority(1),
        number_column("share of all time").with_hide_priority(2),
    ];
    DocumentTable::new("Groups of requests", headers, groups.iter().enumerate().map(row).collect())
        .into_block()
}

pub(super) fn changes_table(changes: &GroupChanges) -> Block {
    let mark = rough_mark(changes.is_approximate);
    let change = |values: Sides<f64>, is_clear: bool| {
        let text = match values.iter().all(|value| *value > 0.0) {
            true => format!("{mark}{}", format_ratio_short(values.candidate / values.baseline)),
            false => "–".into(),
        };
        TableCell::with_tone(text, if is_clear { ColorTone::Plain } else { ColorTone::Faint })
    };
    let row = |(index, group): (usize, &Sides<RequestGroup>)| {
        let (shares, medians) =
            (group.as_ref().map(|it| it.share), group.as_ref().map(|it| it.p50_us as f64));
        let Sides { baseline: before, candidate: after } = medians
            .map(|us| if us > 0.0 { format!("{mark}{}", format_ms(us)) } else { "–".into() });
        table_row![
            name_cell(&group.candidate, index, changes.groups.len()),
            format!(
                "{mark}{} → {mark}{}",
                format_share(shares.baseline),
                format_share(shares.candidate)
            ),
            change(shares, changes.has_other_share(group)),
            format!("{before} → {after}"),
            change(medians, has_other_median(group) == Some(true)),
        ]
    };
    let change_column = || number_column("change").with_hide_priority(1);
    let headers = vec![
        text_column("Group"),
        number_column("requests"),
        change_column(),
        number_column("p50").with_unit("ms"),
        change_column(),
    ];
    DocumentTable::new(
        "Groups of requests",
        headers,
        changes.groups.iter().enumerate().map(row).collect(),
    )
    .into_block()
}

/// The dots of each run, on the same axes. Empty unless all have a sample.
pub(super) fn dots_of_runs(
    runs: &[&RunView],
    styles: &[RunStyle],
    changes: Option<&GroupChanges>,
) -> Block {
    let requests = Vec::from_iter(runs.iter().map(|run| {
        let requests = run.file.sample.requests.iter().enumerate();
        Vec::from_iter(
            requests.filter(|(_, it)| changes.is_none_or(|changes| *it.op == *changes.op)),
        )
    }));
    if requests.iter().any(Vec::is_empty) {
        return Block::Charts(Vec::new());
    }
    let groups = Vec::from_iter(
        changes.iter().flat_map(|it| &it.groups).map(|group| group.candidate.clone()),
    );
    let latencies = padded_domain(requests.iter().flatten().map(|(_, it)| position_of(it)[1]));
    let length_s = runs.iter().map(|run| run.file.window.measured_s).fold(0.0, f64::max);
    let charts = runs.iter().zip(styles).zip(&requests).map(|((run, style), requests)| {
        let start_s = run.file.window.warmup_s;
        let dots = RequestDots {
            title: &style.name,
            requests,
            groups: &groups,
            time_axis: ChartAxis::time(start_s),
            range_s: [start_s, start_s + length_s],
            opened: None,
        };
        Ok(some_chart(dots.plot().with_y_domain(latencies)))
    });
    charts_block(PAIR_CHART_HEIGHT, ChartSync::None, charts.collect())
}

/// The headers that were the same in all responses of each run, but differ between two runs.
pub(super) fn changed_headers_table(runs: &[&RunView], styles: &[RunStyle]) -> Option<Block> {
    /// In a shorter run, a header with the time is constant too.
    const MIN_LENGTH_S: f64 = 2.0;
    let [before, after] = runs else { return None };
    let is_long = runs.iter().all(|run| run.file.window.measured_s >= MIN_LENGTH_S);
    let rows = before.file.sample.constant_labels.iter().filter_map(|(name, value)| {
        let other = after
            .file
            .sample
            .constant_labels
            .get(name)
            .filter(|other| is_long && *other != value)?;
        Some(table_row![attribute_name(&Attribute::Label(name.clone())), value, other])
    });
    let headers = ["Response header"].into_iter().chain(styles.iter().map(|style| &*style.name));
    Some(
        DocumentTable::new(
            "Changed response headers",
            headers.map(text_column).collect(),
            rows.collect(),
        )
        .into_block(),
    )
}
