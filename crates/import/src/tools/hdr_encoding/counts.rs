//! Decodes the counts that follow an HdrHistogram's header.

use super::buckets::BucketCollector;

/// Reads the counts of V0 and V1: signed, with a fixed size.
pub(super) fn read_fixed_size_counts(
    bytes: &[u8],
    bytes_per_count: usize,
    collector: &mut BucketCollector,
) -> Result<(), String> {
    if !matches!(bytes_per_count, 2 | 4 | 8) {
        return Err(format!("its counts have {bytes_per_count} bytes"));
    }
    for word in bytes.chunks_exact(bytes_per_count) {
        if word.first().is_some_and(|b| *b >= 0x80) {
            return Err("it has a negative count".into());
        }
        collector.push_count(word.iter().fold(0, |n, b| n << 8 | u64::from(*b)))?;
    }
    Ok(())
}

/// Reads the counts of V2: LEB128 with ZigZag, at most nine bytes, of which the last has eight
/// bits. A negative number is a number of empty buckets.
pub(super) fn read_varint_counts(
    bytes: &[u8],
    collector: &mut BucketCollector,
) -> Result<(), String> {
    let mut bytes = bytes.iter();
    while let Some(first) = bytes.next() {
        let mut n = u64::from(first & 0x7f);
        let mut more = first & 0x80 != 0;
        let mut shift = 7;
        while more {
            let byte = *bytes.next().ok_or("its last count is cut off")?;
            let last = shift == 56;
            n |= u64::from(if last { byte } else { byte & 0x7f }) << shift;
            more = !last && byte & 0x80 != 0;
            shift += 7;
        }
        let n = (n >> 1) as i64 ^ -((n & 1) as i64);
        match u64::try_from(n) {
            Ok(count) => collector.push_count(count)?,
            Err(_) => collector.skip_empty_buckets(n.unsigned_abs()),
        }
    }
    Ok(())
}
