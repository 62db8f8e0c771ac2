//! Finds the protocol of a plan file.

use std::sync::Arc;

use super::file::ClusterSection;
use super::problem::ProblemCollector;
use crate::protocol::{
    BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, Protocol, SIMULATED_PROTOCOL, built_in_protocol,
    compile_protocol, with_key_per_client,
};

/// The protocol that a plan refers to, or contains.
pub(super) fn resolve_protocol(
    file: &ClusterSection,
    collector: &mut ProblemCollector,
) -> Option<Arc<Protocol>> {
    if file.custom.is_some() && file.protocol != CUSTOM_PROTOCOL {
        let text = "belongs to a plan with \"protocol\": \"custom\": set that, or leave it out";
        collector.add("cluster.custom", text);
    }
    if file.protocol == CUSTOM_PROTOCOL {
        let Some(custom) = &file.custom else {
            collector.add("cluster.custom", "is missing: the plan's protocol is “custom”");
            return None;
        };
        return match compile_protocol(CUSTOM_PROTOCOL, custom.clone()) {
            Ok(protocol) => Some(Arc::new(protocol)),
            Err(problems) => {
                for (field, message) in problems {
                    let dot = if field.is_empty() { "" } else { "." };
                    collector.add(&format!("cluster.custom{dot}{field}"), message);
                }
                None
            }
        };
    }
    let protocol = built_in_protocol(&file.protocol);
    if protocol.is_none() {
        let known = BUILT_IN_PROTOCOLS
            .iter()
            .chain(&[SIMULATED_PROTOCOL, CUSTOM_PROTOCOL])
            .copied()
            .collect::<Vec<_>>();
        collector.add(
            "cluster.dialect",
            format!(
                "“{}” is not known; {}",
                file.protocol,
                crate::json::suggest_name(&file.protocol, &known)
            ),
        );
    }
    protocol
}

/// A protocol that can't create keys is returned unchanged, so that the rest of the plan is checked.
pub(super) fn add_key_per_client(
    protocol: Arc<Protocol>,
    problems: &mut ProblemCollector,
) -> Arc<Protocol> {
    if let Some(with_keys) = with_key_per_client(&protocol) {
        return with_keys;
    }
    problems.add(
        "key_per_client",
        "is for the protocol insi. In your own protocol, capture “client_key” in “client_setup” \
         instead",
    );
    protocol
}
