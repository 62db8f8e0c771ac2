//! The proofs, how long each takes, and which of them CI runs (`cargo xtask test proofs`).

use super::ValidationProof;
use super::method::{ProofMethod, StudyInvocation};
use crate::e2e::EnvVariable;

/// The short forms that CI runs.
pub(super) const CI_STUDIES: [StudyInvocation; 3] = [
    StudyInvocation { name: "verdicts", arguments: &["1"] },
    StudyInvocation { name: "single_run_coverage", arguments: &["12"] },
    StudyInvocation { name: "latency_group_rates", arguments: &["4", "4"] },
];

pub const ALL_PROOFS: [ValidationProof; 33] = [
    ValidationProof {
        name: "slow",
        description: "the tests whose name starts with `slow_`: long simulations, most accessibility \
                audits, and variants with Firefox, k6, Redis and etcd",
        duration: "12 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::IgnoredTests("::slow_"),
            ProofMethod::EndToEnd("::slow_", EnvVariable::new("CI", "true")),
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
        method: ProofMethod::EndToEnd(
            "webkit::",
            EnvVariable::new("WEBKIT_DISABLE_COMPOSITING_MODE", "1"),
        ),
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
            StudyInvocation { name: "verdicts", arguments: &["2000"] },
            StudyInvocation { name: "single_run_coverage", arguments: &["2000"] },
            StudyInvocation { name: "experiment_power", arguments: &["1000", "300"] },
        ]),
    },
    ValidationProof {
        name: "steps",
        description: "how many steps the trend finds, next to Apache Otava (docs/dev/evidence.md)",
        duration: "2 min",
        method: ProofMethod::Studies(&[StudyInvocation { name: "trend_steps", arguments: &[] }]),
    },
    ValidationProof {
        name: "delays",
        description: "whether the page's directions and bounds are right on 40 clusters with known \
                delays (docs/dev/evidence.md)",
        duration: "10 min",
        method: ProofMethod::EndToEnd(
            "known_delays::",
            EnvVariable::new("FWIT_DELAY_CASES", "0..40"),
        ),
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
            ProofMethod::Studies(&[StudyInvocation {
                name: "gate_rates",
                arguments: &["1000", "300"],
            }]),
            ProofMethod::EndToEnd("gate::", EnvVariable::new("FWIT_GATE", "all")),
        ]),
    },
    ValidationProof {
        name: "explanations",
        description: "how often the explanation of slow requests is right (docs/dev/evidence.md)",
        duration: "5 min",
        method: ProofMethod::Studies(&[StudyInvocation {
            name: "explanation_rates",
            arguments: &[],
        }]),
    },
    ValidationProof {
        name: "groups",
        description: "how often latency groups are found where there are none, or missed \
                (docs/dev/evidence.md)",
        duration: "10 min",
        method: ProofMethod::Studies(&[StudyInvocation {
            name: "latency_group_rates",
            arguments: &[],
        }]),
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
            ProofMethod::Studies(&[StudyInvocation {
                name: "experiment_power",
                arguments: &["1000", "1000", "20"],
            }]),
            ProofMethod::Script("ab.sh"),
            ProofMethod::Tests {
                package: "fwit-stats",
                filter: "search",
                variable: EnvVariable::new("FWIT_SEARCHES", "1000"),
            },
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
        method: ProofMethod::Tests {
            package: "fwit-import",
            filter: "errors_or_valid_runs",
            variable: EnvVariable::new("FWIT_FUZZ_ROUNDS", "300"),
        },
    },
    ValidationProof {
        name: "capacity",
        description: "how often `fwit capacity` is right on queues of known capacity, and how near it comes \
                to what 50 clients without pauses reach (docs/dev/evidence.md)",
        duration: "40 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::Tests {
                package: "fwit-stats",
                filter: "capacity",
                variable: EnvVariable::new("FWIT_SEARCHES", "1000"),
            },
            ProofMethod::Tests {
                package: "fwit-runner",
                filter: "confidence_interval_covers_true_capacity",
                variable: EnvVariable::new("FWIT_SEARCHES", "100"),
            },
            ProofMethod::Script("capacity.sh"),
        ]),
    },
    ValidationProof {
        name: "axe",
        description: "that axe-core finds nothing serious in any state of any view, wide and narrow, light \
                and dark; the end-to-end tests look at a part of them",
        duration: "10 min",
        method: ProofMethod::EndToEnd("axe", EnvVariable::new("FWIT_AXE", "all")),
    },
    ValidationProof {
        name: "firefox",
        description: "that every state of every view is reached in Firefox too",
        duration: "3 min",
        method: ProofMethod::EndToEnd(
            "every_state_is_reached_in_firefox",
            EnvVariable::new("CI", "true"),
        ),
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
        name: "comparison-speed",
        description: "how long the page takes to show comparisons of 2 to 200 runs, beside the build in \
                FWIT_BEFORE (docs/performance.md)",
        duration: "5 min",
        method: ProofMethod::BrowserStudy("comparison_speed", "7"),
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
        method: ProofMethod::EndToEnd("newcomer", EnvVariable::new("FWIT_NEWCOMER_PERIOD_S", "10")),
    },
    ValidationProof {
        name: "attention",
        description: "that a tab which is hidden for longer than browsers wait to slow it changes no \
                number",
        duration: "10 min",
        method: ProofMethod::EndToEnd(
            "accuracy::measured::attention",
            EnvVariable::new("FWIT_HIDDEN_S", "330"),
        ),
    },
    ValidationProof {
        name: "real",
        description: "that twenty experiments of the same setting against itself claim a difference in at \
                most three, and that a busy leader is decided in five minutes, by clicks \
                (docs/dev/evidence.md)",
        duration: "35 min",
        method: ProofMethod::EndToEnd("real", EnvVariable::new("FWIT_REAL", "20")),
    },
    ValidationProof {
        name: "kills",
        description: "that a run whose tab is reloaded, closed, crashed, or whose worker is ended, is \
                found again (docs/dev/evidence.md)",
        duration: "10 min",
        method: ProofMethod::EndToEnd("recovery", EnvVariable::new("FWIT_KILLS", "20")),
    },
    ValidationProof {
        name: "grid",
        description: "that two and four browsers of a Selenium Grid make one run, whose counts are the \
                nodes' own, and that a killed browser costs its own part only (docs/dev/evidence.md)",
        duration: "6 min",
        method: ProofMethod::EndToEnd("drive::grid", EnvVariable::new("FWIT_GRID_S", "60")),
    },
    ValidationProof {
        name: "faults",
        description: "that no acknowledged write is lost while nodes are killed, paused and started again \
                (docs/dev/evidence.md)",
        duration: "5 min",
        method: ProofMethod::EndToEnd("faults", EnvVariable::new("FWIT_FAULT_ROUNDS", "10")),
    },
    ValidationProof {
        name: "order",
        description: "that the check of the order agrees with brute force in a million histories, raises no \
                false alarm while leaders are killed, and finds a failover that loses writes \
                (docs/reference/correctness.md)",
        duration: "30 min",
        method: ProofMethod::Sequence(&[
            ProofMethod::Tests {
                package: "fwit-engine",
                filter: "linearizability",
                variable: EnvVariable::new("FWIT_HISTORIES", "1000000"),
            },
            ProofMethod::EndToEnd("order::", EnvVariable::new("FWIT_ORDER_S", "600")),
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
        method: ProofMethod::EndToEnd("soak", EnvVariable::new("FWIT_SOAK_S", "1200")),
    },
];
