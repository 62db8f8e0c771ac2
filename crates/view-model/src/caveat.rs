//! What else the reader of a result should know. Like every finding, a caveat is data.

use std::collections::BTreeMap;

use fwit_analysis::experiment::caveat::ExperimentCaveat;
use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::judgement::generator_error::LoadGenerator;
use fwit_analysis::judgement::{JudgedMetric, Metric};
use fwit_analysis::run::view::{ErrorGroup, Percentile, RunView};
use fwit_run_file::traffic::RedirectChain;
use fwit_run_file::unsent_load::UnsentLoad;

use crate::comparison::changes::SideEffect;
use crate::run::browser::BrowserLimits;
use crate::run::caveats::RunCaveat;
use crate::run::read_routing::StaleReads;

/// One caveat for each cause, the most serious first.
#[derive(Debug, Default)]
pub(crate) struct CaveatSet<'a>(BTreeMap<Cause, Caveat<'a>>);

impl<'a> CaveatSet<'a> {
    /// A cause keeps its first caveat.
    pub fn add(&mut self, caveats: impl IntoIterator<Item = Caveat<'a>>) {
        for caveat in caveats {
            self.0.entry(caveat.cause()).or_insert(caveat);
        }
    }

    pub fn has(&self, cause: Cause) -> bool {
        self.0.contains_key(&cause)
    }

    pub fn take(&mut self, cause: Cause) -> Option<Caveat<'a>> {
        self.0.remove(&cause)
    }

    pub fn into_caveats(self) -> impl Iterator<Item = Caveat<'a>> {
        self.0.into_values()
    }
}

impl<'a> FromIterator<Caveat<'a>> for CaveatSet<'a> {
    fn from_iter<I: IntoIterator<Item = Caveat<'a>>>(caveats: I) -> Self {
        let mut set = CaveatSet::default();
        set.add(caveats);
        set
    }
}

/// `run` and `runs` are indexes into the compared runs. No list is empty.
#[derive(Debug)]
pub(crate) enum Caveat<'a> {
    OfRun(&'a RunView, RunCaveat<'a>),
    OfExperiment(&'a ExperimentCaveat),

    // Of any result.
    Browser(BrowserLimits),
    /// By the name of a variant or cell, with the highest share first.
    StaleReads(Vec<(String, StaleReads)>),
    /// The filter leaves no groups of clients, although the run has some.
    BlendedGroups,
    GroupsOfWholeRun,

    // Of some compared runs.
    InRun {
        run: usize,
        caveat: RunCaveat<'a>,
    },
    /// Each run that has a caveat with this cause.
    InRuns(Cause, Vec<(usize, RunCaveat<'a>)>),
    RunsWith {
        flaw: RunFlaw,
        runs: Vec<usize>,
    },
    /// So many listed runs have latencies that include failed requests.
    ListedWithFailures(usize),
    /// The name of each run, and what its file says that it has lost.
    UnreadData(Vec<(&'a String, &'a String)>),
    ImpreciseFiles(Vec<(Imprecision<'a>, Vec<usize>)>),
    UnsentLoad {
        run: usize,
        unsent: UnsentLoad,
    },
    Redirects {
        run: usize,
        chain: RedirectChain,
    },
    FromLink {
        run: usize,
    },

    // Of their differences.
    Setup(SetupDifference<'a>),
    OtherMix,
    LeftoverKeys,
    OtherResponses(&'a JudgedMetric),
    /// With the highest share, and the most frequent error of that run.
    Errors(f64, Option<&'a ErrorGroup>),
    /// The leaders of each run that had any, in their order.
    OtherLeaders(Vec<Vec<&'a str>>),

    // Of their table.
    /// A message in the grouping's documented JSON.
    OfGrouping(Cause, &'a str),
    Duplicates(usize),
    DisagreeingRepeats {
        cell: String,
        metric: &'a Metric,
        range: [f64; 2],
    },
    EmptyCells(Vec<String>),
    TooFewSamples(&'a Metric),
    NoPercentile(Percentile),
    /// Most requests failed in so many runs.
    FailedRuns(usize),
    FewRepeats {
        are_single: bool,
        advice: RepeatAdvice<'a>,
    },
    /// Of a typical request. Another caveat `has_advice` for a busy computer.
    ClientDelay {
        generator: LoadGenerator,
        delay_us: f64,
        has_advice: bool,
    },

    // Of a trend, with the number of plans or runs.
    SeveralPlans(usize),
    WithoutStartTime(usize),
    WithoutFigures(usize),
    SomeSimulated,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum RunFlaw {
    EndedEarly,
    UnplannedFault,
    UselessResponses,
    FailuresInLatency,
    BehindRate,
}

/// What the file of another tool only assumes, rounds or leaves out.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Imprecision<'a> {
    UnknownErrors,
    AssumedDuration,
    RoundedLatencies,
    /// With the kind of failures, as the file names it.
    UncountedFailures(&'a str),
}

#[derive(Debug)]
pub(crate) enum SetupDifference<'a> {
    SimulatedAndReal,
    AllSimulated,
    /// Only some tools correct for coordinated omission.
    OtherCorrections,
    OtherTools,
    BrowserAndNative,
    OtherTests,
    OtherClocks,
    /// Connections were lost, and only some runs are of a version with failover.
    OtherFailover,
    Redirects,
    OtherDurations {
        shortest_s: f64,
        longest_s: f64,
    },
    OtherLoad(SideEffect<'a>),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum RepeatAdvice<'a> {
    /// The rows are named by bare numbers of this dimension, and so may be repeats.
    ChooseDimension(&'a str),
    /// The sides have one plan.
    TagRuns,
    Repeat,
}

impl Caveat<'_> {
    pub fn cause(&self) -> Cause {
        match self {
            Self::OfRun(_, caveat) | Self::InRun { caveat, .. } => caveat.cause(),
            Self::OfExperiment(caveat) => caveat.cause(),
            Self::InRuns(cause, _) | Self::OfGrouping(cause, _) => *cause,
            Self::Browser(_) => Cause::Browser,
            Self::StaleReads(_) => Cause::StaleReads,
            Self::BlendedGroups | Self::GroupsOfWholeRun => Cause::BlendedGroups,
            Self::RunsWith { flaw, .. } => match flaw {
                RunFlaw::EndedEarly => Cause::EndedEarly,
                RunFlaw::UnplannedFault => Cause::UnplannedFaults,
                RunFlaw::UselessResponses => Cause::UselessResponses,
                RunFlaw::FailuresInLatency => Cause::FailuresInLatency,
                RunFlaw::BehindRate => Cause::UnsentLoad,
            },
            Self::ListedWithFailures(_) => Cause::FailuresInLatency,
            Self::UnreadData(_) => Cause::UnreadData,
            Self::ImpreciseFiles(_) => Cause::IncompleteFiles,
            Self::UnsentLoad { .. } => Cause::UnsentLoad,
            Self::Redirects { .. } => Cause::Redirects,
            Self::FromLink { .. } => Cause::Link,
            Self::Setup(difference) => difference.cause(),
            Self::OtherMix => Cause::Mix,
            Self::LeftoverKeys => Cause::LeftoverKeys,
            Self::OtherResponses(_) => Cause::OtherResponses,
            Self::Errors(..) => Cause::Errors,
            Self::OtherLeaders(_) => Cause::OtherLeaders,
            Self::Duplicates(_) => Cause::Duplicates,
            Self::DisagreeingRepeats { .. } => Cause::Outliers,
            Self::EmptyCells(_)
            | Self::TooFewSamples(_)
            | Self::NoPercentile(_)
            | Self::FailedRuns(_)
            | Self::WithoutStartTime(_) => Cause::MissingValues,
            Self::FewRepeats { are_single: true, .. } => Cause::SingleRuns,
            Self::FewRepeats { .. } => Cause::Unrepeated,
            Self::ClientDelay { .. } => Cause::ClientDelay,
            Self::SeveralPlans(_) => Cause::OtherLoad,
            Self::WithoutFigures(_) => Cause::RunsLeftOut,
            Self::SomeSimulated => Cause::Simulated,
        }
    }
}

impl SetupDifference<'_> {
    fn cause(&self) -> Cause {
        match self {
            Self::SimulatedAndReal => Cause::SimulatedAndReal,
            Self::AllSimulated => Cause::Simulated,
            Self::OtherCorrections | Self::OtherTools | Self::BrowserAndNative => Cause::OtherTools,
            Self::OtherTests => Cause::OtherTests,
            Self::OtherClocks => Cause::Clocks,
            Self::OtherFailover => Cause::EarlierVersion,
            Self::Redirects => Cause::FirstNode,
            Self::OtherDurations { .. } => Cause::Durations,
            Self::OtherLoad(_) => Cause::OtherLoad,
        }
    }
}
