//! The document of a run: of fwit, of another tool, or of a capacity search.

use fwit_model::plan::validate;
use fwit_quantities::units::three_digits;
use fwit_report::run::select::Selected;
use fwit_report::run::view::{Measure, NodeFile, RunView};

use super::table::row;
use super::{
    Block, Control, Document, Link, Style, Table, Tone, events, groups, hint, lead, notes, number,
    picture, pictures, plan_text, requests, section, text, words,
};
use crate::answer::answer;
use crate::charts::{self, By, Marks};
use crate::table::node_words;
use crate::view_state::Tab;
use crate::{
    capacity, checks, contradiction, method, multiples, parts, sentence, simulated, source, vitals,
};

/// From this number on, a node's connections count as unlimited.
const NO_LIMIT: u32 = 1_000_000;

/// What the reader has selected in the page.
#[derive(Clone, Copy, Debug, Default)]
pub struct Filters<'a> {
    /// `None` outside the page: the document then has tables of all latencies.
    pub measure: Option<Measure>,
    pub part: Option<&'a Selected>,
    pub clients: &'a [u32],
    /// The address of a trace viewer, with `{trace_id}`.
    pub trace_viewer: &'a str,
}

pub fn document(run: &RunView, filters: Filters) -> Document {
    let measure = filters.measure.unwrap_or(Measure::Cluster);
    let part = filters.part.map_or(run, |part| &part.run);
    let has_multiples = [By::Operation, By::Node].into_iter().any(|by| multiples::has(run, by));
    let multiples = has_multiples.then_some(Block::Control(Control::Multiples));
    let facts = simulated::facts(run).into_iter().chain(run.environment.clone());
    let facts = Block::Facts([("id".into(), run.id.clone())].into_iter().chain(facts).collect());
    let missing = source::missing(run).into_iter().map(|(view, why)| (view.into(), why));
    let missing = Block::Facts(missing.collect());
    let sections = vec![
        section(Tab::Operations, "correctness", "Correctness", events::correctness(run))
            .brief(true),
        section(
            Tab::Operations,
            "operations",
            "By operation",
            requests::by_operation(run, filters),
        )
        .brief(true),
        section(Tab::Operations, "slowest", "Slowest requests", requests::slowest(run, filters))
            .brief(true)
            .whole_run(),
        section(Tab::Operations, "parts", "Where the time goes", time_parts(part)),
        section(Tab::Operations, "bytes", "Bytes sent and received", requests::traffic(run))
            .whole_run(),
        section(Tab::Nodes, "nodes-asked", "By node", requests::by_node(run, measure)).whole_run(),
        section(Tab::Nodes, "nodes", "Addresses and connections", vec![connections(run)]),
        section(Tab::Nodes, "vitals", "Reported by the nodes", vec![node_vitals(run)]),
        section(Tab::Clients, "camps", "Latency groups", groups::of_run(run))
            .method(method::GROUPS)
            .whole_run(),
        section(Tab::Clients, "entities", "Clients", clients(run, filters)).whole_run(),
        section(Tab::Errors, "errors", "Errors", requests::errors(run, filters))
            .brief(!run.errors.is_empty()),
        section(Tab::Events, "events", "Leader and events", events::episodes(run))
            .brief(!run.episodes.is_empty()),
        section(Tab::Events, "subscribers", "Subscribers", events::subscribers(run)),
        section(Tab::Events, "browsers", "Browsers", events::browsers(run)),
        section(Tab::Charts, "distribution", "Distribution", distribution(run, measure)),
        section(Tab::Charts, "time", "By second", vec![by_second(run, measure)]),
        section(Tab::Charts, "multiples", "Side by side", multiples.into_iter().collect()),
        section(Tab::Details, "source", "About this file", about_file(run)).brief(true),
        section(Tab::Details, "missing", "What this file can't show", vec![missing]),
        section(Tab::Details, "environment", "Environment", vec![facts]),
        section(Tab::Details, "plan", "Plan", plan(run)).brief(true),
    ];
    without_sections(run, filters.part, measure).with(sections)
}

/// Only what comes before the tabs.
pub fn without_sections(run: &RunView, part: Option<&Selected>, measure: Measure) -> Document {
    let lead = first_screen(run, part, measure);
    Document::new(&run.name, sentence::run_facts(run), &run.started_at, lead)
}

/// The first sentence of the document.
pub fn headline(run: &RunView) -> String {
    checks::headline(&run.checks).unwrap_or_else(|| answer(run).headline)
}

fn first_screen(run: &RunView, part: Option<&Selected>, measure: Measure) -> Vec<Block> {
    let answer = answer(run);
    let checked = run.verification.as_ref();
    let problem = checks::headline(&run.checks);
    let is_right = problem.is_none();
    let (first, second) = match problem {
        Some(wrong) => {
            let first =
                checked.and_then(|checked| checked.linearizable.as_ref()?.contradictions.first());
            (wrong, Some(first.map_or(answer.headline, contradiction::sentence)))
        }
        None => (answer.headline, answer.cause),
    };
    let mut blocks = vec![Block::Text(Style::Answer, first)];
    blocks.extend(second.map(|text| Block::Text(Style::Lead, text)));
    blocks.extend((answer.near_reads && is_right).then_some(Block::Control(Control::NearReads)));
    blocks.extend(lead::verdicts(run));
    let of_file = run.source.iter().flat_map(|source| &source.warnings);
    blocks.extend(notes(Tone::Warn, &of_file.chain(&run.warnings).cloned().collect::<Vec<_>>()));
    blocks.push(Block::Control(Control::Readings));
    blocks.extend(lead::nodes(run, false));
    let at_capacity = run.capacity.as_ref().filter(|_| part.is_none()).and_then(lead::tiles_at);
    blocks.push(at_capacity.unwrap_or_else(|| lead::tiles(part.map_or(run, |part| &part.run))));
    blocks.push(main_chart(run, measure));
    blocks.extend((!run.seconds.is_empty()).then_some(Block::Control(Control::Selection)));
    blocks
}

/// Files of other tools, and links, may lack histograms per second, or seconds.
fn main_chart(run: &RunView, measure: Measure) -> Block {
    let over_time = if let Some(found) = &run.capacity {
        return picture(300.0, capacity::chart(found));
    } else if run.seconds.is_empty() {
        return picture(280.0, charts::percentiles(run, measure, By::Operation));
    } else if !run.heat.counts.is_empty() {
        charts::heat(run)
    } else if run.seconds.iter().any(|second| second.cluster_us.is_some()) {
        charts::latency(charts::whole(run), Marks::of(run), measure)
    } else {
        charts::throughput(charts::whole(run), Marks::of(run))
    };
    pictures(280.0, Link::Time, vec![over_time])
}

pub(super) fn time_parts(run: &RunView) -> Vec<Block> {
    match &run.total.parts {
        _ if run.source.is_some() || run.total.answers() == 0 => Vec::new(),
        None => vec![hint("The file does not have the parts of these response times.")],
        Some(total) => vec![
            text(parts::largest(total, run.has_browser()).unwrap_or_default()),
            Block::Parts(parts::bars(&run.total, &run.by_op, run.has_browser())),
        ],
    }
}

fn connections(run: &RunView) -> Block {
    let heads = ["node", "address", "role", "HTTP version", "timing header"].map(words);
    let more = [number("in flight"), number("connections"), words("extra addresses")];
    let node = |node: &NodeFile| {
        let (role, timing) = node_words(node);
        let found = if node.discovered { " (found by redirect)" } else { "" };
        row![
            format!("{}{found}", node.name),
            &node.url,
            role,
            &node.http_version,
            timing,
            three_digits(node.in_flight),
            if node.slots < NO_LIMIT { node.slots.to_string() } else { "no limit".into() },
            node.addresses.get(1..).unwrap_or_default().join(" "),
        ]
    };
    let rows = run.nodes.iter().map(node).collect();
    Table::new("Addresses of the nodes", [&heads[..], &more].concat(), rows).block()
}

fn node_vitals(run: &RunView) -> Block {
    let known = run.vitals.iter().flat_map(vitals::known);
    let charts = known.map(|vital| vitals::chart(run.vitals.as_ref(), Marks::of(run), vital));
    pictures(200.0, Link::Time, charts.collect())
}

fn clients(run: &RunView, filters: Filters) -> Vec<Block> {
    if run.clients.is_empty() {
        return Vec::new();
    }
    let colour = if run.latency_groups.found() { "latency group" } else { "node" };
    vec![
        hint(format!(
            "A dot is one client’s mean for an operation. Its colour shows its {colour}."
        )),
        pictures(480.0, Link::Clients, vec![charts::strip(run, filters.clients)]),
        Block::Control(Control::Clients),
    ]
}

fn distribution(run: &RunView, measure: Measure) -> Vec<Block> {
    let mut curves = vec![charts::percentiles(run, measure, By::Operation)];
    curves.extend((run.nodes.len() > 1).then(|| charts::percentiles(run, measure, By::Node)));
    let histogram = |op: Option<&str>| {
        (op.unwrap_or("all operations").into(), vec![picture(260.0, charts::spread(run, op))])
    };
    let histograms = run.histograms.iter().map(|h| histogram(h.op.as_deref())).collect();
    vec![pictures(320.0, Link::None, curves), Block::Choice("Operation", histograms)]
}

fn by_second(run: &RunView, measure: Measure) -> Block {
    let (seconds, marks) = (charts::whole(run), Marks::of(run));
    let mut list = vec![
        charts::throughput(seconds, marks),
        charts::latency(seconds, marks, measure),
        charts::by_operation(run, measure),
    ];
    let has_concurrency = seconds.iter().any(|second| second.in_flight > 0.0);
    list.extend(has_concurrency.then(|| charts::concurrency(seconds, marks)));
    list.push(charts::littles_law_ratio(seconds, marks));
    list.extend(run.capacity.is_some().then(|| charts::heat(run)));
    pictures(260.0, Link::Time, list)
}

fn about_file(run: &RunView) -> Vec<Block> {
    let Some(file) = &run.source else { return Vec::new() };
    let facts = source::badges(file).into_iter().map(|(what, meaning, _)| (what, meaning.into()));
    vec![text(source::about(file)), Block::Facts(facts.collect())]
}

fn plan(run: &RunView) -> Vec<Block> {
    if run.source.is_some() {
        return Vec::new();
    }
    let sentence = validate(&run.plan).map(|plan| sentence::plan(&plan));
    vec![text(sentence.unwrap_or_default()), plan_text(&run.plan)]
}
