//! Histograms in files: HdrHistogram V2, deflated, base64. The size of a histogram from a file is
//! checked before it is decoded.

use std::io::Read;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::ZlibDecoder;
use fwit_stats::histogram::{deserialize_histogram, serialize_histogram};
use fwit_stats::sparse::SparseHistogram;
use hdrhistogram::Histogram;

/// Magic number of the compressed format, then of the format inside it.
const COOKIE_DEFLATE: u32 = 0x1c84_9314;
const COOKIE_PLAIN: u32 = 0x1c84_9313;
/// Size limit of a decompressed histogram. One with three digits for times up to ten minutes takes
/// 40 kB at most.
const MAX_DECOMPRESSED_BYTES: u64 = 4 * 1024 * 1024;

/// Rounds to three decimals, the precision of means in files. Such numbers survive JSON unchanged.
pub fn round_to_three_decimals(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}

pub fn encode_histogram(histogram: &Histogram<u64>) -> String {
    // No run has 2^63 requests, so this does not fail.
    serialize_histogram(histogram).map(|bytes| STANDARD.encode(bytes)).unwrap_or_default()
}

pub fn decode_histogram(text: &str) -> Result<Histogram<u64>, String> {
    let bytes = STANDARD.decode(text.trim()).map_err(|e| format!("its base64 is broken ({e})"))?;
    let read_u32 = |bytes: &[u8], at: usize| {
        bytes.get(at..at + 4).and_then(|b| b.try_into().ok()).map(u32::from_be_bytes)
    };
    if read_u32(&bytes, 0) != Some(COOKIE_DEFLATE) {
        return Err("it does not start like an HdrHistogram V2 (deflate)".into());
    }
    let mut plain = Vec::new();
    let packed = bytes.get(8..).unwrap_or_default();
    ZlibDecoder::new(packed)
        .take(MAX_DECOMPRESSED_BYTES + 1)
        .read_to_end(&mut plain)
        .map_err(|e| format!("it can't be inflated ({e})"))?;
    if plain.len() as u64 > MAX_DECOMPRESSED_BYTES {
        return Err("it decompresses to more than 4 MB".into());
    }
    // Header: cookie, payload length, normalizing offset, digits, lowest, highest: the range
    // determines how much memory the histogram takes.
    let digits = read_u32(&plain, 12);
    let highest = plain.get(24..32).and_then(|b| b.try_into().ok()).map(u64::from_be_bytes);
    let payload = read_u32(&plain, 4);
    if read_u32(&plain, 0) != Some(COOKIE_PLAIN)
        || payload.is_none_or(|n| n as usize > plain.len().saturating_sub(40))
        || digits.is_none_or(|d| d > 3)
        || highest.is_none_or(|h| h > 1 << 40)
    {
        return Err("its header is not one of a latency histogram".into());
    }
    deserialize_histogram(&plain).map_err(|e| format!("its counts can't be read ({e})"))
}

/// p50 and p99 of one second's latencies.
pub fn p50_and_p99(sparse: &SparseHistogram) -> Option<[u32; 2]> {
    let at = |p| sparse.value_at_quantile(p).map(|v| u32::try_from(v).unwrap_or(u32::MAX));
    Some([at(0.5)?, at(0.99)?])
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
