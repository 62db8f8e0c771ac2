//! Compresses text for use in URLs: deflated, in base64url.

use std::io::{Read, Write};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;

/// Why a text can't be decompressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecompressError {
    /// The text is damaged or cut off.
    #[error("it is cut off or changed")]
    Corrupt,
    /// The decompressed text exceeds the limit.
    #[error("it is too large")]
    TooLarge,
}

/// Compresses a text. The result has only letters, digits, `-` and `_`.
pub fn compress_for_url(text: &str) -> String {
    let mut deflate = DeflateEncoder::new(Vec::new(), Compression::best());
    let packed =
        deflate.write_all(text.as_bytes()).and_then(|()| deflate.finish()).unwrap_or_default();
    URL_SAFE_NO_PAD.encode(packed)
}

/// Decompresses a text from [`compress_for_url`]. `max_bytes` limits the decompressed size.
pub fn decompress_from_url(packed: &str, max_bytes: usize) -> Result<String, DecompressError> {
    let packed = URL_SAFE_NO_PAD
        .decode(strip_paste_artifacts(packed))
        .map_err(|_| DecompressError::Corrupt)?;
    let mut text = String::new();
    let mut inflate = DeflateDecoder::new(packed.as_slice()).take(max_bytes as u64 + 1);
    // Text that is cut off at the limit may also be invalid UTF-8, so the limit is checked first.
    let read = inflate.read_to_string(&mut text);
    if inflate.limit() == 0 {
        return Err(DecompressError::TooLarge);
    }
    read.map(|_| text).map_err(|_| DecompressError::Corrupt)
}

/// Removes the line breaks and trailing punctuation that a chat or email may add to a link's data.
pub fn strip_paste_artifacts(data: &str) -> String {
    let data: String = data.split_whitespace().collect();
    data.trim_end_matches(['.', ',', ';', ':', '!', '?', ')', ']', '>', '"', '\'']).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trips_text_and_rejects_decompression_bombs() {
        for text in ["", "é", &"{\"a\":1}".repeat(1_000)] {
            assert_eq!(
                decompress_from_url(&compress_for_url(text), text.len()).as_deref(),
                Ok(text)
            );
        }
        let bomb = compress_for_url(&"é".repeat(100_000));
        assert_eq!(decompress_from_url(&bomb, 99_999), Err(DecompressError::TooLarge));
        assert_eq!(
            decompress_from_url(&bomb[..bomb.len() - 4], 1_000_000),
            Err(DecompressError::Corrupt)
        );
        assert_eq!(decompress_from_url("%%%", 9), Err(DecompressError::Corrupt));
    }
}
