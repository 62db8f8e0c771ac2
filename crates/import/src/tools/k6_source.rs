//! What applies to a run of k6, whichever of its outputs it comes from.

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};

pub(super) fn k6_source_info(format: &'static str, carries: LatencyDetail) -> SourceInfo {
    SourceInfo {
        tool: "k6",
        format,
        unit: "ms",
        carries,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "http_req_duration: sending, waiting and receiving, without connecting",
            "failed requests too, 0 where none was sent",
        ),
    }
}

pub(super) fn warn_about_dropped_iterations(draft: &mut RunDraft, iterations: f64) {
    if iterations >= 1.0 {
        draft.add_uncounted_failures("dropped iterations", format!(
            "k6 dropped {iterations:.0} iterations: it did not keep the rate that it was asked for."
        ));
    }
}
