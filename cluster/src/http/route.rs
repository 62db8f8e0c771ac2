//! Maps a path to its name in the metrics, and to whether it reads or writes.

/// The routes of the public port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PublicRoute {
    /// A data route: its name and kind.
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
pub enum DataRouteKind {
    /// Reads the state.
    Read,
    /// Changes the state.
    Write,
    /// Publishes an event, which is written to the log like a write.
    Event,
    /// A write that only the root key may send.
    Admin,
}

const API_PREFIX: &str = "/db/api/v1/";

const DATA_ROUTES: [(&str, &str, DataRouteKind); 21] = [
    ("set", "set", DataRouteKind::Write),
    ("get", "get", DataRouteKind::Read),
    ("delete", "delete", DataRouteKind::Write),
    ("setnx", "setnx", DataRouteKind::Write),
    ("cas", "cas", DataRouteKind::Write),
    ("bump", "bump", DataRouteKind::Write),
    ("iterate/prefix", "iterate", DataRouteKind::Read),
    ("cache/set", "cache_set", DataRouteKind::Write),
    ("cache/get", "cache_get", DataRouteKind::Read),
    ("cache/delete", "cache_delete", DataRouteKind::Write),
    ("cache/setnx", "cache_setnx", DataRouteKind::Write),
    ("cache/cas", "cache_cas", DataRouteKind::Write),
    ("cache/iterate/prefix", "cache_iterate", DataRouteKind::Read),
    ("blob/set", "blob_set", DataRouteKind::Write),
    ("blob/get", "blob_get", DataRouteKind::Read),
    ("blob/delete", "blob_delete", DataRouteKind::Write),
    ("blob/iterate/prefix", "blob_iterate", DataRouteKind::Read),
    ("events", "publish", DataRouteKind::Event),
    ("admin/api/create", "key_create", DataRouteKind::Admin),
    ("admin/limits/set", "key_limits", DataRouteKind::Admin),
    ("admin/api/delete", "key_delete", DataRouteKind::Admin),
];

impl PublicRoute {
    /// The route of a path.
    pub fn from_path(path: &str) -> Self {
        let Some(rest) = path.strip_prefix(API_PREFIX) else {
            return match path {
                "/metrics" => Self::Metrics,
                "/ping" => Self::Ping,
                _ if path.starts_with("/fault/") => Self::Fault,
                _ => Self::Other,
            };
        };
        match rest {
            "events/subscribe" => Self::Subscribe,
            "ping" => Self::Ping,
            "limits" => Self::Limits,
            _ => DATA_ROUTES
                .iter()
                .find(|(path, ..)| *path == rest)
                .map_or(Self::Other, |(_, name, kind)| Self::Data(name, *kind)),
        }
    }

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_paths_to_routes() {
        assert_eq!(
            PublicRoute::from_path("/db/api/v1/set"),
            PublicRoute::Data("set", DataRouteKind::Write)
        );
        assert_eq!(
            PublicRoute::from_path("/db/api/v1/cache/get"),
            PublicRoute::Data("cache_get", DataRouteKind::Read)
        );
        assert_eq!(
            PublicRoute::from_path("/db/api/v1/events"),
            PublicRoute::Data("publish", DataRouteKind::Event)
        );
        assert_eq!(PublicRoute::from_path("/db/api/v1/events/subscribe"), PublicRoute::Subscribe);
        assert_eq!(PublicRoute::from_path("/fault/crash"), PublicRoute::Fault);
        assert_eq!(PublicRoute::from_path("/set"), PublicRoute::Other);
        assert_eq!(PublicRoute::from_path("/db/api/v1/set/"), PublicRoute::Other);
    }
}
