//! The reads that may go through the leader, wherever they are sent.

use super::file::ProtocolFile;
use super::operation_kind::OperationKind;

/// A read that is neither `local` nor `confirmed`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ForwardedRead<'a> {
    pub name: &'a str,
    /// The read of the same keys that each node serves itself.
    pub local: Option<&'a str>,
}

/// Those of the built-in protocols. With this list, showing a result compiles no protocol.
const BUILT_IN: [(&str, &str, Option<&str>); 7] = [
    ("consul", "get", Some("get_stale")),
    ("consul", "get_consistent", Some("get_stale")),
    ("nomad", "get", Some("get_stale")),
    ("openraft-kv", "linearizable_read", Some("read")),
    ("rqlite", "get", Some("get_local")),
    ("vault-kv1", "get", None),
    ("vault-kv2", "get", None),
];

impl<'a> ForwardedRead<'a> {
    /// Those of the user's own protocol, or else of the built-in one with this name.
    pub fn list(protocol: &str, custom: Option<&'a ProtocolFile>) -> Vec<ForwardedRead<'a>> {
        let Some(file) = custom else {
            let own = BUILT_IN.into_iter().filter(|(of, ..)| *of == protocol);
            return own.map(|(_, name, local)| ForwardedRead { name, local }).collect();
        };
        let reads = || file.operations.iter().filter(|spec| spec.kind == OperationKind::Read);
        let forwarded = reads()
            .filter(|spec| !spec.local && !spec.confirmed && file.has_leader())
            .map(|spec| {
                let local =
                    reads().find(|it| it.local && it.pool == spec.pool && it.key == spec.key);
                ForwardedRead { name: &spec.name, local: local.map(|it| it.name.as_str()) }
            });
        forwarded.collect()
    }

    /// Adds the weight of each read to its local one.
    pub(crate) fn replace_in_mix(reads: &[ForwardedRead<'_>], mix: &mut [(String, u32)]) {
        for read in reads {
            let index_of = |wanted: &str| mix.iter().position(|(name, _)| name == wanted);
            if let Some((from, to)) = index_of(read.name).zip(read.local.and_then(index_of)) {
                let weight = std::mem::take(&mut mix[from].1);
                mix[to].1 = mix[to].1.saturating_add(weight);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{BUILT_IN_PROTOCOLS, built_in_protocol};

    #[test]
    fn the_list_agrees_with_the_built_in_protocols() {
        for name in BUILT_IN_PROTOCOLS.iter().copied() {
            let protocol = built_in_protocol(name).unwrap();
            let mut expected = ForwardedRead::list(name, Some(protocol.source_file()));
            // insi's nodes serve their blobs, but copy them too late for `verify` to compare them.
            expected.retain(|read| (name, read.name) != ("insi", "blob_get"));
            assert_eq!(ForwardedRead::list(name, None), expected, "{name}");
        }
    }
}
