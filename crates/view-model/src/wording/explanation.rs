//! Words what slow or failed requests have in common.

use fwit_analysis::run::api::is_api;
use fwit_analysis::run::explain::attributes::{LEADER, YES};
use fwit_analysis::run::explain::group_changes::{GroupChanges, has_other_median};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_quantities::sides::Sides;
use fwit_quantities::units::{Micros, capitalize};
use fwit_run_file::explanation::{Attribute, Explanation, RequestGroup, Term, Test, TimePattern};
use fwit_run_file::sampled_requests::LabelSource;
use fwit_stats::slow_group::SlowGroup;

use crate::number_format::{format_bytes, format_elapsed, format_percent};
use crate::run::duration_format::format_whole_seconds;
use crate::run::time_origin::time_origin_s;

/// `X-Cache`, `?size`, `node`.
pub(crate) fn attribute_name(attribute: &Attribute) -> String {
    let name = match attribute {
        Attribute::Operation => "operation",
        Attribute::Outcome => "outcome",
        Attribute::Node => "node",
        Attribute::RespondingNode => "responding node",
        Attribute::Role => "role",
        Attribute::Redirected => "redirected",
        Attribute::NewConnection => "new connection",
        Attribute::Status => "status",
        Attribute::Client => "client",
        Attribute::Key => "key",
        Attribute::DataLines => "data row",
        Attribute::SentBytes => "request size",
        Attribute::ReceivedBytes => "response size",
        Attribute::Label(name) => {
            return match LabelSource::from_name(name) {
                LabelSource::Header => Vec::from_iter(name.split('-').map(capitalize)).join("-"),
                LabelSource::QueryParameter(_) => name.clone(),
                LabelSource::PathSegment(number) => format!("path segment {number}"),
            };
        }
    };
    name.into()
}

/// `MISS`, `n2 or n3`, `under 4 kB`.
pub(crate) fn describe_test(test: &Test) -> String {
    match test {
        Test::OneOf(values) => {
            Vec::from_iter(values.iter().map(|it| if it.is_empty() { "none" } else { it }))
                .join(" or ")
        }
        Test::AtLeast(bytes) => format!("at least {}", format_bytes(*bytes)),
        Test::Below(bytes) => format!("under {}", format_bytes(*bytes)),
    }
}

pub(crate) fn name_term(Term { attribute, test }: &Term) -> String {
    let name = attribute_name(attribute);
    match attribute {
        _ if is_absence(test) => format!("no {name}"),
        Attribute::Label(label) if label.starts_with('?') => {
            format!("{name}={}", describe_test(test))
        }
        _ => format!("{name}: {}", describe_test(test)),
    }
}

fn is_absence(test: &Test) -> bool {
    matches!(test, Test::OneOf(values) if values.iter().all(String::is_empty))
}

/// The terms that name a group. An absence adds nothing beside a value.
pub(crate) fn naming_terms(condition: &[Term]) -> impl Iterator<Item = &Term> {
    let has_value = condition.iter().any(|term| !is_absence(&term.test));
    condition.iter().filter(move |term| !has_value || !is_absence(&term.test))
}

/// `X-Cache: MISS, X-Upstream: app-2`.
pub(crate) fn group_name(condition: &[Term]) -> String {
    match condition {
        [] => "other".into(),
        _ => Vec::from_iter(naming_terms(condition).map(name_term)).join(", "),
    }
}

/// Its verb, and the rest.
fn predicate(term: &Term) -> (&'static str, String) {
    let values = describe_test(&term.test);
    let not = if values == YES { "" } else { "not " };
    match term.attribute {
        Attribute::Node => ("went", format!("to {values}")),
        Attribute::RespondingNode => ("ended", format!("at {values}")),
        Attribute::Role => {
            ("ended", format!("at {} {values}", if values == LEADER { "the" } else { "a" }))
        }
        Attribute::Redirected => ("were", format!("{not}redirected")),
        Attribute::NewConnection if not.is_empty() => ("opened", "a new connection".into()),
        Attribute::NewConnection => ("reused", "a connection".into()),
        Attribute::Client => ("came", format!("from client {values}")),
        Attribute::SentBytes => ("sent", values),
        Attribute::ReceivedBytes => ("received", values),
        Attribute::Label(_) if !is_absence(&term.test) => {
            ("have", format!("“{}”", name_term(term)))
        }
        _ if is_absence(&term.test) => ("have", name_term(term)),
        _ => ("have", format!("the {} {values}", attribute_name(&term.attribute))),
    }
}

/// `requests`, `reads`, `requests to “get_item”`.
fn name_requests(run: &RunView, op: &str) -> String {
    let kind = run.ops.iter().find(|(name, _)| name == op).map(|(_, kind)| *kind);
    let is_only_of_kind = run.ops.iter().filter(|(_, other)| Some(*other) == kind).count() == 1;
    match kind {
        _ if run.by_op.len() <= 1 => "requests".into(),
        Some(OperationKind::Read) if is_only_of_kind && !is_api(run) => "reads".into(),
        Some(OperationKind::Write) if is_only_of_kind && !is_api(run) => "writes".into(),
        _ => format!("“{op}” requests"),
    }
}

pub(crate) fn describe_slow_group(run: &RunView, group: &SlowGroup, op: &str) -> String {
    let others = if group.share < 0.5 {
        "Most".into()
    } else {
        format!("{} of the", format_share(1.0 - group.share))
    };
    let time = if group.is_spread {
        format!("up to {}", Micros(group.max_us))
    } else {
        Micros(group.median_us).to_string()
    };
    let (requests, usual) = (name_requests(run, op), Micros(group.median_of_others_us));
    format!("{others} {requests} take {usual}, but {} take {time}.", format_share(group.share))
}

pub(crate) fn describe_slow(run: &RunView, explanation: &Explanation) -> String {
    let mut text = describe(run, explanation, "slow ones");
    if let Some((name, us)) = &explanation.server_us {
        let part = if name.is_empty() { String::new() } else { format!(" in “{name}”") };
        text += &format!(
            " The server reports {}{}{part} for them.",
            rough_mark(explanation.is_approximate),
            Micros(*us)
        );
    }
    if explanation.is_empty() && run.is_browser_run() {
        text += " A page sees only the headers that CORS exposes.";
    }
    text
}

pub(crate) fn describe_failed(run: &RunView, explanation: &Explanation) -> String {
    describe(run, explanation, &format!("failed {}", name_requests(run, &explanation.op)))
}

/// In whole percent, unless that hides how far it is from none or from all.
pub(crate) fn format_share(share: f64) -> String {
    match (0.02..=0.98).contains(&share) {
        true => format!("{:.0}\u{202f}%", 100.0 * share),
        false => format_percent(share),
    }
}

pub(crate) fn rough_mark(is_approximate: bool) -> &'static str {
    if is_approximate { "≈" } else { "" }
}

fn describe(run: &RunView, explanation: &Explanation, ones: &str) -> String {
    let Explanation { condition, share, when, is_approximate, .. } = explanation;
    let Some((first, further)) = condition.split_first() else {
        return match when {
            Some(when) => format!("The {ones} were sent {}.", describe_time(run, when)),
            None if explanation.are_few => {
                format!("The {ones} are too few to tell what sets them apart.")
            }
            None => format!("Nothing that fwit records sets the {ones} apart."),
        };
    };
    let subject = match (*share >= 1.0, is_approximate) {
        (true, false) => format!("All of the {ones}"),
        (true, true) => format!("All of the {ones} in the sample"),
        _ => format!("{}{} of the {ones}", rough_mark(*is_approximate), format_share(*share)),
    };
    let (verb, rest) = predicate(first);
    let mut text = format!("{subject} {verb} {rest}");
    for (other, rest) in further.iter().map(predicate) {
        text +=
            &if other == verb { format!(" and {rest}") } else { format!(" and {other} {rest}") };
    }
    let is_one_node = matches!(&condition[..], [Term { attribute: Attribute::Node, test: Test::OneOf(nodes) }] if nodes.len() == 1);
    match when {
        Some(TimePattern::Stalls { times_s, period_s }) if is_one_node => match times_s[..] {
            [[from_s, _]] => text + &format!(", which stalled at {}.", format_time(run, from_s)),
            _ => {
                text + &format!(
                    ", which stalled {} times{}.",
                    times_s.len(),
                    describe_period(*period_s)
                )
            }
        },
        Some(when) => text + &format!(". They were sent {}.", describe_time(run, when)),
        None => text + ".",
    }
}

fn format_time(run: &RunView, at_s: f64) -> String {
    format_elapsed(at_s - f64::from(time_origin_s(&[run])))
}

fn format_rounded_duration(s: f64) -> String {
    if s < 3.0 { format!("{s:.1} s") } else { format_whole_seconds(Micros::from_secs(s.round())) }
}

fn describe_period(period_s: Option<f64>) -> String {
    period_s.map(|s| format!(", about every {}", format_rounded_duration(s))).unwrap_or_default()
}

fn describe_time(run: &RunView, when: &TimePattern) -> String {
    match when {
        TimePattern::AtStart { length_s } => {
            format!("in the first {}", format_rounded_duration(*length_s))
        }
        TimePattern::Fault(name) => format!("during “{name}”"),
        TimePattern::Stage(number) => format!("in stage {number}"),
        TimePattern::Stalls { times_s, period_s } => match times_s[..] {
            [[from_s, _]] => format!("during a stall at {}", format_time(run, from_s)),
            _ => format!("during {} stalls{}", times_s.len(), describe_period(*period_s)),
        },
    }
}

/// `None` if no group has changed.
pub(super) fn describe_group_changes(changes: &GroupChanges) -> Option<String> {
    let mark = rough_mark(changes.is_approximate);
    let name_of = |group: &Sides<RequestGroup>| match &group.candidate.condition[..] {
        [] => "The other requests".into(),
        condition => format!("Requests with “{}”", group_name(condition)),
    };
    let grown =
        changes.groups.first().filter(|group| changes.has_other_share(group)).map(|group| {
            let verb = if group.candidate.share > group.baseline.share { "rose" } else { "fell" };
            let Sides { baseline, candidate } = group.as_ref().map(|side| format_share(side.share));
            format!("{} {verb} from {mark}{baseline} to {mark}{candidate} of all.", name_of(group))
        });
    let slower =
        Vec::from_iter(changes.groups.iter().filter(|group| has_other_median(group) == Some(true)));
    let are_all_known = changes.groups.iter().all(|group| has_other_median(group).is_some());
    let of_medians = match slower[..] {
        [] => (grown.is_some() && are_all_known)
            .then(|| "Each group is about as fast as before.".into()),
        [group] => {
            let Sides { baseline, candidate } = group.as_ref().map(|side| Micros(side.p50_us));
            Some(format!(
                "{} take {mark}{candidate} instead of {mark}{baseline} (medians).",
                name_of(group)
            ))
        }
        _ => Some(format!(
            "The median has changed in {} of {} groups of requests.",
            slower.len(),
            changes.groups.len()
        )),
    };
    grown.into_iter().chain(of_medians).reduce(|first, second| format!("{first} {second}"))
}
