//! Prints a Markdown table: how often each detector of latency groups finds two groups in a single
//! mode (a false alarm), and how often it finds two groups that exist.
//!
//! `cargo run --release -p fwit-studies --bin latency_group_rates [rounds of 50] [rounds of
//! 2000]` (default 300 and 100). Values are drawn with fixed seeds, rounded to 0.1 like a clock's,
//! and spread over the tick as fwit does. Dip test and 2-means get their logarithms. `pipeline` is
//! the decision itself: for 2,000 values `find_bimodal_split` (valley, confirmed by the dip test if
//! the smaller side has 30 % or more), for 50 values `cluster_clients` (without the noise test, as
//! for files without standard deviations).

use std::io::Write;

use fwit_stats::buckets::BucketedSample;
use fwit_stats::latency_groups::clients::{PooledMeanLatency, cluster_clients};
use fwit_stats::latency_groups::dip::dip_test;
use fwit_stats::latency_groups::kmeans::optimal_kmeans_1d;
use fwit_stats::latency_groups::pipeline::find_bimodal_split;
use fwit_stats::latency_groups::valley::find_clearest_valley;
use fwit_stats::random::RandomStream;

type LatencySampler = Box<dyn Fn(&mut RandomStream) -> f64>;

fn main() -> std::io::Result<()> {
    let rounds: Vec<u64> = std::env::args().skip(1).filter_map(|a| a.parse().ok()).collect();
    let mut out = std::io::stdout().lock();
    for (n, rounds) in [
        (2000_usize, rounds.get(1).copied().unwrap_or(100)),
        (50, rounds.first().copied().unwrap_or(300)),
    ] {
        writeln!(out, "\n{n} values, {rounds} rounds each\n")?;
        writeln!(out, "| scenario | hills | dip p<.01 | valley | 2-means GVF>.9 | pipeline |")?;
        writeln!(out, "| --- | --- | --- | --- | --- | --- |")?;
        for (name, hills, draw) in latency_scenarios() {
            let mut hits = [0_u64; 4];
            for round in 0..rounds {
                let found = run_multimodality_detectors(n, &draw, round, &name);
                hits.iter_mut().zip(found).for_each(|(h, f)| *h += u64::from(f));
            }
            let cells: Vec<String> =
                hits.iter().map(|h| format!("{:.2}", *h as f64 / rounds as f64)).collect();
            writeln!(out, "| {name} | {hills} | {} |", cells.join(" | "))?;
        }
    }
    Ok(())
}

fn run_multimodality_detectors(
    sample_size: usize,
    draw: &LatencySampler,
    round: u64,
    name: &str,
) -> [bool; 4] {
    let mut stream = RandomStream::new(4, name, round);
    let values: Vec<f64> =
        (0..sample_size).map(|_| (draw(&mut stream) * 10.0).round().max(1.0) / 10.0).collect();
    let Ok(sample) = BucketedSample::from_values(&values, 0.1) else { return [false; 4] };
    let spread = sample.evenly_spaced_quantiles(sample_size);
    let ln: Vec<f64> = spread.iter().map(|v| libm::log(*v)).collect();
    let pipeline = if sample_size >= 500 {
        find_bimodal_split(&sample, 0.1).is_some()
    } else {
        let mean = |v: &f64| Some(PooledMeanLatency { count: 1, mean_us: v * 1000.0, sd_us: None });
        cluster_clients(&values.iter().map(mean).collect::<Vec<_>>())
            .is_ok_and(|c| c.latency_groups.len() > 1)
    };
    [
        dip_test(&ln).is_ok_and(|d| d.p < 0.01),
        find_clearest_valley(&sample, 0.1).is_some(),
        optimal_kmeans_1d(&ln, &[], 2).is_ok_and(|c| c.gvf > 0.9),
        pipeline,
    ]
}

/// Name, number of modes, and a function that draws a value (milliseconds).
fn latency_scenarios() -> Vec<(String, u32, LatencySampler)> {
    let mut all: Vec<(String, u32, LatencySampler)> = Vec::new();
    let mut add = |name: String, hills: u32, draw: LatencySampler| all.push((name, hills, draw));
    for sd in [0.05, 0.3, 0.8] {
        add(format!("lognormal s={sd}"), 1, Box::new(move |s| s.lognormal(40.0, sd)));
    }
    add("40+Exp(5)".to_owned(), 1, Box::new(|s| 40.0 + s.exponential(5.0)));
    add("2+Exp(20)".to_owned(), 1, Box::new(|s| 2.0 + s.exponential(20.0)));
    add("gamma k=2".to_owned(), 1, Box::new(|s| s.exponential(20.0) + s.exponential(20.0)));
    add(
        "lognormal s=.1, 2 % outliers x5-20".to_owned(),
        1,
        Box::new(|s| {
            let times = if s.bernoulli(0.02) { 5.0 + 15.0 * s.uniform_unit() } else { 1.0 };
            times * s.lognormal(40.0, 0.1)
        }),
    );
    add("uniform 40-60".to_owned(), 1, Box::new(|s| 40.0 + 20.0 * s.uniform_unit()));
    for (sd, shares, ratios) in [
        (0.05, &[0.5, 0.38, 0.2, 0.1][..], [1.2, 1.5, 2.0]),
        (0.25, &[0.5, 0.2][..], [1.5, 2.0, 3.0]),
    ] {
        for &share in shares {
            for ratio in ratios {
                let draw = move |s: &mut RandomStream| {
                    let median = if s.bernoulli(share) { 40.0 * ratio } else { 40.0 };
                    s.lognormal(median, sd)
                };
                add(format!("two lognormals w={share} r={ratio} s={sd}"), 2, Box::new(draw));
            }
        }
    }
    for share in [0.5, 0.2] {
        let draw = move |s: &mut RandomStream| {
            let times = if s.bernoulli(share) { 1.5 } else { 1.0 };
            times * 40.0 + s.exponential(5.0)
        };
        add(format!("40+Exp(5) and 60+Exp(5) w={share}"), 2, Box::new(draw));
    }
    all
}
