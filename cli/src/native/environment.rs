//! Describes a native load's connections for its run file.

use fwit_native_transport::options::{ConnectionOptions, HttpVersionChoice};
use fwit_run_file::connection_settings::{CONNECTIONS, HTTP_VERSION, KEEP_ALIVE, PROXY, RESOLVE};

use super::NativeClientConfig;
use crate::run_metadata;

impl NativeClientConfig {
    /// The machine, and the settings that change the latency.
    pub fn describe_environment(&self) -> Vec<(String, String)> {
        let ConnectionOptions { http_version, disable_keepalive, resolve, proxy } =
            &self.network.options;
        let http_version = match http_version {
            HttpVersionChoice::Negotiated => None,
            HttpVersionChoice::Http1Only => Some("1.1".into()),
            HttpVersionChoice::Http2PriorKnowledge => Some("2".into()),
        };
        let settings = [
            (KEEP_ALIVE, disable_keepalive.then(|| "off".into())),
            (HTTP_VERSION, http_version),
            (CONNECTIONS, self.network.max_connections_per_address.map(|limit| limit.to_string())),
            (
                RESOLVE,
                resolve.iter().map(ToString::to_string).reduce(|list, next| list + " " + &next),
            ),
            (PROXY, proxy.as_ref().map(ToString::to_string)),
        ];
        let mut environment = run_metadata::environment_facts();
        environment.push(("client".into(), "native".into()));
        environment.extend(
            settings
                .into_iter()
                .filter_map(|(setting, value)| Some((setting.label.into(), value?))),
        );
        environment
    }
}
