//! Which clock measured the service times of a run.

use serde::{Deserialize, Serialize};

/// Compared runs may differ by this much in the fraction of responses timed by the page's clock.
const MAX_PAGE_CLOCK_FRACTION_GAP: f64 = 0.01;

/// The clock that a service time comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TimeSource {
    /// The browser's network stack (Resource Timing, `Timing-Allow-Origin` sent), or the
    /// simulation.
    Wire,
    /// The page's clock around `fetch`: includes the browser's own overhead.
    PageClock,
}

/// How many service times come from each clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TimeSourceCounts {
    /// Responses timed by the browser's network stack.
    pub wire: u64,
    /// Responses timed by the page's clock.
    pub page_clock: u64,
}

impl TimeSourceCounts {
    /// Counts one more response.
    pub fn increment(&mut self, source: TimeSource) {
        match source {
            TimeSource::Wire => self.wire += 1,
            TimeSource::PageClock => self.page_clock += 1,
        }
    }

    /// Adds other counts to these.
    pub fn merge(&mut self, other: TimeSourceCounts) {
        self.wire = self.wire.saturating_add(other.wire);
        self.page_clock = self.page_clock.saturating_add(other.page_clock);
    }

    /// The fraction of responses timed by the page's clock (0 to 1); `None` without responses.
    pub fn page_clock_fraction(&self) -> Option<f64> {
        let all = self.wire.saturating_add(self.page_clock);
        (all > 0).then(|| self.page_clock as f64 / all as f64)
    }

    /// Whether runs with these page-clock fractions were timed by different clocks. If so, only
    /// their response times are comparable, because the page's clock measures those for all
    /// requests.
    pub fn have_different_clocks(page_clock_fractions: impl Iterator<Item = f64>) -> bool {
        let (min, max) =
            page_clock_fractions.fold((1.0_f64, 0.0_f64), |(a, b), s| (a.min(s), b.max(s)));
        max - min > MAX_PAGE_CLOCK_FRACTION_GAP
    }

    /// `wire`, `page clock`, or a mix of both with its percentage; `none` without responses.
    pub fn label(&self) -> String {
        match (self.wire, self.page_clock) {
            (0, 0) => "none".into(),
            (_, 0) => "wire".into(),
            (0, _) => "page clock".into(),
            (wire, page) => {
                format!("wire, {:.1}% page clock", 100.0 * page as f64 / (wire + page) as f64)
            }
        }
    }
}
