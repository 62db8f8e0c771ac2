//! Checks which crates of the workspace import each other.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

/// The crates of this workspace that each crate may import. Cargo rejects cycles. A new dependency
/// changes the architecture, which is described in docs/dev/architecture.md.
const ALLOWED_DEPENDENCIES: &[(&str, &[&str])] = &[
    ("quantities", &[]),
    ("process", &[]),
    ("http-server", &[]),
    ("stats", &["quantities"]),
    ("chart", &[]),
    ("plan", &["quantities"]),
    ("request-import", &["plan"]),
    ("run-file", &["quantities", "plan", "stats"]),
    ("engine", &["quantities", "plan", "stats", "run-file"]),
    ("analysis", &["quantities", "plan", "stats", "run-file"]),
    ("runner", &["quantities", "plan", "stats", "run-file", "engine", "analysis"]),
    ("import", &["quantities", "plan", "stats", "run-file", "analysis"]),
    ("view-model", &["quantities", "plan", "stats", "run-file", "analysis", "chart"]),
    ("page-forms", &["quantities", "plan", "request-import", "engine", "analysis", "view-model"]),
    ("worker-protocol", &["plan", "request-import", "engine", "analysis"]),
    (
        "worker",
        &[
            "quantities",
            "plan",
            "stats",
            "run-file",
            "engine",
            "analysis",
            "runner",
            "import",
            "request-import",
            "view-model",
            "page-forms",
            "export",
            "worker-protocol",
            "tasks",
        ],
    ),
    ("tasks", &["quantities", "plan", "engine", "analysis", "runner", "worker-protocol"]),
    ("export", &["quantities", "plan", "stats", "run-file", "analysis", "chart", "view-model"]),
    ("webdriver", &["process", "quantities", "plan", "stats", "run-file", "analysis"]),
    ("native-transport", &["process", "quantities", "plan", "engine", "analysis", "runner"]),
];

fn workspace_root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn crates_import_only_allowed_dependencies() {
    let folders: BTreeSet<String> = fs::read_dir(workspace_root().join("crates"))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    let listed = ALLOWED_DEPENDENCIES.iter().map(|(name, _)| (*name).to_string()).collect();
    assert_eq!(folders, listed, "each crate has a line in ALLOWED_DEPENDENCIES");
    for (name, allowed) in ALLOWED_DEPENDENCIES {
        let manifest =
            fs::read_to_string(workspace_root().join("crates").join(name).join("Cargo.toml"))
                .unwrap();
        let dependencies = manifest.split("dependencies]").nth(1).unwrap();
        let dependencies = dependencies.split("\n[").next().unwrap();
        for line in dependencies.lines() {
            if let Some((krate, _)) = line.strip_prefix("fwit-").and_then(|l| l.split_once('.')) {
                assert!(allowed.contains(&krate), "{name} may not import {krate}");
            }
        }
    }
}
