//! Describes the result of measuring the browser's overhead.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_quantities::units::{Micros, format_three_significant_digits};

/// The speed of the browser, in a sentence.
pub fn describe_calibration(c: &BrowserCalibration) -> String {
    let service = c.service_p50_us.map(|us| {
        format!(
            " With that many requests at once, the browser adds about {} to each \
                 (median).",
            Micros(us)
        )
    });
    format!(
        "This browser: {}/s at most, {} at a time on one address, against a server that does \
         nothing.{} One request alone takes {} with JavaScript timing (p99 {}). This is saved with \
         your next runs. Keep the load below half of that rate.",
        format_three_significant_digits(c.requests_per_s),
        c.in_flight,
        service.unwrap_or_default(),
        Micros(c.overhead_p50_us),
        Micros(c.overhead_p99_us)
    )
}
