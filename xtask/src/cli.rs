//! Parses the command line of `cargo xtask`.

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use lexopt::prelude::*;

use crate::bench::BenchOptions;
use crate::dist::DistOptions;
use crate::optional_tools;
use crate::prove::{self, ValidationProof};
use crate::publish::PublishOptions;
use crate::test::TestStep;

/// What `--help` prints.
pub const USAGE: &str = "\
Usage: cargo xtask TASK

  demo [--port 8080] [--nodes 3] [--cluster-port 7101] [--no-open] [--busy-leader] [-- CLUSTER FLAGS]
      Build the page and the local cluster, start both, open the browser; Ctrl-C stops everything.
      Flags after -- go to `fwit-cluster up` as they are.

  test [STEP...]
      Run everything that a change must pass, or only the steps named, in this order:
        fmt          formatting
        clippy       lints, native, whole workspace
        page         the page's release build, its lints and its size
        native       native tests, whole workspace
        e2e          page, browser and cluster together
        proofs       short forms of the proofs: in CI (CI=true), elsewhere only when it is named
      CHROME and CHROMEDRIVER name the browser and its driver; else they are looked for on PATH, and
      on Debian, as root or with password-less sudo, installed.

  e2e NAME
      Build what they need and run the end-to-end tests whose name has this text, one after another,
      with all that they print.

  dist [--out DIR] [--at NAME]
      Build the page as a folder (`dist-hosted`) that works from any path of any static host;
      docs/hosting.md explains how. NAME is the last part of that path, `fwit` if none is given: the
      page is found there without a slash behind it, too.

  package
      Build the program `fwit` with the page in it as a release archive, a Python wheel and a Debian
      package, in target/package.

  publish FILE... [--dist DIR]
      Put saved runs (JSON, also gzipped) beside the page that `dist` made, which lists them.

  prove [NAME...] [--subset ci]
      Run the long proofs named, or the short forms that CI runs; without a name, list them.

  bench [--rounds 10] [--seconds 8]
      Completed requests a second of the page's engine over those of a hand-written JavaScript \
      loop that
      only fetches: same browser, server and concurrency, in alternating rounds. And what \
      recording one
      sample costs. A quiet machine gives closer rounds; the ratio holds on a busy one too.

  screenshots DIR [ROUTE...]
      Save PNGs of the page (built when there is no dist/) at the given hash routes, `#/` if none:
      light and dark, 1280 and 400 pixels wide. The route `manual` takes the pictures of docs/.";

#[derive(Debug)]
pub enum Task {
    Help,
    /// `demo`
    Demo(DemoOptions),
    /// `test`: the steps to run, in the order of the pipeline, never empty.
    Test(Vec<TestStep>),
    /// `prove` without a name.
    ListProofs,
    /// `prove` with names.
    Prove(Vec<&'static ValidationProof>),
    /// `prove --subset ci`
    ProveSubset,
    /// `dist`
    Dist(DistOptions),
    /// `e2e`: a substring of the test names.
    E2e(String),
    /// `package`
    Package,
    /// `publish`
    Publish(PublishOptions),
    /// `bench`
    Bench(BenchOptions),
    /// `screenshots`
    Screenshots(ScreenshotOptions),
}

#[derive(Debug, PartialEq, Eq)]
pub struct DemoOptions {
    /// Port of the page on 127.0.0.1 and [::1].
    pub port: u16,
    /// Nodes of the cluster, 1 to 7.
    pub nodes: u16,
    /// Public port of the first node; the others follow.
    pub cluster_port: u16,
    /// Whether to open the browser.
    pub open: bool,
    /// Flags for `fwit-cluster up`.
    pub cluster_flags: Vec<OsString>,
}

#[derive(Debug, PartialEq, Eq)]
pub struct ScreenshotOptions {
    /// Output folder for the screenshots. Created if it is missing.
    pub folder: PathBuf,
    /// Hash routes such as `#/library`, never empty.
    pub routes: Vec<String>,
}

/// Parses the arguments of `cargo xtask`.
///
/// # Errors
/// When an argument is unknown, missing or out of range. The error names the first one.
pub fn parse_args(args: impl IntoIterator<Item = OsString>) -> Result<Task> {
    let mut args = lexopt::Parser::from_args(args);
    match args.next()? {
        None => bail!("a task is missing"),
        Some(Short('h') | Long("help")) => Ok(Task::Help),
        Some(Value(task)) => match task.to_string_lossy().as_ref() {
            "demo" => parse_demo_args(args),
            "test" => parse_test_args(args),
            "dist" => parse_dist_args(args),
            "e2e" => parse_e2e_args(args),
            "package" => parse_package_args(args),
            "publish" => parse_publish_args(args),
            "prove" => parse_prove_args(args),
            "bench" => parse_bench_args(args),
            "screenshots" => parse_screenshots_args(args),
            "help" => Ok(Task::Help),
            other => bail!("there is no task `{other}`"),
        },
        Some(other) => Err(other.unexpected().into()),
    }
}

fn parse_demo_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut options = DemoOptions {
        port: 8080,
        nodes: 3,
        cluster_port: 7101,
        open: true,
        cluster_flags: Vec::new(),
    };
    loop {
        // Everything after `--` is for the cluster.
        if let Some(raw) = args.try_raw_args()
            && raw.peek().is_some_and(|arg| arg == "--")
        {
            options.cluster_flags.extend(raw.skip(1));
            break;
        }
        match args.next()? {
            None => break,
            Some(Short('h') | Long("help")) => return Ok(Task::Help),
            Some(Long("port")) => options.port = args.value()?.parse().context("--port")?,
            Some(Long("nodes")) => options.nodes = args.value()?.parse().context("--nodes")?,
            Some(Long("cluster-port")) => {
                options.cluster_port = args.value()?.parse().context("--cluster-port")?;
            }
            Some(Long("busy-leader")) => {
                options.cluster_flags.extend(["--read-ms=8", "--write-ms=8"].map(Into::into));
            }
            Some(Long("no-open")) => options.open = false,
            Some(other) => return Err(other.unexpected().into()),
        }
    }
    if !(1..=7).contains(&options.nodes) {
        bail!("--nodes must be 1 to 7, not {}", options.nodes);
    }
    if options.port == 0 || options.cluster_port == 0 {
        bail!("a port must be 1 to 65535");
    }
    let last = u32::from(options.cluster_port) + u32::from(options.nodes) - 1;
    if last > u32::from(u16::MAX) {
        bail!("--cluster-port {} leaves no room for {} nodes", options.cluster_port, options.nodes);
    }
    if (u32::from(options.cluster_port)..=last).contains(&u32::from(options.port)) {
        bail!(
            "--port {} is also a node's port; the nodes take {}-{last}",
            options.port,
            options.cluster_port
        );
    }
    Ok(Task::Demo(options))
}

fn parse_test_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut named = Vec::new();
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Task::Help),
            Value(name) => {
                let name = name.to_string_lossy();
                let Some(step) = TestStep::ALL.into_iter().find(|step| step.name() == name) else {
                    bail!(
                        "there is no step `{name}`; the steps are {}",
                        TestStep::comma_separated_names()
                    );
                };
                named.push(step);
            }
            other => return Err(other.unexpected().into()),
        }
    }
    if named.is_empty() {
        let is_default = |step: &TestStep| *step != TestStep::Proofs || optional_tools::is_ci();
        return Ok(Task::Test(TestStep::ALL.into_iter().filter(is_default).collect()));
    }
    Ok(Task::Test(TestStep::ALL.into_iter().filter(|step| named.contains(step)).collect()))
}

fn parse_dist_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut options =
        DistOptions { out: None, path_segment: fwit_builder::DEFAULT_PATH_SEGMENT.to_owned() };
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Task::Help),
            Long("out") => options.out = Some(args.value()?.into()),
            Long("at") => options.path_segment = args.value()?.string().context("--at")?,
            other => return Err(other.unexpected().into()),
        }
    }
    Ok(Task::Dist(options))
}

fn parse_e2e_args(mut args: lexopt::Parser) -> Result<Task> {
    match args.next()? {
        None => bail!("e2e: a part of the tests' names is missing"),
        Some(Short('h') | Long("help")) => Ok(Task::Help),
        Some(Value(name)) => Ok(Task::E2e(name.string()?)),
        Some(other) => Err(other.unexpected().into()),
    }
}

fn parse_package_args(mut args: lexopt::Parser) -> Result<Task> {
    match args.next()? {
        None => Ok(Task::Package),
        Some(Short('h') | Long("help")) => Ok(Task::Help),
        Some(other) => Err(other.unexpected().into()),
    }
}

fn parse_publish_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut options = PublishOptions { files: Vec::new(), dist: None };
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Task::Help),
            Long("dist") => options.dist = Some(args.value()?.into()),
            Value(file) => options.files.push(file.into()),
            other => return Err(other.unexpected().into()),
        }
    }
    if options.files.is_empty() {
        bail!("publish: the run files are missing");
    }
    Ok(Task::Publish(options))
}

fn parse_prove_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut proofs = Vec::new();
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Task::Help),
            Long("subset") => {
                let subset = args.value()?;
                if subset != "ci" || !proofs.is_empty() {
                    bail!("prove: --subset is `ci`, and allows no names");
                }
                return match args.next()? {
                    None => Ok(Task::ProveSubset),
                    Some(other) => Err(other.unexpected().into()),
                };
            }
            Value(name) => proofs.push(prove::find_proof(&name.to_string_lossy())?),
            other => return Err(other.unexpected().into()),
        }
    }
    Ok(if proofs.is_empty() { Task::ListProofs } else { Task::Prove(proofs) })
}

fn parse_bench_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut options = BenchOptions { rounds: 10, seconds: 8 };
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Task::Help),
            Long("rounds") => options.rounds = args.value()?.parse().context("--rounds")?,
            Long("seconds") => options.seconds = args.value()?.parse().context("--seconds")?,
            other => return Err(other.unexpected().into()),
        }
    }
    if !(1..=1_000).contains(&options.rounds) || !(1..=600).contains(&options.seconds) {
        bail!("bench: --rounds must be 1 to 1000, and --seconds 1 to 600");
    }
    Ok(Task::Bench(options))
}

fn parse_screenshots_args(mut args: lexopt::Parser) -> Result<Task> {
    let mut positional = Vec::new();
    while let Some(arg) = args.next()? {
        match arg {
            Short('h') | Long("help") => return Ok(Task::Help),
            Value(value) => positional.push(value),
            other => return Err(other.unexpected().into()),
        }
    }
    let mut positional = positional.into_iter();
    let Some(folder) = positional.next() else {
        bail!("screenshots: the folder for the pictures is missing")
    };
    let mut routes = Vec::new();
    for route in positional {
        let route = route.string()?;
        if !route.starts_with('#') && route != "manual" {
            bail!("a route starts with `#` (quote it in a shell): `{route}` does not");
        }
        routes.push(route);
    }
    if routes.is_empty() {
        routes.push("#/".to_owned());
    }
    Ok(Task::Screenshots(ScreenshotOptions { folder: folder.into(), routes }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_command_line(line: &str) -> Result<Task> {
        parse_args(line.split_whitespace().map(OsString::from))
    }

    fn parse_error_message(line: &str) -> String {
        format!("{:#}", parse_command_line(line).unwrap_err())
    }

    #[test]
    fn xtask_commands_in_the_docs_parse() {
        let root = crate::workspace::root_dir().unwrap();
        let pages = std::fs::read_dir(root.join("docs")).unwrap().map(|page| page.unwrap().path());
        let others = ["README.md", "CONTRIBUTING.md"].map(|page| root.join(page));
        let pages = pages.chain(others).filter(|page| page.extension().is_some_and(|e| e == "md"));
        let mut found = 0;
        for page in pages {
            let text = std::fs::read_to_string(&page).unwrap();
            for block in text.split("```").skip(1).step_by(2).filter(|b| b.starts_with("sh\n")) {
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
    fn parses_bench_rounds_and_seconds() {
        for (line, rounds, seconds) in [("bench", 10, 8), ("bench --seconds 2 --rounds 1", 1, 2)] {
            let Task::Bench(options) = parse_command_line(line).unwrap() else { panic!("{line}") };
            assert_eq!(options, BenchOptions { rounds, seconds });
        }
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
        assert!(parse_error_message("publish --dist b").contains("files are missing"));
        assert!(parse_error_message("dist extra").contains("extra"));
    }

    #[test]
    fn test_steps_are_sorted_in_pipeline_order() {
        let steps = |line| match parse_command_line(line).unwrap() {
            Task::Test(steps) => steps,
            other => panic!("{other:?}"),
        };
        assert_eq!(steps("test e2e fmt"), [TestStep::Fmt, TestStep::E2e]);
        assert_eq!(steps("test proofs"), [TestStep::Proofs]);
        assert!(steps("test").contains(&TestStep::E2e));
    }

    #[test]
    fn prove_runs_named_proofs_or_lists_all() {
        assert!(matches!(parse_command_line("prove").unwrap(), Task::ListProofs));
        assert!(matches!(parse_command_line("prove --subset ci").unwrap(), Task::ProveSubset));
        let Task::Prove(proofs) = parse_command_line("prove verdicts groups").unwrap() else {
            panic!("no proofs")
        };
        assert_eq!(
            proofs.iter().map(|proof| proof.name).collect::<Vec<_>>(),
            ["verdicts", "groups"]
        );
    }

    #[test]
    fn errors_name_the_invalid_argument() {
        assert!(parse_error_message("").contains("missing"));
        assert!(parse_error_message("dmo").contains("`dmo`"));
        assert!(parse_error_message("demo --nodes 9").contains("1 to 7"));
        assert!(parse_error_message("demo --nodes x").contains("--nodes"));
        assert!(parse_error_message("demo --port 99999").contains("--port"));
        assert!(parse_error_message("demo --port").contains("--port"));
        assert!(parse_error_message("demo --port 7102").contains("7101-7103"));
        assert!(parse_error_message("demo --cluster-port 65535").contains("no room"));
        assert!(parse_error_message("demo extra").contains("extra"));
        assert!(parse_error_message("test fmt nothing").contains("`nothing`"));
        assert!(parse_error_message("prove x").contains("`x`"));
        assert!(parse_error_message("prove --subset all").contains("`ci`"));
        assert!(parse_error_message("screenshots").contains("folder"));
        assert!(parse_error_message("bench --rounds 0").contains("--rounds"));
        assert!(parse_error_message("bench 3").contains('3'));
        assert!(parse_error_message("screenshots out library").contains("`library`"));
    }

    #[test]
    fn usage_names_every_step() {
        for step in TestStep::ALL {
            assert!(USAGE.contains(&format!("\n        {} ", step.name())), "{}", step.name());
        }
    }
}
