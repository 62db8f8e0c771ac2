//! Builds the document of a run, which may be an fwit run, an imported run or a capacity search.

pub(super) mod board;
pub(super) mod faults;
pub mod requests;
pub(super) mod stages;
pub(super) mod tabs;
pub(super) mod tiles;

use std::collections::BTreeMap;

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{
    CapacityResult, CapacityStep, ErrorGroup, Measure, Percentile, RunView,
};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;
use fwit_quantities::units::capitalize;

use self::tabs::{
    detail_sections, distribution_sections, facts_beside_name, has_distribution, node_sections,
    operations_table,
};
use self::tiles::errors_tile;
use super::SectionLayout::Folded;
use super::block::new_section;
use super::chart_blocks::bars_block;
use super::filters::name_filter;
use super::flow_table::flow_blocks;
use super::plan_block::plan_json_block;
use super::table::table_row;
use super::{
    Block, BoardColumn, ChartSync, Document, DocumentTable, FaultChoice, MetricTile, RowKind,
    RunFilters, Section, StatusNote, TableCell, hint_block, number_column, part_blocks, text_block,
    text_column,
};
use crate::answer::Answer;
use crate::charts::ChartWithNote;
use crate::charts::capacity::latency_by_rate_chart;
use crate::charts::over_time::TimeCharts;
use crate::charts::timeline_marks::TimelineMarks;
use crate::comparison::compared_runs::RunStyle;
use crate::findings::FilteredRun;
use crate::number_format::{format_count_with_noun, format_integer, format_ms, format_percent};
use crate::page::view_state::ResultTab;
use crate::run::capacity::{format_failed_rate, format_sustained_rate, step_near_capacity};
use crate::run::checks;
use crate::run::errors::{error_groups_in_selection, quote_error};
use crate::run::facts::relevant_health_facts;
use crate::run::flows::FIRST_ERROR_STATUS;
use crate::run::import_source::{self, unavailable_views};
use crate::run::lasting_change::shown_fault;
use crate::run::nodes::shorten_name;
use crate::run::verification;
use crate::tone::ColorTone;

/// A run as the filters show it.
#[derive(Debug)]
pub(super) struct ShownRun<'a> {
    whole: &'a RunView,
    selected: &'a RunView,
    selection: RunSelection,
    measure: Measure,
    percentile: Percentile,
    style: RunStyle,
    /// The index of the fault whose phases are shown, if the selection has any.
    fault: usize,
}

impl<'a> ShownRun<'a> {
    fn timeline_marks(&self) -> TimelineMarks<'a> {
        TimelineMarks::for_selection(self.whole, &self.selection)
    }

    pub(super) fn new(whole: &'a RunView, filters: RunFilters<'a>) -> ShownRun<'a> {
        ShownRun {
            whole,
            selected: filters.selection.map_or(whole, |part| &part.run),
            selection: filters.selection.map(|part| part.selection.clone()).unwrap_or_default(),
            measure: filters.measure.unwrap_or(Measure::Cluster),
            percentile: filters.percentile.unwrap_or(Percentile::P50),
            style: RunStyle::for_run(whole),
            fault: shown_fault(whole, filters.fault),
        }
    }
}

pub fn run_document(run: &RunView, filters: RunFilters) -> Document {
    let shown = ShownRun::new(run, filters);
    let mut document = first_screen_document(run, filters);
    requests::show_dots_on_board(&shown, filters.tabs, &mut document);
    if filters.tabs == super::BuiltTabs::All {
        document.brief = brief_blocks(&shown);
        let error = describe_main_error(&shown, &document);
        document.brief.extend(error.map(text_block));
    }
    let tabs = [
        Some(ResultTab::Summary),
        has_distribution(run).then_some(ResultTab::Requests),
        (run.file.nodes.len() > 1 || run.file.source.is_none()).then_some(ResultTab::Nodes),
        Some(ResultTab::Details),
    ];
    document.with_tabs(tabs.into_iter().flatten().collect(), filters.tabs, &|tab| match tab {
        ResultTab::Requests => distribution_sections(&shown, filters),
        ResultTab::Nodes => node_sections(&shown),
        ResultTab::Details => detail_sections(&shown, filters),
        _ => tabs::summary_sections(&shown, filters.tabs),
    })
}

/// The document without its tabs.
pub fn first_screen_document(run: &RunView, filters: RunFilters) -> Document {
    let shown = ShownRun::new(run, filters);
    let Answer { mut headline, caveats, of_selection, .. } =
        Answer::from_filtered_run(FilteredRun {
            selected: (!shown.selection.is_whole_run()).then_some(shown.selected),
            is_of_one_node: shown.selection.nodes.len() == 1,
            measure: shown.measure,
            percentile: shown.percentile,
            ..FilteredRun::whole(run)
        });
    if let Some(sentence) = of_selection.and_then(|index| headline.sentence_mut(index)) {
        name_filter(sentence, &shown.selection, &[run]);
    }
    Document {
        keys: vec![shown.style.clone()],
        headline,
        caveats,
        board: board::run_board(&shown),
        faults: FaultChoice { names: faults::list_choices(&shown), shown: shown.fault },
        ..Document::new(&run.file.name, facts_beside_name(run), &run.file.started_at)
    }
    .with_selection(&shown.selection, &[run], of_selection == Some(0))
}

/// For Markdown and the terminal: the main table without its folded rows, the thresholds, and the
/// checks that did not pass.
fn brief_blocks(shown: &ShownRun) -> Vec<Block> {
    const MAX_ROWS: usize = 10;
    const MAX_CHECKS: usize = 8;
    let run = shown.whole;
    let is_whole_run = shown.selection.is_whole_run();
    let search =
        run.file.capacity.as_ref().filter(|search| !search.steps.is_empty() && is_whole_run);
    let mut table = search.map_or_else(|| operations_table(shown), steps_table);
    table.rows.retain(|row| row.first().is_none_or(|cell| cell.row != RowKind::Child));
    table.max_brief_rows = Some(MAX_ROWS);
    let has_table = search.is_some() || !has_only_flows(shown.selected);
    let mut blocks = Vec::from_iter(has_table.then(|| table.into_block()));
    blocks.extend(requests::summary_table(shown).filter(|table| !table.is_empty()));
    blocks.extend(flow_blocks(shown.selected));
    if is_whole_run {
        blocks.splice(0..0, stages::stage_blocks(run));
        blocks.extend(part_blocks(run));
        blocks.extend(super::node_costs::line_of_run(run));
    }

    let all = &run.file.checks;
    let (mut listed, unlisted): (Vec<&Check>, Vec<&Check>) = all.iter().partition(|check| {
        check.kind == CheckKind::Threshold || check.status != CheckStatus::Passed
    });
    listed.sort_by_key(|check| std::cmp::Reverse(check.status));
    if !is_whole_run && !listed.is_empty() {
        blocks.push(hint_block("Checks of the whole run:"));
    }
    for check in listed.iter().take(MAX_CHECKS) {
        blocks.push(Block::Check(check.status, checks::describe_check(check)));
    }

    let has_more = listed.len() > MAX_CHECKS
        || unlisted.iter().any(|check| !check.kind.applies_to_every_run());
    // A search expects some of its steps to fail.
    if has_more && run.file.capacity.as_ref().is_none_or(|search| search.steps.is_empty()) {
        blocks.push(text_block(checks::summarize_checks(all)));
    }
    blocks
}

/// For Markdown and the terminal, which lack the page's bars of errors. `None` if `document` already
/// quotes that error.
fn describe_main_error(shown: &ShownRun, document: &Document) -> Option<String> {
    let group =
        ErrorGroup::most_frequent(counted_errors(shown)).filter(|group| !group.is_unexplained())?;
    let quote = quote_error(group);
    let is_quoted = document.text_lead().iter().any(|block| match block {
        Block::Text(_, line) | Block::Check(_, line) => {
            line.contains(quote.trim_end_matches(['.', '…']))
        }
        _ => false,
    });
    (!is_quoted).then(|| format!("The most frequent error: {quote}"))
}

/// The errors of the selection. They are counted for the whole run, so a time range has none.
fn counted_errors<'a>(shown: &ShownRun<'a>) -> Vec<&'a ErrorGroup> {
    if shown.selected.total.errors() == 0 || shown.selection.seconds.is_some() {
        return Vec::new();
    }
    error_groups_in_selection(&shown.whole.file, &shown.selection)
}

/// The board and the table of a capacity search. Its totals would mix all rates, so both show its
/// steps.
///
/// `None` without a finished step.
fn capacity_board(
    shown: &ShownRun,
    search: &CapacityResult,
    charts: &TimeCharts,
) -> Option<Vec<BoardColumn>> {
    let step = step_near_capacity(search)?;
    let rate = format_step_rate(search, step, step.delivered_per_s());
    let latency =
        MetricTile::new("Latency", &format!("p99 at {rate}/s"), format_latency(step.p99_us), "ms");
    let qualifier =
        if search.sustained_step().is_some() { "sustained" } else { "of the lowest step" };
    let tiles =
        vec![MetricTile::new("Throughput", qualifier, rate, "/s"), errors_tile(shown.whole)];
    let latency = BoardColumn::new(
        vec![latency],
        ChartSync::None,
        ChartWithNote::without_note(latency_by_rate_chart(search)),
    );
    Some(vec![
        BoardColumn { is_wide: true, ..latency },
        BoardColumn::new(tiles, ChartSync::Time, charts.throughput())
            .with_explorer(charts.explore_throughput()),
    ])
}

fn format_step_rate(search: &CapacityResult, step: &CapacityStep, per_s: f64) -> String {
    if search.has_passed(step) { format_sustained_rate(per_s) } else { format_failed_rate(per_s) }
}

/// A step without a response has 0.
fn format_latency(us: u64) -> String {
    if us == 0 { "–".into() } else { format_ms(us as f64) }
}

/// The step that the headline names and its neighbours. The others are folded.
fn steps_table(search: &CapacityResult) -> DocumentTable {
    let mut steps = Vec::from_iter(&search.steps);
    steps.sort_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s));
    let named = step_near_capacity(search)
        .and_then(|named| steps.iter().position(|step| *step == named))
        .unwrap_or_default();
    let row = |step: &CapacityStep, kind| {
        table_row![
            TableCell::heading(format_step_rate(search, step, step.rate_per_s), kind),
            format_step_rate(search, step, step.successes_per_s),
            format_latency(step.p50_us),
            format_latency(step.p99_us),
            format_percent(step.late),
            TableCell::passed_if(search.has_passed(step)),
        ]
    };
    let folded = |steps: &[&CapacityStep], side: &str| {
        if steps.len() < 2 {
            return Vec::from_iter(steps.iter().map(|step| row(step, RowKind::Plain)));
        }
        let result = match steps.iter().filter(|step| search.has_passed(step)).count() {
            0 => TableCell::passed_if(false),
            passed if passed == steps.len() => TableCell::passed_if(true),
            passed => format!("{passed} passed").into(),
        };
        let heading = TableCell::heading(
            format!("{} {side} rates", steps.len()),
            RowKind::Parent { is_open: false },
        );
        let children = steps.iter().map(|step| row(step, RowKind::Child));
        [table_row![heading, "", "", "", "", result]].into_iter().chain(children).collect()
    };
    let near = named.saturating_sub(1)..steps.len().min(named + 2);
    let mut rows = folded(&steps[..near.start], "lower");
    rows.extend(near.clone().map(|index| {
        row(steps[index], if index == named { RowKind::Highlighted } else { RowKind::Plain })
    }));
    rows.extend(folded(&steps[near.end..], "higher"));
    let headers = vec![
        text_column("Sent per second"),
        number_column("successful").with_unit("/s").with_hide_priority(2),
        number_column("p50").with_unit("ms").with_hide_priority(1),
        number_column("p99").with_unit("ms"),
        number_column("late or failed").with_hide_priority(3),
        number_column("result"),
    ];
    DocumentTable::new("Steps of the search", headers, rows)
}

/// Limits the list because GitHub rejects comments of more than 65,536 characters.
const MAX_LISTED_CHECKS: usize = 70;
/// A longer list is folded.
const MAX_EXPANDED_CHECKS: usize = 3;

/// A summary of the checks, with each check as a reason, worst first. `None` if there are only
/// default checks and all of them passed.
pub fn checks_summary_note(all: &[Check]) -> Option<Block> {
    if all
        .iter()
        .all(|check| check.kind.applies_to_every_run() && check.status == CheckStatus::Passed)
    {
        return None;
    }
    let mut sorted: Vec<&Check> = all.iter().collect();
    sorted
        .sort_by_key(|check| std::cmp::Reverse((check.is_failed_fault_injection(), check.status)));
    let item = |check: &&Check| Block::Check(check.status, checks::describe_check(check));
    let mut reasons: Vec<Block> = sorted.iter().take(MAX_LISTED_CHECKS).map(item).collect();
    if let Some(more @ 1..) = all.len().checked_sub(MAX_LISTED_CHECKS) {
        reasons.push(hint_block(format!("and {more} more")));
    }
    let worst = all.iter().map(|check| check.status).max()?;
    let line = checks::summarize_checks(all);
    let is_expanded = matches!(worst, CheckStatus::NotChecked | CheckStatus::Failed)
        && all.len() <= MAX_EXPANDED_CHECKS;
    Some(Block::Note(StatusNote {
        tone: worst.into(),
        line,
        reasons,
        is_expanded,
        ..StatusNote::default()
    }))
}

impl From<CheckStatus> for ColorTone {
    fn from(status: CheckStatus) -> ColorTone {
        match status {
            CheckStatus::Passed => ColorTone::Good,
            CheckStatus::Inconclusive => ColorTone::Plain,
            CheckStatus::NotChecked => ColorTone::Warn,
            CheckStatus::Failed => ColorTone::Bad,
        }
    }
}

const MAX_FINDINGS_PER_CHECK: usize = 3;

/// The failed checks with their first findings. `None` if no more than the requests have failed.
fn checks_table(run: &RunView) -> Option<Block> {
    let (failed, others): (Vec<&Check>, Vec<&Check>) =
        run.file.checks.iter().partition(|check| check.status == CheckStatus::Failed);
    if failed.iter().all(|check| check.kind.applies_to_every_run()) {
        return None;
    }

    let mut rows = Vec::new();
    for check in failed {
        let findings =
            if check.kind == CheckKind::WritesKept { lost_write_rows(run) } else { Vec::new() };
        let kind =
            if findings.is_empty() { RowKind::Plain } else { RowKind::Parent { is_open: true } };
        rows.push(check_row(check, kind));
        rows.extend(findings);
    }
    if !others.is_empty() {
        rows.push(other_checks_row(&others));
        rows.extend(others.iter().map(|check| check_row(check, RowKind::Child)));
    }
    let headers = vec![
        text_column("Check"),
        text_column("found").with_hide_priority(1),
        number_column("result"),
    ];
    Some(DocumentTable::new("Checks", headers, rows).into_block())
}

fn check_row(check: &Check, kind: RowKind) -> Vec<TableCell> {
    let result = match check.status {
        CheckStatus::Passed => TableCell::passed_if(true),
        CheckStatus::Failed => TableCell::passed_if(false),
        other => other.label().into(),
    };
    table_row![TableCell::heading(&check.name, kind), &check.detail, result]
}

/// The first acknowledged writes that were not found after the load. Findings of clients are from
/// during the load.
fn lost_write_rows(run: &RunView) -> Vec<Vec<TableCell>> {
    let findings = run.file.verification.iter().flat_map(|results| &results.findings);
    let lost =
        findings.filter(|finding| finding.client.is_none() && finding.acknowledged.is_some());
    let mut rows = Vec::new();
    for finding in lost.take(MAX_FINDINGS_PER_CHECK) {
        let key = TableCell::heading(&finding.key, RowKind::Child);
        rows.push(table_row![key, &finding.message, verification::violation_label(finding.kind)]);
    }
    rows
}

/// The folded row above the checks that did not fail.
fn other_checks_row(others: &[&Check]) -> Vec<TableCell> {
    let name = format_count_with_noun(others.len() as u64, "other check");
    let passed = others.iter().filter(|check| check.status == CheckStatus::Passed).count();
    let result = if passed == others.len() {
        TableCell::passed_if(true)
    } else {
        TableCell::with_tone(format!("{passed} passed"), ColorTone::Faint)
    };
    table_row![TableCell::heading(name, RowKind::Parent { is_open: false }), "", result]
}

/// Where the run comes from.
fn origin_sections(run: &RunView) -> Vec<Section> {
    let missing = unavailable_views(run).into_iter();
    let missing = Block::Facts(missing.map(|(view, reason)| (view.into(), reason)).collect());
    vec![
        new_section(Folded, "source", "About this file", import_source_blocks(run)),
        new_section(Folded, "missing", "What this file can't show", vec![missing]),
        new_section(Folded, "environment", "Environment", vec![environment_block(run)]),
        new_section(Folded, "plan", "Plan", plan_blocks(run)),
    ]
}

fn environment_block(run: &RunView) -> Block {
    let RunView { file, .. } = run;
    let mut facts = vec![("id".into(), file.id.clone())];
    facts.extend(
        import_source::has_start_time(&file.started_at)
            .then(|| ("started".into(), file.started_at.clone())),
    );
    if !file.estimated.is_empty() {
        let labels = Vec::from_iter(file.estimated.iter().map(|values| values.label()));
        facts.push(("estimated, not recorded".into(), labels.join("; ")));
    }
    facts.extend(file.value_seed.map(|seed| ("value seed".into(), seed.to_string())));
    let is_of_browser = file.source.is_none() && !run.is_simulated() && !run.is_native();
    facts.extend(is_of_browser.then(|| {
        let text = "A browser sends GETs with “Cache-Control: no-cache”, which may bypass a server's cache.";
        ("caching".to_string(), text.to_string())
    }));
    facts.extend(relevant_health_facts(run).into_iter().chain(file.environment.clone()));
    Block::Facts(facts)
}

fn import_source_blocks(run: &RunView) -> Vec<Block> {
    let Some(file) = &run.file.source else { return Vec::new() };
    let facts = import_source::source_badges(file)
        .into_iter()
        .map(|badge| (badge.text, badge.explanation.into()));
    vec![
        text_block(import_source::describe_latency_definition(file)),
        Block::Facts(facts.collect()),
    ]
}

fn plan_blocks(run: &RunView) -> Vec<Block> {
    if run.file.source.is_some() {
        return Vec::new();
    }
    vec![plan_json_block(&run.file.plan)]
}

const MAX_ERROR_BARS: usize = 5;

/// The most frequent errors by node and kind.
fn error_bars(groups: &[&ErrorGroup], names_nodes: bool) -> Block {
    let mut counts = BTreeMap::<String, u64>::new();
    for group in groups {
        let status = group
            .samples
            .first()
            .map(|sample| sample.status)
            .filter(|status| *status >= FIRST_ERROR_STATUS);
        let kind = status.map_or(group.kind_label().into(), |status| format!("HTTP {status}"));
        let name = match group.failing_node() {
            node if names_nodes && !node.is_empty() => {
                format!("{} {kind}", shorten_name(node))
            }
            _ => capitalize(&kind),
        };
        let count = counts.entry(name).or_default();
        *count = count.saturating_add(group.count);
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let row = |(name, count): (String, u64)| {
        let text = format_integer(count);
        let value = count as f64;
        BarRow {
            name,
            bars: vec![Bar {
                series: String::new(),
                value,
                text,
                color: ColorName::Bad,
                style: BarStyle::Solid,
            }],
        }
    };
    bars_block(BarChart {
        title: "Errors".into(),
        rows: counts.into_iter().take(MAX_ERROR_BARS).map(row).collect(),
    })
}

#[cfg(test)]
mod tests {
    use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
    use fwit_analysis::run::sample::{sample_run_view, sample_run_with_lost_node};
    use fwit_analysis::run::select::SelectionView;
    use fwit_analysis::run::summary::build_run_view;
    use fwit_quantities::sample::RequestOutcome;
    use fwit_run_file::warning::WarningKind;

    use super::*;
    use crate::document::summary::run_summary;

    #[test]
    fn a_lost_node_is_named_once_whatever_else_the_run_found() {
        let changes: [fn(&mut RunView); 5] = [
            |_| {},
            |run| run.total.outcomes[RequestOutcome::Network.index()] = 9 * run.total.successes(),
            |run| run.common_page = Some("requests ended at /login".into()),
            |run| run.inconclusive_reason = Some("all reads were empty".into()),
            |run| {
                let check = Check::new(CheckKind::Threshold, "p99 < 1ms");
                run.file.checks.push(check.with_result(CheckStatus::Failed, "90 ms"));
            },
        ];
        for change in changes {
            let mut run = build_run_view(&sample_run_with_lost_node(u32::MAX));
            change(&mut run);
            let page = first_screen_document(&run, RunFilters::default());
            for text in [format!("{page:?}"), format!("{:?}", run_summary(&run))] {
                assert_eq!(text.matches("n1 failed to respond").count(), 1, "{:?}", page.headline);
            }
        }
    }

    #[test]
    fn the_text_quotes_the_most_frequent_error_once() {
        let changes: [fn(&mut RunView); 3] = [
            |_| {},
            |run| {
                let check = Check::new(CheckKind::Threshold, "errors < 0.1%");
                run.file.checks.push(check.with_result(CheckStatus::Failed, "2%"));
            },
            |run| {
                let detail = "most often “connection refused”";
                let check = Check::new(CheckKind::Requests, "requests");
                run.file.checks = vec![check.with_result(CheckStatus::Failed, detail)];
            },
        ];
        let filters = RunFilters { tabs: super::super::BuiltTabs::All, ..RunFilters::default() };
        let quotes = |run: &RunView| {
            let text = format!("{:?}", run_document(run, filters).text_lead());
            text.matches("connection refused").count()
        };
        let mut run = build_run_view(&sample_run_with_lost_node(u32::MAX));
        assert_eq!(quotes(&run), 0, "no measured request failed");
        run.total.outcomes[RequestOutcome::Network.index()] = 1;
        for change in changes {
            change(&mut run);
            assert_eq!(quotes(&run), 1);
        }
    }

    #[test]
    fn the_facts_name_a_filter_that_the_headline_ignores() {
        let mut run = sample_run_view("a", 1.0);
        let selection = RunSelection { ops: vec!["get".into()], ..RunSelection::default() };
        let part = SelectionView { selection, run: run.clone() };
        let filters = RunFilters { selection: Some(&part), ..RunFilters::default() };
        let names_filter = |run: &RunView| {
            let Document { headline, facts, .. } = first_screen_document(run, filters);
            [headline.text.ends_with("(get)."), facts.contains(&"showing get".into())]
        };
        assert_eq!(names_filter(&run), [true, false]);
        let check = Check::new(CheckKind::Threshold, "p99 < 1ms");
        run.file.checks.push(check.with_result(CheckStatus::Failed, "90 ms"));
        assert_eq!(names_filter(&run), [false, true]);
    }

    #[test]
    fn withheld_requests_are_a_caveat() {
        let mut run = sample_run_view("a", 1.0);
        run.file
            .health
            .add_hint(WarningKind::RequestsWithheld, "3 deletes were withheld.".to_owned());
        assert!(
            Answer::from_run(&run).caveats.lines().concat().contains("3 deletes were withheld.")
        );
    }

    #[test]
    fn the_summary_has_the_thresholds_that_were_met() {
        let mut run = sample_run_view("a", 1.0);
        let check = Check::new(CheckKind::Threshold, "p99 < 1s");
        run.file.checks.push(check.with_result(CheckStatus::Passed, "20 ms"));
        let tabs = super::super::BuiltTabs::Only(ResultTab::Summary);
        let document = run_document(&run, RunFilters { tabs, ..RunFilters::default() });
        let last = document.sections[0].blocks.last().unwrap();
        assert!(
            matches!(last, Block::Check(CheckStatus::Passed, text) if text == "p99 < 1s: 20 ms")
        );
    }
}
