//! The latency that the browser itself adds to a request, which distorts small percentiles.

use fwit_analysis::run::view::{
    BrowserCalibration, Measure, PercentileVisibility, RunView, StatsRow, percentile_visibility,
};
use fwit_quantities::units::Micros;

use super::table_cells::StatColumn;
pub use crate::page::host::check_calibration_allowed;

/// Percentiles below this multiple of the browser overhead are marked.
const OVERHEAD_MARK_FACTOR: u64 = 10;
/// Appended to a value that the browser overhead may distort.
pub const OVERHEAD_MARK: &str = "†";
/// Explains the mark in tooltips and to screen readers.
pub const OVERHEAD_MARK_DESCRIPTION: &str = "less than ten times what this browser adds";

/// The latency of a request in this browser, measured against a no-op server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrowserOverhead {
    pub p50_us: u64,
    /// Number of simultaneous requests in the measurement.
    pub in_flight: u32,
    /// Whether it was measured with the page's clock, like the run's times. Otherwise with the
    /// browser's timing entries.
    pub by_page_clock: bool,
}

impl BrowserOverhead {
    /// `by_page_clock` says whether the run was timed with the page's clock. Older files have no
    /// values for concurrent requests, so the overhead of a single request is used for them.
    pub fn from_calibration(
        calibration: &BrowserCalibration,
        by_page_clock: bool,
    ) -> BrowserOverhead {
        let wire = calibration.service_p50_us.filter(|_| !by_page_clock);
        let page = calibration.page_p50_us;
        let (us, in_flight) = match wire.or(page) {
            Some(us) => (us, calibration.in_flight),
            None => (calibration.overhead_p50_us, 1),
        };
        BrowserOverhead { p50_us: us, in_flight, by_page_clock: wire.is_none() }
    }

    /// Whether a cell is a percentile that includes the service time and is small enough for the
    /// browser overhead to matter.
    pub fn is_significant_for_cell(
        self,
        column: StatColumn,
        row: &StatsRow,
        measure: Measure,
    ) -> bool {
        let StatColumn::Percentile(percentile) = column else { return false };
        let summary = row.latency(measure);
        let p = percentile.quantile();
        let value = summary.at_us[percentile];
        measure != Measure::Wait
            && percentile_visibility(p, summary.count) != PercentileVisibility::Hidden
            && value < OVERHEAD_MARK_FACTOR * self.p50_us
    }

    /// The explanation below a table with marks.
    pub fn legend_text(self) -> String {
        format!(
            "{OVERHEAD_MARK} marks percentiles below {}, ten times what this browser adds: a good part of \
             them may be the browser's.",
            Micros(OVERHEAD_MARK_FACTOR * self.p50_us)
        )
    }

    fn description(self) -> String {
        let how = match self.in_flight {
            1 => "one at a time".to_string(),
            6 => "at six in flight".into(),
            n => format!("at {n} in flight"),
        };
        let clock = if self.by_page_clock { ", with JavaScript timing" } else { "" };
        format!(
            "This browser adds about {} to a request, measured {how} against its own server{clock}.",
            Micros(self.p50_us)
        )
    }
}

/// The browser overhead in a run's latencies. `None` if it is unknown or the cluster was simulated.
pub fn run_browser_overhead(run: &RunView) -> Option<BrowserOverhead> {
    let calibration = run.file.health.calibration.as_ref().filter(|_| !run.is_simulated())?;
    let sources = run.file.time_sources;
    Some(BrowserOverhead::from_calibration(calibration, sources.page_clock > sources.wire))
}

/// The note shown with the service times. `None` for simulated and native runs.
pub fn describe_browser_overhead(run: &RunView) -> Option<String> {
    let unknown = "The browser's overhead is unknown. “Measure browser overhead” measures it.";
    let known =
        run_browser_overhead(run).map_or_else(|| unknown.into(), BrowserOverhead::description);
    (!run.is_simulated() && !run.is_native()).then_some(known)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_analysis::run::view::{Percentile, TimeSourceCounts};

    use super::*;

    fn sample_calibration() -> BrowserCalibration {
        BrowserCalibration {
            requests_per_s: 1_450.0,
            overhead_p50_us: 610,
            overhead_p99_us: 1_900,
            in_flight: 6,
            service_p50_us: Some(900),
            page_p50_us: Some(4_000),
            ..BrowserCalibration::default()
        }
    }

    #[test]
    fn description_states_how_overhead_was_measured() {
        let mut run = sample_run_view("a", 1.0);
        let unknown = describe_browser_overhead(&run).unwrap();
        assert!(unknown.contains("is unknown") && run_browser_overhead(&run).is_none());
        run.file.health.calibration = Some(sample_calibration());
        assert_eq!(
            describe_browser_overhead(&run).unwrap(),
            "This browser adds about 900 µs to a request, measured at six in flight against its \
             own server."
        );
        run.file.time_sources = TimeSourceCounts { wire: 1, page_clock: 1_999 };
        let text = describe_browser_overhead(&run).unwrap();
        assert!(
            text.contains("about 4.00 ms") && text.ends_with("with JavaScript timing."),
            "{text}"
        );
        // Older files only have the overhead of a single request.
        let old =
            BrowserCalibration { service_p50_us: None, page_p50_us: None, ..sample_calibration() };
        run.file.health.calibration = Some(old);
        assert!(
            describe_browser_overhead(&run)
                .unwrap()
                .contains("610 µs to a request, measured one at a time")
        );
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert_eq!((describe_browser_overhead(&run), run_browser_overhead(&run)), (None, None));
    }

    #[test]
    fn marks_percentiles_below_ten_times_overhead() {
        let mut run = sample_run_view("a", 1.0);
        run.file.health.calibration = Some(sample_calibration());
        let overhead = run_browser_overhead(&run).unwrap();
        // 4, 8, 9, 20 and 50 ms, against 9 ms.
        let marks = |measure| {
            StatColumn::ALL
                .map(|column| overhead.is_significant_for_cell(column, &run.total, measure))
        };
        let marked =
            [StatColumn::Percentile(Percentile::P50), StatColumn::Percentile(Percentile::P90)];
        assert_eq!(marks(Measure::Service), StatColumn::ALL.map(|c| marked.contains(&c)));
        assert_eq!(marks(Measure::Cluster), marks(Measure::Service));
        // Wait time does not include the browser overhead, and hidden values are not marked.
        assert!(!marks(Measure::Wait).contains(&true));
        let empty = StatsRow::default();
        assert!(!StatColumn::ALL.iter().any(|c| overhead.is_significant_for_cell(
            *c,
            &empty,
            Measure::Service
        )));
        assert!(overhead.legend_text().contains("below 9.00 ms"));
    }
}
