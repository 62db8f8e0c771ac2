//! The protocols that come with fwit, one file each.

use std::sync::{Arc, OnceLock};

use super::{Protocol, SIMULATED, read};

macro_rules! files {
    ($($name:literal),+) => {
        /// Names of the built-in protocols, in the order of the form.
        pub const BUILT_IN: &[&str] = &[$($name),+];
        static FILES: &[(&str, &str)] =
            &[$(($name, include_str!(concat!("files/", $name, ".json")))),+];
    };
}

files!(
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
    "hazelcast"
);

/// The built-in protocol with this name, or that of the simulated cluster. It is compiled on first
/// use.
pub fn built_in(name: &str) -> Option<Arc<Protocol>> {
    static COMPILED: [OnceLock<Option<Arc<Protocol>>>; FILES.len() + 1] =
        [const { OnceLock::new() }; FILES.len() + 1];
    let (place, text) = if name == SIMULATED {
        (FILES.len(), FILES.first()?.1)
    } else {
        let place = FILES.iter().position(|(known, _)| *known == name)?;
        (place, FILES.get(place)?.1)
    };
    COMPILED.get(place)?.get_or_init(|| read(name, text).ok().map(Arc::new)).clone()
}

#[cfg(test)]
#[path = "built_in_tests.rs"]
mod tests;
