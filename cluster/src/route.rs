//! What kind of request a path stands for. Delays, limits, routing and metrics depend on it.

/// The routes of the public port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PublicRoute {
    /// A data route: its name in the metrics, and its kind.
    Data(&'static str, DataRouteKind),
    /// `events/subscribe`.
    Subscribe,
    /// `ping`.
    Ping,
    /// `limits`.
    Limits,
    /// `/metrics`.
    Metrics,
    /// `/fault/…`.
    Fault,
    /// Anything else.
    Other,
}

/// What a data route does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DataRouteKind {
    /// Reads the state.
    Read,
    /// Changes the state.
    Write,
    /// Publishes an event, which is written to the log like a write.
    Event,
    /// A write that only the root key may send.
    Admin,
}

impl PublicRoute {
    /// The name in the metrics.
    pub fn metric_label(self) -> &'static str {
        match self {
            Self::Data(name, _) => name,
            Self::Subscribe => "subscribe",
            Self::Ping => "ping",
            Self::Limits => "limits",
            Self::Metrics => "metrics",
            Self::Fault => "fault",
            Self::Other => "other",
        }
    }
}
