//! The protocols that come with fwit, one file each.

use std::sync::{Arc, OnceLock};

use super::file::{ProtocolFile, StepSpec};
use super::{Protocol, SIMULATED_PROTOCOL, compile_protocol, parse_protocol};

macro_rules! embed_protocol_files {
    ($($name:literal),+) => {
        /// Names of the built-in protocols, in the order of the form.
        pub const BUILT_IN_PROTOCOLS: &[&str] = &[$($name),+];
        static FILES: &[(&str, &str)] =
            &[$(($name, include_str!(concat!("files/", $name, ".json")))),+];
    };
}

embed_protocol_files!(
    "insi",
    "etcd",
    "redis-webdis",
    "nacos",
    "nacos-3",
    "r-nacos",
    "openraft-kv",
    "rqlite",
    "consul",
    "nomad",
    "vault-kv2",
    "vault-kv1",
    "couchdb",
    "elasticsearch",
    "opensearch",
    "seaweedfs",
    "hazelcast",
    "kubernetes",
    "s3"
);

/// The built-in protocols whose nodes report no leader. With this list, showing a result compiles
/// no protocol.
pub const LEADERLESS_PROTOCOLS: [&str; 9] = [
    "nacos",
    "nacos-3",
    "couchdb",
    "elasticsearch",
    "opensearch",
    "seaweedfs",
    "hazelcast",
    "kubernetes",
    "s3",
];

/// The built-in protocol with this name, or that of the simulated cluster. It is compiled on first
/// use.
pub fn built_in_protocol(name: &str) -> Option<Arc<Protocol>> {
    static COMPILED: [OnceLock<Option<Arc<Protocol>>>; FILES.len() + 1] =
        [const { OnceLock::new() }; FILES.len() + 1];
    let (index, text) = if name == SIMULATED_PROTOCOL {
        (FILES.len(), FILES.first()?.1)
    } else {
        let index = FILES.iter().position(|(known, _)| *known == name)?;
        (index, FILES.get(index)?.1)
    };
    let compile = || {
        let protocol = parse_protocol(name, text).ok()?;
        if name != SIMULATED_PROTOCOL {
            return Some(Arc::new(protocol));
        }
        // The simulated cluster has the routes of every version of insi.
        let mut file = protocol.source_file().clone();
        file.operations.iter_mut().for_each(|spec| spec.off_by_default = None);
        compile_protocol(name, file).ok().map(Arc::new)
    };
    COMPILED.get(index)?.get_or_init(compile).clone()
}

/// A built-in protocol whose clients each create an API key, and delete it afterwards. `None` if
/// the protocol has no requests for that.
pub fn with_key_per_client(protocol: &Protocol) -> Option<Arc<Protocol>> {
    #[derive(serde::Deserialize)]
    struct KeySteps {
        client_setup: Vec<StepSpec>,
        client_teardown: Vec<StepSpec>,
    }
    if protocol.name() != "insi" {
        return None;
    }
    let KeySteps { client_setup, client_teardown } =
        crate::json::parse_json(include_bytes!("files/insi-client-keys.json")).ok()?;
    let file = ProtocolFile { client_setup, client_teardown, ..protocol.source_file().clone() };
    compile_protocol(protocol.name(), file).ok().map(Arc::new)
}

#[cfg(test)]
mod tests;
