//! `cargo xtask prove`: long validation runs ("proofs") that are too slow for every change. Their
//! results are in docs/.
//!
//! `catalog` lists the proofs, and `method` runs them. The proofs themselves are examples or tests
//! in other packages.

mod catalog;
mod method;

use std::process::Command;

use anyhow::{Context as _, Result};

use self::catalog::CI_STUDIES;
use self::method::{ProofMethod, StudyInvocation, run_proof};
use crate::cargo::workspace_cargo_command;
use crate::{process, workspace};

pub use self::catalog::ALL_PROOFS;
pub use self::method::test_trunk_build;

#[derive(Debug)]
pub struct ValidationProof {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it demonstrates, and where its results are.
    description: &'static str,
    /// About how long it takes on two cores.
    duration: &'static str,
    method: ProofMethod,
}

pub fn find_proof(name: &str) -> Result<&'static ValidationProof> {
    let names = ALL_PROOFS.map(|proof| proof.name).join(", ");
    let proof = ALL_PROOFS.iter().find(|proof| proof.name == name);
    proof.with_context(|| format!("there is no proof `{name}`; the proofs are {names}"))
}

/// The list of proofs, one per line.
pub fn format_proof_list() -> String {
    let line = |proof: ValidationProof| {
        format!("{:<9} {:>7}  {}", proof.name, proof.duration, proof.description)
    };
    ALL_PROOFS.map(line).join("\n")
}

/// Runs the proofs in order.
pub fn run_proofs(proofs: &[&'static ValidationProof]) -> Result<()> {
    proofs.iter().try_for_each(|proof| run_proof(proof.name, &proof.method))
}

/// Runs the short forms of the proofs that CI runs.
pub fn run_ci_subset() -> Result<()> {
    // With a test among the targets, dependencies have the features of the tests' build, and are
    // not compiled again.
    let mut build = workspace_cargo_command("build");
    build.args(["--test", "tidy"]);
    build.args(CI_STUDIES.iter().flat_map(|study| ["--bin", study.name]));
    process::run_checked(&mut build)?;
    for StudyInvocation { name: study, arguments } in CI_STUDIES {
        eprintln!("\n== {study}, short ==");
        process::run_checked(Command::new(workspace::debug_binary_path(study)?).args(arguments))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_proof_is_listed_and_found() {
        for proof in &ALL_PROOFS {
            assert!(
                format_proof_list().contains(proof.description) && find_proof(proof.name).is_ok()
            );
        }
        assert!(
            find_proof("x")
                .unwrap_err()
                .to_string()
                .contains("verdicts, steps, delays, busy, gate")
        );
    }

    #[test]
    fn every_referenced_study_exists() {
        fn assert_proof_target_exists(method: &ProofMethod) {
            let folder = workspace::root_dir().unwrap().join("studies");
            let assert_binary_exists = |name: &str| {
                let path = folder.join("src/bin").join(name);
                assert!(path.is_dir() || path.with_extension("rs").is_file(), "{name}");
            };
            match method {
                ProofMethod::Studies(list) => {
                    list.iter().for_each(|study| assert_binary_exists(study.name));
                }
                ProofMethod::BrowserStudy(name, _) => assert_binary_exists(name),
                ProofMethod::Script(name) => {
                    assert!(folder.join("scripts").join(name).is_file(), "{name}");
                }
                ProofMethod::Sequence(list) => list.iter().for_each(assert_proof_target_exists),
                _ => {}
            }
        }
        for proof in &ALL_PROOFS {
            assert_proof_target_exists(&proof.method);
        }
        assert_proof_target_exists(&ProofMethod::Studies(&CI_STUDIES));
    }
}
