//! The causes of caveats.

use serde::{Deserialize, Serialize};

/// The most serious comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    OtherProblems,
    UndecidedChecks,
    UnreadData,
    RunsLeftOut,
    EndedEarly,
    UnsentLoad,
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
    EarlierVersion,
    StaleReads,
    // From here on, they are remarks instead of warnings.
    FewPairs,
    AddedPairs,
    LeaderChanges,
    OtherLeaders,
    Stickiness,
    LateResponses,
    ConnectTime,
    Events,
    SamePlan,
    Duplicates,
    Durations,
    FirstNode,
    Simulated,
    Unrepeated,
    Link,
}

impl Cause {
    pub fn title(self) -> &'static str {
        match self {
            Cause::OtherProblems => "further problems",
            Cause::UndecidedChecks => "not everything was checked",
            Cause::StaleReads => "some reads were stale",
            Cause::OtherLeaders => "different leaders",
            Cause::Stickiness => "stickiness",
            Cause::LateResponses => "the rate leaves out late responses",
            Cause::ConnectTime => "latencies leave out the time to connect",
            Cause::UnreadData => "problems in a file",
            Cause::RunsLeftOut => "runs are left out",
            Cause::EndedEarly => "ended early",
            Cause::UnsentLoad => "load was not sent",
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
            Cause::Errors => "latencies leave out errors other than timeouts",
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
        }
    }

    pub fn is_warning(self) -> bool {
        self < Cause::FewPairs
    }
}
