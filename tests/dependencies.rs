//! Checks that every dependency comes from crates.io with a checksum, and has a licence that allows
//! fwit to be distributed.
//!
//! `.github/workflows/audit.yml` checks them for known vulnerabilities, which needs the network.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "a test fails by panicking"
)]

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value;
use spdx::{Expression, ParseMode};

/// Licences that require only attribution. MPL also requires that its own files stay open source.
const ALLOWED_LICENCES: [&str; 12] = [
    "MIT",
    "Apache-2.0",
    "Unicode-3.0",
    "Zlib",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "ISC",
    "0BSD",
    "CC0-1.0",
    "BSL-1.0",
    "Unlicense",
    "MPL-2.0",
];

fn cargo_output(arguments: &[&str]) -> String {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".into());
    let output = Command::new(cargo)
        .args(arguments)
        .arg("--locked")
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn cargo_metadata_packages() -> Vec<Value> {
    let all: Value =
        serde_json::from_str(&cargo_output(&["metadata", "--format-version", "1"])).unwrap();
    all["packages"].as_array().unwrap().clone()
}

/// Whether a licence expression can be satisfied with the allowed licences.
fn is_licence_allowed(licence: &str) -> bool {
    let expression = Expression::parse_mode(licence, ParseMode::LAX)
        .unwrap_or_else(|error| panic!("{licence}: {error}"));
    expression.evaluate(|requirement| {
        requirement.license.id().is_some_and(|id| ALLOWED_LICENCES.contains(&id.name))
    })
}

#[test]
fn dependencies_are_from_crates_io_with_allowed_licences() {
    let packages = cargo_metadata_packages();
    assert!(packages.len() > 100, "{}", packages.len());
    for package in packages {
        let name = package["name"].as_str().unwrap();
        if package["source"].is_null() {
            continue;
        }
        let source = package["source"].as_str().unwrap();
        assert!(
            source.starts_with("registry+https://github.com/rust-lang/crates.io-index"),
            "{name}: {source}"
        );
        let licence =
            package["license"].as_str().unwrap_or_else(|| panic!("{name} has no licence"));
        assert!(is_licence_allowed(licence), "{name} is under {licence}");
    }
}

#[test]
fn rejects_expressions_that_require_gpl() {
    assert!(is_licence_allowed("MIT OR GPL-3.0-only") && is_licence_allowed("MIT/Apache-2.0"));
    assert!(!is_licence_allowed("GPL-3.0-only") && !is_licence_allowed("MIT AND AGPL-3.0-only"));
}

/// Trunk builds without `--package`, so the features of all default members apply to the page.
#[test]
fn default_members_add_no_feature_to_the_page() {
    let libraries = |selection: &[&str]| {
        let tree = [
            "tree",
            "--target=wasm32-unknown-unknown",
            "--edges=normal",
            "--prefix=none",
            "--no-dedupe",
            "--format={p} {f}",
        ];
        let text = cargo_output(&[&tree, selection].concat());
        let is_library = |line: &&str| !line.is_empty() && !line.starts_with("fwit");
        BTreeSet::from_iter(text.lines().filter(is_library).map(String::from))
    };
    let page = libraries(&["--package=fwit-page"]);
    assert!(page.iter().any(|line| line.starts_with("leptos ")));
    assert_eq!(Vec::from_iter(libraries(&[]).difference(&page)), Vec::<&String>::new());
}
