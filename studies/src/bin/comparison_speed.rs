//! Prints how long the page takes to show comparisons of runs that it has opened before. Needs
//! FWIT_DIST, CHROME and CHROMEDRIVER. Argument: ROUNDS (default 7). With FWIT_BEFORE, that build is
//! measured too.
//!
//! Each build simulates its own runs. The builds alternate, so that other load on the machine affects
//! both. A time ends when the comparison is painted with its confidence intervals.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::{Browser, PageServer};
use fwit_studies::{format_paired_times, measure_alternately};
use serde_json::json;

const TIMEOUT: Duration = Duration::from_secs(600);

/// Sticky and other runs alternate.
const SIMULATE_JS: &str = "
    const [count, minutes] = args;
    const plan = fwit.preset('three regions');
    Object.assign(plan.load, { duration_s: 60 * minutes, entities: 50 });
    const simulate = async () => {
        const ids = [];
        for (let seed = 0; seed < count; seed++) {
            ids.push((await fwit.start({ ...plan, seed, disable_leader_stickiness: seed % 2 == 0 })).id);
        }
        return ids;
    };
    window.simulated = undefined;
    simulate().then((ids) => (window.simulated = ids));";

/// Starts from an empty view, and leaves the browser idle.
const MEASURE_JS: &str = "
    const painted = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    const leave = async () => {
        location.hash = '#/nothing';
        while (document.querySelector('.compare')) await painted();
        await new Promise((resolve) => requestIdleCallback(resolve));
    };
    await leave();
    const start = performance.now();
    location.hash = args[0];
    const isBusy = () => document.querySelector('.busy-line, [aria-busy=true]');
    while (!document.querySelector('.compare h1') || isBusy()) await painted();
    await painted();
    const elapsed = performance.now() - start;
    await leave();
    return elapsed;";

struct ComparisonCase {
    name: &'static str,
    run_count: usize,
    /// The end of the comparison's address.
    query: &'static str,
}

/// Comparisons of runs with the same length.
struct RunSet {
    minutes: u32,
    /// More than two, so that the rounds compare different pairs.
    run_count: usize,
    cases: &'static [ComparisonCase],
}

const PAIR: [ComparisonCase; 1] = [ComparisonCase { name: "a pair", run_count: 2, query: "" }];

const RUN_SETS: [RunSet; 3] = [
    RunSet { minutes: 5, run_count: 4, cases: &PAIR },
    RunSet { minutes: 50, run_count: 4, cases: &PAIR },
    RunSet {
        minutes: 1,
        run_count: 200,
        cases: &[
            ComparisonCase { name: "20 repeats", run_count: 20, query: "" },
            ComparisonCase { name: "200 repeats", run_count: 200, query: "" },
            ComparisonCase { name: "20 single runs", run_count: 20, query: "?by=run" },
            ComparisonCase { name: "200 single runs", run_count: 200, query: "?by=run" },
        ],
    },
];

/// A build of the page with its saved runs.
struct MeasuredPage {
    browser: Browser,
    ids: Vec<String>,
}

impl MeasuredPage {
    fn with_runs(server: &PageServer, runs: &RunSet) -> Result<MeasuredPage> {
        let browser = Browser::start()?;
        browser.open(&server.url("#/runs"))?;
        browser.resize_viewport(1280, 900)?;
        browser.wait_for("window.fwit", TIMEOUT)?;
        browser.eval(SIMULATE_JS, &[json!(runs.run_count), json!(runs.minutes)])?;
        let ids = serde_json::from_value(browser.wait_for("window.simulated", TIMEOUT)?)?;
        Ok(MeasuredPage { browser, ids })
    }

    /// The page remembers the intervals of a list of runs, so each round has another list.
    fn measure_ms(&self, case: &ComparisonCase, round: usize) -> Result<f64> {
        let count = self.ids.len();
        let step = if (round / count).is_multiple_of(2) { 1 } else { count - 1 };
        let id_at = |position: usize| self.ids[(round + position * step) % count].as_str();
        let ids = Vec::from_iter((0..case.run_count).map(id_at)).join(",");
        let address = format!("#/compare/{ids}{}", case.query);
        self.browser.eval(MEASURE_JS, &[json!(address)])?.as_f64().context("no time")
    }
}

fn main() -> Result<()> {
    let rounds: usize = match std::env::args().nth(1) {
        Some(arg) => arg.parse().with_context(|| format!("`{arg}` is no number of rounds"))?,
        None => 7,
    };
    ensure!(rounds > 0, "there must be a round");
    let folders =
        [PageServer::dist_folder()?].into_iter().chain(PageServer::baseline_dist_folder());
    let servers: Vec<_> = folders.map(|it| PageServer::serve_folder(&it)).collect::<Result<_>>()?;

    println!(
        "| comparison | minutes per run | median [range] | other build | ratio, median of rounds |"
    );
    println!("| --- | ---: | ---: | ---: | ---: |");
    for runs in &RUN_SETS {
        let pages = servers.iter().map(|server| MeasuredPage::with_runs(server, runs));
        let pages: Vec<_> = pages.collect::<Result<_>>()?;
        for case in runs.cases {
            let cells = measure_case(&pages, case, rounds).context(case.name)?;
            println!("| {} | {} | {cells} |", case.name, runs.minutes);
        }
    }
    Ok(())
}

/// Returns the cells of the times and their ratio.
fn measure_case(pages: &[MeasuredPage], case: &ComparisonCase, rounds: usize) -> Result<String> {
    let measure_ms = |build: usize, round| pages[build].measure_ms(case, round);
    let mut times = measure_alternately(pages.len(), rounds + 1, measure_ms)?;
    // The browser compiles the code in the first round.
    for of_build in &mut times {
        of_build.remove(0);
    }
    Ok(format_paired_times(&times))
}
