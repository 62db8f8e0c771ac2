//! Prints how long a comparison of many runs takes to load. The runs are simulated, last ten
//! minutes each, and are loaded from the browser's storage after a reload. Needs FWIT_DIST, CHROME
//! and CHROMEDRIVER. Arguments: RUNS (12) ROUNDS (5).

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::bench::median;
use fwit_e2e::{Browser, PageServer};
use serde_json::json;

const WAIT_TIMEOUT: Duration = Duration::from_secs(120);

fn main() -> Result<()> {
    let numbers: Vec<usize> = std::env::args()
        .skip(1)
        .map(|arg| arg.parse().with_context(|| format!("`{arg}` is no number")))
        .collect::<Result<_>>()?;
    let count = numbers.first().copied().unwrap_or(12);
    let rounds = numbers.get(1).copied().unwrap_or(5);
    ensure!((2..=12).contains(&count) && rounds > 0, "2 to 12 runs, and a round");
    let page = PageServer::serve()?;
    let browser = Browser::start()?;
    browser.open(&page.url("#/runs"))?;
    browser.wait_for("window.fwit", WAIT_TIMEOUT)?;
    let mut ids = Vec::new();
    for seed in 1..=count {
        let script =
            "return (await fwit.start({ ...fwit.preset('busy leader'), seed: args[0] })).id;";
        let id = browser.eval(script, &[json!(seed)])?;
        ids.push(id.as_str().context("a run without an id")?.to_owned());
    }
    let hash = json!(format!("#/compare/{}?by=run", ids.join(",")));
    // Measures from the change of the route until the charts are drawn, and until the last
    // confidence interval is shown.
    let script = "const until = async (there) => {
            while (!there()) await new Promise((drawn) => requestAnimationFrame(drawn));
            return performance.now();
        };
        const from = performance.now();
        location.hash = args[0];
        const overlay = await until(() => document.querySelector('.compare .board figure'));
        [...document.querySelectorAll('.tab')].at(-1).click();
        await until(() => document.getElementById('says'));
        document.getElementById('says').open = true;
        const all = await until(() => document.querySelector('#says table') &&
            !document.querySelector('.busy-line'));
        return [overlay - from, all - from];";
    let (mut overlays, mut intervals) = (Vec::new(), Vec::new());
    for round in 1..=rounds {
        browser.open("about:blank")?;
        browser.open(&page.url("#/runs"))?;
        browser.wait_for("document.querySelector('.table-runs')", WAIT_TIMEOUT)?;
        let times = browser.eval(script, std::slice::from_ref(&hash))?;
        let [overlay, all] = [0, 1].map(|i| times[i].as_f64().unwrap_or(f64::NAN));
        println!("round {round}: overlay {overlay:.0} ms, with all intervals {all:.0} ms");
        overlays.push(overlay);
        intervals.push(all);
    }
    println!(
        "{count} runs of ten minutes: overlay {:.0} ms, with all intervals {:.0} ms (medians)",
        median(overlays),
        median(intervals)
    );
    Ok(())
}
