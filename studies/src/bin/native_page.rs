//! Compares the page's native mode with its fetch mode and with `fwit run --native`, in turns.
//! `studies/scripts/native.sh` runs it, and provides the server and the plan.
//!
//! Arguments: FWIT PLAN ROUNDS, or FWIT PLAN `memory` for ten minutes of all three at once. Needs
//! FWIT_DIST, CHROME and CHROMEDRIVER.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use fwit_e2e::bench::median;
use fwit_e2e::{Browser, PageServer};
use fwit_process::ProcessStat;
use fwit_test_support::native_server::NativeServer;
use serde_json::{Value, json};
use tempfile::TempDir;

/// The units of Linux's /proc/PID/stat.
const TICKS_PER_S: f64 = 100.0;
const PAGE_BYTES: f64 = 4_096.0;

/// Who sends the requests of the page.
#[derive(Clone, Copy)]
enum PageMode {
    /// `fwit serve`.
    Native,
    /// The browser.
    Fetch,
}

struct Study {
    fwit: String,
    uses_small_pages: bool,
    plan: Value,
    folder: TempDir,
    server: NativeServer,
}

fn main() -> Result<()> {
    let [_, fwit, plan, mode] = &Vec::from_iter(std::env::args())[..] else {
        bail!("arguments: FWIT PLAN ROUNDS|memory")
    };
    let folder = TempDir::new()?;
    let uses_small_pages = mode == "memory";
    let server = NativeServer::start(
        fwit_command(fwit, uses_small_pages),
        &PageServer::dist_folder()?,
        folder.path(),
        &[],
    );
    let study = Study {
        fwit: fwit.clone(),
        uses_small_pages,
        plan: serde_json::from_slice(&std::fs::read(plan)?)?,
        folder,
        server,
    };
    if mode == "memory" { study.compare_memory() } else { study.compare_rates(mode.parse()?) }
}

/// With transparent huge pages, the resident memory changes in steps of 2 MB, which hide its growth.
fn fwit_command(path: &str, uses_small_pages: bool) -> Command {
    let mut command = Command::new(path);
    if uses_small_pages {
        command.env("MIMALLOC_ALLOW_THP", "0");
    }
    command
}

fn stat(process: &Child) -> Result<ProcessStat> {
    ProcessStat::from_process_id(process.id()).context("a process has ended")
}

fn successes(run: &Value) -> Result<f64> {
    run["totals"]["get"]["ok"].as_f64().context("no GET succeeded")
}

impl Study {
    fn open_page(&self, mode: PageMode) -> Result<Browser> {
        let url = match mode {
            PageMode::Native => self.server.url.clone(),
            PageMode::Fetch => format!("http://{}/", self.server.host),
        };
        let browser = Browser::start()?;
        browser.open(&url)?;
        browser.wait_for("window.fwit", Duration::from_secs(60))?;
        Ok(browser)
    }

    fn spawn_cli(&self) -> Result<Child> {
        std::fs::write(self.folder.path().join("plan.json"), self.plan.to_string())?;
        let mut command = fwit_command(&self.fwit, self.uses_small_pages);
        command.args(["run", "plan.json", "--native", "-o", "cli.json"]).current_dir(&self.folder);
        Ok(command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?)
    }

    /// Requests per CPU second.
    fn measure_cli(&self) -> Result<f64> {
        let mut cli = self.spawn_cli()?;
        // The statistics of a process remain until it is waited for.
        std::io::copy(&mut cli.stdout.take().context("no output")?, &mut std::io::sink())?;
        let cpu_s = stat(&cli)?.cpu_ticks as f64 / TICKS_PER_S;
        ensure!(cli.wait()?.success(), "`fwit run` failed");
        let run: Value =
            serde_json::from_slice(&std::fs::read(self.folder.path().join("cli.json"))?)?;
        Ok(successes(&run)? / cpu_s)
    }

    fn compare_rates(&self, rounds: u32) -> Result<()> {
        let native = self.open_page(PageMode::Native)?;
        let fetch = self.open_page(PageMode::Fetch)?;
        let seconds =
            self.plan["load"]["duration_s"].as_f64().context("the plan has no duration")?;
        let script = "const { totals } = await fwit.start(await fwit.findLanes(args[0])); return { totals };";
        let run_in =
            |page: &Browser| successes(&page.eval(script, std::slice::from_ref(&self.plan))?);
        let mut speedups = Vec::new();
        let mut efficiencies = Vec::new();
        println!(
            "| fetch, per second | native page, per second | per CPU second | `fwit run`, per CPU second |"
        );
        for _ in 0..rounds {
            let fetched = run_in(&fetch)?;
            let before = stat(&self.server.process)?.cpu_ticks;
            let sent = run_in(&native)?;
            let per_cpu_s =
                sent * TICKS_PER_S / (stat(&self.server.process)?.cpu_ticks - before) as f64;
            let cli = self.measure_cli()?;
            println!(
                "| {:.0} | {:.0} | {per_cpu_s:.0} | {cli:.0} |",
                fetched / seconds,
                sent / seconds
            );
            speedups.push(sent / fetched);
            efficiencies.push(per_cpu_s / cli);
        }
        println!(
            "Medians: {:.0} times fetch, {:.2} of `fwit run` per CPU second",
            median(speedups),
            median(efficiencies)
        );
        Ok(())
    }

    /// All three send the same light load, so that they have equally much to keep.
    fn compare_memory(mut self) -> Result<()> {
        self.plan["load"] =
            json!({ "entities": 6, "think_ms": 100, "warmup_s": 0, "duration_s": 700 });
        let pages = [self.open_page(PageMode::Native)?, self.open_page(PageMode::Fetch)?];
        for page in &pages {
            page.eval("fwit.start(args[0]);", std::slice::from_ref(&self.plan))?;
        }
        let mut cli = self.spawn_cli()?;
        let start = Instant::now();
        println!("| MB after | `fwit serve` | `fwit run` | native page | fetch page |");
        let result = [1, 4, 7, 10].into_iter().try_for_each(|minutes| {
            std::thread::sleep(Duration::from_mins(minutes).saturating_sub(start.elapsed()));
            print!("| {minutes} min |");
            for process in [&self.server.process, &cli] {
                print!(" {:.1} |", f64::from(stat(process)?.resident_pages) * PAGE_BYTES / 1e6);
            }
            for page in &pages {
                let bytes = page.eval("return fwit.live() && (await performance.measureUserAgentSpecificMemory()).bytes;", &[])?;
                print!(" {:.1} |", bytes.as_f64().context("a load has ended")? / 1e6);
            }
            println!();
            Ok(())
        });
        cli.kill().and_then(|()| cli.wait())?;
        result
    }
}
