//! The columns of the table of the slowest requests.

use fwit_analysis::run::view::SlowRequest;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use crate::number_format::format_elapsed;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlowRequestColumn {
    After,
    Took,
    Operation,
    Node,
    Client,
    Cause,
    KeyAndId,
}

impl SlowRequestColumn {
    pub const ALL: [Self; 7] = [
        Self::After,
        Self::Took,
        Self::Operation,
        Self::Node,
        Self::Client,
        Self::Cause,
        Self::KeyAndId,
    ];

    pub fn heading(self) -> &'static str {
        match self {
            Self::After => "after",
            Self::Took => "took",
            Self::Operation => "operation",
            Self::Node => "node",
            Self::Client => "client",
            Self::Cause => "main delay or error",
            Self::KeyAndId => "key and id",
        }
    }

    pub fn is_number(self) -> bool {
        matches!(self, Self::After | Self::Took | Self::Client)
    }

    /// The request's time counts from `origin_s`.
    pub fn text(self, slow: &SlowRequest, origin_s: u32) -> String {
        match self {
            Self::After => format_elapsed(slow.at_us as f64 / 1e6 - f64::from(origin_s)),
            Self::Took => Micros(slow.took_us).to_string(),
            Self::Operation => slow.op.clone(),
            Self::Node if slow.responding_node.is_empty() => slow.node.clone(),
            Self::Node => format!("{}, then {}", slow.node, slow.responding_node),
            Self::Client => slow.client.map(|client| client.to_string()).unwrap_or_default(),
            Self::Cause => slowest_part_or_failure_label(slow),
            Self::KeyAndId => {
                let texts = [slow.key.as_str(), slow.id.as_str()];
                Vec::from_iter(texts.into_iter().filter(|text| !text.is_empty())).join(" · ")
            }
        }
    }
}

/// The part that took most of the time, or how the request failed.
fn slowest_part_or_failure_label(slow: &SlowRequest) -> String {
    if slow.outcome != RequestOutcome::Ok {
        return slow.outcome.label().to_string();
    }
    let [wait_us, redirect_us, browser_us, service_us, page_us] = slow.parts_us;
    let parts = [
        ("waiting for a connection", wait_us),
        ("redirects", redirect_us),
        ("browser", browser_us),
        ("node and network", service_us),
        ("page", page_us),
    ];
    // A component that exceeds the total cannot be part of the time that the table shows.
    let parts = parts.into_iter().filter(|(_, us)| (1..=slow.took_us).contains(us));
    let largest = parts.max_by_key(|(_, us)| *us);
    largest.map_or_else(String::new, |(name, us)| format!("{name}, {}", Micros(us)))
}
