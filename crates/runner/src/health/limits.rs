//! The limits of health checks that the text of a finding names.

use fwit_quantities::units::Micros;

/// Rates and fractions are not evaluated until this much time has been measured.
pub(super) const MIN_EVALUATION_TIME: Micros = Micros(3_000_000);

/// Chromium's limit on connections through a proxy, across all nodes.
pub(super) const MAX_PROXY_CONNECTIONS: usize = 32;

/// Warn above this fraction of the browser's calibrated maximum rate.
pub(super) const MAX_FRACTION_OF_BROWSER_RATE: NamedFraction =
    NamedFraction { value: 0.5, name: "half" };

/// A fraction that a text gives in words.
pub(super) struct NamedFraction {
    pub value: f64,
    pub name: &'static str,
}
