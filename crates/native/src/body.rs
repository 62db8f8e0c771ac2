//! Texts of responses: decompressed, and kept within limits.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use brotli_decompressor::DecompressorWriter;
use flate2::write::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use fwit_engine::environment::{BODY_MAX, NoAnswer};
use hyper::header::{self, HeaderMap};

/// Most bytes of responses that all threads keep at a time.
pub(crate) const KEPT_MAX: u64 = 256 * 1024 * 1024;
/// Size of a decoder's own buffer, bytes.
const BUFFER: usize = 4096;

/// Counts the bytes of the responses that are kept. Clones share the count.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory(Arc<AtomicU64>);

/// Why a text ended early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    /// It is longer than [`BODY_MAX`].
    TooLong,
    /// All texts together need more than [`KEPT_MAX`].
    Memory,
}

/// Bytes that count as kept until they are dropped.
#[derive(Debug)]
pub(crate) struct Kept {
    bytes: Vec<u8>,
    counted: u64,
    memory: Memory,
    full: Option<Limit>,
}

impl Kept {
    fn new(memory: &Memory) -> Kept {
        Kept { bytes: Vec::new(), counted: 0, memory: memory.clone(), full: None }
    }

    /// Makes room for more bytes.
    fn reserve(&mut self, more: usize) -> Result<(), Limit> {
        let needed = self.bytes.len() + more;
        if needed as u64 > BODY_MAX {
            return Err(Limit::TooLong);
        }
        if needed > self.bytes.capacity() {
            let size = needed.max((2 * self.bytes.capacity()).min(BODY_MAX as usize));
            let grows = size as u64 - self.counted;
            if self.memory.0.fetch_add(grows, Ordering::Relaxed) + grows > KEPT_MAX {
                self.memory.0.fetch_sub(grows, Ordering::Relaxed);
                return Err(Limit::Memory);
            }
            self.counted += grows;
            self.bytes.reserve_exact(size - self.bytes.len());
        }
        Ok(())
    }

    fn clear(&mut self) {
        self.bytes = Vec::new();
        self.memory.0.fetch_sub(std::mem::take(&mut self.counted), Ordering::Relaxed);
    }
}

impl Drop for Kept {
    fn drop(&mut self) {
        self.clear();
    }
}

impl Write for Kept {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        if let Err(full) = self.reserve(data.len()) {
            self.full = Some(full);
            return Err(io::ErrorKind::OutOfMemory.into());
        }
        self.bytes.extend_from_slice(data);
        Ok(data.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Decodes a body's content encoding piece by piece.
enum Decoder {
    Plain(Kept),
    Gzip(Box<MultiGzDecoder<Kept>>),
    Zlib(Box<ZlibDecoder<Kept>>),
    /// Some servers send `deflate` without the header of zlib. Browsers read both.
    Deflate(Box<DeflateDecoder<Kept>>),
    Brotli(Box<DecompressorWriter<Kept>>),
    /// The packed bytes, and the text. It is decoded at the end.
    Zstd(Kept, Kept),
}

impl Decoder {
    /// A decoder for a body that begins with these bytes. `None` if the encoding is unknown.
    fn new(encoding: &str, first: &[u8], memory: &Memory) -> Option<Decoder> {
        let kept = Kept::new(memory);
        let has_header = first.first().is_some_and(|byte| byte & 0x8f == 8);
        Some(match encoding {
            "" | "identity" => Decoder::Plain(kept),
            "gzip" | "x-gzip" => Decoder::Gzip(Box::new(MultiGzDecoder::new(kept))),
            "deflate" if has_header => Decoder::Zlib(Box::new(ZlibDecoder::new(kept))),
            "deflate" => Decoder::Deflate(Box::new(DeflateDecoder::new(kept))),
            "br" => Decoder::Brotli(Box::new(DecompressorWriter::new(kept, BUFFER))),
            "zstd" => Decoder::Zstd(kept, Kept::new(memory)),
            _ => return None,
        })
    }

    fn push(&mut self, data: &[u8]) -> io::Result<()> {
        let to: &mut dyn Write = match self {
            Decoder::Plain(to) | Decoder::Zstd(to, _) => to,
            Decoder::Gzip(to) => to,
            Decoder::Zlib(to) => to,
            Decoder::Deflate(to) => to,
            Decoder::Brotli(to) => to,
        };
        to.write_all(data)?;
        to.flush()
    }

    /// Checks that the body is complete.
    fn end(&mut self) -> io::Result<()> {
        match self {
            Decoder::Plain(_) => Ok(()),
            Decoder::Gzip(all) => all.try_finish(),
            Decoder::Zlib(all) => all.try_finish(),
            Decoder::Deflate(all) => all.try_finish(),
            Decoder::Brotli(all) => all.close(),
            Decoder::Zstd(packed, text) => {
                let mut from = packed.bytes.as_slice();
                while !from.is_empty() {
                    let frame = ruzstd::decoding::StreamingDecoder::new(&mut from);
                    io::copy(&mut frame.map_err(io::Error::other)?, text)?;
                }
                packed.clear();
                Ok(())
            }
        }
    }

    fn text(&mut self) -> &mut Kept {
        match self {
            Decoder::Plain(text) | Decoder::Zstd(_, text) => text,
            Decoder::Gzip(all) => all.get_mut(),
            Decoder::Zlib(all) => all.get_mut(),
            Decoder::Deflate(all) => all.get_mut(),
            Decoder::Brotli(all) => all.get_mut(),
        }
    }

    fn full(&mut self) -> Option<Limit> {
        match self {
            Decoder::Zstd(packed, text) => packed.full.or(text.full),
            _ => self.text().full,
        }
    }
}

/// The text of a response while it arrives.
pub(crate) struct Text {
    memory: Memory,
    encoding: String,
    /// `None` before the first byte, and for a text that did not fit.
    decoder: Option<Decoder>,
    full: Option<Limit>,
}

impl Text {
    /// The text of a response with these headers.
    pub(crate) fn new(headers: &HeaderMap, memory: &Memory) -> Text {
        let encodings = headers.get_all(header::CONTENT_ENCODING).iter();
        let encodings: Vec<&str> = encodings.filter_map(|value| value.to_str().ok()).collect();
        let encoding = encodings.join(",").trim().to_ascii_lowercase();
        Text { memory: memory.clone(), encoding, decoder: None, full: None }
    }

    /// Adds the next bytes of the body.
    pub(crate) fn push(&mut self, data: &[u8]) -> Result<(), NoAnswer> {
        if self.full.is_some() || data.is_empty() {
            return Ok(());
        }
        if self.decoder.is_none() {
            self.decoder = Decoder::new(&self.encoding, data, &self.memory);
        }
        let Some(decoder) = &mut self.decoder else {
            return Err(NoAnswer(format!("the body is encoded as “{}”", self.encoding)));
        };
        let pushed = decoder.push(data);
        self.judge(pushed)
    }

    /// Ends the body. Afterwards, [`Text::take`] returns the rest.
    pub(crate) fn end(&mut self) -> Result<(), NoAnswer> {
        let ended = self.decoder.as_mut().map_or(Ok(()), Decoder::end);
        self.judge(ended)
    }

    fn judge(&mut self, done: io::Result<()>) -> Result<(), NoAnswer> {
        let Err(why) = done else { return Ok(()) };
        self.full = self.decoder.as_mut().and_then(Decoder::full);
        if self.full.is_none() {
            return Err(NoAnswer(format!("the body is not valid {}: {why}", self.encoding)));
        }
        self.decoder = None;
        Ok(())
    }

    /// Why it ended early.
    pub(crate) fn full(&self) -> Option<Limit> {
        self.full
    }

    /// The bytes that were decoded since the last call, and what counts them as kept.
    pub(crate) fn take(&mut self) -> (Vec<u8>, Kept) {
        let mut kept = Kept::new(&self.memory);
        if let Some(decoder) = &mut self.decoder {
            std::mem::swap(decoder.text(), &mut kept);
        }
        (std::mem::take(&mut kept.bytes), kept)
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    fn text(encoding: &'static str, memory: &Memory) -> Text {
        let value = HeaderValue::from_static(encoding);
        Text::new(&HeaderMap::from_iter([(header::CONTENT_ENCODING, value)]), memory)
    }

    /// “data data data …”, 1,000 times.
    fn packed(encoding: &str) -> Vec<u8> {
        let plain = "data ".repeat(1_000);
        let level = flate2::Compression::fast();
        match encoding {
            "gzip" => {
                let mut all = flate2::write::GzEncoder::new(Vec::new(), level);
                all.write_all(plain.as_bytes()).unwrap();
                all.finish().unwrap()
            }
            "deflate" => {
                let mut all = flate2::write::ZlibEncoder::new(Vec::new(), level);
                all.write_all(plain.as_bytes()).unwrap();
                all.finish().unwrap()
            }
            "zstd" => {
                let level = ruzstd::encoding::CompressionLevel::Fastest;
                ruzstd::encoding::compress_to_vec(plain.as_bytes(), level)
            }
            // Made with `brotli`, because there is no encoder here.
            "br" => BROTLI.to_vec(),
            _ => plain.into_bytes(),
        }
    }

    const BROTLI: &[u8] =
        &[27, 135, 19, 248, 165, 65, 194, 200, 232, 196, 107, 81, 64, 207, 2, 64, 46];

    #[test]
    fn each_encoding_of_a_browser_is_decoded_in_any_pieces() {
        for encoding in ["identity", "gzip", "deflate", "br", "zstd"] {
            for size in [1, 7, 100_000] {
                let memory = Memory::default();
                let mut text = text(encoding, &memory);
                packed(encoding).chunks(size).for_each(|piece| text.push(piece).unwrap());
                text.end().unwrap();
                let (bytes, kept) = text.take();
                assert_eq!(String::from_utf8(bytes).unwrap(), "data ".repeat(1_000), "{encoding}");
                assert!(memory.0.load(Ordering::Relaxed) >= 5_000);
                drop((kept, text));
                assert_eq!(memory.0.load(Ordering::Relaxed), 0, "{encoding}");
            }
        }
    }

    #[test]
    fn broken_and_unknown_encodings_are_named() {
        let memory = Memory::default();
        for encoding in ["gzip", "br", "zstd"] {
            let mut text = text(encoding, &memory);
            let all = packed(encoding);
            let cut = text.push(&all[..all.len() - 6]).and_then(|()| text.end());
            assert!(cut.unwrap_err().0.contains(encoding), "{encoding}");
        }
        assert!(text("pack200", &memory).push(b"x").unwrap_err().0.contains("pack200"));
        // A response without a body may have the header, too.
        assert_eq!(text("gzip", &memory).end(), Ok(()));
    }

    #[test]
    fn a_text_and_the_sum_of_all_have_limits() {
        let memory = Memory::default();
        let mut bomb = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        let piece = vec![0; 1 << 20];
        (0..20).for_each(|_| bomb.write_all(&piece).unwrap());
        let mut bomb_text = text("gzip", &memory);
        bomb_text.push(&bomb.finish().unwrap()).unwrap();
        assert_eq!(bomb_text.full(), Some(Limit::TooLong));
        let mut all: Vec<Text> = (0..40).map(|_| text("", &memory)).collect();
        for text in &mut all {
            (0..10).for_each(|_| text.push(&piece).unwrap());
        }
        assert!(all.iter().any(|text| text.full() == Some(Limit::Memory)));
        assert!(all.iter().all(|text| text.full() != Some(Limit::TooLong)));
        assert!(memory.0.load(Ordering::Relaxed) <= KEPT_MAX);
        drop(all);
        assert_eq!(memory.0.load(Ordering::Relaxed), 0);
    }
}
