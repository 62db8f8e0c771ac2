//! Histograms in files: HdrHistogram V2, deflated, base64. The size of a histogram from a file is
//! checked before it is decoded.

use std::io::Read;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::ZlibDecoder;
use fwit_stats::histogram::{deserialize_histogram, serialize_histogram};
use hdrhistogram::Histogram;

pub use crate::rounding::round_to_three_decimals;
pub use crate::second_percentiles::p50_and_p99;

/// Magic number of the compressed format, then of the format inside it.
const COOKIE_DEFLATE: u32 = 0x1c84_9314;
const COOKIE_PLAIN: u32 = 0x1c84_9313;
/// Size limit of a decompressed histogram. One with three digits for times up to ten minutes takes
/// 40 kB at most.
const MAX_DECOMPRESSED_MB: u64 = 4;
const MAX_DECOMPRESSED_BYTES: u64 = MAX_DECOMPRESSED_MB * 1024 * 1024;

/// The compressed format begins with its magic number and its length.
const DEFLATE_HEADER_BYTES: usize = 8;
// The header of the format inside it. Its numbers are big-endian.
const PLAIN_HEADER_BYTES: usize = 40;
const PAYLOAD_LENGTH_OFFSET: usize = 4;
const DIGITS_OFFSET: usize = 12;
const HIGHEST_VALUE_OFFSET: usize = 24;

const MAX_SIGNIFICANT_DIGITS: u32 = 3;
/// About twelve days.
const MAX_HIGHEST_VALUE_US: u64 = 1 << 40;

pub fn encode_histogram(histogram: &Histogram<u64>) -> String {
    // No run has 2^63 requests, so this does not fail.
    serialize_histogram(histogram).map(|bytes| STANDARD.encode(bytes)).unwrap_or_default()
}

pub fn decode_histogram(text: &str) -> Result<Histogram<u64>, String> {
    let bytes = STANDARD.decode(text.trim()).map_err(|e| format!("its base64 is broken ({e})"))?;
    if read_u32(&bytes, 0) != Some(COOKIE_DEFLATE) {
        return Err("it does not start like an HdrHistogram V2 (deflate)".into());
    }
    let mut plain = Vec::new();
    let packed = bytes.get(DEFLATE_HEADER_BYTES..).unwrap_or_default();
    ZlibDecoder::new(packed)
        .take(MAX_DECOMPRESSED_BYTES + 1)
        .read_to_end(&mut plain)
        .map_err(|e| format!("it can't be inflated ({e})"))?;
    if plain.len() as u64 > MAX_DECOMPRESSED_BYTES {
        return Err(format!("it decompresses to more than {MAX_DECOMPRESSED_MB} MB"));
    }
    if !has_latency_header(&plain) {
        return Err("its header is not one of a latency histogram".into());
    }
    deserialize_histogram(&plain).map_err(|e| format!("its counts can't be read ({e})"))
}

/// Checks the precision and the range, which determine how much memory the histogram takes.
fn has_latency_header(plain: &[u8]) -> bool {
    let max_payload_bytes = plain.len().saturating_sub(PLAIN_HEADER_BYTES);
    read_u32(plain, 0) == Some(COOKIE_PLAIN)
        && read_u32(plain, PAYLOAD_LENGTH_OFFSET).is_some_and(|n| n as usize <= max_payload_bytes)
        && read_u32(plain, DIGITS_OFFSET).is_some_and(|digits| digits <= MAX_SIGNIFICANT_DIGITS)
        && read_u64(plain, HIGHEST_VALUE_OFFSET).is_some_and(|us| us <= MAX_HIGHEST_VALUE_US)
}

fn read_u32(bytes: &[u8], at: usize) -> Option<u32> {
    Some(u32::from_be_bytes(*bytes.get(at..)?.first_chunk::<4>()?))
}

fn read_u64(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*bytes.get(at..)?.first_chunk::<8>()?))
}

#[cfg(test)]
mod tests {
    use fwit_stats::histogram::new_latency_histogram;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn encoding_round_trips_every_count(values in proptest::collection::vec(0..600_000_000_u64, 0..200)) {
            let mut h = new_latency_histogram();
            values.iter().for_each(|v| h.record(*v).unwrap());
            let back = decode_histogram(&encode_histogram(&h)).unwrap();
            let list = |h: &Histogram<u64>| h.iter_recorded().map(|v| (v.value_iterated_to(), v.count_at_value())).collect::<Vec<_>>();
            prop_assert_eq!(list(&back), list(&h));
            prop_assert_eq!((back.len(), back.max(), back.value_at_quantile(0.99)), (h.len(), h.max(), h.value_at_quantile(0.99)));
        }

        #[test]
        fn decodes_corrupt_text_without_panic(cut in 0..200_usize, flip in 0..200_usize, bit in 0..8) {
            let mut h = new_latency_histogram();
            (1..500).for_each(|v| h.record(v * v).unwrap());
            let text = encode_histogram(&h);
            prop_assert!(decode_histogram(&text[..cut.min(text.len() - 1)]).is_err());
            let mut bytes = STANDARD.decode(&text).unwrap();
            let at = flip % bytes.len();
            bytes[at] ^= 1_u8 << bit;
            let _ = decode_histogram(&STANDARD.encode(bytes));
        }
    }

    #[test]
    fn rejects_wrong_payload_length() {
        let mut h = new_latency_histogram();
        h.record(5).unwrap();
        let bytes = STANDARD.decode(encode_histogram(&h)).unwrap();
        let mut plain = Vec::new();
        ZlibDecoder::new(&bytes[8..]).read_to_end(&mut plain).unwrap();
        plain[4..8].copy_from_slice(&u32::MAX.to_be_bytes());
        let mut z = flate2::write::ZlibEncoder::new(Vec::new(), flate2::Compression::fast());
        std::io::Write::write_all(&mut z, &plain).unwrap();
        let lying = [&bytes[..8], &z.finish().unwrap()].concat();
        assert!(decode_histogram(&STANDARD.encode(lying)).unwrap_err().contains("header"));
    }

    #[test]
    fn rejects_decompression_bomb() {
        use std::io::Write;
        let mut z = flate2::write::ZlibEncoder::new(Vec::new(), flate2::Compression::best());
        z.write_all(&vec![0; 64 * 1024 * 1024]).unwrap();
        let packed = z.finish().unwrap();
        let mut bytes = COOKIE_DEFLATE.to_be_bytes().to_vec();
        bytes.extend((packed.len() as u32).to_be_bytes());
        bytes.extend(packed);
        assert!(decode_histogram(&STANDARD.encode(bytes)).unwrap_err().contains("4 MB"));
    }
}
