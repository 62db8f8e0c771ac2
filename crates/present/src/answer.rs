//! A result's answer: how fast the cluster is, and why, in one sentence each.

use fwit_model::protocol::Kind;
use fwit_quantities::units::Micros;
use fwit_report::run::view::{HealthVerdict, NodeFile, RunView, Shown, Summary, shown};

use super::capacity;
use super::figure::{count, percent};
use super::nodes::{is_silent, names, slowness};

/// Smallest ratio of their medians at which reads and writes are reported separately.
const APART: f64 = 1.1;
/// Both numbers are rounded, so a request to the leader may seem slightly faster than its round
/// trip.
const NEARLY: f64 = 0.9;
/// Medians that differ by less are reported as the same.
const SAME: f64 = 0.01;
/// Runs whose shares of failed requests differ by more are not compared by latency alone.
const FAILURES: f64 = 0.01;
/// The distance to the leader is named from this share of the slower median on.
const FAR: f64 = 0.4;
/// Other parts are named from this share of the mean response time on.
const LARGE: f64 = 0.3;
/// Above this share of failed requests, the failures are the answer.
const MOSTLY_FAILED: f64 = 0.5;
/// From this ratio on, the medians before and after an event are reported separately.
const SHIFTED: f64 = 2.0;

/// The label of the button for [`Answer::near_reads`].
pub const NEAR_READS: &str = "Test whether reads are faster there";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The effect of a fault; otherwise nodes that failed, and the medians. Empty if there were no
    /// answers.
    pub headline: String,
    /// The largest part of the time, if it is large enough to mention. After a fault, the medians.
    pub cause: Option<String>,
    /// Whether reads might be faster at other nodes than the leader, which an experiment can show.
    pub near_reads: bool,
}

/// The answer of a run.
pub fn answer(run: &RunView) -> Answer {
    if run.total.error_share() > MOSTLY_FAILED && run.capacity.is_none() {
        // The latency of the few answers says nothing about the cluster.
        let headline = format!("{} of the requests failed.", percent(run.total.error_share()));
        return Answer { headline, cause: failing(run), near_reads: false };
    }
    if run.total.answers() == 0 {
        return Answer::default();
    }
    if let Some(found) = &run.capacity {
        let (headline, cause) = (capacity::answer(found), capacity::cause(found));
        return Answer { headline, cause, near_reads: false };
    }
    let shifted = shifted(run);
    // The leader at the end does not explain the time before an event.
    let leader = || cause(run).filter(|_| shifted.is_none());
    let slow_node = run
        .nodes
        .iter()
        .filter(|node| node.leads != Some(true))
        .find_map(|node| slowness(run, node));
    let (cause, near_reads) = slow_node.map(|text| (text, false)).or_else(leader).unzip();
    let speed = shifted.or_else(|| speed(run)).unwrap_or_else(|| crate::sentence::outcome(run));
    let headline = failing(run).into_iter().chain([speed]).collect::<Vec<_>>().join(" ");
    // The effect of a fault that was not injected would be chance.
    let is_injected = run.faults.iter().all(|fault| fault.failed == 0);
    if let Some(fault) = crate::happened::fault(run).filter(|_| is_injected) {
        // A new leader explains why the medians before and after differ.
        let elections = run.leadership.iter().flat_map(|leadership| leadership.elections());
        let last = elections.last().map(|last| format!(" {}.", crate::happened::outcome(&last)));
        return Answer {
            headline: fault,
            cause: Some(headline + &last.unwrap_or_default()),
            near_reads: false,
        };
    }
    Answer { headline, cause, near_reads: near_reads.unwrap_or_default() }
}

/// The medians before and after the first event that changed them a lot.
fn shifted(run: &RunView) -> Option<String> {
    run.episodes.iter().find_map(|episode| {
        let ([before, _], [after, _]) = (episode.before?.cluster_us?, episode.after?.cluster_us?);
        (f64::from(before.max(after)) >= SHIFTED * f64::from(before.min(after).max(1))).then(|| {
            let (before, after) = (Micros(before.into()), Micros(after.into()));
            format!(
                "Requests took {before} before “{}”, and {after} after it (medians).",
                episode.words
            )
        })
    })
}

/// The median of reads or of writes, µs, if it is known and of answers only.
pub fn median_of(run: &RunView, kind: Kind) -> Option<u64> {
    let (_, summary) = run.by_kind.iter().find(|(known, _)| *known == kind)?;
    median(summary).filter(|us| *us > 0 && !run.has_failed_latencies())
}

/// The runs with the lowest and the highest median, and the one that fails most.
fn extremes(runs: &[&RunView], labels: &[String]) -> Option<String> {
    let named = || runs.iter().zip(labels);
    let medians = || named().filter_map(|(run, label)| Some((median(&run.total.cluster)?, label)));
    let ((low, fastest), (high, slowest)) = (medians().min()?, medians().max()?);
    let (low, high) = (Micros(low), Micros(high));
    let mut text =
        format!("Requests take from {low} with “{fastest}” to {high} with “{slowest}” (medians).");
    let shares = named().map(|(run, label)| (run.total.error_share(), label));
    let (share, label) = shares.max_by(|a, b| a.0.total_cmp(&b.0))?;
    if share > FAILURES {
        text += &format!(" With “{label}”, {} of them fail.", percent(share));
    }
    Some(text)
}

/// Compares runs by their failed requests and their medians.
pub fn compared(runs: &[&RunView], labels: &[String]) -> Option<String> {
    let ([first, second], [_, label]) = (runs, labels) else { return extremes(runs, labels) };
    let sentence = |(run, label): (&&RunView, &String)| {
        let part = |(kind, name): (Kind, &str)| {
            let (a, b) = (median_of(first, kind)?, median_of(run, kind)?);
            Some(if (b as f64 / a as f64 - 1.0).abs() < SAME {
                format!("{name} take {} in both", Micros(b))
            } else {
                format!("{name} take {} instead of {}", Micros(b), Micros(a))
            })
        };
        let [a, b] = [first, run].map(|run| run.total.error_share());
        let fail = format!("{} of the requests fail instead of {}", percent(b), percent(a));
        let fail = ((b - a).abs() > FAILURES).then_some(fail);
        let kinds = [(Kind::Read, "reads"), (Kind::Write, "writes")];
        let medians: Vec<String> = kinds.into_iter().filter_map(part).collect();
        let medians = (!medians.is_empty()).then(|| format!("{} (medians)", medians.join(", ")));
        let parts: Vec<String> = fail.into_iter().chain(medians).collect();
        (!parts.is_empty()).then(|| format!("With “{label}”, {}.", parts.join(", ")))
    };
    sentence((second, label)).or_else(|| extremes(runs, labels))
}

/// The runs whose measurement was disturbed, as a sentence.
pub fn disturbed(runs: &[&RunView], labels: &[String]) -> Option<String> {
    let is_bad = |run: &RunView| {
        !run.is_simulated()
            && matches!(run.health.verdict, HealthVerdict::Doubtful | HealthVerdict::ClientLimited)
    };
    let names = runs.iter().zip(labels).filter(|(run, _)| is_bad(run));
    let names: Vec<String> = names.map(|(_, label)| format!("“{label}”")).collect();
    (!names.is_empty()).then(|| {
        format!(
            "The browser or the machine disturbed {}: part of the difference may come from that.",
            names.join(" and ")
        )
    })
}

fn median(summary: &Summary) -> Option<u64> {
    let known = shown(0.5, summary.samples()) != Shown::Hidden && summary.has(0);
    (known && !summary.is_beyond(0)).then(|| summary.at_us[0])
}

/// Nodes that did not answer, otherwise the one with most of the errors.
fn failing(run: &RunView) -> Option<String> {
    let silent: Vec<&NodeFile> = run.nodes.iter().filter(|node| is_silent(run, node)).collect();
    if !silent.is_empty() {
        return Some(format!("{} did not answer.", names(&silent)));
    }
    let errors = run.total.errors();
    let most = run.by_node.iter().max_by_key(|row| row.errors())?;
    let name = most.node.as_ref()?;
    let most_of_all = 2 * most.errors() > errors && errors > 0 && run.by_node.len() > 1;
    (most_of_all && errors > 2 && most.error_share() > 0.05).then(|| {
        format!(
            "Most errors are at {name}: {} of its {} requests failed.",
            count(most.errors()),
            count(most.issued)
        )
    })
}

fn speed(run: &RunView) -> Option<String> {
    if run.has_failed_latencies() {
        return None;
    }
    let median_of = |kind| {
        run.by_kind.iter().find(|(known_kind, _)| *known_kind == kind).and_then(|(_, s)| median(s))
    };
    let time = |us| Micros(us).to_string();
    Some(match (median_of(Kind::Write), median_of(Kind::Read)) {
        (Some(write), Some(read)) => {
            let ratio = write.max(read) as f64 / write.min(read).max(1) as f64;
            if ratio < APART {
                format!("Reads and writes take {} (median).", time(median(&run.total.cluster)?))
            } else {
                format!("Reads take {}, writes {} (medians).", time(read), time(write))
            }
        }
        (Some(write), None) => format!("Writes take {} (median).", time(write)),
        (None, Some(read)) => format!("Reads take {} (median).", time(read)),
        (None, None) => format!("Requests take {} (median).", time(median(&run.total.cluster)?)),
    })
}

/// The largest cause of the time, if it is large enough to mention.
fn cause(run: &RunView) -> Option<(String, bool)> {
    let slowest = run.by_kind.iter().filter_map(|(_, s)| median(s)).max()?;
    let leader = run.nodes.iter().find(|node| node.leads == Some(true));
    if let Some((leader, away)) = leader.and_then(|node| Some((node, node.away_us?)))
        && away as f64 > FAR * slowest as f64
    {
        return Some(far_leader(run, leader, away, slowest));
    }
    let parts = run.total.parts.as_ref()?;
    let response = parts.response_us();
    let (micros, all) =
        (|us: f64| Micros(us as u64), Micros((parts.redirect_us + parts.service_us) as u64));
    let node = parts.server_us.map_or(0.0, |us| us.min(parts.service_us));
    let text = if parts.wait_us > LARGE * response {
        let wait = micros(parts.wait_us);
        format!("Before that, requests waited {wait} for a connection (mean).")
    } else if parts.redirect_us > LARGE * response {
        let redirect = micros(parts.redirect_us);
        format!("Redirects to the leader take {redirect} of the mean latency of {all}.")
    } else if node > LARGE * response {
        format!("The nodes themselves take {} of the mean latency of {all}.", micros(node))
    } else {
        return None;
    };
    Some((text, false))
}

/// Reports that the leader is far away, and which nodes are not.
fn far_leader(run: &RunView, leader: &NodeFile, away: u64, slowest: u64) -> (String, bool) {
    let near: Vec<&NodeFile> =
        run.nodes.iter().filter(|node| node.away_us.is_some_and(|us| 2 * us < away)).collect();
    let distances = || near.iter().filter_map(|node| node.away_us);
    let others = distances().max().map_or(String::new(), |us| {
        let are = match distances().min() {
            _ if near.len() == 1 => "is",
            Some(least) if 2 * us > 3 * least => "are up to",
            _ => "are",
        };
        format!("; {} {are} {} away", names(&near), Micros(us))
    });
    let (name, way) = (&leader.name, Micros(away));
    // Only operations that take longer than the round trip can include it.
    let longer = |kind| {
        let matching = run.by_kind.iter().find(|(known_kind, _)| *known_kind == kind);
        matching
            .and_then(|(_, summary)| median(summary))
            .is_none_or(|us| us as f64 > NEARLY * away as f64)
    };
    let text = if away < slowest {
        let scope = match (longer(Kind::Read), longer(Kind::Write)) {
            (true, false) => "Of a read, ",
            (false, true) => "Of a write, ",
            _ => "Of that, ",
        };
        format!("{scope}{way} is the round trip to {name}, the leader{others}.")
    } else {
        format!("The leader, {name}, is {way} away{others}.")
    };
    (text, run.is_sticky() && !near.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_quantities::sample::Outcome;
    use fwit_report::run::sample::sample;
    use fwit_report::run::view::Row;

    fn node(name: &str, away_us: Option<u64>, leads: bool) -> NodeFile {
        NodeFile {
            name: name.into(),
            away_us,
            leads: Some(leads),
            status_requests: 3,
            ..NodeFile::default()
        }
    }

    /// Writes of 600 ms, reads of 12 ms; the leader is 400 ms away.
    fn run() -> RunView {
        let mut run = sample("a", 1.0);
        let summary = |us| Summary { at_us: [us; 5], ..run.total.cluster };
        run.by_kind = vec![(Kind::Read, summary(12_000)), (Kind::Write, summary(600_000))];
        run.nodes = vec![
            node("n1", Some(400_000), true),
            node("n2", Some(5_000), false),
            node("n3", Some(4_000), false),
        ];
        run
    }

    #[test]
    fn a_far_leader_is_the_cause() {
        let Answer { headline, cause, near_reads } = answer(&run());
        assert!(near_reads);
        assert_eq!(
            [headline, cause.unwrap()],
            [
                "Reads take 12.0 ms, writes 600 ms (medians).",
                "Of a write, 400 ms is the round trip to n1, the leader; n2 and n3 are 5.00 ms away."
            ]
        );
    }

    #[test]
    fn a_run_that_failed_is_not_called_fast() {
        let (good, mut bad) = (run(), run());
        bad.total.outcomes[Outcome::Network.index()] = 2_000;
        let labels = ["A".to_string(), "B".to_string()];
        let both = "reads take 12.0 ms in both, writes take 600 ms in both (medians).";
        assert_eq!(compared(&[&good, &good], &labels), Some(format!("With “B”, {both}")));
        let sentence = &compared(&[&good, &bad], &labels).unwrap();
        assert!(
            sentence.contains("of the requests fail instead of 0") && sentence.ends_with(both),
            "{sentence}"
        );
    }

    #[test]
    fn a_node_that_fails_comes_first() {
        let mut run = run();
        run.nodes[2] = node("n3", None, false);
        assert!(answer(&run).headline.starts_with("n3 did not answer. Reads take"));
        run.nodes[2] = node("n3", Some(4_000), false);
        let mut outcomes = [0; Outcome::COUNT];
        outcomes[Outcome::Unavailable.index()] = 90;
        run.total.outcomes[Outcome::Unavailable.index()] = 90;
        let row = |name: &str, outcomes| Row {
            node: Some(name.into()),
            issued: 100,
            outcomes,
            ..Row::default()
        };
        run.by_node = vec![row("n1", [0; Outcome::COUNT]), row("n3", outcomes)];
        let headline = answer(&run).headline;
        assert!(
            headline.starts_with("Most errors are at n3: 90 of its 100 requests failed."),
            "{headline}"
        );
    }

    #[test]
    fn without_answers_there_is_no_answer() {
        let mut run = run();
        run.total.outcomes = [0; Outcome::COUNT];
        assert_eq!(answer(&run), Answer::default());
    }

    #[test]
    fn a_far_follower_is_named_and_failures_come_before_latency() {
        let mut run = run();
        run.nodes = vec![node("n1", Some(2_000), true), node("n3", Some(250_000), false)];
        run.by_node =
            ["n1", "n3"].map(|name| Row { node: Some(name.into()), ..run.total.clone() }).into();
        assert_eq!(
            answer(&run).cause.unwrap(),
            "n3 is 125 times further away than the nearest node."
        );
        run.total.outcomes[Outcome::Network.index()] = 9 * run.total.answers();
        assert_eq!(answer(&run).headline, "90.0\u{202f}% of the requests failed.");
    }

    #[test]
    fn medians_before_and_after_a_fault_are_apart() {
        use fwit_report::run::view::{Episode, Stretch};
        let stretch = |p50| Some(Stretch { cluster_us: Some([p50; 2]), ..Stretch::default() });
        let (before, after) = (stretch(406_000), stretch(24_000));
        let mut run = run();
        run.episodes =
            vec![Episode { words: "pause n1".into(), before, after, ..Episode::default() }];
        let headline =
            "Requests took 406 ms before “pause n1”, and 24.0 ms after it (medians).".into();
        assert_eq!(answer(&run), Answer { headline, ..Answer::default() });
    }

    #[test]
    fn the_worst_fault_is_the_answer() {
        use fwit_report::run::view::{Episode, EventKind, Gap, Leadership, Recovery};
        let mut run = run();
        let mut add = |words: &str, at_s, kind, recovery| {
            let (words, until_s) = (words.to_string(), at_s);
            let kind = Some(kind);
            run.episodes.push(Episode {
                words,
                kind,
                at_s,
                until_s,
                recovery,
                ..Episode::default()
            });
            answer(&run)
        };
        let plain = add("deployed", 3.0, EventKind::Note, Recovery::Unknown).headline;
        assert!(plain.starts_with("Reads take"), "{plain}");
        let harmless = add("pause n3", 5.0, EventKind::Fault, Recovery::Undisturbed);
        assert_eq!(harmless.headline, "After “pause n3” at 0:05, throughput stayed above 90 %.");
        assert_eq!(harmless.cause, Some(plain));
        add("kill n1", 12.0, EventKind::Fault, Recovery::After(3.0));
        let gaps = vec![Gap { from_s: 11.9, until_s: 13.1 }, Gap { from_s: 19.0, until_s: 21.0 }];
        run.leadership = Some(Leadership { gaps, ..Leadership::default() });
        assert_eq!(
            answer(&run).headline,
            "After “kill n1” at 0:12, no write was acknowledged for 1.20 s, and throughput \
             recovered in about 3 s. This was the worst of 2 faults."
        );
    }
}
