//! Runs k6 from conda-forge with the scripts that fwit generates from plans, and checks its results.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_export::k6::export_k6_script;
use fwit_import::ImportedItem;
use fwit_plan::plan::serialization;
use fwit_run_file::format::RunFile;
use serde_json::Value;
use xtask::{install, process};

use crate::cluster::REDIRECTS_KEY;

/// k6's exit code when a threshold failed.
const THRESHOLD_FAILED_EXIT_CODE: i32 = 99;

/// Number of requests per operation, as returned by `TestCluster::request_counts_by_op`.
pub type RequestCounts = BTreeMap<String, u64>;

/// The installed k6.
#[derive(Debug)]
pub struct K6Runner {
    program: PathBuf,
}

/// Results of a k6 run.
#[derive(Debug)]
pub struct K6RunOutput {
    /// k6's JSON lines, the content of its output file.
    pub json_lines: Vec<u8>,
    /// The run that fwit imports from the JSON lines.
    pub run: RunFile,
    /// The run that fwit imports from the script's summary.
    pub summary: RunFile,
    /// Number of HTTP requests that k6 reports. Each hop is one request.
    pub http_requests: u64,
    /// Whether all thresholds passed.
    pub thresholds_passed: bool,
}

impl K6Runner {
    /// Finds k6 in the tools' cache, or installs it there.
    ///
    /// # Errors
    /// When it is not there, and micromamba is missing or fails.
    pub fn install() -> Result<Self> {
        Ok(Self { program: install::find_or_install_k6()? })
    }

    /// The version as k6 prints it.
    pub fn version(&self) -> String {
        process::capture_stdout(Command::new(&self.program).arg("version")).unwrap_or_default()
    }

    /// Runs the script of a plan, given as JSON.
    ///
    /// # Errors
    /// When the plan is invalid, k6 fails, or fwit can't read its output.
    pub fn run_plan(&self, plan: &Value) -> Result<K6RunOutput> {
        let plan = serialization::parse_plan(&plan.to_string())
            .map_err(|problems| anyhow::anyhow!("the plan is none: {problems:?}"))?;
        let script = export_k6_script(&plan)?;
        let folder = tempfile::tempdir()?;
        std::fs::write(folder.path().join(&script.name), &script.text)?;
        let mut command = Command::new(&self.program);
        command.current_dir(&folder).stdin(Stdio::null());
        command.args(["run", "--quiet", "--no-usage-report", "--out", "json=lines.json"]);
        let output = command.arg(&script.name).output().context("cannot start k6")?;
        let code = output.status.code();
        if !output.status.success() && code != Some(THRESHOLD_FAILED_EXIT_CODE) {
            bail!("k6 failed ({}): {}", output.status, String::from_utf8_lossy(&output.stderr));
        }
        eprintln!("{}", String::from_utf8_lossy(&output.stdout).trim_end());
        let lines = std::fs::read(folder.path().join("lines.json"))?;
        let summary = std::fs::read(folder.path().join("fwit-k6-summary.json"))
            .context("the script wrote no summary")?;
        let summary_json: Value = serde_json::from_slice(&summary)?;
        let hops = summary_json.pointer("/metrics/http_reqs/values/count").and_then(Value::as_u64);
        Ok(K6RunOutput {
            run: import_single_run("lines.json", &lines)?,
            summary: import_single_run("summary.json", &summary)?,
            json_lines: lines,
            http_requests: hops.context("k6's summary has no http_reqs")?,
            thresholds_passed: code == Some(0),
        })
    }
}

impl K6RunOutput {
    /// Compares k6's counts with those of the cluster, and the fraction of each operation with the
    /// plan's mix.
    pub fn verify_counts_match_cluster(
        &self,
        before: &RequestCounts,
        after: &RequestCounts,
    ) -> Result<()> {
        let received = |name: &str| {
            let count_in = |request_counts: &RequestCounts| {
                request_counts.get(name).copied().unwrap_or_default()
            };
            count_in(after) - count_in(before)
        };
        let run = &self.run;
        for (op, measured) in &run.totals {
            let warmup = run.warmup_totals.get(op).copied().unwrap_or_default();
            let issued = measured.issued + warmup.issued;
            ensure!(
                issued == received(op),
                "{op}: k6 has {issued}, the nodes have {}",
                received(op)
            );
        }
        let all = run.totals.keys().map(|op| received(op)).sum::<u64>();
        let hops = all + received(REDIRECTS_KEY) + received("ping");
        ensure!(
            self.http_requests == hops,
            "k6 sent {} requests, the nodes have {hops}",
            self.http_requests
        );
        for (op, counts) in &run.totals {
            let summary = self.summary.totals.get(op).copied().unwrap_or_default();
            ensure!(
                *counts == summary,
                "{op}: {counts:?} in the lines, {summary:?} in the summary"
            );
        }
        let weights = run.plan.mix.iter().filter(|(_, weight)| **weight > 0);
        let total: f64 = weights.clone().map(|(_, weight)| f64::from(*weight)).sum();
        let issued: u64 = run.totals.values().map(|counts| counts.issued).sum();
        for (op, weight) in weights {
            let n = issued as f64;
            let p = f64::from(*weight) / total;
            let found = run.totals.get(op).map_or(0, |counts| counts.issued) as f64;
            // The limit is four standard deviations. By chance, about one run in a thousand has an
            // operation beyond it.
            let z_score = (found - n * p).abs() / (n * p * (1.0 - p)).sqrt().max(1.0);
            ensure!(z_score < 4.0, "{op}: {found} of {n}, {z_score:.1} standard deviations off");
        }
        Ok(())
    }
}

/// Imports the only run in a tool's file.
fn import_single_run(name: &str, bytes: &[u8]) -> Result<RunFile> {
    let mut found = Vec::new();
    let bytes = std::io::Cursor::new(bytes.to_vec());
    fwit_import::import_file(name, bytes, &mut |_| true, &mut |entry| found.push(entry.item));
    ensure!(found.len() == 1, "{name} has {} runs", found.len());
    match found.remove(0)? {
        ImportedItem::Run(run) => Ok(*run),
        _ => bail!("{name} is no run"),
    }
}
