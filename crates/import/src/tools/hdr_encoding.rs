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

/// All cookies have these three high bytes.
const COOKIE_BASE: u32 = 0x1c84_9300;
/// The compressed data follows its cookie and its length.
const COMPRESSED_HEADER_BYTES: usize = 8;
const MAX_SIGNIFICANT_DIGITS: u32 = 5;
/// Byte offsets of the header fields that V0 lacks.
const PAYLOAD_LENGTH_AT: usize = 4;
const INDEX_OFFSET_AT: usize = 8;
const CONVERSION_RATIO_AT: usize = 32;
/// A full-range histogram with four significant digits and eight-byte counts takes 8 MB.
const MAX_DECOMPRESSED_BYTES: u64 = 16 * 1024 * 1024;

/// One bucket: the values that the histogram can't distinguish, and their count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HdrBucket {
    /// Smallest value.
    pub low: u64,
    /// Largest value.
    pub high: u64,
    pub count: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum EncodingVersion {
    V0,
    V1,
    V2,
}

/// The size of a version's header, and the byte offsets of the fields that all versions have.
struct HeaderLayout {
    size: usize,
    digits_at: usize,
    lowest_value_at: usize,
}

impl EncodingVersion {
    /// From the cookie before the compressed data.
    fn from_outer_cookie(cookie: u32) -> Option<EncodingVersion> {
        match version_code(cookie)? {
            0x09 => Some(EncodingVersion::V0),
            0x02 => Some(EncodingVersion::V1),
            0x04 => Some(EncodingVersion::V2),
            _ => None,
        }
    }

    /// From the cookie at the start of the decompressed data.
    fn from_inner_cookie(cookie: u32) -> Option<EncodingVersion> {
        match version_code(cookie)? {
            0x08 => Some(EncodingVersion::V0),
            0x01 => Some(EncodingVersion::V1),
            0x03 => Some(EncodingVersion::V2),
            _ => None,
        }
    }

    fn header_layout(self) -> HeaderLayout {
        match self {
            EncodingVersion::V0 => HeaderLayout { size: 32, digits_at: 4, lowest_value_at: 8 },
            EncodingVersion::V1 | EncodingVersion::V2 => {
                HeaderLayout { size: 40, digits_at: 12, lowest_value_at: 16 }
            }
        }
    }
}

/// The lowest four bits of a cookie. `None` if it is no cookie of HdrHistogram.
fn version_code(cookie: u32) -> Option<u32> {
    (cookie & 0xffff_ff00 == COOKIE_BASE).then_some(cookie & 0x0f)
}

/// Returns the non-empty buckets in ascending order.
pub(super) fn decode_histogram(text: &str) -> Result<Vec<HdrBucket>, String> {
    let bytes = STANDARD.decode(text.trim()).map_err(|e| format!("its base64 is broken ({e})"))?;
    let version = be_u32_at(&bytes, 0)
        .and_then(EncodingVersion::from_outer_cookie)
        .ok_or("it does not start like an HdrHistogram V0, V1 or V2 (deflate)")?;
    let plain = inflate(bytes.get(COMPRESSED_HEADER_BYTES..).unwrap_or_default())?;
    let inner_cookie = be_u32_at(&plain, 0).unwrap_or_default();
    if EncodingVersion::from_inner_cookie(inner_cookie) != Some(version) {
        return Err("what is inside is of another version".into());
    }

    let layout = version.header_layout();
    let digits = be_u32_at(&plain, layout.digits_at)
        .filter(|digits| *digits <= MAX_SIGNIFICANT_DIGITS)
        .ok_or("its digits are not 0 to 5")?;
    let lowest = be_u64_at(&plain, layout.lowest_value_at)
        .filter(|n| *n > 0)
        .ok_or("its lowest value is 0")?;
    if version != EncodingVersion::V0 && has_shifted_buckets(&plain) {
        return Err("its buckets are shifted".into());
    }
    let mut counts = plain.get(layout.size..).ok_or("its header is cut off")?;
    if version != EncodingVersion::V0 {
        let length = be_u32_at(&plain, PAYLOAD_LENGTH_AT).unwrap_or_default() as usize;
        counts = counts.get(..length).ok_or("its counts are cut off")?;
    }

    let mut collector = BucketCollector::new(digits, lowest);
    if version == EncodingVersion::V2 {
        read_varint_counts(counts, &mut collector)?;
    } else {
        // The size of a count is in the four bits above the version.
        let bytes_per_count = (inner_cookie >> 4 & 0x0e) as usize;
        read_fixed_size_counts(counts, bytes_per_count, &mut collector)?;
    }
    Ok(collector.into_buckets())
}

fn inflate(compressed: &[u8]) -> Result<Vec<u8>, String> {
    let mut plain = Vec::new();
    ZlibDecoder::new(compressed)
        .take(MAX_DECOMPRESSED_BYTES + 1)
        .read_to_end(&mut plain)
        .map_err(|e| format!("it can't be inflated ({e})"))?;
    if plain.len() as u64 > MAX_DECOMPRESSED_BYTES {
        return Err(format!("it decompresses to more than {} MB", MAX_DECOMPRESSED_BYTES >> 20));
    }
    Ok(plain)
}

fn has_shifted_buckets(header: &[u8]) -> bool {
    let index_offset = be_u32_at(header, INDEX_OFFSET_AT);
    // hdr-histogram-js writes the offset 1, and an integer 1 where other libraries write a ratio.
    let is_from_js_library =
        index_offset == Some(1) && be_u64_at(header, CONVERSION_RATIO_AT) == Some(1);
    index_offset != Some(0) && !is_from_js_library
}

fn be_u32_at(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..at + 4)?.try_into().ok().map(u32::from_be_bytes)
}

fn be_u64_at(bytes: &[u8], at: usize) -> Option<u64> {
    bytes.get(at..at + 8)?.try_into().ok().map(u64::from_be_bytes)
}

/// A full-range histogram with three significant digits has about 50,000 buckets.
const MAX_BUCKETS: usize = 1_000_000;
const MAX_COUNT: u64 = 1 << 53;

/// Converts a sequence of counts to buckets with their value ranges.
struct BucketCollector {
    /// The position of the next count.
    index: u64,
    /// The number of buckets after which their width doubles.
    half: u64,
    /// The narrowest buckets are 2 to the power of this wide.
    unit: u32,
    /// Of all counts so far.
    sum: u64,
    buckets: Vec<HdrBucket>,
}

impl BucketCollector {
    fn new(digits: u32, lowest: u64) -> BucketCollector {
        let half = (2 * 10_u64.pow(digits)).next_power_of_two() / 2;
        BucketCollector { index: 0, half, unit: lowest.ilog2(), sum: 0, buckets: Vec::new() }
    }

    fn into_buckets(self) -> Vec<HdrBucket> {
        self.buckets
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
            let (outer, inner) = [(0x09_u32, 0x08_u32), (0x02, 0x01), (0x04, 0x03)][version];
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
