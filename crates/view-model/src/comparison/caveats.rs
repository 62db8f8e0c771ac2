//! Finds the caveats of compared runs.

use std::collections::BTreeSet;

use fwit_analysis::grouping::{Dimension, Grouping};
use fwit_analysis::judgement::ResponseClass;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::single_run::median_client_delay;
use fwit_analysis::judgement::{Basis, JudgedMetric, Reason, Statistic};
use fwit_analysis::run::compare::have_different_clocks;
use fwit_analysis::run::view::{HealthVerdict, OperationKind, RunEndReason, RunView};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::capitalize;
use fwit_run_file::import_source::{
    ASSUMED_DURATION, LATENCY_STEP_US, UNCOUNTED_FAILURES, UNREAD_DATA,
};
use fwit_run_file::traffic_notes::describe_redirects;
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use super::change::{format_number, format_value};
use super::differences::join_values;
use super::input::HeadlineInput;
use crate::number_format::{format_count_with_noun, format_percent};
use crate::page::share_link_messages::omitted_data_message;
use crate::run::browser_limit::describe_browser_limit;
use crate::run::messages::late_responses_note;
use crate::run::stickiness::stickiness_note;
use crate::run::verdict::describe_added_delay;

/// Fewer failed requests than this share are only in the tables.
pub(super) const NOTABLE_ERROR_SHARE: f64 = 0.01;

pub fn list_caveats(input: HeadlineInput) -> Caveats {
    let mut caveats = Caveats::default();
    add_problems_of_runs(&mut caveats, input);
    add_differences_of_setup(&mut caveats, input);
    add_differences_of_work(&mut caveats, input);
    add_limits_of_table(&mut caveats, input);
    caveats.add(Cause::ClientDelay, describe_client_delay(input));
    caveats
}

/// The largest delay of a typical request, if it has masked or bounded a figure.
fn describe_client_delay(
    HeadlineInput { table, runs, measure, .. }: HeadlineInput,
) -> Option<String> {
    let has_mattered = |judged: &JudgedMetric| {
        let is_masked = matches!(judged.verdict.masked_by(), Some(Reason::GeneratorDelay(_)));
        judged.is_broad()
            && !judged.estimate.metric.is_tail()
            && (is_masked || judged.verdict.bound().is_some() && !judged.estimate.error.has_wait())
    };
    if !table.cells.iter().flatten().flat_map(|cell| &cell.judgement.metrics).any(has_mattered) {
        return None;
    }
    let delays = runs.iter().map(|run| median_client_delay(run, measure));
    let (generator, delay_us) = delays.max_by(|a, b| a.1.total_cmp(&b.1))?;
    let advice = match generator {
        LoadGenerator::Browser => " “fwit serve --native” measures more precisely.",
        _ => "",
    };
    Some(format!(
        "{} to a typical request.{advice}",
        capitalize(&describe_added_delay(generator, delay_us))
    ))
}

impl HeadlineInput<'_> {
    /// The names of the whole runs that match, in quotes; `None` if there are none.
    fn names_where(&self, matches: impl Fn(&RunView) -> bool) -> Option<String> {
        let matching = self.whole_runs.iter().zip(self.names).filter(|(run, _)| matches(run));
        let names = Vec::from_iter(matching.map(|(_, name)| format!("“{name}”")));
        match names.len() {
            0 => None,
            count @ 3.. if count == self.names.len() => Some(format!("all {count} runs")),
            count @ 5.. => Some(format!("{count} of {} runs", self.names.len())),
            _ => Some(names.join(", ")),
        }
    }

    /// Whether runs that are compared with each other have different values.
    fn differ_in<T: PartialEq>(&self, value_of: impl Fn(&RunView) -> Option<T>) -> bool {
        self.table.grouping.rows.iter().any(|row| {
            let values =
                row.runs.iter().flatten().filter_map(|run| value_of(self.whole_runs[*run]));
            !values.is_sorted_by(|a, b| a == b)
        })
    }
}

fn add_problems_of_runs(caveats: &mut Caveats, input: HeadlineInput) {
    let mut add = |cause, start: &str, matches: &dyn Fn(&RunView) -> bool| {
        caveats.add(cause, input.names_where(matches).map(|names| format!("{start} {names}.")));
    };
    add(Cause::EndedEarly, "The load ended early in", &|run| {
        run.file.ended != RunEndReason::Completed && run.file.capacity.is_none()
    });
    add(Cause::UselessResponses, "Nearly all responses to an operation were useless in", &|run| {
        run.inconclusive_reason.is_some()
    });
    add(Cause::Timing, "The load generator was delayed in", &|run| {
        let verdict = run.file.health.verdict;
        !run.is_simulated()
            && matches!(verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
    });
    add(
        Cause::FailuresInLatency,
        "Latencies include failed requests in",
        &RunView::latencies_include_failures,
    );
    let has = |key| input.names_where(|run| run.file.environment.contains_key(key));
    let mut imprecise = Vec::new();
    imprecise.extend(
        has(ASSUMED_DURATION)
            .map(|names| format!("the count and the duration are assumed in {names}")),
    );
    imprecise.extend(
        has(LATENCY_STEP_US).map(|names| format!("latencies are coarsely rounded in {names}")),
    );
    let uncounted = |run: &RunView| run.file.environment.get(UNCOUNTED_FAILURES).cloned();
    for kind in BTreeSet::from_iter(input.whole_runs.iter().filter_map(|run| uncounted(run))) {
        let names = input.names_where(|run| uncounted(run).as_ref() == Some(&kind));
        imprecise.extend(names.map(|names| format!("{kind} are not counted as errors in {names}")));
    }
    if !imprecise.is_empty() {
        caveats.add(Cause::IncompleteFiles, capitalize(&imprecise.join("; ")) + ".");
    }
    caveats.add(Cause::Browser, describe_browser_limit(input.whole_runs));
    for (name, run) in input.names.iter().zip(input.whole_runs) {
        let file = &run.file;
        let unsent = file.describe_unsent_load();
        caveats.add(
            Cause::UnsentLoad,
            unsent.map(|unsent| format!("In “{name}”, {unsent}: {}.", file.traffic.unsent_cause)),
        );
        let without_effect = stickiness_note(run).map(|note| format!("In “{name}”: {note}"));
        caveats.add(Cause::Stickiness, without_effect);
        caveats.add(
            Cause::LateResponses,
            late_responses_note(run).map(|note| format!("In “{name}”: {note}")),
        );
        let unread = file.environment.get(UNREAD_DATA);
        caveats.add(Cause::UnreadData, unread.map(|loss| format!("In “{name}”: {loss}")));
        caveats.add(Cause::Redirects, describe_redirects(name, &[file]));
        if !file.left_out.is_empty() {
            caveats.add(
                Cause::Link,
                format!("“{name}” is from a link. {}", omitted_data_message(&file.left_out)),
            );
        }
    }
    // Older files don't count their unsent requests.
    let behind = input.names_where(has_fallen_behind);
    caveats.add(
        Cause::UnsentLoad,
        behind.map(|names| format!("The load fell behind its rate in {names}.")),
    );
}

fn has_fallen_behind(RunView { file, total, .. }: &RunView) -> bool {
    let sent = total.rate_per_s / (1.0 - total.error_share());
    let is_missed = |rate: f64| sent < 0.8 * rate && rate * file.window.measured_s > 200.0;
    file.capacity.is_none()
        && file.plan.load.stages.is_empty()
        && file.plan.load.rate_per_s.is_some_and(is_missed)
}

fn add_differences_of_setup(caveats: &mut Caveats, input: HeadlineInput) {
    let mut add_if =
        |applies: bool, cause, line: &str| caveats.add(cause, applies.then(|| line.into()));
    let runs = input.whole_runs;
    let source = |run: &RunView| run.file.source.clone();
    add_if(
        input.differ_in(|run| Some(run.is_simulated())),
        Cause::SimulatedAndReal,
        "A difference shows how far the simulation is from the cluster.",
    );
    add_if(
        runs.iter().all(|run| run.is_simulated()),
        Cause::Simulated,
        "The runs say nothing of a real cluster.",
    );
    add_if(
        input.differ_in(|run| source(run).map(|source| source.corrected)),
        Cause::OtherTools,
        "The runs come from different tools, of which only some correct for coordinated omission.",
    );
    add_if(
        input.differ_in(|run| Some(source(run).map(|source| (source.tool, source.form)))),
        Cause::OtherTools,
        "The runs come from different tools or formats, which count and time requests differently.",
    );
    add_if(
        input.differ_in(|run| {
            (source(run).is_none() && !run.is_simulated()).then(|| run.is_native())
        }),
        Cause::OtherTools,
        "Only some runs were sent by a browser. It adds time to each request, and sends GETs with “Cache-Control: no-cache”, which may bypass a server's cache.",
    );
    add_if(
        input.differ_in(|run| run.file.environment.get("test").cloned()),
        Cause::OtherTests,
        "The runs are different tests, which do different work.",
    );
    add_if(
        have_different_clocks(input.runs),
        Cause::Clocks,
        "The runs were not timed by the same clock, so response times are compared.",
    );
    let has_lost_connections = runs.iter().any(|run| {
        run.total.outcome_count(RequestOutcome::Network)
            + run.total.outcome_count(RequestOutcome::Timeout)
            > 0
    });
    add_if(
        has_lost_connections
            && input.differ_in(|run| {
                run.file.source.is_none().then_some(run.file.plan.load.failover.is_some())
            }),
        Cause::EarlierVersion,
        "In earlier versions, clients stayed on a node that they could not reach.",
    );
    add_if(
        input.runs.iter().any(|run| run.total.last_hop_outcomes.is_some()),
        Cause::FirstNode,
        "A redirected request counts at the node that it was sent to first.",
    );
    let lengths = || runs.iter().map(|run| run.file.window.measured_s);
    let shortest = lengths().fold(f64::MAX, f64::min);
    let longest = lengths().fold(0.0, f64::max);
    let is_by_count =
        runs.iter().all(|run| run.file.plan.load.requests > 0 || run.file.capacity.is_some());
    add_if(
        longest > 1.5 * shortest && !is_by_count,
        Cause::Durations,
        &format!("The runs last from {shortest:.1} to {longest:.1} s."),
    );
    let other_load = side_effects(input.table.grouping)
        .find(|(name, _)| ["clients", "rate", "path"].contains(name));
    caveats.add(
        Cause::OtherLoad,
        other_load.map(|(name, values)| format!("The groups also differ in {name}: {values}.")),
    );
}

/// The names and values of what else differs between the compared groups.
pub(crate) fn side_effects(grouping: &Grouping) -> impl Iterator<Item = (&str, String)> {
    const MAX_VALUES_CHARS: usize = 70;
    let others = grouping.dimensions.iter().flat_map(Dimension::members);
    others.filter(|dimension| dimension.name != grouping.by).filter_map(|dimension| {
        let mut by_row = grouping.rows.iter().map(|row| {
            Vec::from_iter(
                row.runs.iter().filter_map(|group| Some(dimension.values[*group.first()?].clone())),
            )
        });
        let text =
            join_values(&by_row.find(|values| values.iter().any(|value| *value != values[0]))?);
        Some((
            dimension.name.as_str(),
            if text.len() <= MAX_VALUES_CHARS { text } else { "differs".into() },
        ))
    })
}

fn add_differences_of_work(caveats: &mut Caveats, input: HeadlineInput) {
    let cells = || input.table.cells.iter().flatten();
    if cells().any(|cell| cell.judgement.work.mix_differs) {
        caveats.add(Cause::Mix, "Only single operations are comparable.".to_string());
    }
    let miss = cells()
        .flat_map(|cell| &cell.judgement.responses)
        .find(|judged| judged.estimate.metric.statistic != Statistic::Share(ResponseClass::Errors));
    if let Some(miss) = miss {
        if leave_keys_to_each_other(input.whole_runs) {
            let line = "Each run finds the keys of the earlier ones, which changes “not found” and conflicts. Use --cleanup.";
            caveats.add(Cause::LeftoverKeys, line.to_string());
        } else {
            caveats.add(
                Cause::OtherResponses,
                format!("Such responses are usually cheaper: {}.", miss.describe("")),
            );
        }
    }
    let errors = cells().filter_map(|cell| cell.error_share).fold(0.0, f64::max);
    if errors > NOTABLE_ERROR_SHARE && caveats.line(Cause::FailuresInLatency).is_none() {
        caveats.add(
            Cause::Errors,
            format!("Up to {} of the requests failed.", format_percent(errors)),
        );
    }
}

/// Whether a run has written to the nodes of a later one, and has not deleted its keys.
fn leave_keys_to_each_other(runs: &[&RunView]) -> bool {
    let urls = |run: &RunView| {
        Vec::from_iter(run.file.plan.cluster.nodes.iter().map(|node| node.url.clone()))
    };
    runs.iter().any(|earlier| {
        let is_later = |run: &&RunView| {
            run.file.started_at > earlier.file.started_at && urls(run) == urls(earlier)
        };
        earlier.file.source.is_none()
            && !earlier.is_simulated()
            && !earlier.file.plan.cleanup
            && earlier.ops.iter().any(|(_, kind)| *kind == OperationKind::Write)
            && runs.iter().any(is_later)
    })
}

fn add_runs_left_out(caveats: &mut Caveats, Grouping { copies, left_out, note, .. }: &Grouping) {
    caveats.add(Cause::RunsLeftOut, left_out.clone());
    caveats.add(Cause::MissingValues, note.clone());
    let duplicates = format_count_with_noun(*copies as u64, "duplicate run");
    caveats.add(Cause::Duplicates, (*copies > 0).then(|| format!("{duplicates} left out.")));
}

/// Only what the figures of single runs lack, because nothing is compared.
pub fn caveats_of_list(grouping: &Grouping, runs: &[&RunView]) -> Caveats {
    let mut caveats = Caveats::default();
    add_runs_left_out(&mut caveats, grouping);
    for (run, name) in grouping.rows.iter().flat_map(|row| &row.runs).flatten().zip(&grouping.names)
    {
        let unread = runs[*run].file.environment.get(UNREAD_DATA);
        caveats.add(Cause::UnreadData, unread.map(|loss| format!("In “{name}”: {loss}")));
    }
    let count = runs.iter().filter(|run| run.latencies_include_failures()).count();
    let affected = format_count_with_noun(count as u64, "run");
    caveats.add(
        Cause::FailuresInLatency,
        (count > 0).then(|| format!("Latencies include failed requests in {affected}.")),
    );
    caveats
}

fn add_limits_of_table(caveats: &mut Caveats, HeadlineInput { table, .. }: HeadlineInput) {
    let Grouping { names, rows, .. } = table.grouping;
    add_runs_left_out(caveats, table.grouping);
    let mut empty = Vec::new();
    for (row, cells) in rows.iter().zip(&table.cells) {
        for ((name, runs), cell) in names.iter().zip(&row.runs).zip(cells) {
            let place = if row.label.is_empty() {
                name.clone()
            } else if names.len() == 1 {
                row.label.clone()
            } else {
                format!("{name} at {}", row.label)
            };
            if let Some([low, high]) =
                cell.metrics[0].range().filter(|[low, high]| cell.is_disturbed || *high > 2.0 * low)
            {
                let metric = &table.metrics[0];
                let range =
                    format!("{} to {}", format_number(metric, low), format_value(metric, high));
                caveats.add(
                    Cause::Outliers,
                    format!("The repeats of {place} disagree, with {} from {range}.", metric.name),
                );
            }
            empty.extend(runs.is_empty().then_some(place));
        }
    }
    caveats.add(
        Cause::MissingValues,
        match &empty[..] {
            [] => None,
            [place] => Some(format!("There is no run of {place}.")),
            _ => Some(format!("{} cells have no run.", empty.len())),
        },
    );
    let cells = || table.cells.iter().flatten();
    let main = table
        .metrics
        .iter()
        .find(|metric| metric.statistic == table.displayed)
        .unwrap_or(&table.metrics[0]);
    if cells()
        .filter_map(|cell| cell.judged(main))
        .any(|judged| judged.estimate.basis == Basis::TooFewSamples)
    {
        caveats.add(
            Cause::MissingValues,
            format!("There are too few requests for a verdict on {}.", main.name),
        );
    }
    let mut sizes = rows.iter().flat_map(|row| &row.runs).map(Vec::len);
    if names.len() > 1 && sizes.any(|size| (1..MIN_REPEATS_FOR_INTERVAL).contains(&size)) {
        // Rows that are named by bare numbers may be repeats.
        let numbered = table.grouping.across.as_ref().filter(|across| {
            rows.iter().all(|row| row.label.parse::<u32>().is_ok())
                && table.grouping.repeats_options().any(|name| name == *across)
        });
        caveats.add(Cause::Unrepeated, match numbered {
            Some(name) => format!("If the rows are repeats, choose that under Repeats (--repeats {name})."),
            None => format!("A difference may be drift between the runs. Repeat each {MIN_REPEATS_FOR_INTERVAL} times to confirm it."),
        });
    }
}
