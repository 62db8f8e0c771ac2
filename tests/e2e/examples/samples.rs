//! Creates the sample runs of the hosted page: two runs on a local cluster whose leader is
//! saturated, one without sticky clients and one with them, and the
//! experiment that compares the two. Needs FWIT_DIST, FWIT_CLUSTER_BIN, CHROME and CHROMEDRIVER.
//! Argument: the folder for the gzipped files. `cargo xtask publish` lists them.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use flate2::{Compression, GzBuilder};
use fwit_e2e::{Browser, PageServer, TestCluster};
use serde_json::{Value, json};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> Result<()> {
    let folder = std::env::args().nth(1).context("the argument is missing: a folder")?;
    let cluster = TestCluster::start(
        3,
        &["--client-ms=30,12,12", "--read-ms=50", "--write-ms=40", "--hop-ms=5"],
    )?;
    let page = PageServer::serve()?;
    let browser = Browser::start()?;
    browser.open(&page.url("#/runs"))?;
    browser.wait_for("window.fwit", WAIT_TIMEOUT)?;
    // Extra addresses keep the browser's connection limit from causing a warning.
    let mut nodes = cluster.plan_nodes_json();
    for node in nodes.as_array_mut().into_iter().flatten() {
        let url = node["url"].as_str().unwrap_or_default().to_owned();
        node["lanes"] = ["127.0.0.1", "a.localhost", "b.localhost"]
            .map(|host| url.replace("127.0.0.1", host))
            .to_vec()
            .into();
    }
    let plan = |name: &str, sticky: bool| {
        json!({
            "format": "fwit-plan", "name": name,
            "cluster": { "dialect": "insi", "nodes": nodes },
            "load": { "entities": 12, "think_ms": 80, "warmup_s": 2, "duration_s": 60 },
            "mix": { "get": 2, "set": 2, "bump": 1 },
            "disable_leader_stickiness": !sticky,
        })
    };
    let save = |name: &str, script: &str, argument: Value| -> Result<()> {
        let text = browser.eval(&format!("return JSON.stringify(await {script});"), &[argument])?;
        let text = text.as_str().context("the page gave no file")?;
        let path = Path::new(&folder).join(name);
        // The gzip header has no time stamp, so that the same run always gives the same bytes.
        let mut gzip = GzBuilder::new().write(File::create(&path)?, Compression::best());
        gzip.write_all(text.as_bytes())?;
        println!("{}: {} bytes", path.display(), gzip.finish()?.metadata()?.len());
        Ok(())
    };
    let run = "fwit.start(args[0])";
    save("not-sticky.json.gz", run, plan("Local cluster, not sticky", false))?;
    save("sticky.json.gz", run, plan("Local cluster, sticky", true))?;
    let experiment = json!({
        "format": "fwit-experiment", "version": 1, "name": "Sticky or not?",
        "base": plan("", true),
        "arms": [
            { "name": "not sticky", "changes": { "disable_leader_stickiness": true } },
            { "name": "sticky", "changes": { "disable_leader_stickiness": false } },
        ],
        "design": { "pairs": 8, "period_s": 6.0, "settle_s": 1.0 },
    });
    save("sticky-or-not.json.gz", "fwit.experiment(args[0])", experiment)
}
