//! The headline of a comparison in which groups of clients fare differently: the gain, and its price.

use fwit_quantities::sides::Sides;
use fwit_quantities::units::capitalize;
use fwit_run_file::text_format::format_percent;

use super::by_clients::{ChangedClients, NAMED_FACTOR};
use super::conclusion::{Conclusion, most_important};
use super::judge::{JudgedMetric, Judgement, Outcome};
use super::metric::Metric;
use super::sentence::{Headline, sentence_end};
use super::statistic::{Scope, Statistic};
use crate::grouping::labels::capitalize_generated;
use crate::run::client_groups::{ClientGroups, Requests, format_medians_ms};
use crate::run::measured_seconds::{end_of_complete_seconds, first_measured_second};
use crate::run::view::{OperationKind, RunView};

/// One median stands for groups whose own differ by less.
const MAX_EVEN_RATIO: f64 = 1.25;
const SCOPES: [(Scope, &str); 3] = [
    (Scope::Kind(OperationKind::Read), "reads"),
    (Scope::Kind(OperationKind::Write), "writes"),
    (Scope::All, "requests"),
];

#[derive(Clone, Copy, Debug)]
pub struct TradeOff<'a> {
    /// Of the candidate.
    pub name: &'a str,
    /// Without medians across groups.
    pub judgement: &'a Judgement,
    /// With them.
    pub of_all: &'a Judgement,
    pub clients: Sides<&'a ClientGroups>,
    /// Whether the throughputs of single runs were apart all the time.
    pub is_throughput_apart: bool,
    /// Of the candidate's reads, if they are a price of its routing.
    pub stale_share: Option<f64>,
}

/// A gain or a price.
struct Clause<'a> {
    subject: String,
    predicate: String,
    is_gain: bool,
    /// Whether the headline has it, whatever else there is to say.
    is_required: bool,
    findings: Vec<&'a JudgedMetric>,
}

impl<'a> TradeOff<'a> {
    /// With the findings that it names. `None` if no group has changed, or if failures matter more.
    pub fn headline(&self) -> Option<(Headline, Vec<JudgedMetric>)> {
        let Conclusion::Changed { first, .. } = Conclusion::new(&[self.judgement]) else {
            return None;
        };
        let mut clauses = self.list_latency_changes();
        let has_group = clauses
            .iter()
            .flat_map(|clause| &clause.findings)
            .any(|judged| judged.estimate.metric.clients.is_some());
        if !has_group || first.estimate.metric.counts_failures() || self.judgement.work.has_rise() {
            return None;
        }
        clauses.extend(self.describe_throughput());
        clauses.extend(self.describe_stale_reads());
        clauses.extend(self.describe_peaks());
        self.add_other_findings(&mut clauses, first);
        let evenness = self.add_evenness(&mut clauses);

        // Without a price, the headline has room for the throughput.
        if clauses.iter().all(|clause| clause.is_gain) {
            for (index, clause) in clauses.iter_mut().enumerate() {
                clause.is_required |= index == 0 || clause.is_throughput();
            }
        }
        // Each side of the sentence gets its first clause, unless it has a required one.
        for is_gain in [true, false] {
            if !clauses.iter().any(|clause| clause.is_gain == is_gain && clause.is_required)
                && let Some(clause) = clauses.iter_mut().find(|clause| clause.is_gain == is_gain)
            {
                clause.is_required = true;
            }
        }
        let (named, others): (Vec<_>, Vec<_>) =
            clauses.into_iter().partition(|clause| clause.is_required);
        let findings = || named.iter().flat_map(|clause| &clause.findings).copied();
        let text = format!(
            "{}: {}{}",
            capitalize_generated(self.name),
            join(&named),
            sentence_end(findings())
        );
        let reason = match evenness {
            Some(sentence) if others.iter().all(|clause| !clause.is_gain) => sentence,
            _ if others.is_empty() => String::new(),
            _ => capitalize(&join(&others)) + ".",
        };
        Some((Headline { text, reason }, findings().cloned().collect()))
    }

    /// That of all clients, or those of the groups.
    fn medians_of(&self, scope: &Scope) -> Vec<&'a JudgedMetric> {
        let is_median = |metric: &Metric| metric.is_typical_latency() && metric.scope == *scope;
        self.judgement.metrics.iter().filter(|judged| is_median(&judged.estimate.metric)).collect()
    }

    /// The largest comes first.
    fn list_latency_changes(&self) -> Vec<Clause<'a>> {
        let mut clauses = Vec::new();
        for (scope, subject) in &SCOPES {
            clauses.extend(
                [Outcome::Better, Outcome::Worse]
                    .into_iter()
                    .filter_map(|outcome| self.describe_latency(scope, subject, outcome)),
            );
        }
        let size = |clause: &Clause| clause.findings[0].estimate.size();
        clauses.sort_by(|a, b| size(b).total_cmp(&size(a)));
        clauses
    }

    /// `reads are 75× slower for 3 of 12 clients`.
    fn describe_latency(
        &self,
        scope: &Scope,
        subject: &str,
        outcome: Outcome,
    ) -> Option<Clause<'a>> {
        let mut findings = self.medians_of(scope);
        findings.retain(|judged| judged.verdict.outcome() == outcome);
        findings.sort_by(|a, b| b.estimate.size().total_cmp(&a.estimate.size()));
        let largest = *findings.first()?;
        let size = match largest.verdict.bound() {
            _ if findings.len() == 1 => largest.describe_size("at least "),
            Some(_) => largest.comparative().into(),
            None => format!("up to {}", largest.describe_size("")),
        };
        let is_gain = outcome == Outcome::Better;
        let counts =
            ChangedClients::count(self.judgement, &largest.estimate.metric, self.clients.baseline);
        let clients = counts.map(|counts| {
            format!(
                " for {} clients",
                counts.describe_share(if is_gain { counts.faster } else { counts.slower })
            )
        });
        Some(Clause {
            subject: subject.into(),
            predicate: format!("are {size}{}", clients.unwrap_or_default()),
            is_gain,
            is_required: largest.estimate.ratio >= NAMED_FACTOR,
            findings,
        })
    }

    fn describe_throughput(&self) -> Option<Clause<'a>> {
        let judged = self
            .judgement
            .metrics
            .iter()
            .find(|judged| judged.estimate.metric.statistic == Statistic::Throughput)?;
        let estimate = &judged.estimate;
        let verb = match judged.verdict.outcome() {
            Outcome::Better | Outcome::Worse => "is",
            Outcome::Undecided
                if self.is_throughput_apart && estimate.size() >= estimate.metric.log_margin() =>
            {
                "looks"
            }
            _ => return None,
        };
        Some(Clause::from_finding(judged, verb))
    }

    fn describe_stale_reads(&self) -> Option<Clause<'a>> {
        let share = self.stale_share.filter(|share| *share > 0.0)?;
        Some(Clause {
            subject: format!("{} of the reads", format_percent(share)),
            predicate: "are stale".into(),
            is_gain: false,
            is_required: true,
            findings: Vec::new(),
        })
    }

    /// Clients that had a fast node pay with half of their reads, which no median shows.
    fn describe_peaks(&self) -> Option<Clause<'a>> {
        let peaks = self.clients.candidate.peaks_us(Requests::READS)?;
        Some(Clause {
            subject: "reads".into(),
            predicate: format!("take {} ms for every client", format_medians_ms(&peaks)),
            is_gain: false,
            is_required: true,
            findings: Vec::new(),
        })
    }

    /// A tail or a single operation, if it is the `first` finding or the only price.
    fn add_other_findings(&self, clauses: &mut Vec<Clause<'a>>, first: &'a JudgedMetric) {
        if clauses.iter().all(|clause| !clause.findings.contains(&first)) {
            clauses.insert(0, Clause::from_finding(first, "is"));
        }
        if clauses.iter().all(|clause| clause.is_gain) {
            let costs = self.judgement.metrics.iter().filter(|judged| {
                judged.verdict.outcome() == Outcome::Worse && judged.estimate.metric.is_latency()
            });
            clauses.extend(most_important(costs).map(|cost| Clause::from_finding(cost, "is")));
        }
    }

    /// Adds that the groups of reads have merged or arisen. Returns a second line if all their clients
    /// have paid for the former.
    fn add_evenness(&self, clauses: &mut Vec<Clause<'a>>) -> Option<String> {
        let is_of_groups = |clause: &&Clause| {
            clause.findings.iter().any(|judged| judged.estimate.metric.is_of_spread())
        };
        let changed = clauses.iter().find(is_of_groups)?;
        let subject = changed.subject.clone();
        let metric = &changed.findings[0].estimate.metric;
        let groups = self.medians_of(&metric.scope);
        let medians = self.clients.map(|side| side.medians_us(metric.scope.requests()));
        let findings = changed.findings.clone();
        if medians.baseline.is_empty() && !medians.candidate.is_empty() {
            let levels = format_medians_ms(&medians.candidate);
            let predicate = match medians.candidate.len() {
                2 => format!("split into {} ms", levels.replace(" or ", " and ")),
                count => format!("split into {count} groups, from {levels} ms"),
            };
            clauses.push(Clause {
                subject,
                predicate,
                is_gain: false,
                is_required: false,
                findings,
            });
            return None;
        }

        let after_us = groups.iter().map(|group| group.estimate.values.candidate);
        let is_even = after_us.clone().fold(0.0, f64::max)
            <= MAX_EVEN_RATIO * after_us.fold(f64::INFINITY, f64::min);
        if medians.baseline.is_empty()
            || !medians.candidate.is_empty()
            || groups.len() < 2
            || !is_even
        {
            return None;
        }
        let level = format_medians_ms(&[self.median_of_candidate_us(&metric.scope)?]);
        let mut predicate = format!("even out at {level} ms");
        let is_nobody_faster = groups.iter().all(|group| group.estimate.ratio > 1.0);
        let is_lower_throughput = |clause: &Clause| !clause.is_gain && clause.is_throughput();
        let is_each_slower = groups.iter().all(|group| group.estimate.ratio > 1.0 + metric.margin);
        if is_each_slower
            && let Some(throughput) = clauses.iter_mut().find(|clause| is_lower_throughput(clause))
        {
            // The earlier medians say what each group pays, and leave room for the throughput.
            throughput.is_required = true;
            predicate += &format!(" (from {})", format_medians_ms(&medians.baseline));
            clauses.retain(|clause| clause.subject != subject);
        }
        let sentence = format!("More even, but no client's {subject} are faster.");
        clauses
            .insert(0, Clause { subject, predicate, is_gain: true, is_required: true, findings });
        is_nobody_faster.then_some(sentence)
    }

    fn median_of_candidate_us(&self, scope: &Scope) -> Option<f64> {
        let is_median =
            |metric: &Metric| metric.is_median_of_all_clients() && metric.scope == *scope;
        let judged =
            self.of_all.metrics.iter().find(|judged| is_median(&judged.estimate.metric))?;
        Some(judged.estimate.values.candidate)
    }
}

impl<'a> Clause<'a> {
    fn is_throughput(&self) -> bool {
        self.findings.iter().any(|it| it.estimate.metric.statistic == Statistic::Throughput)
    }

    fn from_finding(judged: &'a JudgedMetric, verb: &str) -> Clause<'a> {
        Clause {
            subject: judged.estimate.metric.subject(),
            predicate: format!("{verb} {}", judged.describe_size("at least ")),
            is_gain: judged.estimate.looks_better(),
            is_required: false,
            findings: vec![judged],
        }
    }
}

/// The gains, and then their prices. A subject is not repeated.
fn join(clauses: &[Clause]) -> String {
    let (gains, prices): (Vec<_>, Vec<_>) = clauses.iter().partition(|clause| clause.is_gain);
    let mut text = String::new();
    let mut previous: Option<&Clause> = None;
    let mut ordered = gains.into_iter().chain(prices).peekable();
    while let Some(clause) = ordered.next() {
        if let Some(previous) = previous {
            let continues = ordered.peek().is_some_and(|next| next.is_gain == clause.is_gain);
            text += if previous.is_gain != clause.is_gain {
                ", but "
            } else if continues {
                ", "
            } else {
                ", and "
            };
        }
        if previous.is_none_or(|previous| previous.subject != clause.subject) {
            text += &format!("{} ", clause.subject);
        }
        text += &clause.predicate;
        previous = Some(clause);
    }
    text
}

/// Whether each third of one run had a higher throughput than each third of the other.
pub fn is_throughput_apart(runs: Sides<&RunView>) -> bool {
    let Some(Sides { baseline: [low, high], candidate: [other_low, other_high] }) =
        runs.map(throughput_range).transpose()
    else {
        return false;
    };
    high < other_low || other_high < low
}

/// The lowest and the highest of a run's thirds. `None` for a very short run.
fn throughput_range(run: &RunView) -> Option<[f64; 2]> {
    const SECTIONS: usize = 3;
    const MIN_SECTION_S: usize = 3;
    let measured = first_measured_second(&run.file)..end_of_complete_seconds(&run.file);
    let seconds = run.seconds.iter().filter(|second| measured.contains(&second.t_s));
    let counts = Vec::from_iter(seconds.map(|second| f64::from(second.successes)));
    if counts.len() < SECTIONS * MIN_SECTION_S {
        return None;
    }
    let rates = counts
        .chunks(counts.len().div_ceil(SECTIONS))
        .map(|section| section.iter().sum::<f64>() / section.len() as f64);
    Some([rates.clone().reduce(f64::min)?, rates.reduce(f64::max)?])
}
