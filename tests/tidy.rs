//! Rules that the compiler does not check: dependencies between crates, the length of files and
//! lines, and a description at the top of each file.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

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

/// Maximum number of lines in a file. Longer files should be split.
const MAX_FILE_LINES: usize = 800;

/// Maximum number of columns in a comment.
const MAX_COMMENT_COLUMNS: usize = 100;

/// Folders with Rust sources of this project.
const SOURCE_FOLDERS: [&str; 9] =
    ["src", "crates", "tools", "cli", "cluster", "gateway", "studies", "xtask", "tests"];

fn workspace_root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn find_rust_files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let path = entry.path();
        if path.is_dir() {
            if entry.file_name() != "target" {
                found.extend(find_rust_files(&path));
            }
        } else if path.extension().is_some_and(|e| e == "rs") {
            found.push(path);
        }
    }
    found.sort();
    found
}

fn all_rust_files() -> Vec<PathBuf> {
    SOURCE_FOLDERS
        .iter()
        .flat_map(|folder| find_rust_files(&workspace_root().join(folder)))
        .collect()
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
        let dependencies = manifest.split("[dependencies]").nth(1).unwrap();
        let dependencies = dependencies.split("\n[").next().unwrap();
        for line in dependencies.lines() {
            if let Some((krate, _)) = line.strip_prefix("fwit-").and_then(|l| l.split_once('.')) {
                assert!(allowed.contains(&krate), "{name} may not import {krate}");
            }
        }
    }
}

#[test]
fn files_do_not_exceed_line_limit() {
    let long: Vec<String> = all_rust_files()
        .into_iter()
        .filter_map(|path| {
            let lines = fs::read_to_string(&path).unwrap().lines().count();
            (lines > MAX_FILE_LINES).then(|| format!("{}: {lines} lines", path.display()))
        })
        .collect();
    assert!(long.is_empty(), "split these:\n{}", long.join("\n"));
}

/// rustfmt limits the width of code, but not of comments.
#[test]
fn comments_do_not_exceed_column_limit() {
    let mut wide = Vec::new();
    for path in all_rust_files() {
        for (number, line) in fs::read_to_string(&path).unwrap().lines().enumerate() {
            let comment = line.trim_start().starts_with("//") && !line.contains("http");
            if comment && !line.contains('|') && line.chars().count() > MAX_COMMENT_COLUMNS {
                wide.push(format!("{}:{}", path.display(), number + 1));
            }
        }
    }
    assert!(wide.is_empty(), "wider than {MAX_COMMENT_COLUMNS} columns:\n{}", wide.join("\n"));
}

#[test]
fn every_file_starts_with_a_module_comment() {
    let undocumented: Vec<String> = all_rust_files()
        .into_iter()
        .filter(|path| !fs::read_to_string(path).unwrap().starts_with("//!"))
        .map(|path| path.display().to_string())
        .collect();
    assert!(
        undocumented.is_empty(),
        "these don't open with what they are for:\n{}",
        undocumented.join("\n")
    );
}
