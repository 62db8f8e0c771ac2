//! Parses the durations in a plan's fields, stages and faults.

use fwit_quantities::units::parse_decimal;

pub fn parse_duration_to_seconds(text: &str) -> Option<f64> {
    let units = [("ms", 1e-3), ("min", 60.0), ("s", 1.0), ("m", 60.0), ("h", 3_600.0), ("", 1.0)];
    let (number, factor) =
        units.iter().find_map(|(unit, factor)| Some((text.strip_suffix(unit)?, factor)))?;
    parse_decimal(number).filter(|n| (0.0..=1e9).contains(n)).map(|n| n * factor)
}
