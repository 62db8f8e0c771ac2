//! The causes of caveats, which give them their order and their titles.

use fwit_run_file::warning::WarningKind;
use serde::{Deserialize, Serialize};

use super::evidence::Reason;

/// The most serious comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    OtherProblems,
    UndecidedChecks,
    UnreadData,
    RunsLeftOut,
    EndedEarly,
    UnplannedFaults,
    UnsentLoad,
    SilentNodes,
    Outages,
    ExistingRecords,
    Redirects,
    Browser,
    ClientDelay,
    SimulatedAndReal,
    OtherTools,
    OtherTests,
    OtherLoad,
    Mix,
    LeftoverKeys,
    OtherResponses,
    UselessResponses,
    Errors,
    FailuresInLatency,
    Timing,
    Clocks,
    AssumedDirection,
    IncompleteFiles,
    Outliers,
    Carryover,
    ExcludedPeriods,
    MissingValues,
    BlendedGroups,
    EarlierVersion,
    StaleReads,
    TextAmongNumbers,
    // From here on, they are remarks instead of warnings.
    FewPairs,
    InconclusiveChecks,
    AddedPairs,
    LeaderChanges,
    OtherLeaders,
    Stickiness,
    LateResponses,
    ConnectTime,
    TooFewClients,
    PlanMistake,
    ReusedRows,
    RemainingData,
    AddedRequests,
    Events,
    SamePlan,
    Duplicates,
    Durations,
    FirstNode,
    Simulated,
    Unrepeated,
    SingleRuns,
    Link,
}

impl Cause {
    /// The caveat that can explain why a comparison has no verdict.
    pub fn explaining(reason: Reason) -> Option<Cause> {
        match reason {
            Reason::Responses(_) => Some(Cause::LeftoverKeys),
            Reason::Mix => Some(Cause::Mix),
            Reason::UnsentLoad => Some(Cause::UnsentLoad),
            Reason::FailuresInLatency => Some(Cause::FailuresInLatency),
            _ => None,
        }
    }

    /// `None` unless warnings of this kind have a caveat of their own.
    pub fn from_warning(kind: WarningKind) -> Option<Cause> {
        match kind {
            WarningKind::RequestsWithheld | WarningKind::UnprovenRecord => {
                Some(Cause::ExistingRecords)
            }
            WarningKind::ConnectTime => Some(Cause::ConnectTime),
            WarningKind::TooFewClients => Some(Cause::TooFewClients),
            WarningKind::PlanMistake => Some(Cause::PlanMistake),
            WarningKind::UnclearNumber => Some(Cause::TextAmongNumbers),
            WarningKind::RowsRepeated => Some(Cause::ReusedRows),
            _ => None,
        }
    }

    pub fn title(self) -> &'static str {
        match self {
            Cause::OtherProblems => "further problems",
            Cause::UndecidedChecks => "not everything was checked",
            Cause::InconclusiveChecks => "inconclusive checks",
            Cause::StaleReads => "some reads were stale",
            Cause::OtherLeaders => "different leaders",
            Cause::Stickiness => "stickiness",
            Cause::LateResponses => "the rate leaves out late responses",
            Cause::TooFewClients => "the load needs more clients",
            Cause::PlanMistake => "the plan may have a mistake",
            Cause::TextAmongNumbers => "cells may be sent wrongly",
            Cause::ReusedRows => "rows were reused",
            Cause::RemainingData => "data remains",
            Cause::AddedRequests => "requests beyond the load",
            Cause::ConnectTime => "latencies leave out the time to connect",
            Cause::UnreadData => "problems in a file",
            Cause::RunsLeftOut => "runs are left out",
            Cause::EndedEarly => "ended early",
            Cause::UnplannedFaults => "only some runs had a fault",
            Cause::UnsentLoad => "load was not sent",
            Cause::SilentNodes => "not all nodes served the load",
            Cause::Outages => "there was an outage",
            Cause::ExistingRecords => "records may have existed before",
            Cause::Redirects => "requests were redirected",
            Cause::Browser => "the browser was the limit",
            Cause::ClientDelay => "client-side delay",
            Cause::SimulatedAndReal => "simulated and real runs",
            Cause::OtherTools => "different tools",
            Cause::OtherTests => "different tests",
            Cause::OtherLoad => "different loads",
            Cause::Mix => "another mix of operations",
            Cause::LeftoverKeys => "test keys were not deleted",
            Cause::OtherResponses => "different responses",
            Cause::UselessResponses => "useless responses",
            Cause::Errors => "some requests failed",
            Cause::FailuresInLatency => "latencies include errors",
            Cause::Timing => "timing may be inaccurate",
            Cause::Clocks => "different clocks",
            Cause::AssumedDirection => "direction assumed",
            Cause::IncompleteFiles => "imprecise files",
            Cause::Outliers => "outliers",
            Cause::Carryover => "periods affect each other",
            Cause::ExcludedPeriods => "periods are excluded",
            Cause::MissingValues => "values are missing",
            Cause::EarlierVersion => "different versions of fwit",
            Cause::FewPairs => "too few pairs",
            Cause::AddedPairs => "stricter tests apply",
            Cause::LeaderChanges => "the leader changed",
            Cause::Events => "events may be missing",
            Cause::SamePlan => "one plan",
            Cause::Duplicates => "duplicates are left out",
            Cause::Durations => "different durations",
            Cause::FirstNode => "counted by first node",
            Cause::Simulated => "simulated",
            Cause::Unrepeated => "too few repeats",
            Cause::Link => "from a link",
            Cause::SingleRuns => "single runs",
            Cause::BlendedGroups => "medians blend groups of clients",
        }
    }

    pub fn is_warning(self) -> bool {
        self < Cause::FewPairs
    }
}
