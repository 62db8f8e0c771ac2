//! Formats the change between two values.

use super::decimal::format_fixed;

/// The change from one value to another: `−85 %`, or `12×` from three times on.
pub fn format_change(before: f64, after: f64) -> String {
    let ratio = if before == after { 1.0 } else { after / before };
    let percent = (100.0 * (ratio - 1.0)).round();
    match ratio {
        _ if !ratio.is_finite() => "–".into(),
        10.0.. => format!("{}×", format_fixed(ratio, 0)),
        3.0.. => format!("{}×", format_fixed(ratio, 1)),
        _ if percent > 0.0 => format!("+{percent} %"),
        _ => format!("{} %", format_fixed(percent, 0)),
    }
}
