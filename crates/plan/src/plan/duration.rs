//! Parses the durations in a plan's fields, stages and faults.

use fwit_quantities::units::parse_decimal;

/// `30s`, `2m`, `1m30s`, or a number of seconds.
pub fn parse_duration_to_seconds(text: &str) -> Option<f64> {
    let units = [("ms", 1e-3), ("min", 60.0), ("s", 1.0), ("m", 60.0), ("h", 3_600.0), ("", 1.0)];
    let parse_part = |text: &str| {
        let (number, factor) =
            units.iter().find_map(|(unit, factor)| Some((text.strip_suffix(unit)?, factor)))?;
        parse_decimal(number).filter(|n| (0.0..=1e9).contains(n)).map(|n| n * factor)
    };
    parse_part(text).or_else(|| {
        let parts =
            text.strip_suffix(['h', 'm', 's']).map(|_| text.split_inclusive(['h', 'm', 's']))?;
        parts.map(parse_part).sum()
    })
}
