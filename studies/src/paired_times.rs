//! Times this build alternately with another one, so that other load on the machine affects both.

use anyhow::Result;
use fwit_e2e::bench::median;

/// Returns each build's times, by round. `measure_ms` gets the indexes of a build and a round. The
/// builds take turns at being first.
///
/// # Errors
/// The first error of `measure_ms`.
pub fn measure_alternately(
    build_count: usize,
    rounds: usize,
    mut measure_ms: impl FnMut(usize, usize) -> Result<f64>,
) -> Result<Vec<Vec<f64>>> {
    let mut times_ms = vec![Vec::new(); build_count];
    for round in 0..rounds {
        for build in (0..build_count).map(|index| (index + round) % build_count) {
            times_ms[build].push(measure_ms(build, round)?);
        }
    }
    Ok(times_ms)
}

/// Three cells of a Markdown table: this build's times, the other's, and their ratio. `times_ms` has
/// the rounds of this build, and then those of the other if there is one.
pub fn format_paired_times(times_ms: &[Vec<f64>]) -> String {
    let describe = |times: &Vec<f64>| {
        let low = times.iter().copied().fold(f64::INFINITY, f64::min);
        let high = times.iter().copied().fold(0.0, f64::max);
        format!("{:.0} ms [{low:.0}–{high:.0}]", median(times.clone()))
    };
    let other = times_ms.get(1).map_or("– | –".into(), |other| {
        let ratios = times_ms[0].iter().zip(other).map(|(ours, theirs)| ours / theirs);
        format!("{} | {:.2}", describe(other), median(ratios.collect()))
    });
    format!("{} | {other}", describe(&times_ms[0]))
}
