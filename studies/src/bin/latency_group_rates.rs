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
use fwit_stats::latency_groups::bimodal::{find_bimodal_split, find_clearest_valley};
use fwit_stats::latency_groups::clients::{PooledMeanLatency, cluster_clients};
use fwit_stats::latency_groups::dip::dip_test;
use fwit_stats::latency_groups::kmeans::optimal_kmeans_1d;
use fwit_stats::random::RandomStream;

/// The resolution of the simulated clock.
const TICKS_PER_MS: f64 = 10.0;
const TICK_MS: f64 = 1.0 / TICKS_PER_MS;
/// The dip test finds two groups below this p-value.
const DIP_SIGNIFICANCE: f64 = 0.01;
/// 2-means finds two groups above this goodness of variance fit.
const MIN_GVF: f64 = 0.9;

/// What the values of a sample stand for.
#[derive(Clone, Copy)]
enum SampleKind {
    /// The latencies of single requests.
    Requests,
    /// The mean latency of each client.
    ClientMeans,
}

impl SampleKind {
    fn size(self) -> usize {
        match self {
            Self::Requests => 2000,
            Self::ClientMeans => 50,
        }
    }
}

/// A distribution of latencies.
struct Scenario {
    /// It also seeds the random stream.
    name: String,
    modes: u32,
    /// Draws a latency in milliseconds.
    draw: Box<dyn Fn(&mut RandomStream) -> f64>,
}

impl Scenario {
    fn new(
        name: impl Into<String>,
        modes: u32,
        draw: impl Fn(&mut RandomStream) -> f64 + 'static,
    ) -> Self {
        Self { name: name.into(), modes, draw: Box::new(draw) }
    }

    /// Latencies as a clock measures them: in whole ticks, and at least one.
    fn measure(&self, count: usize, round: u64) -> Vec<f64> {
        let mut stream = RandomStream::new(4, &self.name, round);
        let to_tick = |ms: f64| (ms * TICKS_PER_MS).round().max(1.0) / TICKS_PER_MS;
        (0..count).map(|_| to_tick((self.draw)(&mut stream))).collect()
    }
}

/// In how many samples each detector found two groups.
#[derive(Default)]
struct Detections {
    dip: u64,
    valley: u64,
    two_means: u64,
    pipeline: u64,
}

impl Detections {
    fn add_sample(&mut self, kind: SampleKind, values: &[f64]) {
        let Ok(sample) = BucketedSample::from_values(values, TICK_MS) else { return };
        let spread = sample.evenly_spaced_quantiles(values.len());
        let logs: Vec<f64> = spread.iter().map(|ms| libm::log(*ms)).collect();
        self.dip += u64::from(dip_test(&logs).is_ok_and(|test| test.p < DIP_SIGNIFICANCE));
        self.valley += u64::from(find_clearest_valley(&sample, TICK_MS).is_some());
        self.two_means +=
            u64::from(optimal_kmeans_1d(&logs, &[], 2).is_ok_and(|fit| fit.gvf > MIN_GVF));
        self.pipeline += u64::from(match kind {
            SampleKind::Requests => find_bimodal_split(&sample, TICK_MS).is_some(),
            SampleKind::ClientMeans => clients_form_groups(values),
        });
    }
}

fn clients_form_groups(means_ms: &[f64]) -> bool {
    let pooled = |ms: &f64| Some(PooledMeanLatency { count: 1, mean_us: ms * 1000.0, sd_us: None });
    let clients: Vec<_> = means_ms.iter().map(pooled).collect();
    cluster_clients(&clients).is_ok_and(|found| found.latency_groups.len() > 1)
}

fn main() -> std::io::Result<()> {
    let mut numbers = std::env::args().skip(1).filter_map(|arg| arg.parse::<u64>().ok());
    let client_rounds = numbers.next().unwrap_or(300);
    let request_rounds = numbers.next().unwrap_or(100);
    print_table(SampleKind::Requests, request_rounds)?;
    print_table(SampleKind::ClientMeans, client_rounds)
}

fn print_table(kind: SampleKind, rounds: u64) -> std::io::Result<()> {
    let mut out = std::io::stdout().lock();
    writeln!(out, "\n{} values, {rounds} rounds each\n", kind.size())?;
    writeln!(out, "| scenario | hills | dip p<.01 | valley | 2-means GVF>.9 | pipeline |")?;
    writeln!(out, "| --- | --- | --- | --- | --- | --- |")?;
    for scenario in unimodal_scenarios().into_iter().chain(bimodal_scenarios()) {
        let mut found = Detections::default();
        for round in 0..rounds {
            found.add_sample(kind, &scenario.measure(kind.size(), round));
        }
        let cells = [found.dip, found.valley, found.two_means, found.pipeline]
            .map(|hits| format!("{:.2}", hits as f64 / rounds as f64));
        writeln!(out, "| {} | {} | {} |", scenario.name, scenario.modes, cells.join(" | "))?;
    }
    Ok(())
}

fn unimodal_scenarios() -> Vec<Scenario> {
    let lognormal =
        |sd: f64| Scenario::new(format!("lognormal s={sd}"), 1, move |s| s.lognormal(40.0, sd));
    vec![
        lognormal(0.05),
        lognormal(0.3),
        lognormal(0.8),
        Scenario::new("40+Exp(5)", 1, |s| 40.0 + s.exponential(5.0)),
        Scenario::new("2+Exp(20)", 1, |s| 2.0 + s.exponential(20.0)),
        Scenario::new("gamma k=2", 1, |s| s.exponential(20.0) + s.exponential(20.0)),
        Scenario::new("lognormal s=.1, 2 % outliers x5-20", 1, |s| {
            let times = if s.bernoulli(0.02) { 5.0 + 15.0 * s.uniform_unit() } else { 1.0 };
            times * s.lognormal(40.0, 0.1)
        }),
        Scenario::new("uniform 40-60", 1, |s| 40.0 + 20.0 * s.uniform_unit()),
    ]
}

fn bimodal_scenarios() -> Vec<Scenario> {
    let mut all = Vec::new();
    for share in [0.5, 0.38, 0.2, 0.1] {
        all.extend([1.2, 1.5, 2.0].map(|ratio| two_lognormals(share, ratio, 0.05)));
    }
    for share in [0.5, 0.2] {
        all.extend([1.5, 2.0, 3.0].map(|ratio| two_lognormals(share, ratio, 0.25)));
    }
    all.extend([0.5, 0.2].map(two_shifted_exponentials));
    all
}

/// `share` of the values have a median that is `ratio` times that of the others.
fn two_lognormals(share: f64, ratio: f64, sd: f64) -> Scenario {
    Scenario::new(format!("two lognormals w={share} r={ratio} s={sd}"), 2, move |s| {
        let median = if s.bernoulli(share) { 40.0 * ratio } else { 40.0 };
        s.lognormal(median, sd)
    })
}

/// `share` of the values are in the slower group.
fn two_shifted_exponentials(share: f64) -> Scenario {
    Scenario::new(format!("40+Exp(5) and 60+Exp(5) w={share}"), 2, move |s| {
        let minimum = if s.bernoulli(share) { 60.0 } else { 40.0 };
        minimum + s.exponential(5.0)
    })
}
