//! Checks which crates of the workspace, and which files of a crate, import each other.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

#[path = "tidy/module_graph.rs"]
mod module_graph;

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
    (
        "page-forms",
        &["quantities", "plan", "run-file", "request-import", "engine", "analysis", "view-model"],
    ),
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
    (
        "tasks",
        &["quantities", "plan", "engine", "analysis", "runner", "view-model", "worker-protocol"],
    ),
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
        .map(Result::unwrap)
        .filter(|entry| entry.path().is_dir())
        .map(|entry| entry.file_name().into_string().unwrap())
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

#[test]
fn only_a_module_and_its_descendants_import_each_other() {
    let root = workspace_root();
    let members =
        ["crates", "tools"].iter().flat_map(|folder| fs::read_dir(root.join(folder)).unwrap());
    let mut packages = Vec::from_iter(members.map(|entry| entry.unwrap().path()));
    packages.extend(["", "cli", "cluster", "gateway", "xtask"].map(|folder| root.join(folder)));
    for source in
        packages.iter().map(|package| package.join("src")).filter(|source| source.is_dir())
    {
        let cycle = module_graph::find_cycle(&module_graph::read_modules(&source));
        assert_eq!(cycle, None, "these files of {} import each other", source.display());
    }
}

#[test]
fn a_cycle_is_found_through_reexports_but_not_through_a_parent_or_a_test() {
    let cycle_with = |second: &str| {
        let files = [
            ("", "mod a; mod b; pub use a::First; struct Shared(b::Second);"),
            ("a", "use super::Shared; fn f() { crate::b::g() }"),
            ("b", second),
        ];
        let module = |(path, text): (&str, &str)| {
            (Vec::from_iter(path.split_terminator("::").map(String::from)), text.to_owned())
        };
        module_graph::find_cycle(&files.map(module).into())
    };
    assert_eq!(cycle_with("use crate::{Shared, First};").unwrap(), "a → b → a");
    assert_eq!(
        cycle_with("use crate::Shared; #[cfg(test)] mod tests { use crate::a::First; }"),
        None
    );
}
