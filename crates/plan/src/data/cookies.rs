//! Cookies that the user has pasted, and the origins that may get them.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::plan::{BaseUrl, ClusterConfig};

pub const COOKIE: &str = "Cookie";

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuppliedCookies {
    /// `session=abc; theme=dark`
    pub value: String,
    /// Those of the pasted requests, as [`BaseUrl::origin`] writes them.
    pub origins: BTreeSet<String>,
}

impl fmt::Debug for SuppliedCookies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SuppliedCookies").field("origins", &self.origins).finish_non_exhaustive()
    }
}

impl SuppliedCookies {
    pub fn to_header(&self) -> (String, String) {
        (COOKIE.into(), self.value.clone())
    }

    /// Not if the cluster's requests can reach another origin, or its clients keep their own cookies.
    pub fn are_for(&self, cluster: &ClusterConfig) -> bool {
        let is_known = |url: &BaseUrl| self.origins.contains(&url.origin());
        !cluster.protocol.source_file().cookies
            && cluster.allowed_api_key_origins().iter().all(is_known)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::plan::serialization::parse_plan;

    #[test]
    fn cookies_go_only_to_the_origins_that_they_were_pasted_for() {
        let cookies =
            SuppliedCookies { value: "id=1".into(), origins: ["http://a:1".into()].into() };
        let are_sent = |nodes: Value, trusted: Value| {
            let cluster = json!({ "protocol": "etcd", "nodes": nodes, "trusted_origins": trusted });
            cookies
                .are_for(&parse_plan(&json!({ "cluster": cluster }).to_string()).unwrap().cluster)
        };
        assert!(are_sent(json!(["http://a:1/api"]), json!([])));
        assert!(!are_sent(json!(["http://a:1", "http://a:2"]), json!([])));
        assert!(!are_sent(json!(["http://a:1"]), json!(["http://b:1"])));
    }
}
