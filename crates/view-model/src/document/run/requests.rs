//! The sampled requests of a run: their dots, what sets a selection apart, and one opened request.

use fwit_analysis::run::explain::attributes::{AttributeTable, list_attributes};
use fwit_analysis::run::explain::groups::{
    group_index, split_by_attribute, split_into_groups, weight_of,
};
use fwit_analysis::run::explain::time_pattern::shares_in_stalls;
use fwit_analysis::run::view::{RunView, SlowRequest};
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;
use fwit_chart::plot::Plot;
use fwit_quantities::units::{Micros, capitalize};
use fwit_run_file::explanation::{Attribute, Explanation, RequestGroup};
use fwit_run_file::sampled_requests::SampledRequest;

use super::ShownRun;
use crate::charts::request_dots::{Numbered, RequestDots, position_of};
use crate::charts::{ChartWithNote, some_chart};
use crate::document::SectionLayout::{Aside, Folded, Main};
use crate::document::block::new_section;
use crate::document::chart_blocks::{annotated_charts_block, bars_block};
use crate::document::request_groups::groups_table;
use crate::document::slowest::slowest_request_blocks;
use crate::document::{
    Block, BoardColumn, BuiltTabs, ChartSync, Document, PageControl, RunFilters, Section,
    TextStyle, hint_block, text_block,
};
use crate::number_format::{format_bytes, format_elapsed, format_integer};
use crate::page::request_filters::RequestFilters;
use crate::page::view_state::ResultTab;
use crate::run::endpoints::EndpointLabels;
use crate::run::ranking::{leads_with_slow_requests, names_slow_requests};
use crate::run::time_origin::time_origin_s;
use crate::wording::explanation::{
    attribute_name, describe_failed, describe_slow, describe_slow_group, format_share, group_name,
    name_term, rough_mark,
};

const BOARD_HEIGHT: f64 = 270.0;
const TAB_HEIGHT: f64 = 340.0;
/// The panel lists so many attributes that set a selection apart.
const MAX_DIFFERENCES: usize = 4;

fn without_numbers<'a>(requests: &[Numbered<'a>]) -> Vec<&'a SampledRequest> {
    requests.iter().map(|(_, request)| *request).collect()
}

fn explanation_of(run: &RunView) -> Option<&Explanation> {
    run.file.explanations.slow.as_ref().map(|(_, explanation)| explanation)
}

/// Those of the selected operations, nodes and seconds.
fn selected_requests<'a>(ShownRun { whole, selection, .. }: &ShownRun<'a>) -> Vec<Numbered<'a>> {
    let ops = whole.ops.iter().filter(|(op, kind)| selection.includes_operation(op, *kind));
    let ops = Vec::from_iter(ops.map(|(op, _)| op));
    let is_selected = |(_, request): &Numbered| {
        ops.iter().any(|op| **op == *request.op)
            && selection.includes_node(&request.node)
            && selection.seconds.is_none_or(|(from, to)| {
                (u64::from(from)..u64::from(to)).contains(&(request.end_us() / 1_000_000))
            })
    };
    whole.file.sample.requests.iter().enumerate().filter(is_selected).collect()
}

/// The names of the attributes that the dots can be coloured by. The first is the default, and is
/// empty if that has no attribute.
pub fn color_choices(run: &RunView) -> Vec<String> {
    let attributes = list_attributes(&Vec::from_iter(&run.file.sample.requests));
    let default = default_attributes(run, &attributes)
        .iter()
        .map(attribute_name)
        .collect::<Vec<_>>()
        .join(", ");
    let others =
        Vec::from_iter(attributes.iter().map(attribute_name).filter(|name| *name != default));
    [vec![default], others].concat()
}

fn default_attributes(run: &RunView, varying: &[Attribute]) -> Vec<Attribute> {
    let of_failed = run.file.explanations.failed.iter().flat_map(|it| it.condition.first());
    match explanation_of(run).filter(|it| !it.condition.is_empty()) {
        Some(explanation) => {
            explanation.condition.iter().map(|term| term.attribute.clone()).collect()
        }
        None => Vec::from_iter(
            of_failed
                .map(|term| &term.attribute)
                .next()
                .or(varying
                    .first()
                    .filter(|it| matches!(it, Attribute::Operation | Attribute::Node)))
                .cloned(),
        ),
    }
}

/// The groups of the successful ones among these requests. `name` is one of [`color_choices`].
fn split(run: &RunView, requests: &[Numbered], name: Option<&String>) -> Vec<RequestGroup> {
    let successes =
        Vec::from_iter(requests.iter().map(|(_, it)| *it).filter(|it| it.outcome.is_success()));
    let attributes = list_attributes(&Vec::from_iter(&run.file.sample.requests));
    let chosen = attributes.iter().find(|attribute| Some(&attribute_name(attribute)) == name);
    match (chosen, explanation_of(run).filter(|it| !it.condition.is_empty())) {
        (Some(attribute), _) => split_by_attribute(&successes, attribute),
        (None, Some(explanation)) => split_into_groups(&successes, &explanation.condition),
        (None, None) => default_attributes(run, &attributes)
            .iter()
            .flat_map(|it| split_by_attribute(&successes, it))
            .collect(),
    }
}

/// Keeps those of the reader's group. A group that the selection lacks has none.
fn keep_group(run: &RunView, requests: &mut Vec<Numbered>, filters: &RequestFilters) {
    let Some((name, attribute)) = &filters.group else { return };
    let groups = split(run, requests, attribute.as_ref());
    let index = groups.iter().position(|group| group_name(&group.condition) == *name);
    let conditions = Vec::from_iter(groups.into_iter().map(|group| group.condition));
    requests.retain(|(_, request)| Some(group_index(request, &conditions)) == index);
}

fn dots_plot(
    shown: &ShownRun,
    requests: &[Numbered],
    groups: &[RequestGroup],
    opened: Option<usize>,
) -> Plot {
    let window = shown.whole.file.window;
    let marks = shown.timeline_marks();
    let range_s = [window.warmup_s, window.warmup_s + window.measured_s];
    // A request may have been sent before the selected second in which it ended.
    let first_s = requests.first().map_or(f64::INFINITY, |(_, request)| position_of(request)[0]);
    let range_s =
        shown.selection.seconds.map_or(range_s, |(from, to)| [first_s.min(from.into()), to.into()]);
    let dots = RequestDots {
        title: "Requests",
        requests,
        groups,
        time_axis: marks.time_axis(),
        range_s,
        opened,
    };
    dots.plot().with_annotations(marks.to_time_annotations())
}

fn describe_sample(requests: &[Numbered]) -> String {
    let all = weight_of(without_numbers(requests)).round() as u64;
    match requests.len() as u64 {
        count if count == all => "One dot for each request.".into(),
        count => format!(
            "The dots are a sample of {} from ≈{} requests. It favours slow and failed ones, whose dots are fainter.",
            format_integer(count),
            format_integer(all)
        ),
    }
}

/// If the headline is about slow requests, their dots take the place of the charts over time. While
/// the tab of the requests shows them, the board has only its tiles.
pub(super) fn show_dots_on_board(shown: &ShownRun, tabs: BuiltTabs, document: &mut Document) {
    let Some(explanation) =
        explanation_of(shown.whole).filter(|_| leads_with_slow_requests(shown.whole))
    else {
        return;
    };
    let mut requests = selected_requests(shown);
    requests.retain(|(_, request)| *request.op == *explanation.op);
    if requests.is_empty() || shown.measure != fwit_quantities::sample::Measure::Cluster {
        return;
    }
    let successes =
        Vec::from_iter(without_numbers(&requests).into_iter().filter(|it| it.outcome.is_success()));
    let plot =
        dots_plot(shown, &requests, &split_into_groups(&successes, &explanation.condition), None)
            .without_legend();
    let tiles = document.board.iter().flat_map(|column| column.tiles.clone()).collect();
    let chart = some_chart(plot).filter(|_| tabs != BuiltTabs::Only(ResultTab::Requests));
    let dots = BoardColumn::new(tiles, ChartSync::Time, ChartWithNote::without_note(Ok(chart)));
    let mut usual = std::mem::take(&mut document.board).into_iter();
    let explorer = usual.next().and_then(|column| column.explorer);
    document.board = vec![BoardColumn { explorer, ..dots.with_height(BOARD_HEIGHT) }];
    document.spare_columns.extend(usual);
}

/// The groups of the headline's slow requests.
pub(super) fn summary_table(shown: &ShownRun) -> Option<Block> {
    let explanation =
        explanation_of(shown.selected).filter(|_| names_slow_requests(shown.selected))?;
    let is_filter = !shown.whole.file.sample.is_empty()
        && explanation_of(shown.whole).is_some_and(|it| it.condition == explanation.condition);
    Some(groups_table(&explanation.groups, explanation.is_approximate, is_filter))
}

pub(super) fn request_sections(shown: &ShownRun, filters: RunFilters) -> Vec<Section> {
    let (run, chosen) = (shown.whole, &filters.requests.cloned().unwrap_or_default());
    let mut requests = selected_requests(shown);
    requests
        .retain(|(_, request)| chosen.node.as_deref().is_none_or(|node| *node == *request.node));
    keep_group(run, &mut requests, chosen);
    let groups = split(run, &requests, chosen.color_by.as_ref());
    let plot = dots_plot(shown, &requests, &groups, chosen.opened).selecting_area();
    let chart = match requests.is_empty() {
        true => hint_block("The sample has no request of this selection."),
        false => {
            let chart = ChartWithNote::new(Ok(some_chart(plot)), describe_sample(&requests));
            annotated_charts_block(TAB_HEIGHT, ChartSync::Requests, vec![chart])
        }
    };
    let is_approximate = requests.iter().any(|(_, request)| request.weight > 1.0);
    let is_in_area = |request: &SampledRequest| {
        let [x, y] = position_of(request);
        chosen.area.is_none_or(|[[left, bottom], [right, top]]| {
            (left..=right).contains(&x) && (bottom..=top).contains(&y)
        })
    };

    let mut panel = match chosen.area {
        Some(_) => difference_blocks(run, &without_numbers(&requests), &is_in_area, is_approximate),
        None => finding_blocks(shown.selected, matches!(filters.tabs, BuiltTabs::Only(_))),
    };
    let opened = chosen.opened.and_then(|index| run.file.sample.requests.get(index));
    panel.extend(opened.into_iter().flat_map(|request| request_blocks(run, request)));
    // The file lists the slowest requests of the whole run exactly.
    let is_filtered =
        !shown.selection.is_whole_run() || chosen.group.is_some() || chosen.area.is_some();
    let sampled = Vec::from_iter(
        requests
            .iter()
            .filter(|(_, it)| is_filtered && is_in_area(it))
            .map(|(_, it)| to_slow_request(it)),
    );
    let slowest = if is_filtered { &sampled } else { &run.file.slowest };
    let is_in_summary = names_slow_requests(shown.selected);
    vec![
        new_section(
            Main,
            "requests",
            "Requests",
            vec![Block::Control(PageControl::RequestFilters), chart],
        ),
        new_section(Aside, "selection", "What sets them apart", panel).in_text_if(!is_in_summary),
        new_section(Main, "groups", "Groups", vec![groups_table(&groups, is_approximate, true)])
            .in_text_if(!is_in_summary),
        new_section(
            Folded,
            "slowest",
            "Slowest requests",
            slowest_request_blocks(run, slowest, filters),
        ),
    ]
}

fn finding_blocks(run: &RunView, is_interactive: bool) -> Vec<Block> {
    let explanations = &run.file.explanations;
    let slow = explanations.slow.iter().map(|(group, it)| {
        format!("{} {}", describe_slow_group(run, group, &it.op), describe_slow(run, it))
    });
    let failed = explanations.failed.iter().map(|explanation| describe_failed(run, explanation));
    let labels = EndpointLabels::new(&[run]);
    let mut blocks =
        Vec::from_iter(slow.chain(failed).map(|text| text_block(labels.apply_to(&text))));
    blocks
        .extend(is_interactive.then(|| {
            hint_block("Drag a box to select requests. Click a dot to open its request.")
        }));
    blocks
}

fn difference_blocks(
    run: &RunView,
    requests: &[&SampledRequest],
    is_selected: &dyn Fn(&SampledRequest) -> bool,
    is_approximate: bool,
) -> Vec<Block> {
    let selected =
        weight_of(requests.iter().copied().filter(|request| is_selected(request))).round() as u64;
    let mark = rough_mark(is_approximate);
    let attributes = list_attributes(requests);
    let mut terms = AttributeTable::new(requests, attributes.clone(), is_selected).rank_terms();
    let equal = attributes
        .iter()
        .filter(|attribute| terms.iter().all(|(term, _)| term.attribute != **attribute));
    let equal = Vec::from_iter(equal.map(attribute_name));
    terms.truncate(MAX_DIFFERENCES);
    let bar = |series: &str, value: f64, color| Bar {
        series: series.into(),
        value,
        text: format!("{mark}{}", format_share(value)),
        color,
        style: BarStyle::Solid,
    };
    let of_terms = terms.iter().map(|(term, shares)| (capitalize(&name_term(term)), *shares));
    let of_stalls = explanation_of(run).and_then(|it| shares_in_stalls(it, requests, is_selected));
    let differences =
        of_terms.chain(of_stalls.map(|shares| ("Sent during a stall".into(), shares)));
    let rows = Vec::from_iter(differences.map(|(name, shares)| BarRow {
        name,
        bars: vec![
            bar("selected", shares.of_marked, ColorName::Accent),
            bar("others", shares.of_others, ColorName::Muted),
        ],
    }));
    let mut blocks = vec![hint_block(format!(
        "{mark}{} selected, against the other requests.",
        format_integer(selected)
    ))];
    blocks.extend(
        (!rows.is_empty())
            .then(|| bars_block(BarChart { title: "Share of the requests".into(), rows })),
    );
    blocks.extend(
        (!equal.is_empty())
            .then(|| hint_block(format!("No clear difference in {}.", equal.join(", ")))),
    );
    blocks
}

fn request_blocks(run: &RunView, request: &SampledRequest) -> Vec<Block> {
    let role = request
        .is_at_leader
        .map_or("", |is_leader| if is_leader { " (leader)" } else { " (follower)" });
    let node = match &*request.responding_node {
        other if other.is_empty() || *other == *request.node => format!("{}{role}", request.node),
        other => format!("{}, then {other}{role}", request.node),
    };
    let status =
        if request.status > 0 { format!("HTTP {}, ", request.status) } else { String::new() };
    let time = |us: u64| if us > 0 { Micros(us).to_string() } else { String::new() };
    let facts = [
        ("sent at", format_elapsed(position_of(request)[0] - f64::from(time_origin_s(&[run])))),
        ("client", request.client.to_string()),
        ("node", node),
        ("outcome", status + request.outcome.label()),
        (
            "connection",
            request
                .opened_connection
                .map_or("", |is_new| if is_new { "new" } else { "reused" })
                .into(),
        ),
        ("wait for a connection", time(request.parts_us[0])),
        ("redirects", time(request.parts_us[1])),
        ("first byte after", time(request.first_byte_us.unwrap_or_default())),
        (
            "request size",
            if request.sent_bytes > 0 { format_bytes(request.sent_bytes) } else { String::new() },
        ),
        ("response size", request.received_bytes.map(format_bytes).unwrap_or_default()),
        ("key", request.key.to_string()),
        ("data row", request.data_lines.to_string()),
        ("request ID", request.id.to_string()),
    ];
    let timings = request
        .server_us
        .iter()
        .map(|(name, us)| (format!("server time {name}").trim().into(), time(*us)));
    let labels = request.labels.iter().map(|(name, value)| {
        (attribute_name(&Attribute::Label(name.to_string())), value.to_string())
    });
    let facts = facts
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value))
        .chain(timings)
        .chain(labels);
    let heading =
        format!("{} · {}", EndpointLabels::new(&[run]).of(&request.op), Micros(request.took_us));
    vec![
        Block::Text(TextStyle::Heading, heading),
        Block::Facts(facts.filter(|(_, value)| !value.is_empty()).collect()),
    ]
}

fn to_slow_request(request: &SampledRequest) -> SlowRequest {
    SlowRequest {
        op: request.op.to_string(),
        at_us: request.at_us,
        took_us: request.took_us,
        client: Some(request.client),
        node: request.node.to_string(),
        responding_node: if request.responding_node == request.node {
            String::new()
        } else {
            request.responding_node.to_string()
        },
        key: request.key.to_string(),
        outcome: request.outcome,
        id: request.id.to_string(),
        parts_us: request.parts_us,
    }
}
