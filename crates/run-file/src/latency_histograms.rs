//! Accumulates the latency histograms of a group of requests.

use fwit_quantities::sample::{LatencyBreakdown, Measure, TimeSource};
use fwit_quantities::units::Micros;
use fwit_stats::histogram::{new_latency_histogram, record_latency};
use hdrhistogram::Histogram;

use crate::latency_breakdown::LatencyBreakdownSums;

/// What is known of some latencies beyond the precision of their histogram.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ExactLatencies {
    pub sum_us: f64,
    pub max_us: u64,
}

/// Latencies in the order of [`Measure::ALL`]. Each histogram is created for its first value.
#[derive(Clone, Debug, Default)]
pub struct LatencyHistograms {
    /// [`Measure::Cluster`] has no histogram until a request has spent time on redirects. Until
    /// then, it equals [`Measure::Service`].
    observed: [Option<Histogram<u64>>; Measure::COUNT],
    /// Lower bounds of the latencies of requests that did not succeed (right-censored).
    censored: [Option<Histogram<u64>>; Measure::COUNT],
    /// The breakdown of the response times.
    pub breakdown: LatencyBreakdownSums,
    /// Sum and maximum of the observed latencies, µs, where the histogram is less exact.
    exact: [Option<ExactLatencies>; Measure::COUNT],
}

impl LatencyHistograms {
    /// The fully observed (uncensored) latencies; `None` if there are none.
    pub(crate) fn observed_histogram(&self, measure: Measure) -> Option<&Histogram<u64>> {
        let histogram_of = |measure: Measure| self.observed[measure as usize].as_ref();
        match measure {
            Measure::Cluster => {
                histogram_of(Measure::Cluster).or_else(|| histogram_of(Measure::Service))
            }
            measure => histogram_of(measure),
        }
    }

    pub fn observed_histogram_mut(&mut self, measure: Measure) -> &mut Histogram<u64> {
        self.observed[measure as usize].get_or_insert_with(new_latency_histogram)
    }

    /// Exact sum and maximum of the observed latencies, µs.
    pub(crate) fn exact_sum_and_max(&self, measure: Measure) -> Option<ExactLatencies> {
        self.exact[measure as usize]
    }

    pub fn exact_sum_and_max_mut(&mut self, measure: Measure) -> &mut ExactLatencies {
        self.exact[measure as usize].get_or_insert_default()
    }

    /// Adds `n` latencies of `us` µs each, exactly.
    pub fn record_exact(&mut self, measure: Measure, us: u64, n: u64) {
        // A histogram that resizes itself accepts every value.
        self.observed_histogram_mut(measure).record_n(us, n).ok();
        let ExactLatencies { sum_us, max_us } = self.exact_sum_and_max_mut(measure);
        *sum_us += us as f64 * n as f64;
        *max_us = us.max(*max_us);
    }

    /// The lower bounds; `None` if there are none.
    pub(crate) fn censored_histogram(&self, measure: Measure) -> Option<&Histogram<u64>> {
        self.censored[measure as usize].as_ref()
    }

    pub fn censored_histogram_mut(&mut self, measure: Measure) -> &mut Histogram<u64> {
        self.censored[measure as usize].get_or_insert_with(new_latency_histogram)
    }

    /// All its histograms.
    pub(crate) fn histograms_mut(&mut self) -> impl Iterator<Item = &mut Histogram<u64>> {
        self.observed.iter_mut().chain(&mut self.censored).flatten()
    }

    /// Records a successful request that was issued in the measured window.
    #[inline]
    pub fn record_service_and_cluster_time(&mut self, parts: LatencyBreakdown) {
        let [cluster, service, ..] = &mut self.observed;
        if parts.redirect > Micros::ZERO && cluster.is_none() {
            *cluster = Some(service.clone().unwrap_or_else(new_latency_histogram));
        }
        if let Some(cluster) = cluster {
            record_latency(cluster, parts.redirect_plus_service_time().0);
        }
        record_latency(self.observed_histogram_mut(Measure::Service), parts.service.0);
        if let Some(first_byte) = parts.first_byte {
            record_latency(self.observed_histogram_mut(Measure::FirstByte), first_byte.0);
        }
    }

    /// Records a successful request that was due in the measured window.
    #[inline]
    pub fn record_wait_and_response_time(
        &mut self,
        parts: LatencyBreakdown,
        server_time: Option<Micros>,
        source: TimeSource,
    ) {
        record_latency(self.observed_histogram_mut(Measure::Wait), parts.wait.0);
        record_latency(self.observed_histogram_mut(Measure::Response), parts.total().0);
        self.breakdown.add_request(parts, server_time, source);
    }

    /// Records the times of a request that failed or was cut off, as lower bounds.
    pub fn record_unsuccessful(
        &mut self,
        parts: LatencyBreakdown,
        is_issued_in_window: bool,
        is_due_in_window: bool,
    ) {
        for (measure, time, is_in_window) in [
            (Measure::Cluster, Some(parts.redirect_plus_service_time()), is_issued_in_window),
            (Measure::Service, Some(parts.service), is_issued_in_window),
            (Measure::FirstByte, parts.first_byte, is_issued_in_window),
            (Measure::Wait, Some(parts.wait), is_due_in_window),
            (Measure::Response, Some(parts.total()), is_due_in_window),
        ] {
            if let Some(time) = time.filter(|_| is_in_window) {
                record_latency(self.censored_histogram_mut(measure), time.0);
            }
        }
    }

    /// Adds a request that waited this long, and never got a connection.
    pub fn record_never_issued(&mut self, waited: Micros) {
        record_latency(self.censored_histogram_mut(Measure::Wait), waited.0);
        record_latency(self.censored_histogram_mut(Measure::Response), waited.0);
    }
}
