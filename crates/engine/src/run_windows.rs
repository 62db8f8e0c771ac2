//! The times that divide a run into its warm-up and its measured window.

use fwit_quantities::units::Micros;

/// Times on the run's clock. The warm-up lasts from `start` to `measured_from`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunWindows {
    pub start: Micros,
    pub measured_from: Micros,
    pub measured_to: Micros,
}
