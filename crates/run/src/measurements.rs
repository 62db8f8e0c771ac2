//! The counts and latencies of a run while they are added up. The recorder and the importers fill
//! them, runs are merged in them, and tables are computed from them. [`Measurements::write`] puts
//! them into a run.
//!
//! Invariant: the sums do not depend on the order in which they were added.

use std::borrow::Cow;
use std::collections::BTreeMap;

use hdrhistogram::Histogram;

use crate::hist;
use crate::latencies::Latencies;
use crate::parts::PartSums;
use crate::times::Times;
use crate::wire::{CensoredFile, CountsFile, LatencyFile, NodeCountsFile, PartsFile, RunFile};
use fwit_quantities::sample::{Bytes, Measure, Outcome, TimeSources};
use fwit_stats::histogram::new_histogram;

/// The name of a node that stands for all nodes, for sums that are not known by node.
pub const ALL_NODES: &str = "";

/// The part of the run in which a request was issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Window {
    /// The warm-up, before the measured window.
    Warmup,
    /// The measured window, which the tables show.
    Measured,
}

/// Counts of requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Requests issued in the window.
    pub issued: u64,
    /// How they ended, in the order of [`Outcome::ALL`].
    pub outcomes: [u64; Outcome::COUNT],
    /// Those with more than one hop.
    pub redirected: u64,
    /// CORS preflights that the browser sent for them.
    pub preflights: u64,
    /// Answers received in the window, even if their requests were issued before it.
    pub completed: u64,
    /// Size of the bodies of these answers and their requests.
    pub bytes: Bytes,
    /// Whether `bytes` is unknown for some of them.
    pub lacks_bytes: bool,
}

/// The requests of one operation whose first hop was to one node.
#[derive(Clone, Debug, Default)]
pub struct Place {
    /// By [`Window`].
    counts: [Counts; 2],
    /// Those with one hop, and redirected ones.
    times: [Option<Box<Times>>; 2],
}

/// The sums of a run.
#[derive(Clone, Debug, Default)]
pub struct Measurements {
    /// Names of the operations.
    pub operations: Vec<String>,
    /// Names of the nodes asked.
    pub nodes: Vec<String>,
    /// By operation, then by node. Created when needed.
    places: Vec<Vec<Option<Box<Place>>>>,
    /// The clocks that service times come from.
    pub time_sources: TimeSources,
}

/// Selects places by the names of operation and node.
pub type Wanted<'a> = &'a dyn Fn(&str, &str) -> bool;

impl Counts {
    /// Adds requests that were issued and ended in the window. Their size is unknown.
    pub fn add(&mut self, outcome: Outcome, n: u64) {
        let mut more = Counts { issued: n, lacks_bytes: true, ..Counts::default() };
        more.outcomes[outcome.index()] = n;
        more.completed = more.answers();
        self.merge(&more);
    }

    /// Adds other counts to these.
    pub fn merge(&mut self, more: &Counts) {
        for (sum, more) in [
            (&mut self.issued, more.issued),
            (&mut self.redirected, more.redirected),
            (&mut self.preflights, more.preflights),
            (&mut self.completed, more.completed),
        ] {
            *sum = sum.saturating_add(more);
        }
        self.outcomes.iter_mut().zip(more.outcomes).for_each(|(a, b)| *a = a.saturating_add(b));
        self.bytes.merge(more.bytes);
        self.lacks_bytes |= more.lacks_bytes;
    }

    /// Requests that were answered.
    pub fn answers(&self) -> u64 {
        self.sum(Outcome::is_answer)
    }

    /// Requests that failed.
    pub fn errors(&self) -> u64 {
        self.sum(Outcome::is_error)
    }

    fn sum(&self, is_counted: fn(Outcome) -> bool) -> u64 {
        let all = Outcome::ALL.into_iter().zip(self.outcomes);
        all.filter(|(outcome, _)| is_counted(*outcome))
            .fold(0, |sum: u64, (_, n)| sum.saturating_add(n))
    }
}

impl From<&NodeCountsFile> for Counts {
    fn from(entry: &NodeCountsFile) -> Counts {
        Counts {
            issued: entry.counts.issued,
            outcomes: entry.counts.outcomes(),
            redirected: entry.redirected,
            preflights: entry.preflights,
            completed: entry.completed(),
            bytes: entry.bytes.unwrap_or_default(),
            lacks_bytes: entry.bytes.is_none(),
        }
    }
}

impl Place {
    pub fn counts(&mut self, window: Window) -> &mut Counts {
        &mut self.counts[window as usize]
    }

    /// The latencies of the measured window.
    pub fn times(&mut self, redirected: bool) -> &mut Times {
        self.times[usize::from(redirected)].get_or_insert_default()
    }

    fn all_times(&self) -> impl Iterator<Item = (bool, &Times)> {
        let both = [false, true].into_iter().zip(&self.times);
        both.filter_map(|(redirected, times)| Some((redirected, times.as_deref()?)))
    }
}

impl Measurements {
    /// The sums of a run.
    pub fn of(run: &RunFile) -> Measurements {
        let mut sums = Measurements::default();
        sums.add(run);
        sums
    }

    /// No sums yet, for these operations.
    pub fn new(operations: Vec<String>) -> Measurements {
        Measurements { operations, ..Measurements::default() }
    }

    /// The place of an operation and a node, by their indexes in the lists of names.
    pub fn place(&mut self, op: usize, node: usize) -> &mut Place {
        if self.places.len() <= op {
            self.places.resize_with(op + 1, Vec::new);
        }
        let nodes = &mut self.places[op];
        if nodes.len() <= node {
            nodes.resize_with(node + 1, || None);
        }
        nodes[node].get_or_insert_default()
    }

    /// The place of an operation and a node, by their names.
    pub fn place_of(&mut self, op: &str, node: &str) -> &mut Place {
        let index = |names: &mut Vec<String>, name: &str| {
            names.iter().position(|known| known == name).unwrap_or_else(|| {
                names.push(name.to_string());
                names.len() - 1
            })
        };
        let (op, node) = (index(&mut self.operations, op), index(&mut self.nodes, node));
        self.place(op, node)
    }

    /// Adds a run.
    pub fn add(&mut self, run: &RunFile) {
        self.time_sources.merge(run.time_sources);
        for (op, counts) in &run.warmup_totals {
            let (issued, outcomes) = (counts.issued, counts.outcomes());
            let more = Counts { issued, outcomes, ..Counts::default() };
            self.place_of(op, ALL_NODES).counts(Window::Warmup).merge(&more);
        }
        for entry in &run.counts {
            self.place_of(&entry.op, &entry.node).counts(Window::Measured).merge(&entry.into());
        }
        for PartsFile { op, node, redirected, sums } in &run.parts {
            self.place_of(op, node).times(*redirected).parts.merge(sums);
        }
        for entry in &run.latency {
            let times = self.place_of(&entry.op, &entry.node).times(entry.redirected);
            for (measure, latencies) in entry.latencies() {
                latencies.add_to(times.answers_mut(measure));
            }
        }
        for CensoredFile { op, node, redirected, measure, hist, .. } in &run.censored {
            hist.add_to(self.place_of(op, node).times(*redirected).censored_mut(*measure));
        }
    }

    /// The places with their operation and node, in the order of the names.
    fn places(&self) -> impl Iterator<Item = (&str, &str, &Place)> {
        self.operations.iter().zip(&self.places).flat_map(|(op, nodes)| {
            let some = self.nodes.iter().zip(nodes);
            some.filter_map(move |(node, place)| Some((&**op, &**node, place.as_deref()?)))
        })
    }

    fn wanted<'a>(&'a self, wanted: Wanted<'a>) -> impl Iterator<Item = &'a Place> {
        self.places().filter(|(op, node, _)| wanted(op, node)).map(|(.., place)| place)
    }

    /// The sum of some counts.
    pub fn counts(&self, window: Window, wanted: Wanted<'_>) -> Counts {
        self.wanted(wanted).fold(Counts::default(), |mut sum, place| {
            sum.merge(&place.counts[window as usize]);
            sum
        })
    }

    /// The sum of some parts of response times.
    pub fn parts(&self, wanted: Wanted<'_>) -> PartSums {
        let times = self.wanted(wanted).flat_map(Place::all_times);
        times.fold(PartSums::default(), |mut sum, (_, times)| {
            sum.merge(&times.parts);
            sum
        })
    }

    /// The exact sum of all latencies at the cluster, µs, where the histograms are less exact.
    pub fn exact_sum_us(&self) -> f64 {
        let times = self.places().flat_map(|(.., place)| place.all_times());
        times.filter_map(|(_, times)| times.exact(Measure::Cluster)).map(|(sum_us, _)| sum_us).sum()
    }

    /// Some latencies of answers.
    pub fn answers(&self, measure: Measure, wanted: Wanted<'_>) -> Cow<'_, Histogram<u64>> {
        self.histogram(wanted, |times| times.answers(measure))
    }

    /// Some lower bounds of latencies that are not known exactly: of timeouts, of requests that
    /// were aborted at the end of the run, and of requests that never got a connection.
    pub fn censored(&self, measure: Measure, wanted: Wanted<'_>) -> Cow<'_, Histogram<u64>> {
        self.histogram(wanted, |times| times.censored(measure))
    }

    fn histogram(
        &self,
        wanted: Wanted<'_>,
        histogram_of: impl Fn(&Times) -> Option<&Histogram<u64>>,
    ) -> Cow<'_, Histogram<u64>> {
        let places = self.places().filter(|(op, node, _)| wanted(op, node));
        let mut list =
            places.flat_map(|(.., place)| place.all_times()).filter_map(|(_, t)| histogram_of(t));
        let Some(first) = list.next() else { return Cow::Owned(new_histogram()) };
        // A single histogram is not copied.
        let mut sum = Cow::Borrowed(first);
        list.for_each(|more| hist::add(sum.to_mut(), more));
        sum
    }

    /// The same sums in a form that does not depend on the order in which runs were added.
    #[must_use]
    pub fn canonical(&self) -> Measurements {
        let mut places: Vec<(&str, &str, &Place)> = self.places().collect();
        places.sort_by_key(|(op, node, _)| (*op, *node));
        let mut nodes = self.nodes.clone();
        nodes.sort_unstable();
        let mut sorted =
            Measurements { nodes, time_sources: self.time_sources, ..Measurements::default() };
        for (op, node, place) in places {
            let copy = sorted.place_of(op, node);
            copy.clone_from(place);
            let times = copy.times.iter_mut().flatten();
            times.flat_map(|t| t.histograms_mut()).for_each(|h| *h = hist::canonical(h));
        }
        sorted
    }

    /// Writes the sums into a run, in place of those that it has.
    pub fn write(&self, run: &mut RunFile) {
        run.time_sources = self.time_sources;
        (run.totals, run.warmup_totals) = (BTreeMap::new(), BTreeMap::new());
        (run.counts, run.latency) = (Vec::new(), Vec::new());
        (run.censored, run.parts) = (Vec::new(), Vec::new());
        for (op, node, place) in self.places() {
            let key = || (op.to_string(), node.to_string());
            let [warmup, measured] = &place.counts;
            for (totals, more) in [(&mut run.warmup_totals, warmup), (&mut run.totals, measured)] {
                let more = CountsFile::new(more.issued, more.outcomes);
                totals.entry(op.to_string()).or_default().merge(&more);
            }
            if measured.issued + measured.completed > 0 {
                let (op, node) = key();
                run.counts.push(NodeCountsFile {
                    op,
                    node,
                    redirected: measured.redirected,
                    preflights: measured.preflights,
                    completed: Some(measured.completed),
                    bytes: (!measured.lacks_bytes).then_some(measured.bytes),
                    counts: CountsFile::new(measured.issued, measured.outcomes),
                });
            }
            for (redirected, times) in place.all_times() {
                run.latency.extend(latencies(key(), redirected, times));
                run.censored.extend(Measure::ALL.into_iter().filter_map(|measure| {
                    let (times, (op, node)) = (times.censored(measure)?, key());
                    let (count, hist) = (times.len(), Latencies::of(times));
                    Some(CensoredFile { op, node, redirected, measure, count, hist })
                }));
                if times.parts.answers > 0 {
                    let (op, node) = key();
                    run.parts.push(PartsFile { op, node, redirected, sums: times.parts });
                }
            }
        }
    }
}

/// The entries of a run for these latencies. Times to first byte belong to the entry of their
/// service times.
fn latencies(
    (op, node): (String, String),
    redirected: bool,
    times: &Times,
) -> impl Iterator<Item = LatencyFile> {
    let histogram_of = |measure| times.answers(measure).filter(|h| !h.is_empty());
    let measures = Measure::ALL.into_iter().filter(|measure| *measure != Measure::FirstByte);
    measures.filter_map(move |measure| {
        let histogram = histogram_of(measure)?;
        let first_byte = histogram_of(Measure::FirstByte).filter(|_| measure == Measure::Service);
        let (mean_us, max_us) = match times.exact(measure) {
            Some((sum_us, max_us)) => (sum_us / histogram.len() as f64, max_us),
            None => (histogram.mean(), histogram.max()),
        };
        Some(LatencyFile {
            op: op.clone(),
            node: node.clone(),
            redirected,
            measure,
            count: histogram.len(),
            mean_us: hist::short(mean_us),
            max_us,
            hist: Latencies::of(histogram),
            first_byte: first_byte.map(Latencies::of).unwrap_or_default(),
        })
    })
}
