//! The entries of a native run's environment that say how it made its connections. An entry is
//! absent if its setting has the default value.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConnectionSetting {
    pub label: &'static str,
    pub default: &'static str,
}

pub const KEEP_ALIVE: ConnectionSetting = ConnectionSetting { label: "keep-alive", default: "on" };
pub const HTTP_VERSION: ConnectionSetting =
    ConnectionSetting { label: "HTTP version", default: "negotiated" };
pub const CONNECTIONS: ConnectionSetting =
    ConnectionSetting { label: "connections", default: "unlimited" };
pub const RESOLVE: ConnectionSetting = ConnectionSetting { label: "resolve", default: "DNS" };
pub const PROXY: ConnectionSetting = ConnectionSetting { label: "proxy", default: "none" };

pub const CONNECTION_SETTINGS: [ConnectionSetting; 5] =
    [KEEP_ALIVE, HTTP_VERSION, CONNECTIONS, RESOLVE, PROXY];
