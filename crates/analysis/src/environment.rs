//! Recognizes how a result was produced from its `environment`. Files store this only as pairs of a
//! label and a text, so these spellings are part of the file format.

use std::collections::BTreeMap;

/// Whether the load was sent without a browser.
pub(crate) fn is_native(environment: &BTreeMap<String, String>) -> bool {
    environment.get("client").is_some_and(|client| client == "native")
}

/// Whether this entry says that the cluster was simulated.
pub(crate) fn marks_simulation(label: &str, text: &str) -> bool {
    label == "cluster" && text == "simulated"
}
