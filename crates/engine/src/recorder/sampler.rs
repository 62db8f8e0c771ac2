//! Decides which requests a run keeps, and holds them until its end.

use std::cell::Cell;
use std::rc::Rc;

use fwit_quantities::sample::{NetworkTiming, RequestSample};
use fwit_quantities::units::Micros;
use fwit_run_file::sampled_requests::MAX_SAMPLED_REQUESTS;
use fwit_stats::priority_sample::{ImportanceScale, PrioritySample, RequestImportance};
use fwit_stats::random::RandomStream;

use crate::environment::HeaderDemand;
use crate::request::sampled_texts::SampledTexts;

/// In a browser, the timing arrives after the response, and completes the sample.
pub(crate) type TimedSample = Rc<Cell<(RequestSample, Option<NetworkTiming>)>>;

#[derive(Debug)]
pub(crate) struct KeptRequest {
    pub timed: TimedSample,
    pub status: u16,
    pub is_at_leader: Option<bool>,
    pub texts: SampledTexts,
}

/// A request's chance of being kept. It is drawn before the request is sent, so that the transport
/// copies only the headers that may be needed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SamplingDraw {
    draw: f64,
    scale: ImportanceScale,
}

#[derive(Debug)]
pub(crate) struct RequestSampler {
    kept: PrioritySample<Box<KeptRequest>>,
    importance: RequestImportance,
    random: RandomStream,
}

impl Default for RequestSampler {
    fn default() -> RequestSampler {
        RequestSampler {
            kept: PrioritySample::new(MAX_SAMPLED_REQUESTS),
            importance: RequestImportance::default(),
            random: RandomStream::new(0, "sample", 0),
        }
    }
}

impl RequestSampler {
    /// For a request that is being sent.
    pub fn draw(&mut self, sample: &RequestSample) -> (SamplingDraw, HeaderDemand) {
        let draw = 1.0 - self.random.uniform_unit();
        let scale = self.importance.scale_of(sample.op.into());
        let needed = self.kept.min_importance(draw);
        // Half of the latency, because the transport decides before the response has ended.
        let wait =
            Micros(scale.latency_us_for(needed) / 2) - sample.earlier_tries - sample.redirect;
        let demand = HeaderDemand {
            from: sample.issued + wait,
            for_error: scale.importance(0, true) > needed,
        };
        (SamplingDraw { draw, scale }, demand)
    }

    /// Counts a request that has ended. Returns its importance if it is to be kept.
    pub fn select(
        &mut self,
        draw: SamplingDraw,
        sample: &RequestSample,
        latency: Micros,
    ) -> Option<f64> {
        let has_failed = sample.outcome.is_error();
        self.importance.add(sample.op.into(), latency.0, has_failed, 1.0);
        Some(draw.scale.importance(latency.0, has_failed))
            .filter(|it| *it > self.kept.min_importance(draw.draw))
    }

    pub fn keep(&mut self, draw: SamplingDraw, importance: f64, request: KeptRequest) {
        self.kept.offer(importance, draw.draw, || Box::new(request));
    }

    /// Each with its weight.
    pub fn iter(&self) -> impl Iterator<Item = (f64, &KeptRequest)> {
        self.kept.iter().map(|(weight, request)| (weight, &**request))
    }
}
