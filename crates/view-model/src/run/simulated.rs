//! Estimates how much longer a simulation takes.

use fwit_quantities::units::Micros;

use super::duration_format::{format_rough_duration, format_whole_seconds};

/// Below this fraction, a simulation's progress says too little about its speed.
const MIN_PROGRESS_FOR_ESTIMATE: f64 = 0.02;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct SimulationProgress {
    /// Simulated so far, µs.
    pub elapsed_us: u64,
    /// Simulated time in total, µs.
    pub total_us: u64,
    /// Real time since the start, s.
    pub wall_time_s: f64,
}

/// The remaining real time: `about 2 s left (4 min simulated)`. `None` if there is not enough
/// progress for an estimate.
pub fn describe_time_remaining(progress: SimulationProgress) -> Option<String> {
    let share = progress.elapsed_us as f64 / progress.total_us.max(1) as f64;
    (share >= MIN_PROGRESS_FOR_ESTIMATE && progress.wall_time_s > 0.0).then(|| {
        let rest = progress.total_us.saturating_sub(progress.elapsed_us);
        let real_s = progress.wall_time_s * (1.0 - share).max(0.0) / share;
        match format_whole_seconds(Micros(rest)) {
            _ if rest < 1_000_000 => format!("{} left", format_rough_duration(real_s)),
            rest => format!("{} left ({rest} simulated)", format_rough_duration(real_s)),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimates_remaining_time_from_progress() {
        let at = |elapsed_s: u64, wall_time_s| {
            let us = |s: u64| s * 1_000_000;
            describe_time_remaining(SimulationProgress {
                elapsed_us: us(elapsed_s),
                total_us: us(600),
                wall_time_s,
            })
        };
        assert_eq!(at(150, 1.0).unwrap(), "about 3 s left (7 min 30 s simulated)");
        assert_eq!(at(600, 4.0).unwrap(), "about 1 s left");
        assert_eq!(
            (at(0, 3.0), at(1, 1.0), describe_time_remaining(SimulationProgress::default())),
            (None, None, None)
        );
    }
}
