//! Labels the other ways to read an ambiguous file.

/// The label of the button that imports a file again with another interpretation, identified by
/// `interpretation`.
pub fn reimport_button_label(interpretation: &str) -> Option<&'static str> {
    Some(match interpretation {
        "s" => "Read times as seconds",
        "ms" => "Read times as milliseconds",
        "us" => "Read times as microseconds",
        "ns" => "Read times as nanoseconds",
        "day-first" => "Read dates as day/month",
        "month-first" => "Read dates as month/day",
        "decimal-comma" => "Read 1,234 as 1.234",
        "decimal-point" => "Read 1,234 as 1234",
        _ => return None,
    })
}
