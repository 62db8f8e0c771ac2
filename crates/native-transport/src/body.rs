//! Reads the text of a response body while it arrives.

mod budget;
mod decoder;

use std::io;

use fwit_engine::environment::TransportError;
use hyper::header::{self, HeaderMap};

pub(crate) use self::budget::{BodyMemoryBudget, BudgetedBuffer, DecodedBytes, ExceededBodyLimit};
use self::decoder::ContentDecoder;

/// Decodes the text of a response while it arrives.
pub(crate) struct BodyTextReader {
    memory: BodyMemoryBudget,
    encoding: String,
    /// `None` before the first byte, and for a text that did not fit.
    decoder: Option<ContentDecoder>,
    exceeded_limit: Option<ExceededBodyLimit>,
}

impl BodyTextReader {
    /// The text of a response with these headers.
    pub(crate) fn new(headers: &HeaderMap, memory: &BodyMemoryBudget) -> BodyTextReader {
        let encodings = headers.get_all(header::CONTENT_ENCODING).iter();
        let encoding = encodings
            .filter_map(|value| Some(value.to_str().ok()?.trim().to_ascii_lowercase()))
            .reduce(|list, next| format!("{list},{next}"))
            .unwrap_or_default();
        BodyTextReader { memory: memory.clone(), encoding, decoder: None, exceeded_limit: None }
    }

    /// Adds the next bytes of the body.
    pub(crate) fn push_chunk(&mut self, data: &[u8]) -> Result<(), TransportError> {
        if self.exceeded_limit.is_some() || data.is_empty() {
            return Ok(());
        }
        if self.decoder.is_none() {
            self.decoder = ContentDecoder::new(&self.encoding, data, &self.memory);
        }
        let Some(decoder) = &mut self.decoder else {
            return Err(TransportError::Network(format!(
                "the body is encoded as “{}”",
                self.encoding
            )));
        };
        let pushed = decoder.decode_chunk(data);
        self.handle_decode_result(pushed)
    }

    /// Ends the body. Afterwards, [`BodyTextReader::take_decoded`] returns the rest.
    pub(crate) fn finish(&mut self) -> Result<(), TransportError> {
        let ended = self.decoder.as_mut().map_or(Ok(()), ContentDecoder::finish);
        self.handle_decode_result(ended)
    }

    fn handle_decode_result(&mut self, result: io::Result<()>) -> Result<(), TransportError> {
        let Err(error) = result else { return Ok(()) };
        self.exceeded_limit = self.decoder.as_mut().and_then(ContentDecoder::exceeded_limit);
        if self.exceeded_limit.is_none() {
            return Err(TransportError::Network(format!(
                "the body is not valid {}: {error}",
                self.encoding
            )));
        }
        self.decoder = None;
        Ok(())
    }

    /// The limit that truncated the text, if any.
    pub(crate) fn exceeded_limit(&self) -> Option<ExceededBodyLimit> {
        self.exceeded_limit
    }

    /// The bytes that were decoded since the last call.
    pub(crate) fn take_decoded(&mut self) -> DecodedBytes {
        let mut buffer = BudgetedBuffer::new(&self.memory);
        if let Some(decoder) = &mut self.decoder {
            std::mem::swap(decoder.output_buffer_mut(), &mut buffer);
        }
        buffer.into_decoded()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use hyper::header::HeaderValue;

    use super::budget::MAX_BUFFERED_BYTES;
    use super::*;

    fn reader_for_encoding(encoding: &'static str, memory: &BodyMemoryBudget) -> BodyTextReader {
        let value = HeaderValue::from_static(encoding);
        BodyTextReader::new(&HeaderMap::from_iter([(header::CONTENT_ENCODING, value)]), memory)
    }

    /// “data data data …”, 1,000 times.
    fn compressed_sample(encoding: &str) -> Vec<u8> {
        let plain = "data ".repeat(1_000);
        let level = flate2::Compression::fast();
        match encoding {
            "gzip" => {
                let mut encoder = flate2::write::GzEncoder::new(Vec::new(), level);
                encoder.write_all(plain.as_bytes()).unwrap();
                encoder.finish().unwrap()
            }
            "deflate" => {
                let mut encoder = flate2::write::ZlibEncoder::new(Vec::new(), level);
                encoder.write_all(plain.as_bytes()).unwrap();
                encoder.finish().unwrap()
            }
            "zstd" => {
                let level = ruzstd::encoding::CompressionLevel::Fastest;
                ruzstd::encoding::compress_to_vec(plain.as_bytes(), level)
            }
            // Made with `brotli`, because there is no encoder here.
            "br" => BROTLI_SAMPLE.to_vec(),
            _ => plain.into_bytes(),
        }
    }

    const BROTLI_SAMPLE: &[u8] =
        &[27, 135, 19, 248, 165, 65, 194, 200, 232, 196, 107, 81, 64, 207, 2, 64, 46];

    #[test]
    fn decodes_every_browser_encoding_in_any_chunk_size() {
        for encoding in ["identity", "gzip", "deflate", "br", "zstd"] {
            for size in [1, 7, 100_000] {
                let memory = BodyMemoryBudget::default();
                let mut text = reader_for_encoding(encoding, &memory);
                compressed_sample(encoding)
                    .chunks(size)
                    .for_each(|piece| text.push_chunk(piece).unwrap());
                text.finish().unwrap();
                let DecodedBytes { bytes, memory_guard } = text.take_decoded();
                assert_eq!(String::from_utf8(bytes).unwrap(), "data ".repeat(1_000), "{encoding}");
                assert!(memory.reserved_bytes() >= 5_000);
                drop((memory_guard, text));
                assert_eq!(memory.reserved_bytes(), 0, "{encoding}");
            }
        }
    }

    #[test]
    fn errors_name_the_broken_or_unknown_encoding() {
        let memory = BodyMemoryBudget::default();
        for encoding in ["gzip", "br", "zstd"] {
            let mut text = reader_for_encoding(encoding, &memory);
            let all = compressed_sample(encoding);
            let cut = text.push_chunk(&all[..all.len() - 6]).and_then(|()| text.finish());
            assert!(cut.unwrap_err().to_string().contains(encoding), "{encoding}");
        }
        assert!(
            reader_for_encoding("pack200", &memory)
                .push_chunk(b"x")
                .unwrap_err()
                .to_string()
                .contains("pack200")
        );
        // A response without a body may have the header, too.
        assert_eq!(reader_for_encoding("gzip", &memory).finish(), Ok(()));
    }

    #[test]
    fn enforces_per_body_and_total_memory_limits() {
        let memory = BodyMemoryBudget::default();
        let mut bomb = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        let piece = vec![0; 1 << 20];
        (0..20).for_each(|_| bomb.write_all(&piece).unwrap());
        let mut bomb_text = reader_for_encoding("gzip", &memory);
        bomb_text.push_chunk(&bomb.finish().unwrap()).unwrap();
        assert_eq!(bomb_text.exceeded_limit(), Some(ExceededBodyLimit::TooLong));
        let mut all: Vec<BodyTextReader> =
            (0..40).map(|_| reader_for_encoding("", &memory)).collect();
        for text in &mut all {
            (0..10).for_each(|_| text.push_chunk(&piece).unwrap());
        }
        assert!(all.iter().any(|text| text.exceeded_limit() == Some(ExceededBodyLimit::Memory)));
        assert!(all.iter().all(|text| text.exceeded_limit() != Some(ExceededBodyLimit::TooLong)));
        assert!(memory.reserved_bytes() <= MAX_BUFFERED_BYTES);
        drop(all);
        assert_eq!(memory.reserved_bytes(), 0);
    }
}
