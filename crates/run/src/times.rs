//! The latencies of some requests, while they are added up.

use hdrhistogram::Histogram;

use crate::parts::PartSums;
use fwit_quantities::sample::{Measure, Parts, Sample, TimeSource};
use fwit_quantities::units::Micros;
use fwit_stats::histogram::{count, new_histogram};

/// Latencies in the order of [`Measure::ALL`]. Each histogram is created for its first value.
#[derive(Clone, Debug, Default)]
pub struct Times {
    /// [`Measure::Cluster`] has no histogram until an answer spent time on redirects. Until then,
    /// it equals [`Measure::Service`].
    answers: [Option<Histogram<u64>>; Measure::COUNT],
    /// Lower bounds of the times of requests without an answer (right-censored).
    censored: [Option<Histogram<u64>>; Measure::COUNT],
    /// The parts of the response times.
    pub parts: PartSums,
    /// Sum and maximum of the answers' latencies, µs, where the histogram is less exact.
    exact: [Option<(f64, u64)>; Measure::COUNT],
}

impl Times {
    /// The times of answers; `None` if there are none.
    pub fn answers(&self, measure: Measure) -> Option<&Histogram<u64>> {
        let histogram_of = |measure: Measure| self.answers[measure as usize].as_ref();
        match measure {
            Measure::Cluster => {
                histogram_of(Measure::Cluster).or_else(|| histogram_of(Measure::Service))
            }
            measure => histogram_of(measure),
        }
    }

    /// The times of answers, to add some.
    pub fn answers_mut(&mut self, measure: Measure) -> &mut Histogram<u64> {
        self.answers[measure as usize].get_or_insert_with(new_histogram)
    }

    /// Exact sum and maximum of the answers' latencies, µs.
    pub fn exact(&self, measure: Measure) -> Option<(f64, u64)> {
        self.exact[measure as usize]
    }

    /// Exact sum and maximum of the answers' latencies, µs, to be changed.
    pub fn exact_mut(&mut self, measure: Measure) -> &mut (f64, u64) {
        self.exact[measure as usize].get_or_insert_default()
    }

    /// Adds `n` latencies of `us` µs each, exactly.
    pub fn add_exact(&mut self, measure: Measure, us: u64, n: u64) {
        // A histogram that resizes itself accepts every value.
        self.answers_mut(measure).record_n(us, n).ok();
        let (sum_us, max_us) = self.exact_mut(measure);
        *sum_us += us as f64 * n as f64;
        *max_us = us.max(*max_us);
    }

    /// The lower bounds; `None` if there are none.
    pub fn censored(&self, measure: Measure) -> Option<&Histogram<u64>> {
        self.censored[measure as usize].as_ref()
    }

    /// The lower bounds, to add some.
    pub fn censored_mut(&mut self, measure: Measure) -> &mut Histogram<u64> {
        self.censored[measure as usize].get_or_insert_with(new_histogram)
    }

    /// All its histograms.
    pub(crate) fn histograms_mut(&mut self) -> impl Iterator<Item = &mut Histogram<u64>> {
        self.answers.iter_mut().chain(&mut self.censored).flatten()
    }

    /// Adds an answer to a request that was issued in the measured window.
    pub fn add_service(&mut self, parts: Parts) {
        let [cluster, service, ..] = &mut self.answers;
        if parts.redirect > Micros::ZERO && cluster.is_none() {
            *cluster = Some(service.clone().unwrap_or_else(new_histogram));
        }
        if let Some(cluster) = cluster {
            count(cluster, parts.cluster().0);
        }
        count(self.answers_mut(Measure::Service), parts.service.0);
        if let Some(first_byte) = parts.first_byte {
            count(self.answers_mut(Measure::FirstByte), first_byte.0);
        }
    }

    /// Adds an answer to a request that was due in the measured window.
    pub fn add_response(&mut self, parts: Parts, server: Option<Micros>, source: TimeSource) {
        count(self.answers_mut(Measure::Wait), parts.wait.0);
        count(self.answers_mut(Measure::Response), parts.sum().0);
        self.parts.add(parts, server, source);
    }

    /// Adds a request that ended without an answer, `last_hop` after its last hop was sent.
    /// `issued` and `due` are whether it was issued, and due, in the measured window. Its wait for
    /// connections is known exactly.
    pub fn add_unanswered(&mut self, sample: &Sample, last_hop: Micros, issued: bool, due: bool) {
        if issued {
            count(self.censored_mut(Measure::Cluster), (sample.redirect + last_hop).0);
            count(self.censored_mut(Measure::Service), last_hop.0);
        }
        if due {
            count(self.answers_mut(Measure::Wait), sample.wait().0);
            count(self.censored_mut(Measure::Response), sample.response().0);
        }
    }

    /// Adds a request that waited this long, and never got a connection.
    pub fn add_never_issued(&mut self, waited: Micros) {
        count(self.censored_mut(Measure::Wait), waited.0);
        count(self.censored_mut(Measure::Response), waited.0);
    }
}
