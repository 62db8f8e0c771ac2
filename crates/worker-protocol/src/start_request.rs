//! What the page gives a worker to start a load.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_analysis::run::view::SweepMembership;
use fwit_engine::load::capacity;
use fwit_plan::data::SuppliedInputs;
use serde::{Deserialize, Serialize};

use crate::native;

/// The data that a run needs to start.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct StartRequest {
    /// The plan, as JSON text.
    pub plan_json: String,
    /// Never saved, never printed.
    pub api_key: Option<String>,
    /// The data files, and the origins that the user has confirmed.
    pub inputs: SuppliedInputs,
    /// The run's id: letters, digits and `-`.
    pub run_id: String,
    /// Wall clock at the start, RFC 3339.
    pub started_at: String,
    /// How long ago an experiment that is continued began, s.
    pub since_start_s: f64,
    /// Labels and values that describe the browser and the machine.
    pub environment: Vec<(String, String)>,
    /// How fast this browser is, if that was measured.
    pub calibration: Option<BrowserCalibration>,
    /// When the load begins, ms since 1970 by this browser's clock; `None` is as soon as possible.
    pub begin_at_ms: Option<f64>,
    /// Search for the capacity with the plan's mix, instead of running the plan as it is.
    pub capacity: Option<capacity::CapacityOptions>,
    pub test_id: Option<String>,
    pub sweep_membership: Option<SweepMembership>,
    /// All runs of the sweep that begins with this one. The native engine runs them in order, also
    /// without a page.
    pub sweep: Vec<native::QueuedRun>,
}

impl std::fmt::Debug for StartRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The API key must not appear in any log.
        f.debug_struct("StartRequest").field("run_id", &self.run_id).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ToWorker;

    #[test]
    fn debug_output_omits_the_api_key() {
        let start = StartRequest { api_key: Some("secret".into()), ..StartRequest::default() };
        assert!(!format!("{:?}", ToWorker::Start(Box::new(start))).contains("secret"));
    }
}
