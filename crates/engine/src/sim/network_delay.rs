//! Draws the network delays of the simulated cluster.

use fwit_plan::plan::SimRoundTrip;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// Draws a round trip, and returns half of it.
pub fn sample_one_way_delay(delay: SimRoundTrip, random: &mut RandomStream) -> Micros {
    let jitter = if delay.jitter_ms > 0.0 {
        (random.uniform_unit() * 2.0 - 1.0) * delay.jitter_ms
    } else {
        0.0
    };
    Micros::from_millis((delay.mean_ms + jitter) / 2.0)
}

/// For a delay that is not a round trip. It is the sum of two draws, like a round trip's.
pub fn sample_full_delay(delay: SimRoundTrip, random: &mut RandomStream) -> Micros {
    sample_one_way_delay(delay, random) + sample_one_way_delay(delay, random)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_way_delay_is_half_the_rtt_with_half_the_jitter() {
        let mut random = RandomStream::new(1, "way", 0);
        let one_way_ms = |random: &mut RandomStream| {
            sample_one_way_delay(SimRoundTrip { mean_ms: 10.0, jitter_ms: 4.0 }, random).as_millis()
        };
        let drawn: Vec<f64> = (0..10_000).map(|_| one_way_ms(&mut random)).collect();
        assert!(drawn.iter().all(|d| (3.0..=7.0).contains(d)));
        assert!((drawn.iter().sum::<f64>() / 1e4 - 5.0).abs() < 0.05);
    }
}
