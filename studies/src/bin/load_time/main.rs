//! Prints how long fwit takes from navigation until it can be used. Needs FWIT_DIST, CHROME and
//! CHROMEDRIVER. Argument: ROUNDS (default 7). With FWIT_BEFORE, that build is measured too.
//!
//! Each load uses a new browser with an empty cache. The builds alternate, so that other load
//! on the machine affects both. A load ends when the page is painted.

mod host;
mod measurement;
mod pages;

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::bench::median;

use crate::measurement::{NETWORK_PROFILES, NetworkProfile, measure_load};
use crate::pages::BenchmarkedPage;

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
            let load = measure_load(&page.urls[build], page.ready_condition, network)?;
            times[build].push(load.ready_after_ms);
            kilobytes[build] = format!("{:.0}", load.received_bytes / 1000.0);
        }
    }
    let describe = |times: &Vec<f64>| {
        let low = times.iter().copied().fold(f64::INFINITY, f64::min);
        let high = times.iter().copied().fold(0.0, f64::max);
        format!("{:.0} ms [{low:.0}–{high:.0}]", median(times.clone()))
    };
    let other = times.get(1).map_or("– | –".into(), |other| {
        let ratios = times[0].iter().zip(other).map(|(ours, theirs)| ours / theirs);
        format!("{} | {:.2}", describe(other), median(ratios.collect()))
    });
    println!("| {} | {} | {} | {other} |", page.name, kilobytes.join(" / "), describe(&times[0]));
    Ok(())
}
