//! The figures of a single client.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct VirtualClientView {
    /// Its name: `entity-12`.
    pub name: String,
    /// The node it picked at random when it was created.
    pub home: String,
    /// The node that it sticks to at the end, if any.
    #[serde(rename = "latched")]
    pub sticky_node: Option<String>,
    /// One entry per operation, in the order of [`super::RunView::ops`].
    pub ops: Vec<ClientOpStats>,
    /// Its failed requests.
    pub errors: u64,
}

impl VirtualClientView {
    pub fn sticky_or_home_node(&self) -> &String {
        self.sticky_node.as_ref().unwrap_or(&self.home)
    }
}

/// One client's numbers for one operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClientOpStats {
    /// Successful requests.
    pub count: u64,
    /// Mean cluster latency, µs; 0 without successful requests.
    pub mean_us: f64,
    /// Standard deviation, µs; 0 with fewer than two successful requests.
    pub sd_us: f64,
}
