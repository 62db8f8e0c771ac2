//! A client of a run, as its file has it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClientRecord {
    pub name: String,
    pub home: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "latched")]
    pub sticky_node: Option<String>,
    pub errors: u64,
    /// The operations with at least one successful request.
    pub ops: BTreeMap<String, ClientOperationStats>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClientOperationStats {
    pub count: u64,
    /// Latency at the cluster: redirects and service.
    pub mean_us: f64,
    pub sd_us: f64,
}
