//! Parses the `Range` header of a request for a blob.

/// What a `Range` header selects.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ByteRange {
    /// Both offsets are included.
    Part { first: usize, last: usize },
    /// The blob has none of the requested bytes.
    Unsatisfiable,
}

/// Parses a `Range` header (RFC 9110, 14.2) for a blob of this length. `None` if the header is
/// invalid or has several ranges. The whole blob is sent then.
pub(super) fn parse_byte_range(text: &str, length: usize) -> Option<ByteRange> {
    let (first, last): (usize, usize) = match text.strip_prefix("bytes=")?.split_once('-')? {
        ("", suffix) => (length.saturating_sub(suffix.parse().ok()?), usize::MAX),
        (first, "") => (first.parse().ok()?, usize::MAX),
        (first, last) => (first.parse().ok()?, last.parse().ok()?),
    };
    if last < first {
        return None;
    }
    if first >= length {
        return Some(ByteRange::Unsatisfiable);
    }
    Some(ByteRange::Part { first, last: last.min(length - 1) })
}

#[cfg(test)]
mod tests {
    use super::{ByteRange, parse_byte_range};

    #[test]
    fn parses_byte_ranges() {
        assert_eq!(parse_byte_range("bytes=2-4", 10), Some(ByteRange::Part { first: 2, last: 4 }));
        assert_eq!(parse_byte_range("bytes=2-", 10), Some(ByteRange::Part { first: 2, last: 9 }));
        assert_eq!(parse_byte_range("bytes=-3", 10), Some(ByteRange::Part { first: 7, last: 9 }));
        assert_eq!(parse_byte_range("bytes=5-99", 10), Some(ByteRange::Part { first: 5, last: 9 }));
        assert_eq!(parse_byte_range("bytes=10-", 10), Some(ByteRange::Unsatisfiable));
        assert_eq!(parse_byte_range("bytes=0-0", 0), Some(ByteRange::Unsatisfiable));
        assert_eq!(parse_byte_range("bytes=1-2,4-5", 10), None);
        assert_eq!(parse_byte_range("lines=1-2", 10), None);
    }
}
