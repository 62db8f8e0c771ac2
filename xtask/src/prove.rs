//! `cargo xtask prove`: long validation runs ("proofs") that are too slow for every change. Their
//! results are in docs/.
//!
//! This module lists the proofs, how long each takes, and which of them CI runs (`cargo xtask test
//! proofs`). The proofs themselves are examples or tests in other packages.

use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};

use crate::tools::{cargo_command, find_on_path, study_command, workspace_cargo_command};
use crate::{e2e, package, process, workspace};

#[derive(Debug)]
pub struct ValidationProof {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it demonstrates, and where its results are.
    pub description: &'static str,
    /// About how long it takes on two cores.
    pub duration: &'static str,
    method: ProofMethod,
}

#[derive(Debug)]
enum ProofMethod {
    /// Binaries of `studies/`, built with optimization.
    Studies(&'static [StudyInvocation]),
    /// A binary of `studies/` that uses the end-to-end harness, with its argument.
    BrowserStudy(&'static str, &'static str),
    /// An end-to-end test, with an environment variable that makes it run longer.
    EndToEnd(&'static str, (&'static str, &'static str)),
    /// A package's tests that match a filter, with an environment variable that makes them run
    /// longer.
    Tests(&'static str, &'static str, (&'static str, &'static str)),
    /// The ignored native tests that match a filter. They are too slow for every change.
    IgnoredTests(&'static str),
    /// The same, with the path of k6 in `K6`.
    IgnoredTestsWithK6(&'static str),
    /// Several methods, run in order.
    Sequence(&'static [ProofMethod]),
    /// The end-to-end tests with the page that Trunk builds.
    Trunk,
    /// The smoke test under Wine.
    Windows,
    /// Installs the packages in a new system.
    Packages,
    /// A script in `studies/scripts/`, which receives the path of the built `fwit` binary.
    Script(&'static str),
    /// `native.sh`, with the study of the page's native mode.
    NativeSpeed,
}

/// A study's name and its arguments.
type StudyInvocation = (&'static str, &'static [&'static str]);

/// The short forms that CI runs.
const CI_STUDIES: [StudyInvocation; 3] =
    [("verdicts", &["1"]), ("single_run_coverage", &["12"]), ("latency_group_rates", &["4", "4"])];

pub const ALL_PROOFS: [ValidationProof; 31] = [
    ValidationProof {
        name: "slow",
        description: "the tests whose name starts with `slow_`: long simulations, most accessibility \
                audits, and variants with Firefox, k6, Redis and etcd",
        duration: "12 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::IgnoredTests("::slow_"),
            ProofMethod::EndToEnd("::slow_", ("CI", "true")),
        ]),
    },
    ValidationProof {
        name: "windows",
        description: "that the CLI for Windows passes the smoke test under Wine; needs wine and \
                gcc-mingw-w64-x86-64",
        duration: "10 min",
        method: ProofMethod::Windows,
    },
    ValidationProof {
        name: "webkit",
        description: "that a run, a shared link, a comparison and zooming work in Safari's engine; \
                needs webkit2gtk-driver and xvfb",
        duration: "2 min",
        method: ProofMethod::EndToEnd("webkit::", ("WEBKIT_DISABLE_COMPOSITING_MODE", "1")),
    },
    ValidationProof {
        name: "packages",
        description: "that each package of `cargo xtask package` serves the page in a new Debian 12 without a \
                network; needs root, debootstrap, skopeo and umoci",
        duration: "20 min",
        method: ProofMethod::Packages,
    },
    ValidationProof {
        name: "trunk",
        description: "that the page of `trunk build` starts a run; the end-to-end tests run it where Trunk is \
                installed",
        duration: "3 min",
        method: ProofMethod::Trunk,
    },
    ValidationProof {
        name: "verdicts",
        description: "how often the verdicts of experiments, and the intervals of single runs, are right \
                (docs/dev/evidence.md)",
        duration: "40 min",
        method: ProofMethod::Studies(&[
            ("verdicts", &["2000"]),
            ("single_run_coverage", &["2000"]),
            ("experiment_power", &["1000", "300"]),
        ]),
    },
    ValidationProof {
        name: "steps",
        description: "how many steps the trend finds, next to Apache Otava (docs/dev/evidence.md)",
        duration: "2 min",
        method: ProofMethod::Studies(&[("trend_steps", &[])]),
    },
    ValidationProof {
        name: "delays",
        description: "whether the page's directions and bounds are right on 40 clusters with known \
                delays (docs/dev/evidence.md)",
        duration: "10 min",
        method: ProofMethod::EndToEnd("known_delays::", ("FWIT_DELAY_CASES", "0..40")),
    },
    ValidationProof {
        name: "busy",
        description: "what \"Sticky or not?\", `fwit ab` and rules against a baseline answer on a busy \
                machine (docs/dev/evidence.md)",
        duration: "100 min",
        method: ProofMethod::Script("busy.sh"),
    },
    ValidationProof {
        name: "gate",
        description: "what a CI job learns of each fault of a cluster, and how often rules against a \
                baseline are wrong (docs/dev/evidence.md)",
        duration: "30 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::Studies(&[("gate_rates", &["1000", "300"])]),
            ProofMethod::EndToEnd("gate::", ("FWIT_GATE", "all")),
        ]),
    },
    ValidationProof {
        name: "groups",
        description: "how often latency groups are found where there are none, or missed \
                (docs/dev/evidence.md)",
        duration: "10 min",
        method: ProofMethod::Studies(&[("latency_group_rates", &[])]),
    },
    ValidationProof {
        name: "native",
        description: "requests per second, and per second of CPU, of `fwit run --native`, the page's two \
                modes, wrk, oha and k6; memory; latencies at a server that knows them \
                (docs/performance.md)",
        duration: "20 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::NativeSpeed,
            ProofMethod::Script("accuracy.sh"),
        ]),
    },
    ValidationProof {
        name: "ab",
        description: "how often `fwit ab` claims or misses a difference, simulated and on real clusters, and \
                that `fwit bisect` finds the slow one of 32 commits in 9 of 10 searches, and a real one \
                (docs/dev/evidence.md)",
        duration: "90 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::Studies(&[("experiment_power", &["1000", "1000", "20"])]),
            ProofMethod::Script("ab.sh"),
            ProofMethod::Tests("fwit-stats", "search", ("FWIT_SEARCHES", "1000")),
            ProofMethod::IgnoredTests("the_slow_commit_is_found"),
        ]),
    },
    ValidationProof {
        name: "own-load",
        description: "what `fwit ab --load` and `fwit bisect --load` find with real benchmarks, and that \
                Prometheus scrapes the numbers of the saved file (docs/dev/evidence.md)",
        duration: "25 min",
        method: ProofMethod::Script("own-load.sh"),
    },
    ValidationProof {
        name: "damaged-files",
        description: "that damaged and cut files of other tools give errors or valid runs",
        duration: "10 min",
        method: ProofMethod::Tests(
            "fwit-import",
            "errors_or_valid_runs",
            ("FWIT_FUZZ_ROUNDS", "300"),
        ),
    },
    ValidationProof {
        name: "capacity",
        description: "how often `fwit capacity` is right on queues of known capacity, and how near it comes \
                to what 50 clients without pauses reach (docs/dev/evidence.md)",
        duration: "40 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::Tests("fwit-stats", "capacity", ("FWIT_SEARCHES", "1000")),
            ProofMethod::Tests(
                "fwit-runner",
                "confidence_interval_covers_true_capacity",
                ("FWIT_SEARCHES", "100"),
            ),
            ProofMethod::Script("capacity.sh"),
        ]),
    },
    ValidationProof {
        name: "axe",
        description: "that axe-core finds nothing serious in any state of any view, wide and narrow, light \
                and dark; the end-to-end tests look at a part of them",
        duration: "10 min",
        method: ProofMethod::EndToEnd("axe", ("FWIT_AXE", "all")),
    },
    ValidationProof {
        name: "firefox",
        description: "that every state of every view is reached in Firefox too",
        duration: "3 min",
        method: ProofMethod::EndToEnd("every_state_is_reached_in_firefox", ("CI", "true")),
    },
    ValidationProof {
        name: "k6",
        description: "that the k6 script of a plan sends what the nodes count (docs/dev/evidence.md)",
        duration: "3 min",
        method: ProofMethod::BrowserStudy("k6_agreement", "30"),
    },
    ValidationProof {
        name: "k6-verdicts",
        description: "that the k6 script and fwit agree on passing or failing for broken servers",
        duration: "4 min",
        method: ProofMethod::IgnoredTestsWithK6("k6_and_fwit_agree"),
    },
    ValidationProof {
        name: "load-time",
        description: "how long the page and a link's first chart take to load, beside the build in \
                FWIT_BEFORE (docs/performance.md)",
        duration: "5 min",
        method: ProofMethod::BrowserStudy("load_time", "7"),
    },
    ValidationProof {
        name: "chart-speed",
        description: "how fast the enlarged chart of two one-hour runs follows the pointer \
                (docs/performance.md)",
        duration: "3 min",
        method: ProofMethod::BrowserStudy("chart_speed", "60"),
    },
    ValidationProof {
        name: "newcomer",
        description: "that the first run on the demo's cluster is healthy, and that \"Sticky or not?\" has \
                an answer with 8 pairs of 10 s",
        duration: "5 min",
        method: ProofMethod::EndToEnd("newcomer", ("FWIT_NEWCOMER_PERIOD_S", "10")),
    },
    ValidationProof {
        name: "attention",
        description: "that a tab which is hidden for longer than browsers wait to slow it changes no \
                number",
        duration: "10 min",
        method: ProofMethod::EndToEnd("accuracy::measured::attention", ("FWIT_HIDDEN_S", "330")),
    },
    ValidationProof {
        name: "real",
        description: "that twenty experiments of the same setting against itself claim a difference in at \
                most three, and that a busy leader is decided in five minutes, by clicks \
                (docs/dev/evidence.md)",
        duration: "35 min",
        method: ProofMethod::EndToEnd("real", ("FWIT_REAL", "20")),
    },
    ValidationProof {
        name: "kills",
        description: "that a run whose tab is reloaded, closed, crashed, or whose worker is ended, is \
                found again (docs/dev/evidence.md)",
        duration: "10 min",
        method: ProofMethod::EndToEnd("recovery", ("FWIT_KILLS", "20")),
    },
    ValidationProof {
        name: "grid",
        description: "that two and four browsers of a Selenium Grid make one run, whose counts are the \
                nodes' own, and that a killed browser costs its own part only (docs/dev/evidence.md)",
        duration: "6 min",
        method: ProofMethod::EndToEnd("drive::grid", ("FWIT_GRID_S", "60")),
    },
    ValidationProof {
        name: "faults",
        description: "that no acknowledged write is lost while nodes are killed, paused and started again \
                (docs/dev/evidence.md)",
        duration: "5 min",
        method: ProofMethod::EndToEnd("faults", ("FWIT_FAULT_ROUNDS", "10")),
    },
    ValidationProof {
        name: "order",
        description: "that the check of the order agrees with brute force in a million histories, raises no \
                false alarm while leaders are killed, and finds a failover that loses writes \
                (docs/reference/correctness.md)",
        duration: "30 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::Tests("fwit-engine", "linearizability", ("FWIT_HISTORIES", "1000000")),
            ProofMethod::EndToEnd("order::", ("FWIT_ORDER_S", "600")),
        ]),
    },
    ValidationProof {
        name: "systems",
        description: "that fwit counts the writes of real systems (Vault, Consul, Nomad, etcd, CouchDB, \
                OpenSearch, SeaweedFS, Kubernetes, Garage, MinIO) as they do, also with certificates and \
                logins, and what it reports when a leader is killed or a cluster is upgraded \
                (docs/dev/evidence.md)",
        duration: "30 min",
        method: ProofMethod::Script("systems.sh"),
    },
    ValidationProof {
        name: "soak",
        description: "that the page's memory after 20 minutes of load is that after five \
                (docs/dev/evidence.md)",
        duration: "22 min",
        method: ProofMethod::EndToEnd("soak", ("FWIT_SOAK_S", "1200")),
    },
];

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
    build.args(CI_STUDIES.iter().flat_map(|(study, _)| ["--bin", study]));
    process::run_checked(&mut build)?;
    for (study, arguments) in CI_STUDIES {
        eprintln!("\n== {study}, short ==");
        process::run_checked(Command::new(workspace::debug_binary_path(study)?).args(arguments))?;
    }
    Ok(())
}

fn ignored_tests_command(filter: &str) -> Command {
    let mut command = workspace_cargo_command("test");
    command.args(["--tests", filter, "--", "--ignored"]);
    command
}

fn run_proof(name: &str, method: &ProofMethod) -> Result<()> {
    eprintln!("\n== proof {name} ==");
    match method {
        ProofMethod::BrowserStudy(name, argument) => {
            e2e::build_and_run_study(name, &[vec![(*argument).to_owned()]])
        }
        ProofMethod::EndToEnd(test, variable) => e2e::run_long_tests_with_env(test, *variable),
        ProofMethod::Tests(package, filter, (name, value)) => {
            let mut command = cargo_command();
            command.args(["test", "--locked", "--release", "--package", package, filter]);
            run_tests_requiring_match(command.env(name, value))
        }
        ProofMethod::IgnoredTests(filter) => {
            run_tests_requiring_match(&mut ignored_tests_command(filter))
        }
        ProofMethod::IgnoredTestsWithK6(filter) => {
            let k6 = crate::tools::find_or_install_k6()?;
            run_tests_requiring_match(ignored_tests_command(filter).env("K6", k6))
        }
        ProofMethod::Sequence(list) => list.iter().try_for_each(|method| run_proof(name, method)),
        ProofMethod::Windows => crate::windows::run_smoke_test_under_wine(),
        ProofMethod::Trunk => test_trunk_build(),
        ProofMethod::Packages => {
            let folder = package::build_packages()?;
            ["studies/scripts/image.sh", "studies/scripts/packages.sh"].iter().try_for_each(
                |script| {
                    process::echo_and_run(
                        Command::new(workspace::root_dir()?.join(script)).arg(&folder),
                    )
                },
            )
        }
        ProofMethod::Script(name) => process::echo_and_run(&mut build_for_script(name)?),
        ProofMethod::NativeSpeed => {
            let mut script = build_for_script("native.sh")?;
            crate::build::build_page(fwit_builder::PageBuildProfile::Page)?;
            process::run_checked(workspace_cargo_command("build").args([
                "--test",
                "tidy",
                "--bin",
                "native_page",
            ]))?;
            script.env("FWIT_NATIVE_PAGE", workspace::debug_binary_path("native_page")?);
            process::echo_and_run(e2e::set_e2e_env(
                &mut script,
                &crate::browser::ChromeInstallation::find_or_install()?,
            )?)
        }
        ProofMethod::Studies(list) => run_studies(list),
    }
}

/// Builds the release binaries, and returns the command of a script in `studies/scripts/`.
fn build_for_script(name: &str) -> Result<Command> {
    let packages = ["--package", "fwit", "--package", "fwit-cluster"];
    process::run_checked(cargo_command().args(["build", "--release", "--locked"]).args(packages))?;
    let mut script = Command::new(workspace::root_dir()?.join("studies/scripts").join(name));
    script.arg(workspace::target_dir()?.join("release/fwit"));
    Ok(script)
}

/// Runs a `cargo test` command. Cargo succeeds if a filter matches no test, for example after a
/// rename, so that case is an error here.
fn run_tests_requiring_match(command: &mut Command) -> Result<()> {
    let mut has_passed_test = false;
    let outcome = process::run_command(command, |line| {
        has_passed_test |= line.is_some_and(is_passed_tests_summary);
        line.inspect(|line| eprintln!("{line}"));
    })?;
    let name = process::format_command(command);
    ensure!(outcome.success, "`{name}` failed: {}", outcome.failure_reason());
    ensure!(has_passed_test, "`{name}` ran no test: correct the filter in xtask/src/prove.rs");
    Ok(())
}

/// Whether a line is the test harness's summary of at least one passed test.
fn is_passed_tests_summary(line: &str) -> bool {
    line.strip_prefix("test result: ok. ").is_some_and(|counts| !counts.starts_with("0 passed"))
}

fn run_studies(list: &[StudyInvocation]) -> Result<()> {
    list.iter().try_for_each(|(study, arguments)| {
        process::run_checked(study_command(study, "release").args(*arguments)).map(drop)
    })
}

/// Builds the page with Trunk, and runs an end-to-end test of a run's start and end with it.
///
/// # Errors
/// When Trunk is missing, the page does not build, or a test fails.
pub fn test_trunk_build() -> Result<()> {
    let Some(trunk) = find_on_path("trunk") else {
        bail!("`trunk` is not on PATH: install it as https://trunkrs.dev says");
    };
    let dist = workspace::target_dir()?.join("dist-trunk");
    let mut command = Command::new(trunk);
    // Trunk accepts NO_COLOR only as `true` or `false`.
    command.current_dir(workspace::root_dir()?).env_remove("NO_COLOR").args(["build", "--dist"]);
    process::echo_and_run(command.arg(&dist))?;
    e2e::run_tests_against_page(&dist, "a_stopped_run_is_a_valid_run")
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
                    list.iter().for_each(|(name, _)| assert_binary_exists(name));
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

    #[cfg(unix)]
    #[test]
    fn filter_that_matches_no_test_fails_the_proof() {
        let run = |summary| run_tests_requiring_match(Command::new("echo").arg(summary));
        run("test result: ok. 10 passed; 0 failed").unwrap();
        let error = run("test result: ok. 0 passed; 0 failed; 9 filtered out").unwrap_err();
        assert!(error.to_string().contains("ran no test"), "{error}");
    }
}
