//! Lists everything besides speed in which compared runs differ: settings, leaders, faults, outages
//! and checks.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::run::time_buckets::CommonTimeAxis;
use fwit_analysis::run::view::{Outage, RunView, TimelineEventKind};

use crate::number_format::format_integer;
use crate::run::checks;
use crate::run::event_descriptions::format_elapsed;
use crate::tone::ColorTone;
use fwit_analysis::grouping::settings::{differing_settings, load_generator_name};

/// Further settings are only counted.
const MAX_LISTED_SETTINGS: usize = 3;
/// With more runs, the values of a setting are left to the table of runs.
const MAX_RUNS_WITH_VALUES: usize = 2;
const MAX_LISTED_LEADERS: usize = 3;
const MAX_ERROR_MESSAGE_CHARS: usize = 32;
/// Fewer failed requests than this share are only in the tables.
const NOTABLE_ERROR_SHARE: f64 = 0.001;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunDifference {
    pub label: String,
    pub text: String,
    pub tone: ColorTone,
}

fn difference(tone: ColorTone, label: impl Into<String>, text: impl Into<String>) -> RunDifference {
    RunDifference { label: label.into(), text: text.into(), tone }
}

/// `runs` are whole runs, and `names` has one entry for each.
pub fn list_differences(runs: &[&RunView], names: &[String]) -> Vec<RunDifference> {
    let mut list = setting_differences(runs);
    let leaders: Vec<String> = runs.iter().map(|run| describe_leaders(run)).collect();
    if leaders.windows(2).any(|pair| pair[0] != pair[1]) {
        list.push(difference(ColorTone::Warn, "Leader", join_values(&leaders)));
    } else if let Some(leader) = leaders.first().filter(|leader| *leader != "–") {
        list.push(difference(ColorTone::Plain, "Leader", leader));
    }
    let mut problems = list_problems(runs, names);
    let has_events = |run: &&RunView| run.file.source.is_none() && run.file.leadership.is_some();
    if problems.is_empty() && runs.iter().all(has_events) {
        problems.push(difference(ColorTone::Plain, "Faults and outages", "none"));
    }
    list.extend(problems);
    list
}

/// The faults, outages, errors and failed checks of each run.
pub fn list_problems(runs: &[&RunView], names: &[String]) -> Vec<RunDifference> {
    let axis = CommonTimeAxis::new(runs.iter().map(|run| &run.file));
    let mut problems = Vec::new();
    for (run, name) in runs.iter().zip(names) {
        let mut add = |tone, label: &str, text: String| {
            problems.push(difference(tone, format!("{label} in “{name}”"), text));
        };
        let faults =
            run.file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
        if let Some(first) = faults.clone().next() {
            add(ColorTone::Warn, "Fault", with_remainder(&first.description, faults.count()));
        }
        if let Some(outage) = longest_outage(run) {
            let at = format_elapsed(outage.from_s - f64::from(axis.origin_s(&run.file)));
            let text = with_remainder(
                &format!("{} at {at}", outage.describe_duration()),
                run.outages.len(),
            );
            add(ColorTone::Bad, &fwit_quantities::units::capitalize(outage.label()), text);
        }
        let most_frequent = run.file.errors.iter().max_by_key(|group| group.count);
        if let Some(group) = most_frequent.filter(|_| run.total.error_share() > NOTABLE_ERROR_SHARE)
        {
            let mut message: String = group.text.chars().take(MAX_ERROR_MESSAGE_CHARS).collect();
            if message.len() < group.text.len() {
                message = message.trim_end_matches([' ', ':']).to_owned() + "…";
            }
            let text = format!(
                "{}, mostly “{}”",
                format_integer(run.total.errors()),
                if message.is_empty() { group.outcome.label() } else { &message }
            );
            add(ColorTone::Bad, "Errors", text);
        }
        if let Some(count @ 1..) = run.file.verification.as_ref().map(|v| v.stale_read_count()) {
            add(ColorTone::Warn, "Stale reads", format_integer(count));
        }
        for (status, label) in
            [(CheckStatus::Failed, "Failed"), (CheckStatus::NotChecked, "Not checked")]
        {
            let matching =
                run.file.checks.iter().filter(|c| c.is_failed_or_unchecked() && c.status == status);
            if let Some(first) = matching.clone().next() {
                let text = checks::failed_check_headline(&run.file.checks)
                    .filter(|_| status == CheckStatus::Failed);
                let text = text.unwrap_or_else(|| format!("“{}”", first.name));
                add(
                    status.into(),
                    label,
                    with_remainder(text.trim_end_matches('.'), matching.count()),
                );
            }
        }
    }
    problems
}

pub(super) fn longest_outage(run: &RunView) -> Option<&Outage> {
    run.outages.iter().max_by_key(|outage| outage.duration())
}

fn with_remainder(first: &str, count: usize) -> String {
    if count > 1 { format!("{first}, and {} more", count - 1) } else { first.into() }
}

/// `50 → 20` for two runs; for more, their distinct values.
pub fn join_values(values: &[String]) -> String {
    if values.len() <= MAX_RUNS_WITH_VALUES {
        return values.join(" → ");
    }
    let distinct = values.iter().enumerate().filter(|(i, value)| !values[..*i].contains(value));
    distinct.map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(" / ")
}

fn setting_differences(runs: &[&RunView]) -> Vec<RunDifference> {
    let settings = differing_settings(runs);
    let mut list = Vec::new();
    let kinds: Vec<String> = runs.iter().map(|run| load_generator_name(run)).collect();
    if kinds.windows(2).any(|pair| pair[0] != pair[1]) {
        list.push(difference(ColorTone::Warn, "Measured by", join_values(&kinds)));
    }
    // A field of a list entry has only its path as a label, such as `outages.0.at_s`.
    let labelled = settings.iter().filter(|setting| !setting.label.contains('.'));
    let listed: Vec<_> = labelled.take(MAX_LISTED_SETTINGS).collect();
    for setting in &listed {
        let text = if setting.has_short_values() {
            join_values(&setting.values)
        } else {
            "differs".into()
        };
        list.push(difference(ColorTone::Plain, &setting.label, text));
    }
    if let more @ 1.. = settings.len() - listed.len() {
        list.push(difference(
            ColorTone::Plain,
            "Other changed settings",
            format!("{more}, see Details"),
        ));
    } else if settings.is_empty() && runs.iter().all(|run| run.file.source.is_none()) {
        list.push(difference(ColorTone::Plain, "Load settings", "the same"));
    }
    list
}

/// `n1`, `n1, then n3`, or a dash if no leader is known.
pub fn describe_leaders(run: &RunView) -> String {
    let spans = run.file.leadership.iter().flat_map(|leadership| &leadership.spans);
    let measured = spans.filter(|span| span.until_s >= run.file.window.warmup_s);
    let mut names: Vec<&str> = measured.filter_map(|span| span.node.as_deref()).collect();
    names.dedup();
    if names.is_empty() {
        names
            .extend(run.file.nodes.iter().find(|n| n.leads == Some(true)).map(|n| n.name.as_str()));
    }
    match names.len() {
        0 => "–".into(),
        1..=MAX_LISTED_LEADERS => names.join(", then "),
        count => format!("{} changes", count - 1),
    }
}
