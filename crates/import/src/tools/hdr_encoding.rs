//! Decodes an HdrHistogram as its libraries encode it for logs: V0, V1 or V2, deflated, in base64.
//! It does not interpret the values.
//!
//! Invariant: the size of the decompressed data is limited, and the range in the header does not
//! affect memory use.
//!
//! Also tested with HdrHistogram's own fixtures.

use std::io::Read;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::ZlibDecoder;

/// The high bits of all cookies, and for each version the low byte of the cookie outside and inside
/// the compressed data. In V0 and V1, the high nibble of that byte is the size of a count.
const COOKIE_BASE: u32 = 0x1c84_9300;
const V0_COOKIES: (u32, u32) = (0x09, 0x08);
const V1_COOKIES: (u32, u32) = (0x02, 0x01);
const V2_COOKIES: (u32, u32) = (0x04, 0x03);
/// A full-range histogram with four significant digits and eight-byte counts takes 8 MB.
const MAX_DECOMPRESSED_BYTES: u64 = 16 * 1024 * 1024;
/// A full-range histogram with three significant digits has about 50,000 buckets.
const MAX_BUCKETS: usize = 1_000_000;
const MAX_COUNT: u64 = 1 << 53;

/// One bucket: the values that the histogram can't distinguish, and their count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HdrBucket {
    /// Smallest value.
    pub low: u64,
    /// Largest value.
    pub high: u64,
    pub count: u64,
}

/// Returns the non-empty buckets in ascending order.
pub(super) fn decode_histogram(text: &str) -> Result<Vec<HdrBucket>, String> {
    let bytes = STANDARD.decode(text.trim()).map_err(|e| format!("its base64 is broken ({e})"))?;
    let outer = be_u32_at(&bytes, 0).unwrap_or_default();
    let family = |cookie: u32| cookie & 0xffff_ff00 == COOKIE_BASE;
    let version = [V0_COOKIES, V1_COOKIES, V2_COOKIES]
        .into_iter()
        .find(|v| family(outer) && outer & 0x0f == v.0);
    let Some(version) = version else {
        return Err("it does not start like an HdrHistogram V0, V1 or V2 (deflate)".into());
    };
    let mut plain = Vec::new();
    ZlibDecoder::new(bytes.get(8..).unwrap_or_default())
        .take(MAX_DECOMPRESSED_BYTES + 1)
        .read_to_end(&mut plain)
        .map_err(|e| format!("it can't be inflated ({e})"))?;
    if plain.len() as u64 > MAX_DECOMPRESSED_BYTES {
        return Err("it decompresses to more than 16 MB".into());
    }
    let inner = be_u32_at(&plain, 0).unwrap_or_default();
    if !family(inner) || inner & 0x0f != version.1 {
        return Err("what is inside is of another version".into());
    }
    let (header, digits, lowest) = if version == V0_COOKIES { (32, 4, 8) } else { (40, 12, 16) };
    let digits =
        be_u32_at(&plain, digits).filter(|d| *d <= 5).ok_or("its digits are not 0 to 5")?;
    let lowest = be_u64_at(&plain, lowest).filter(|n| *n > 0).ok_or("its lowest value is 0")?;
    // hdr-histogram-js writes 1 here, and an integer 1 where other libraries write a ratio.
    let is_from_js_library = be_u64_at(&plain, 32) == Some(1) && be_u32_at(&plain, 8) == Some(1);
    if version != V0_COOKIES && !is_from_js_library && be_u32_at(&plain, 8) != Some(0) {
        return Err("its buckets are shifted".into());
    }
    let mut counts = plain.get(header..).ok_or("its header is cut off")?;
    if version != V0_COOKIES {
        let length = be_u32_at(&plain, 4).unwrap_or_default() as usize;
        counts = counts.get(..length).ok_or("its counts are cut off")?;
    }
    let mut collector = BucketCollector::new(digits, lowest);
    if version == V2_COOKIES {
        read_varint_counts(counts, &mut collector)?;
    } else {
        read_fixed_size_counts(counts, (inner >> 4 & 0x0e) as usize, &mut collector)?;
    }
    Ok(collector.buckets)
}

fn be_u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..at + 4)?.try_into().ok().map(u32::from_be_bytes)
}

fn be_u64_at(bytes: &[u8], at: usize) -> Option<u64> {
    bytes.get(at..at + 8)?.try_into().ok().map(u64::from_be_bytes)
}

/// Reads the counts of V0 and V1: signed, with a fixed size.
fn read_fixed_size_counts(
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
fn read_varint_counts(bytes: &[u8], collector: &mut BucketCollector) -> Result<(), String> {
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

/// Converts a sequence of counts to buckets with their value ranges.
struct BucketCollector {
    index: u64,
    half: u64,
    unit: u32,
    sum: u64,
    buckets: Vec<HdrBucket>,
}

impl BucketCollector {
    fn new(digits: u32, lowest: u64) -> BucketCollector {
        let half = (2 * 10_u64.pow(digits)).next_power_of_two() / 2;
        BucketCollector { index: 0, half, unit: lowest.ilog2(), sum: 0, buckets: Vec::new() }
    }

    fn skip_empty_buckets(&mut self, n: u64) {
        self.index = self.index.saturating_add(n);
    }

    fn push_count(&mut self, count: u64) -> Result<(), String> {
        let group = self.index / self.half;
        let within = self.index % self.half;
        self.index = self.index.saturating_add(1);
        if count == 0 {
            return Ok(());
        }
        // The first two groups have buckets of the same width.
        let first = if group == 0 { within } else { within + self.half };
        let shift = group.saturating_sub(1).saturating_add(u64::from(self.unit));
        if shift + 1 > u64::from(first.leading_zeros()) {
            return Err("it has a value that is too large".into());
        }
        self.sum = self.sum.saturating_add(count);
        if self.sum > MAX_COUNT {
            return Err("its count is implausibly large".into());
        }
        if self.buckets.len() >= MAX_BUCKETS {
            return Err(format!("it has more than {MAX_BUCKETS} values"));
        }
        let low = first << shift;
        self.buckets.push(HdrBucket { low, high: low + ((1 << shift) - 1), count });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use hdrhistogram::Histogram;
    use hdrhistogram::serialization::{Serializer, V2DeflateSerializer};
    use proptest::prelude::*;

    use super::*;

    fn compress_and_encode(cookie: u32, plain: &[u8]) -> String {
        let mut z = flate2::write::ZlibEncoder::new(Vec::new(), flate2::Compression::fast());
        z.write_all(plain).unwrap();
        let packed = z.finish().unwrap();
        let length = (packed.len() as u32).to_be_bytes();
        STANDARD.encode([&cookie.to_be_bytes()[..], &length, &packed].concat())
    }

    fn encode_v1_histogram(
        digits: u32,
        lowest: u64,
        bytes_per_count: u32,
        counts: &[u8],
    ) -> String {
        let mut plain = (COOKIE_BASE | bytes_per_count << 4 | 1).to_be_bytes().to_vec();
        plain.extend((counts.len() as u32).to_be_bytes());
        plain.extend(0_u32.to_be_bytes());
        plain.extend(digits.to_be_bytes());
        plain.extend(lowest.to_be_bytes());
        plain.extend(3_600_000_000_u64.to_be_bytes());
        plain.extend(1_f64.to_be_bytes());
        plain.extend(counts);
        compress_and_encode(COOKIE_BASE | bytes_per_count << 4 | 2, &plain)
    }

    proptest! {
        /// Decoded buckets are the same as the library's.
        #[test]
        fn agrees_with_the_library(
            values in proptest::collection::vec((0..1_u64 << 50, 1..1_u64 << 40), 1..80),
            digits in 0..5_u8,
            lowest in 1..5_000_u64,
        ) {
            let mut h = Histogram::<u64>::new_with_bounds(lowest, 1 << 51, digits).unwrap();
            values.iter().for_each(|(v, n)| h.record_n(*v, *n).unwrap());
            let mut bytes = Vec::new();
            V2DeflateSerializer::new().serialize(&h, &mut bytes).unwrap();
            let decoded: Vec<(u64, u64)> =
                decode_histogram(&STANDARD.encode(bytes)).unwrap().iter().map(|b| (b.high, b.count)).collect();
            let library: Vec<(u64, u64)> = h
                .iter_recorded()
                .map(|v| (h.highest_equivalent(v.value_iterated_to()), v.count_at_value()))
                .collect();
            prop_assert_eq!(decoded, library);
        }

        #[test]
        fn never_panics_on_corrupt_data(plain in proptest::collection::vec(any::<u8>(), 0..200), version in 0..3_usize) {
            let (outer, inner) = [V0_COOKIES, V1_COOKIES, V2_COOKIES][version];
            let with_header = [&(COOKIE_BASE | 0x80 | inner).to_be_bytes()[..], &plain].concat();
            let _ = decode_histogram(&compress_and_encode(COOKIE_BASE | 0x80 | outer, &with_header));
            let _ = decode_histogram(&compress_and_encode(COOKIE_BASE | 0x80 | outer, &plain));
        }
    }

    #[test]
    fn decodes_and_validates_v1_fixed_size_counts() {
        let counts = [0_u16, 3, 1].map(u16::to_be_bytes).concat();
        let found = decode_histogram(&encode_v1_histogram(2, 1, 2, &counts)).unwrap();
        assert_eq!(
            found,
            [HdrBucket { low: 1, high: 1, count: 3 }, HdrBucket { low: 2, high: 2, count: 1 }]
        );
        assert!(
            decode_histogram(&encode_v1_histogram(2, 1, 2, &[0xff, 0xff]))
                .unwrap_err()
                .contains("negative")
        );
        assert!(
            decode_histogram(&encode_v1_histogram(2, 1, 4, &u32::MAX.to_be_bytes()))
                .unwrap_err()
                .contains("negative")
        );
        assert!(
            decode_histogram(&encode_v1_histogram(2, 0, 2, &counts))
                .unwrap_err()
                .contains("lowest")
        );
        assert!(
            decode_histogram(&encode_v1_histogram(9, 1, 2, &counts))
                .unwrap_err()
                .contains("digits")
        );
        let far = [&[0; 8 * 128 * 70][..], &1_u64.to_be_bytes()].concat();
        assert!(
            decode_histogram(&encode_v1_histogram(2, 1, 8, &far))
                .unwrap_err()
                .contains("too large")
        );
        let many = [(1_u64 << 52).to_be_bytes(); 3].concat();
        assert!(
            decode_histogram(&encode_v1_histogram(2, 1, 8, &many))
                .unwrap_err()
                .contains("implausibly large")
        );
    }

    #[test]
    fn rejects_decompression_bomb() {
        let text = compress_and_encode(COOKIE_BASE | 0x14, &vec![0; 64 * 1024 * 1024]);
        assert!(decode_histogram(&text).unwrap_err().contains("16 MB"));
    }
}
