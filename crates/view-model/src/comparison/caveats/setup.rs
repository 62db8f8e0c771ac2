//! Words the caveats about differences in how the compared runs were made.

mod findings;

use fwit_analysis::judgement::caveat::{Cause, Caveats};

use self::findings::{SetupFinding, find_differences};
use crate::comparison::input::HeadlineInput;

pub(super) fn add_differences_of_setup(caveats: &mut Caveats, input: HeadlineInput) {
    for finding in find_differences(input) {
        caveats.add(finding.cause(), finding.describe());
    }
}

impl SetupFinding {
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
            Self::OtherLoad { .. } => Cause::OtherLoad,
        }
    }

    fn describe(&self) -> String {
        let sentence = match self {
            Self::SimulatedAndReal => {
                "A difference shows how far the simulation is from the cluster."
            }
            Self::AllSimulated => "The runs say nothing of a real cluster.",
            Self::OtherCorrections => {
                "The runs come from different tools, of which only some correct for coordinated \
                 omission."
            }
            Self::OtherTools => {
                "The runs come from different tools or formats, which count and time requests \
                 differently."
            }
            Self::BrowserAndNative => {
                "Only some runs were sent by a browser. It adds time to each request, and sends \
                 GETs with “Cache-Control: no-cache”, which may bypass a server's cache."
            }
            Self::OtherTests => "The runs are different tests, which do different work.",
            Self::OtherClocks => {
                "The runs were not timed by the same clock, so response times are compared."
            }
            Self::OtherFailover => {
                "In earlier versions, clients stayed on a node that they could not reach."
            }
            Self::Redirects => "A redirected request counts at the node that it was sent to first.",
            Self::OtherDurations { shortest_s, longest_s } => {
                return format!("The runs last from {shortest_s:.1} to {longest_s:.1} s.");
            }
            Self::OtherLoad { dimension, values } => {
                return format!("The groups also differ in {dimension}: {values}.");
            }
        };
        sentence.into()
    }
}
