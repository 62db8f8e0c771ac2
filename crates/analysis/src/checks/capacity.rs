//! The check that a capacity search found a rate that meets its limit.

use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::capacity::{CapacityFinding, CapacityResult, CapacityStep};

use super::CheckStatus::{Failed, Passed};
use super::StatusAndDetail;

pub(super) fn evaluate_any_rate_met_limit(capacity: &CapacityResult) -> Option<StatusAndDetail> {
    let rate = format_three_significant_digits(
        capacity.sustained_step().map_or(capacity.per_s, CapacityStep::delivered_per_s),
    );
    let unit = capacity.unit();
    match capacity.found {
        CapacityFinding::Between | CapacityFinding::AtLeast => {
            Some((Passed, format!("met at {rate} {unit}")))
        }
        CapacityFinding::Missed => Some((Failed, format!("not met even at {rate} {unit}"))),
        CapacityFinding::Nothing => None,
    }
}
