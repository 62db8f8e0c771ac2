//! Three nodes on one host that respond as insi was recorded to: e991edf redirects writes, and
//! 9dc1917 forwards them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use crate::rest_api::{ApiRequest, RestApi};

pub const RAFT_ADDRESSES: [&str; 3] = ["localhost:2222", "localhost:2223", "localhost:2224"];

#[derive(Debug, Default)]
pub struct InsiCluster {
    pub urls: Vec<String>,
    pub values: BTreeMap<String, String>,
    /// Whether n3 has applied each increment twice.
    pub has_diverged: bool,
    forwards: bool,
    /// A node is down while this folder has a file with its name.
    folder: PathBuf,
    leader: usize,
}

impl InsiCluster {
    pub fn start(forwards: bool, folder: &Path) -> Arc<Mutex<InsiCluster>> {
        let cluster = Arc::new(Mutex::new(InsiCluster {
            forwards,
            folder: folder.into(),
            ..InsiCluster::default()
        }));
        for node in 0..3 {
            let api = RestApi::default();
            let shared = cluster.clone();
            api.respond_instead(move |request, _| {
                Some(shared.lock().unwrap().respond(node, request))
            });
            cluster.lock().unwrap().urls.push(api.serve());
        }
        cluster
    }

    /// Without Raft addresses.
    pub fn plan(&self) -> Value {
        let nodes = Vec::from_iter(self.urls.iter().map(|url| json!({ "url": url })));
        json!({
            "cluster": { "dialect": "insi", "nodes": nodes },
            "load": { "entities": 9, "think_ms": 50, "warmup_s": 0, "duration_s": 6 },
            "mix": { "set": 2, "get": 2, "delete": 1, "bump": 1, "cache_set": 1 },
            "keys": { "space": 20 }, "subscribers": 0, "verify": true, "cleanup": true,
        })
    }

    fn respond(&mut self, node: usize, request: &ApiRequest) -> (u16, Value) {
        let is_down = |node: usize| self.folder.join(format!("n{}", node + 1)).exists();
        if is_down(node) {
            return (0, Value::Null);
        }
        if is_down(self.leader) {
            self.leader = (self.leader + 1) % 3;
        }
        let mut parts = request.path.trim_start_matches("/db/api/v1/").split(['?', '&']);
        let route = parts.next().unwrap();
        let body = serde_json::from_slice::<Value>(&request.body).unwrap_or_default();
        let key = parts
            .find_map(|part| part.strip_prefix("key="))
            .or(body["key"].as_str())
            .unwrap_or_default();
        let key = if route.starts_with("cache/") { format!("cache:{key}") } else { key.into() };
        let count = self.values.get(&key).and_then(|value| value.parse::<u32>().ok());
        match route.trim_start_matches("cache/") {
            "ping" => {
                // After its restart, n1 names itself or nobody.
                let leader = if node == 0 && self.leader > 0 {
                    ["", RAFT_ADDRESSES[0]][request.at.0 as usize % 2]
                } else {
                    RAFT_ADDRESSES[self.leader]
                };
                return (
                    200,
                    json!({ "status": "ok", "entity": "root", "uptime": "1m", "node-badge-id": node.to_string(), "leader": leader }),
                );
            }
            "get" => {
                let doubled = count
                    .filter(|_| self.has_diverged && node == 2)
                    .map(|count| (2 * count).to_string());
                return doubled
                    .or(self.values.get(&key).cloned())
                    .map_or((404, json!("404 page not found")), |value| {
                        (200, json!({ "data": value }))
                    });
            }
            "set" | "delete" | "bump" if node != self.leader && !self.forwards => {
                return (
                    307,
                    json!({ "location": self.urls[self.leader].clone() + &request.path }),
                );
            }
            "set" => self.values.insert(key, body["value"].as_str().unwrap().into()),
            "bump" => self.values.insert(key, (count.unwrap_or_default() + 1).to_string()),
            "delete" => self.values.remove(&key),
            _ => return (404, json!("404 page not found")),
        };
        (200, json!(""))
    }
}
