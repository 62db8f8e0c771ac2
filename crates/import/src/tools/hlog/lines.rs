//! Parses single lines of an interval log.

use crate::units::epoch_secs_to_micros;

pub(super) struct IntervalLine<'l> {
    pub tag: &'l str,
    pub start_s: f64,
    pub length_s: f64,
    pub max: f64,
    pub histogram: &'l str,
}

pub(super) fn parse_interval_line(line: &str) -> Option<IntervalLine<'_>> {
    let (tag, rest) = match line.strip_prefix("Tag=") {
        Some(tagged) => tagged.split_once(',')?,
        None => ("", line),
    };
    let mut cells = rest.splitn(4, ',').map(str::trim);
    let mut next_number = || cells.next()?.parse().ok().filter(|n: &f64| n.is_finite());
    let start_s = next_number()?;
    let length_s = next_number()?;
    let max = next_number()?;
    Some(IntervalLine { tag, start_s, length_s, max, histogram: cells.next()? })
}

/// A time in a comment: `#[StartTime: 1441812279.474 (seconds since epoch), …]`.
pub(super) fn parse_time_comment(line: &str, name: &str) -> Option<f64> {
    let rest = line.strip_prefix("#[")?.strip_prefix(name)?.trim_start_matches([':', ' ']);
    let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(rest.len());
    rest.get(..end)?.parse().ok().filter(|s| epoch_secs_to_micros(*s).is_some())
}

/// The operation of a whole log, which YCSB writes above it: `#[Logging for: READ]`.
pub(super) fn ycsb_operation_name(line: &str) -> Option<&str> {
    line.strip_prefix("#[Logging for: ")?.strip_suffix(']')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_time_comments() {
        let line = "#[StartTime: 1441812279.474 (seconds since epoch), Wed Sep 09]";
        assert_eq!(parse_time_comment(line, "StartTime"), Some(1_441_812_279.474));
        assert_eq!(parse_time_comment(line, "BaseTime"), None);
        assert_eq!(
            parse_time_comment("#[BaseTime: 0.000 (seconds since epoch)]", "BaseTime"),
            Some(0.0)
        );
        assert_eq!(parse_time_comment("#[StartTime: soon]", "StartTime"), None);
    }

    #[test]
    fn parses_tagged_and_rejects_malformed_lines() {
        let line = parse_interval_line("Tag=A b,0.5,1.0,2.769,HISTx").unwrap();
        assert_eq!(
            (line.tag, line.start_s, line.length_s, line.histogram),
            ("A b", 0.5, 1.0, "HISTx")
        );
        assert!(parse_interval_line("0.5,1.0,NaN,HISTx").is_none());
        assert!(parse_interval_line("Tag=A").is_none());
    }
}
