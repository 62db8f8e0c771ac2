//! Prints how long fwit takes from navigation until it can be used. Needs FWIT_DIST, CHROME and
//! CHROMEDRIVER. Argument: ROUNDS (default 7). With FWIT_BEFORE, that build is measured too.
//!
//! Each load uses a new browser with an empty cache. The builds alternate, so that other load
//! on the machine affects both. A load ends when the page is painted.

mod host;
mod pages;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::Browser;
use fwit_e2e::bench::median;
use pages::BenchmarkedPage;
use serde_json::json;

/// Maximum time for a page to load. A slower page is an error.
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// A network between browser and host, emulated by Chromium.
struct NetworkProfile {
    name: &'static str,
    /// Throughput in bits per second and latency in milliseconds. `None` for loopback without
    /// limits.
    limits: Option<(u32, u32)>,
}

const NETWORK_PROFILES: [NetworkProfile; 2] = [
    NetworkProfile { name: "loopback", limits: None },
    NetworkProfile { name: "10 Mbit/s, 40 ms", limits: Some((10_000_000, 40)) },
];

fn main() -> Result<()> {
    let rounds: usize = match std::env::args().nth(1) {
        Some(arg) => arg.parse().with_context(|| format!("`{arg}` is no number of rounds"))?,
        None => 7,
    };
    ensure!(rounds > 0, "there must be a round");
    let pages = pages::serve_all_pages()?;
    for network in &NETWORK_PROFILES {
        println!(
            "\n| {} | kB received | ready after, median [range] | other build | ratio, median of rounds |",
            network.name
        );
        println!("| --- | ---: | ---: | ---: | ---: |");
        for page in &pages {
            print_row(page, network, rounds)
                .with_context(|| format!("cannot load {}", page.name))?;
        }
    }
    Ok(())
}

fn print_row(page: &BenchmarkedPage, network: &NetworkProfile, rounds: usize) -> Result<()> {
    let mut times = vec![Vec::new(); page.urls.len()];
    let mut kilobytes = vec![String::new(); page.urls.len()];
    for round in 0..rounds {
        // The builds take turns at being first.
        for build in (0..page.urls.len()).map(|index| (index + round) % page.urls.len()) {
            let (time, received) =
                measure_load_ms_and_bytes(&page.urls[build], page.ready_condition, network)?;
            times[build].push(time);
            kilobytes[build] = format!("{:.0}", received / 1000.0);
        }
    }
    let describe = |times: &Vec<f64>| {
        let (low, high) = min_max(times);
        format!("{:.0} ms [{low:.0}–{high:.0}]", median(times.clone()))
    };
    let other = times.get(1).map_or("– | –".into(), |other| {
        let ratios = times[0].iter().zip(other).map(|(ours, theirs)| ours / theirs);
        format!("{} | {:.2}", describe(other), median(ratios.collect()))
    });
    println!("| {} | {} | {} | {other} |", page.name, kilobytes.join(" / "), describe(&times[0]));
    Ok(())
}

/// Returns the milliseconds from navigation until the page can be used, and the number of bytes in
/// the files that were complete by then.
fn measure_load_ms_and_bytes(
    url: &str,
    ready_condition: &str,
    network: &NetworkProfile,
) -> Result<(f64, f64)> {
    let browser = Browser::start()?;
    if let Some((bits, latency)) = network.limits {
        browser.send_devtools_command("Network.enable", &json!({}))?;
        let speed = f64::from(bits) / 8.0;
        let limits = json!({
            "offline": false, "latency": latency, "downloadThroughput": speed, "uploadThroughput": speed,
        });
        browser.send_devtools_command("Network.emulateNetworkConditions", &limits)?;
    }
    // Checks the condition whenever the document changes.
    let watch = format!(
        "{{
            const observer = new MutationObserver(() => {{
                if (!({ready_condition})) return;
                observer.disconnect();
                // A message from a frame's callback arrives after that frame was painted.
                const {{ port1, port2 }} = new MessageChannel();
                port1.onmessage = () => (window.readyAfter = performance.now());
                requestAnimationFrame(() => port2.postMessage(0));
            }});
            observer.observe(document, {{ childList: true, attributes: true, subtree: true }});
        }}"
    );
    browser.send_devtools_command(
        "Page.addScriptToEvaluateOnNewDocument",
        &json!({ "source": watch }),
    )?;
    browser.open(url)?;
    let time = browser.wait_for("window.readyAfter", LOAD_TIMEOUT)?.as_f64().context("no time")?;
    let received = browser.eval(
        "const entries = performance.getEntries().filter((entry) => entry.transferSize > 0 && entry.responseEnd <= readyAfter);
         return entries.reduce((sum, entry) => sum + entry.transferSize, 0);",
        &[],
    )?;
    Ok((time, received.as_f64().context("no size")?))
}

fn min_max(values: &[f64]) -> (f64, f64) {
    let low = values.iter().copied().fold(f64::INFINITY, f64::min);
    let high = values.iter().copied().fold(0.0, f64::max);
    (low, high)
}
