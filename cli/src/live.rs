//! The state of a run in one line.

use fwit_present::{capacity, figure, sentence};
use fwit_quantities::units::{Micros, three_digits};
use fwit_report::run::view::{Live, Phase};

/// The current state of a run.
#[derive(Clone, Debug, Default)]
pub struct Now {
    pub phase: Phase,
    /// Whether the run is known to check correctness.
    pub verify: bool,
    /// Time since the load began.
    pub elapsed: Micros,
    /// Length of the warm-up and the measured time.
    pub total: Micros,
    /// Answers per second.
    pub rate_per_s: f64,
    /// Median and 99th percentile of the latency, ms; dashes if they are not known.
    pub ms: [String; 2],
    pub errors: u64,
    /// The state of a capacity search.
    pub search: Option<String>,
}

impl Now {
    /// The share of the run that is done, 0 to 1.
    pub fn share(&self) -> f64 {
        self.elapsed.0 as f64 / self.total.0.max(1) as f64
    }

    /// `0:12 of 0:30 · 1234/s · p50 4.20 ms · p99 31.0 ms · 2 errors`
    pub fn words(&self) -> String {
        let elapsed = figure::clock(self.elapsed.min(self.total).0);
        let all = figure::clock(self.total.0);
        if let Some(search) = &self.search {
            return format!("{elapsed} of {all} · {search}");
        }
        let errors = match self.errors {
            0 => "no errors".to_string(),
            1 => "1 error".to_string(),
            n => format!("{} errors", figure::count(n)),
        };
        let [p50, p99] = &self.ms;
        let phase = match self.phase {
            Phase::Measuring => String::new(),
            other => format!("{} ", sentence::phase(other, self.verify)),
        };
        format!(
            "{phase}{elapsed} of {all} · {}/s · p50 {p50} ms · p99 {p99} ms · {errors}",
            three_digits(self.rate_per_s),
        )
    }
}

impl From<&Live> for Now {
    fn from(live: &Live) -> Now {
        let percentile = |i| figure::percentile_cell(&live.total.cluster, i).text;
        Now {
            phase: live.phase,
            verify: live.plan.verify,
            elapsed: Micros(live.elapsed_us),
            total: Micros(live.total_us),
            rate_per_s: live.total.rate_per_s,
            ms: [percentile(0), percentile(3)],
            errors: live.total.errors(),
            search: live.capacity.as_ref().map(|found| capacity::progress(found, live.wanted)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_under_way_is_one_line() {
        let now = Now {
            phase: Phase::Measuring,
            verify: true,
            elapsed: Micros::from_secs(12.0),
            total: Micros::from_secs(30.0),
            rate_per_s: 1_234.0,
            ms: ["4.20".into(), "–".into()],
            errors: 1,
            search: None,
        };
        let text = "0:12 of 0:30 · 1234/s · p50 4.20 ms · p99 – ms · 1 error";
        assert_eq!((now.words().as_str(), now.share()), (text, 0.4));
        assert!(
            Now { phase: Phase::Draining, ..now }.words().starts_with("reading every key back")
        );
    }
}
