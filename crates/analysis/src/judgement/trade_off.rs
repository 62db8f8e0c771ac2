//! Finds the gain and its price in a comparison whose groups of clients fare differently.

use fwit_quantities::sides::Sides;
use fwit_run_file::text_format::format_percent;

use super::by_clients::{ChangedClients, NAMED_FACTOR};
use super::conclusion::{Conclusion, most_important};
use super::judge::{JudgedMetric, Judgement, Outcome};
use super::metric::Metric;
use super::statistic::{Scope, Statistic};
use crate::grouping::labels::capitalize_generated;
use crate::run::client_groups::{ClientGroups, Requests, format_medians_ms};
use crate::run::measured_seconds::{end_of_complete_seconds, first_measured_second};
use crate::run::view::{OperationKind, RunView};

/// One median stands for groups whose own differ by less.
const MAX_EVEN_RATIO: f64 = 1.25;
const SCOPES: [Scope; 3] =
    [Scope::Kind(OperationKind::Read), Scope::Kind(OperationKind::Write), Scope::All];

#[derive(Clone, Copy, Debug)]
pub struct TradeOffEvidence<'a> {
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

#[derive(Clone, Debug)]
pub struct TradeOff<'a> {
    /// Those of the headline.
    named: Vec<Clause<'a>>,
    pub further: Vec<Clause<'a>>,
    /// Set if these requests have become even at the cost of all clients, and nothing further is a gain.
    pub nobody_faster_in: Option<Scope>,
}

/// A gain or a price.
#[derive(Clone, Debug)]
pub struct Clause<'a> {
    statement: Statement,
    is_gain: bool,
    /// Whether the headline has it, whatever else there is to say.
    is_required: bool,
    /// The largest change comes first.
    figures: Vec<&'a JudgedMetric>,
}

/// Times are in µs.
#[derive(Clone, Debug)]
enum Statement {
    /// The medians of these requests have changed, for so many clients if they are in groups.
    Medians(Scope, Option<ChangedClients>),
    /// Its only figure has changed.
    Figure,
    StaleReads(f64),
    PeaksOfReads([f64; 2]),
    Split(Scope, Vec<f64>),
    /// `from` is empty unless the earlier medians are named.
    Even {
        scope: Scope,
        at: f64,
        from: Vec<f64>,
    },
}

impl<'a> TradeOffEvidence<'a> {
    /// `None` if no group has changed, or if failures matter more.
    pub fn find(&self) -> Option<TradeOff<'a>> {
        let Conclusion::Changed { first, .. } = Conclusion::new(&[self.judgement]) else {
            return None;
        };
        let mut clauses = self.list_latency_changes();
        let has_group = clauses
            .iter()
            .flat_map(|clause| &clause.figures)
            .any(|judged| judged.estimate.metric.clients.is_some());
        if !has_group || first.estimate.metric.counts_failures() || self.judgement.work.has_rise() {
            return None;
        }
        clauses.extend(self.find_throughput());
        clauses.extend(self.find_stale_reads());
        clauses.extend(self.find_peaks());
        self.add_other_figures(&mut clauses, first);
        let nobody_faster_in = self.add_evenness(&mut clauses);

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
        let (named, further): (Vec<_>, Vec<_>) = clauses.into_iter().partition(|it| it.is_required);
        let nobody_faster_in = nobody_faster_in.filter(|_| further.iter().all(|it| !it.is_gain));
        Some(TradeOff { named, further, nobody_faster_in })
    }

    /// That of all clients, or those of the groups.
    fn medians_of(&self, scope: &Scope) -> Vec<&'a JudgedMetric> {
        let is_median = |metric: &Metric| metric.is_typical_latency() && metric.scope == *scope;
        self.judgement.metrics.iter().filter(|judged| is_median(&judged.estimate.metric)).collect()
    }

    /// The largest comes first.
    fn list_latency_changes(&self) -> Vec<Clause<'a>> {
        let mut clauses = Vec::new();
        for scope in &SCOPES {
            let outcomes = [Outcome::Better, Outcome::Worse].into_iter();
            clauses.extend(outcomes.filter_map(|outcome| self.find_medians_with(scope, outcome)));
        }
        let size = |clause: &Clause| clause.figures[0].estimate.size();
        clauses.sort_by(|a, b| size(b).total_cmp(&size(a)));
        clauses
    }

    fn find_medians_with(&self, scope: &Scope, outcome: Outcome) -> Option<Clause<'a>> {
        let mut figures = self.medians_of(scope);
        figures.retain(|judged| judged.verdict.outcome() == outcome);
        figures.sort_by(|a, b| b.estimate.size().total_cmp(&a.estimate.size()));
        let largest = &figures.first()?.estimate;
        let counts = ChangedClients::count(self.judgement, &largest.metric, self.clients.baseline);
        Some(Clause {
            statement: Statement::Medians(scope.clone(), counts),
            is_gain: outcome == Outcome::Better,
            is_required: largest.ratio >= NAMED_FACTOR,
            figures,
        })
    }

    fn find_throughput(&self) -> Option<Clause<'a>> {
        let mut all = self.judgement.metrics.iter();
        let judged =
            all.find(|judged| judged.estimate.metric.statistic == Statistic::Throughput)?;
        let looks_changed = judged.verdict.outcome() == Outcome::Undecided
            && self.is_throughput_apart
            && judged.estimate.size() >= judged.estimate.metric.log_margin();
        (judged.verdict.is_change() || looks_changed).then(|| Clause::from_figure(judged))
    }

    fn find_stale_reads(&self) -> Option<Clause<'a>> {
        let share = self.stale_share.filter(|share| *share > 0.0)?;
        Some(Clause::required_price(Statement::StaleReads(share)))
    }

    /// Clients that had a fast node pay with half of their reads, which no median shows.
    fn find_peaks(&self) -> Option<Clause<'a>> {
        let peaks = self.clients.candidate.peaks_us(Requests::READS)?;
        Some(Clause::required_price(Statement::PeaksOfReads(peaks)))
    }

    /// A tail or a single operation, if it is the `first` finding or the only slower latency.
    fn add_other_figures(&self, clauses: &mut Vec<Clause<'a>>, first: &'a JudgedMetric) {
        if clauses.iter().all(|clause| !clause.figures.contains(&first)) {
            clauses.insert(0, Clause::from_figure(first));
        }
        let is_slower = |judged: &JudgedMetric| {
            judged.verdict.outcome() == Outcome::Worse && judged.estimate.metric.is_latency()
        };
        if !clauses.iter().flat_map(|clause| &clause.figures).any(|judged| is_slower(judged)) {
            let slower = most_important(self.judgement.metrics.iter().filter(|it| is_slower(it)));
            clauses
                .extend(slower.map(|it| Clause { is_required: true, ..Clause::from_figure(it) }));
        }
    }

    /// Adds that the groups of reads have merged or arisen. Returns their requests if all clients
    /// have paid for the former.
    fn add_evenness(&self, clauses: &mut Vec<Clause<'a>>) -> Option<Scope> {
        let is_of_groups = |clause: &&Clause| {
            clause.figures.iter().any(|judged| judged.estimate.metric.is_of_spread())
        };
        let figures = clauses.iter().find(is_of_groups)?.figures.clone();
        let Metric { scope, margin, .. } = &figures[0].estimate.metric;
        let groups = self.medians_of(scope);
        let Sides { baseline: before, candidate: after } =
            self.clients.map(|side| side.medians_us(scope.requests()));
        if before.is_empty() && !after.is_empty() {
            let statement = Statement::Split(scope.clone(), after);
            clauses.push(Clause { statement, is_gain: false, is_required: false, figures });
            return None;
        }
        let after_us = groups.iter().map(|group| group.estimate.values.candidate);
        let is_even = after_us.clone().fold(0.0, f64::max)
            <= MAX_EVEN_RATIO * after_us.fold(f64::INFINITY, f64::min);
        if before.is_empty() || !after.is_empty() || groups.len() < 2 || !is_even {
            return None;
        }
        let at = self.median_of_candidate_us(scope)?;
        let mut from = Vec::new();
        if groups.iter().all(|group| group.estimate.ratio > 1.0 + margin)
            && let Some(throughput) =
                clauses.iter_mut().find(|it| !it.is_gain && it.is_throughput())
        {
            // The earlier medians say what each group pays, and leave room for the throughput.
            throughput.is_required = true;
            from = before;
            clauses.retain(|clause| clause.requests() != Some(scope));
        }
        let statement = Statement::Even { scope: scope.clone(), at, from };
        clauses.insert(0, Clause { statement, is_gain: true, is_required: true, figures });
        groups.iter().all(|group| group.estimate.ratio > 1.0).then(|| scope.clone())
    }

    fn median_of_candidate_us(&self, scope: &Scope) -> Option<f64> {
        let is_median =
            |metric: &Metric| metric.is_median_of_all_clients() && metric.scope == *scope;
        let judged =
            self.of_all.metrics.iter().find(|judged| is_median(&judged.estimate.metric))?;
        Some(judged.estimate.values.candidate)
    }
}

impl<'a> TradeOff<'a> {
    /// Those that its headline names.
    pub fn figures(&self) -> impl Iterator<Item = &'a JudgedMetric> {
        self.named.iter().flat_map(|clause| &clause.figures).copied()
    }

    /// `name` is that of the candidate.
    pub fn describe(&self, name: &str) -> String {
        format!("{}: {}.", capitalize_generated(name), describe_clauses(&self.named))
    }
}

impl<'a> Clause<'a> {
    fn from_figure(judged: &'a JudgedMetric) -> Clause<'a> {
        let is_gain = judged.estimate.looks_better();
        Clause { statement: Statement::Figure, is_gain, is_required: false, figures: vec![judged] }
    }

    fn required_price(statement: Statement) -> Clause<'a> {
        Clause { statement, is_gain: false, is_required: true, figures: Vec::new() }
    }

    fn is_throughput(&self) -> bool {
        self.figures.iter().any(|it| it.estimate.metric.statistic == Statistic::Throughput)
    }

    /// The requests whose medians it is about.
    fn requests(&self) -> Option<&Scope> {
        match &self.statement {
            Statement::Medians(scope, _)
            | Statement::Split(scope, _)
            | Statement::Even { scope, .. } => Some(scope),
            Statement::PeaksOfReads(_) => Some(&Scope::Kind(OperationKind::Read)),
            Statement::Figure | Statement::StaleReads(_) => None,
        }
    }

    /// Without the subject if it is about the medians of some requests.
    fn describe(&self) -> String {
        match &self.statement {
            Statement::Medians(_, counts) => {
                let largest = self.figures[0];
                let size = match largest.verdict.bound() {
                    _ if self.figures.len() == 1 => largest.describe_size("at least "),
                    Some(_) => largest.comparative().into(),
                    None => format!("up to {}", largest.describe_size("")),
                };
                let share = counts
                    .map(|it| it.describe_share(if self.is_gain { it.faster } else { it.slower }));
                format!(
                    "are {size}{}",
                    share.map(|it| format!(" for {it} clients")).unwrap_or_default()
                )
            }
            Statement::Figure => {
                let judged = self.figures[0];
                let verb = if judged.verdict.is_change() { "is" } else { "looks" };
                format!(
                    "{} {verb} {}",
                    judged.estimate.metric.subject(),
                    judged.describe_size("at least ")
                )
            }
            Statement::StaleReads(share) => {
                format!("{} of the reads are stale", format_percent(*share))
            }
            Statement::PeaksOfReads(peaks) => {
                format!("take {} ms for every client", format_medians_ms(peaks))
            }
            Statement::Split(_, medians) => match medians[..] {
                [fast, slow] => format!(
                    "split into {} and {} ms",
                    format_medians_ms(&[fast]),
                    format_medians_ms(&[slow])
                ),
                _ => format!(
                    "split into {} groups, from {} ms",
                    medians.len(),
                    format_medians_ms(medians)
                ),
            },
            Statement::Even { at, from, .. } => {
                let from =
                    (!from.is_empty()).then(|| format!(" (from {})", format_medians_ms(from)));
                format!("even out at {} ms{}", format_medians_ms(&[*at]), from.unwrap_or_default())
            }
        }
    }
}

/// `reads`, `writes` or `requests`.
pub fn plural_of(scope: &Scope) -> &'static str {
    match scope {
        Scope::Kind(OperationKind::Read) => "reads",
        Scope::Kind(_) => "writes",
        Scope::All | Scope::Operation(_) => "requests",
    }
}

/// The gains, and then their prices. A subject is not repeated.
pub fn describe_clauses(clauses: &[Clause]) -> String {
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
        if let Some(scope) = clause.requests()
            && previous.and_then(Clause::requests) != Some(scope)
        {
            text += &format!("{} ", plural_of(scope));
        }
        text += &clause.describe();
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
