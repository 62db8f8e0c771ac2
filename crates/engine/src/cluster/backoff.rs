//! How long a client pauses after failed connections, modelled on client libraries.

use fwit_quantities::units::Micros;

/// The backoff after the first failed connection. It doubles with each further failure, up to the
/// maximum. Each pause is a random 50 to 100 % of that, so that clients don't retry at the same
/// time.
const INITIAL_BACKOFF: Micros = Micros(100_000);
const MAX_BACKOFF: Micros = Micros(1_000_000);

/// The pause after this many failed connections in a row. `random` is between 0 and 1.
pub fn backoff_duration(failures: u32, random: f64) -> Micros {
    let doubled = INITIAL_BACKOFF.0 << failures.saturating_sub(1).min(10);
    Micros((doubled.min(MAX_BACKOFF.0) as f64 * (0.5 + 0.5 * random)) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backoff_doubles_up_to_the_maximum() {
        let backoff_ms: Vec<u64> = (1..8).map(|n| backoff_duration(n, 1.0).0 / 1_000).collect();
        assert_eq!(backoff_ms, [100, 200, 400, 800, 1_000, 1_000, 1_000]);
        assert_eq!(backoff_duration(u32::MAX, 0.0), Micros(500_000));
    }
}
