//! The page gives each client its own key at the local cluster.

use fwit_e2e::{PageServer, TestCluster};
use fwit_run_file::checks::{CheckKind, CheckStatus};
use serde_json::json;

use crate::support::runs::{open_library, start_run, wait_for_run};

#[test]
fn fifty_clients_have_their_own_keys_and_one_is_revoked() {
    let page = PageServer::serve().unwrap();
    let cluster =
        TestCluster::start(3, &["--reads", "newest", "--page-origin", &page.origin()]).unwrap();
    let browser = open_library(&page);
    start_run(
        &browser,
        &json!({
            "cluster": { "dialect": "insi", "nodes": cluster.plan_nodes_json() },
            "load": { "entities": 50, "think_ms": 500, "warmup_s": 0, "duration_s": 7 },
            "mix": { "set": 2, "get": 2, "bump": 1, "publish": 1 },
            "key_per_client": true, "verify": true, "subscribers": 1,
            "chaos": ["at 1s: revoke a client"],
        }),
    );
    let (text, file, view) = wait_for_run(&browser);
    for kind in
        [CheckKind::WritesKept, CheckKind::Counters, CheckKind::Revocation, CheckKind::Cleanup]
    {
        let check = file.checks.iter().find(|check| check.kind == kind);
        assert_eq!(check.map(|check| check.status), Some(CheckStatus::Passed), "{:?}", file.checks);
    }
    assert!(
        file.checks.iter().all(|check| check.status != CheckStatus::Failed),
        "{:?}",
        file.checks
    );
    assert!(view.total.successes() > 100 && file.errors.is_empty(), "{:?}", file.errors);
    assert!(!format!("{text}{}", json!(file)).contains("insi_fwit_"));
    let counts = cluster.request_counts_by_op();
    assert_eq!(
        ["key_create", "key_limits", "key_delete"].map(|route| counts.get(route)),
        [Some(&50); 3],
        "{counts:?}"
    );
}
