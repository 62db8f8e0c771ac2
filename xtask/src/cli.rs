//! The command line of `cargo xtask`.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::error::ErrorKind;
use clap::{Args, CommandFactory as _, Parser, value_parser};

use crate::bench::BenchOptions;
use crate::dist::DistOptions;
use crate::prove::{self, ValidationProof};
use crate::publish::PublishOptions;
use crate::test::TestStep;

#[derive(Debug, Parser)]
#[command(bin_name = "cargo xtask", args_override_self = true)]
pub enum Task {
    /// Build and start the page and the local cluster, and open the browser. Ctrl-C stops them
    Demo(DemoOptions),
    /// Run everything that a change must pass, or only some steps
    ///
    /// CHROME and CHROMEDRIVER name the browser and its driver. Otherwise they are taken from PATH,
    /// or on Debian installed, as root or with password-less sudo.
    Test { steps: Vec<TestStep> },
    /// Run the end-to-end tests whose name has this text, one after another, with their output
    E2e { name: String },
    /// Build the page as a folder for any static host (docs/hosting.md)
    Dist(DistOptions),
    /// Build a release archive, a Python wheel and a Debian package in target/package
    Package,
    /// Add saved runs to the folder of `dist`, whose page then lists them
    Publish(PublishOptions),
    /// Run long proofs. Without a name, list them
    Prove {
        #[arg(value_parser = prove::find_proof)]
        proofs: Vec<&'static ValidationProof>,
        /// Run the short forms that CI runs
        #[arg(long, value_parser = ["ci"], conflicts_with = "proofs")]
        subset: Option<String>,
    },
    /// Compare the page's requests per second with those of a bare `fetch` loop
    Bench(BenchOptions),
    /// Save PNGs of the page: light and dark, 1280 and 400 pixels wide
    Screenshots(ScreenshotOptions),
}

#[derive(Debug, PartialEq, Eq, Args)]
pub struct DemoOptions {
    /// Port of the page
    #[arg(long, default_value_t = 8080, value_parser = value_parser!(u16).range(1..))]
    pub port: u16,
    /// Nodes of the cluster, 1 to 7
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u16).range(1..=7))]
    pub nodes: u16,
    /// Port of the first node; the others follow
    #[arg(long, default_value_t = 7101, value_parser = value_parser!(u16).range(1..))]
    pub cluster_port: u16,
    /// Don't open the browser
    #[arg(long = "no-open", action = clap::ArgAction::SetFalse)]
    pub open: bool,
    /// Let each request take 40 ms at its node, without delays in the network
    #[arg(long)]
    pub busy_leader: bool,
    /// Give the leader a round-trip time of 400 ms, instead of slowing the nodes
    #[arg(long, conflicts_with = "busy_leader")]
    pub distant_leader: bool,
    /// Flags for `fwit-cluster up`
    #[arg(last = true)]
    pub cluster_flags: Vec<OsString>,
}

impl DemoOptions {
    fn check_ports(&self) -> Result<()> {
        let DemoOptions { port, nodes, cluster_port, .. } = *self;
        ensure!(
            nodes - 1 <= u16::MAX - cluster_port,
            "--cluster-port {cluster_port} leaves no room for {nodes} nodes"
        );
        let last = cluster_port + (nodes - 1);
        ensure!(
            !(cluster_port..=last).contains(&port),
            "--port {port} is also a node's port; the nodes take {cluster_port}-{last}"
        );
        Ok(())
    }
}

#[derive(Debug, PartialEq, Eq, Args)]
pub struct ScreenshotOptions {
    /// The folder for the pictures
    pub folder: PathBuf,
    /// Hash routes such as `#/runs`, or `manual` for the pictures of docs/
    #[arg(default_value = "#/", value_parser = parse_route)]
    pub routes: Vec<String>,
}

fn parse_route(route: &str) -> Result<String> {
    ensure!(
        route.starts_with('#') || route == "manual",
        "a route starts with `#` (quote it in a shell)"
    );
    Ok(route.into())
}

/// `args` lacks the program's name. The steps of `test` are returned in the pipeline's order.
pub fn parse_args(args: impl IntoIterator<Item = OsString>) -> Result<Task, clap::Error> {
    let mut task = Task::try_parse_from(["xtask".into()].into_iter().chain(args))?;
    match &mut task {
        Task::Demo(options) => {
            options
                .check_ports()
                .map_err(|error| Task::command().error(ErrorKind::ValueValidation, error))?;
        }
        Task::Test { steps } => *steps = TestStep::select(steps),
        _ => {}
    }
    Ok(task)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_command_line(line: &str) -> Result<Task> {
        Ok(parse_args(line.split_whitespace().map(OsString::from))?)
    }

    fn parse_error_message(line: &str) -> String {
        format!("{:#}", parse_command_line(line).unwrap_err())
    }

    #[test]
    fn xtask_commands_in_the_docs_parse() {
        let root = crate::workspace::root_dir().unwrap();
        let folders =
            ["docs", "docs/reference"].map(|dir| std::fs::read_dir(root.join(dir)).unwrap());
        let pages = folders.into_iter().flatten().map(|page| page.unwrap().path());
        let others = ["README.md", "CONTRIBUTING.md"].map(|page| root.join(page));
        let pages = pages.chain(others).filter(|page| page.extension().is_some_and(|e| e == "md"));
        let mut found = 0;
        for page in pages {
            let text = std::fs::read_to_string(&page).unwrap();
            for block in text.split("```").skip(1).step_by(2).filter(|b| b.starts_with("sh")) {
                for line in block.lines().filter_map(|line| line.strip_prefix("cargo xtask ")) {
                    let line = line.split(" #").next().unwrap_or_default();
                    if let Err(error) = parse_command_line(line) {
                        panic!("{}: cargo xtask {line}: {error:#}", page.display());
                    }
                    found += 1;
                }
            }
        }
        assert!(found > 5, "{found}");
    }

    #[test]
    fn demo_passes_flags_after_double_dash_to_the_cluster() {
        let Task::Demo(demo) =
            parse_command_line("demo --nodes 5 --no-open -- --hop-ms 2 --port 1").unwrap()
        else {
            panic!("not a demo");
        };
        assert_eq!((demo.port, demo.nodes, demo.cluster_port, demo.open), (8080, 5, 7101, false));
        assert_eq!(demo.cluster_flags, ["--hop-ms", "2", "--port", "1"]);
    }

    #[test]
    fn parses_dist_and_publish_options() {
        let Task::Dist(options) = parse_command_line("dist").unwrap() else { panic!("no dist") };
        assert_eq!(options, DistOptions { out: None, path_segment: "fwit".to_owned() });
        let Task::Dist(options) = parse_command_line("dist --out a --at load").unwrap() else {
            panic!()
        };
        assert_eq!(options, DistOptions { out: Some("a".into()), path_segment: "load".to_owned() });
        let Task::Publish(options) = parse_command_line("publish a.json --dist b c.gz").unwrap()
        else {
            panic!("no publish");
        };
        let files = vec!["a.json".into(), "c.gz".into()];
        assert_eq!(options, PublishOptions { files, dist: Some("b".into()) });
        assert!(parse_error_message("publish --dist b").contains("FILES"));
        assert!(parse_error_message("dist extra").contains("extra"));
    }

    #[test]
    fn test_steps_are_sorted_in_pipeline_order() {
        let steps = |line| match parse_command_line(line).unwrap() {
            Task::Test { steps } => steps,
            other => panic!("{other:?}"),
        };
        assert_eq!(steps("test e2e fmt"), [TestStep::Fmt, TestStep::E2e]);
        assert_eq!(steps("test proofs"), [TestStep::Proofs]);
        assert!(steps("test").contains(&TestStep::E2e));
    }

    #[test]
    fn parses_bench_rounds_and_seconds() {
        for (line, rounds, seconds) in [("bench", 10, 8), ("bench --seconds 2 --rounds 1", 1, 2)] {
            let Task::Bench(options) = parse_command_line(line).unwrap() else { panic!("{line}") };
            assert_eq!(options, BenchOptions { rounds, seconds });
        }
    }

    #[test]
    fn prove_takes_names_or_the_subset() {
        for (line, names, is_subset) in [
            ("prove", &[][..], false),
            ("prove --subset ci", &[], true),
            ("prove verdicts groups", &["verdicts", "groups"], false),
        ] {
            let Task::Prove { proofs, subset } = parse_command_line(line).unwrap() else {
                panic!("{line}")
            };
            assert_eq!(Vec::from_iter(proofs.iter().map(|proof| proof.name)), names);
            assert_eq!(subset.is_some(), is_subset);
        }
    }

    #[test]
    fn help_names_every_step() {
        let help = parse_error_message("test --help");
        assert!(TestStep::ALL.iter().all(|step| help.contains(step.name())), "{help}");
    }

    #[test]
    fn errors_name_the_invalid_argument() {
        for (line, part) in [
            ("", "Usage"),
            ("dmo", "dmo"),
            ("demo --nodes 9", "--nodes"),
            ("demo --nodes x", "--nodes"),
            ("demo --port 99999", "--port"),
            ("demo --port", "--port"),
            ("demo extra", "extra"),
            ("prove --subset all", "ci"),
            ("screenshots", "FOLDER"),
            ("bench 3", "3"),
            ("demo --port 7102", "7101-7103"),
            ("demo --cluster-port 65535", "no room"),
            ("test fmt nothing", "nothing"),
            ("prove x", "`x`"),
            ("bench --rounds 0", "--rounds"),
            ("screenshots out library", "library"),
        ] {
            assert!(parse_error_message(line).contains(part), "{line}");
        }
    }
}
