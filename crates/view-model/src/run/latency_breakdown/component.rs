//! The components of a response time.

use fwit_analysis::run::view::LatencyBreakdown;

/// If nodes report their processing time, `Network` and `Node` replace `Service`.
#[derive(Clone, Copy)]
pub(super) enum Component {
    Wait,
    Redirect,
    BeforeSending,
    Service,
    Network,
    Node,
    AfterLastByte,
}

impl Component {
    /// In chronological order.
    pub const ALL: [Self; 7] = [
        Self::Wait,
        Self::Redirect,
        Self::BeforeSending,
        Self::Service,
        Self::Network,
        Self::Node,
        Self::AfterLastByte,
    ];

    pub fn mean_us(self, parts: &LatencyBreakdown) -> f64 {
        // The node's clock may show more than the service time.
        let node_us = parts.server_us.map(|us| us.min(parts.service_us));
        match self {
            Self::Wait => parts.wait_us,
            Self::Redirect => parts.redirect_us,
            Self::BeforeSending => parts.browser_us,
            Self::Service if node_us.is_some() => 0.0,
            Self::Service => parts.service_us,
            Self::Network => node_us.map_or(0.0, |us| parts.service_us - us),
            Self::Node => node_us.unwrap_or(0.0),
            Self::AfterLastByte => parts.page_us,
        }
    }

    pub fn name(self, has_browser: bool) -> &'static str {
        match self {
            Self::Wait => "wait",
            Self::Redirect => "redirect",
            Self::BeforeSending if has_browser => "browser",
            Self::BeforeSending => "connection",
            Self::Service => "service",
            Self::Network => "network",
            Self::Node => "node",
            Self::AfterLastByte if has_browser => "page",
            Self::AfterLastByte => "rest",
        }
    }

    /// The name that is used if there are runs with and without a browser.
    pub fn preferred_name(self) -> &'static str {
        self.name(true)
    }

    pub fn description(self, has_browser: bool) -> &'static str {
        match self {
            Self::Wait => "waiting for a connection",
            Self::Redirect => "following redirects and finding the right node",
            Self::BeforeSending if has_browser => {
                "in the browser before it was sent: its queue, a connection, a preflight"
            }
            Self::BeforeSending => "setting up a connection",
            Self::Service => "request start to last byte",
            Self::Network if has_browser => {
                "service time minus the time that the node reports: network and sockets"
            }
            Self::Network => "round trip between client and node",
            Self::Node if has_browser => "processing time reported by the node (Server-Timing)",
            Self::Node => "in the node: queue, work, replication",
            Self::AfterLastByte if has_browser => "last byte to this page's code",
            Self::AfterLastByte => "last byte to the end of the request",
        }
    }
}
