//! Words a calibration for an experiment's file.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_quantities::units::{Micros, format_three_significant_digits};

/// Returns labels and values.
pub(super) fn describe_calibration(
    calibration: &Result<BrowserCalibration, String>,
) -> Vec<(String, String)> {
    let mut facts = Vec::new();
    let mut add = |label: &str, text: String| facts.push((format!("this browser: {label}"), text));
    match calibration {
        Ok(measured) => {
            add("most requests a second", format_three_significant_digits(measured.requests_per_s));
            add("requests at a time", measured.in_flight.to_string());
            if let Some(us) = measured.service_p50_us {
                add("service time with so many, p50", Micros(us).to_string());
            }
            add("one request alone, p50", Micros(measured.overhead_p50_us).to_string());
            add("one request alone, p99", Micros(measured.overhead_p99_us).to_string());
            add("asked", measured.url.clone());
            add("measured at", measured.measured_at.clone());
        }
        Err(reason) => add("not measured", reason.clone()),
    }
    facts
}
