//! Reads the text of a response body while it arrives.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use brotli_decompressor::DecompressorWriter;
use flate2::write::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use fwit_engine::environment::{MAX_BODY_BYTES, TransportError};

use crate::headers::{ContentCoding, ResponseHead};

/// As in curl. Each needs a decoder's memory.
const MAX_CODINGS: usize = 5;

/// Decodes the text of a response while it arrives.
pub(crate) struct BodyTextReader {
    memory: BodyMemoryBudget,
    /// The last is the one that this reader decodes.
    codings: Vec<ContentCoding>,
    /// `None` before the first byte, and for a text that did not fit.
    decoder: Option<ContentDecoder>,
    /// Gets the decoded bytes, if they have further codings.
    inner: Option<Box<BodyTextReader>>,
    exceeded_limit: Option<ExceededBodyLimit>,
}

impl BodyTextReader {
    /// The text of a response with these headers.
    pub(crate) fn new(head: &ResponseHead<'_>, memory: &BodyMemoryBudget) -> BodyTextReader {
        let codings = head.values("content-encoding").flat_map(ContentCoding::list);
        BodyTextReader::with_codings(codings.take(MAX_CODINGS + 1).collect(), memory)
    }

    fn with_codings(codings: Vec<ContentCoding>, memory: &BodyMemoryBudget) -> BodyTextReader {
        let further = codings.split_last().map(|(_, rest)| rest).filter(|rest| !rest.is_empty());
        let inner = further.map(|rest| Box::new(BodyTextReader::with_codings(rest.into(), memory)));
        BodyTextReader {
            memory: memory.clone(),
            codings,
            decoder: None,
            inner,
            exceeded_limit: None,
        }
    }

    /// Adds the next bytes of the body.
    pub(crate) fn push_chunk(&mut self, data: &[u8]) -> Result<(), TransportError> {
        if self.exceeded_limit().is_some() || data.is_empty() {
            return Ok(());
        }
        if self.codings.len() > MAX_CODINGS {
            let message = format!("the body has more than {MAX_CODINGS} content encodings");
            return Err(TransportError::Network(message));
        }
        let coding = self.codings.last().copied();
        let decoder =
            self.decoder.get_or_insert_with(|| ContentDecoder::new(coding, data, &self.memory));
        let pushed = decoder.decode_chunk(data);
        self.handle_decode_result(pushed)
    }

    /// Ends the body. Afterwards, [`BodyTextReader::take_decoded`] returns the rest.
    pub(crate) fn finish(&mut self) -> Result<(), TransportError> {
        if self.exceeded_limit().is_some() {
            return Ok(());
        }
        let ended = self.decoder.as_mut().map_or(Ok(()), ContentDecoder::finish);
        self.handle_decode_result(ended)?;
        match &mut self.inner {
            Some(inner) if self.exceeded_limit.is_none() => inner.finish(),
            _ => Ok(()),
        }
    }

    fn handle_decode_result(&mut self, result: io::Result<()>) -> Result<(), TransportError> {
        let Err(error) = result else { return self.pass_to_inner() };
        self.exceeded_limit = self.decoder.as_mut().and_then(ContentDecoder::exceeded_limit);
        if self.exceeded_limit.is_none() {
            let coding = self.codings.last().map_or("text", |coding| coding.name());
            return Err(TransportError::Network(format!(
                "the body is not valid {coding}: {error}"
            )));
        }
        self.decoder = None;
        Ok(())
    }

    fn pass_to_inner(&mut self) -> Result<(), TransportError> {
        let (Some(inner), Some(decoder)) = (&mut self.inner, &mut self.decoder) else {
            return Ok(());
        };
        let output = decoder.output_buffer_mut();
        inner.push_chunk(output.bytes())?;
        output.clear();
        Ok(())
    }

    /// The limit that truncated the text, if any.
    pub(crate) fn exceeded_limit(&self) -> Option<ExceededBodyLimit> {
        self.exceeded_limit.or_else(|| self.inner.as_ref()?.exceeded_limit())
    }

    /// The bytes that were decoded since the last call.
    pub(crate) fn take_decoded(&mut self) -> DecodedBytes {
        if let Some(inner) = &mut self.inner {
            return inner.take_decoded();
        }
        let mut buffer = BudgetedBuffer::new(&self.memory);
        if let Some(decoder) = &mut self.decoder {
            std::mem::swap(decoder.output_buffer_mut(), &mut buffer);
        }
        buffer.into_decoded()
    }
}

/// Maximum number of response bytes that all threads buffer at a time.
const MAX_BUFFERED_BYTES: u64 = 256 * 1024 * 1024;

/// Counts the bytes of all buffered responses. Clones share the count.
#[derive(Clone, Debug, Default)]
pub(crate) struct BodyMemoryBudget(Arc<AtomicU64>);

impl BodyMemoryBudget {
    /// Counts more bytes, unless they exceed [`MAX_BUFFERED_BYTES`].
    fn reserve(&self, bytes: u64) -> Result<(), ExceededBodyLimit> {
        if self.0.fetch_add(bytes, Ordering::Relaxed) + bytes > MAX_BUFFERED_BYTES {
            self.release(bytes);
            return Err(ExceededBodyLimit::Memory);
        }
        Ok(())
    }

    #[cfg(test)]
    fn reserved_bytes(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    fn release(&self, bytes: u64) {
        self.0.fetch_sub(bytes, Ordering::Relaxed);
    }
}

/// Why a body was truncated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExceededBodyLimit {
    /// It is longer than [`MAX_BODY_BYTES`].
    TooLong,
    /// All bodies together need more than [`MAX_BUFFERED_BYTES`].
    Memory,
}

/// A buffer that counts against the memory budget until it is dropped.
#[derive(Debug)]
pub(crate) struct BudgetedBuffer {
    bytes: Vec<u8>,
    reserved_bytes: u64,
    memory: BodyMemoryBudget,
    exceeded_limit: Option<ExceededBodyLimit>,
}

/// The content of a buffer.
pub(crate) struct DecodedBytes {
    pub(crate) bytes: Vec<u8>,
    /// Counts the bytes against the budget until it is dropped.
    pub(crate) memory_guard: BudgetedBuffer,
}

impl BudgetedBuffer {
    fn new(memory: &BodyMemoryBudget) -> BudgetedBuffer {
        BudgetedBuffer {
            bytes: Vec::new(),
            reserved_bytes: 0,
            memory: memory.clone(),
            exceeded_limit: None,
        }
    }

    fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The limit for which a write has failed, if any.
    fn exceeded_limit(&self) -> Option<ExceededBodyLimit> {
        self.exceeded_limit
    }

    fn into_decoded(mut self) -> DecodedBytes {
        DecodedBytes { bytes: std::mem::take(&mut self.bytes), memory_guard: self }
    }

    /// Reserves space for more bytes.
    fn reserve(&mut self, additional: usize) -> Result<(), ExceededBodyLimit> {
        let needed = self.bytes.len() + additional;
        if needed as u64 > MAX_BODY_BYTES {
            return Err(ExceededBodyLimit::TooLong);
        }
        if needed > self.bytes.capacity() {
            let size = needed.max((2 * self.bytes.capacity()).min(MAX_BODY_BYTES as usize));
            let growth = size as u64 - self.reserved_bytes;
            self.memory.reserve(growth)?;
            self.reserved_bytes += growth;
            self.bytes.reserve_exact(size - self.bytes.len());
        }
        Ok(())
    }

    fn clear(&mut self) {
        self.bytes = Vec::new();
        if self.reserved_bytes > 0 {
            self.memory.release(std::mem::take(&mut self.reserved_bytes));
        }
    }
}

impl Drop for BudgetedBuffer {
    fn drop(&mut self) {
        self.clear();
    }
}

impl Write for BudgetedBuffer {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        if let Err(exceeded_limit) = self.reserve(data.len()) {
            self.exceeded_limit = Some(exceeded_limit);
            return Err(io::ErrorKind::OutOfMemory.into());
        }
        self.bytes.extend_from_slice(data);
        Ok(data.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

const DECODER_BUFFER_BYTES: usize = 4096;

/// Decodes a body's content encoding piece by piece.
enum ContentDecoder {
    Plain(BudgetedBuffer),
    Gzip(Box<MultiGzDecoder<BudgetedBuffer>>),
    Zlib(Box<ZlibDecoder<BudgetedBuffer>>),
    /// Some servers send `deflate` without the header of zlib. Browsers read both.
    Deflate(Box<DeflateDecoder<BudgetedBuffer>>),
    Brotli(Box<DecompressorWriter<BudgetedBuffer>>),
    /// The compressed bytes, and the text. It is decoded at the end.
    Zstd(BudgetedBuffer, BudgetedBuffer),
}

impl ContentDecoder {
    /// A decoder for a body that begins with these bytes.
    fn new(
        coding: Option<ContentCoding>,
        first: &[u8],
        memory: &BodyMemoryBudget,
    ) -> ContentDecoder {
        use ContentCoding::{Brotli, Deflate, Gzip, Zstd};
        let buffer = BudgetedBuffer::new(memory);
        // A zlib header begins with method 8 (deflate), and a window of at most 32 KiB (RFC 1950).
        let has_header = first.first().is_some_and(|byte| byte & 0x8f == 8);
        match coding {
            None => ContentDecoder::Plain(buffer),
            Some(Gzip) => ContentDecoder::Gzip(Box::new(MultiGzDecoder::new(buffer))),
            Some(Deflate) if has_header => ContentDecoder::Zlib(Box::new(ZlibDecoder::new(buffer))),
            Some(Deflate) => ContentDecoder::Deflate(Box::new(DeflateDecoder::new(buffer))),
            Some(Brotli) => ContentDecoder::Brotli(Box::new(DecompressorWriter::new(
                buffer,
                DECODER_BUFFER_BYTES,
            ))),
            Some(Zstd) => ContentDecoder::Zstd(buffer, BudgetedBuffer::new(memory)),
        }
    }

    fn decode_chunk(&mut self, data: &[u8]) -> io::Result<()> {
        let writer: &mut dyn Write = match self {
            ContentDecoder::Plain(writer) | ContentDecoder::Zstd(writer, _) => writer,
            ContentDecoder::Gzip(writer) => writer,
            ContentDecoder::Zlib(writer) => writer,
            ContentDecoder::Deflate(writer) => writer,
            ContentDecoder::Brotli(writer) => writer,
        };
        writer.write_all(data)?;
        writer.flush()
    }

    /// Checks that the body is complete.
    fn finish(&mut self) -> io::Result<()> {
        match self {
            ContentDecoder::Plain(_) => Ok(()),
            ContentDecoder::Gzip(decoder) => decoder.try_finish(),
            ContentDecoder::Zlib(decoder) => decoder.try_finish(),
            ContentDecoder::Deflate(decoder) => decoder.try_finish(),
            ContentDecoder::Brotli(decoder) => decoder.close(),
            ContentDecoder::Zstd(compressed, text) => {
                let mut from = compressed.bytes();
                while !from.is_empty() {
                    let frame = ruzstd::decoding::StreamingDecoder::new(&mut from);
                    io::copy(&mut frame.map_err(io::Error::other)?, text)?;
                }
                compressed.clear();
                Ok(())
            }
        }
    }

    fn output_buffer_mut(&mut self) -> &mut BudgetedBuffer {
        match self {
            ContentDecoder::Plain(text) | ContentDecoder::Zstd(_, text) => text,
            ContentDecoder::Gzip(decoder) => decoder.get_mut(),
            ContentDecoder::Zlib(decoder) => decoder.get_mut(),
            ContentDecoder::Deflate(decoder) => decoder.get_mut(),
            ContentDecoder::Brotli(decoder) => decoder.get_mut(),
        }
    }

    fn exceeded_limit(&mut self) -> Option<ExceededBodyLimit> {
        match self {
            ContentDecoder::Zstd(compressed, text) => {
                compressed.exceeded_limit().or(text.exceeded_limit())
            }
            _ => self.output_buffer_mut().exceeded_limit(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    fn reader_for_encoding(encoding: &'static str, memory: &BodyMemoryBudget) -> BodyTextReader {
        let headers = [httparse::Header { name: "Content-Encoding", value: encoding.as_bytes() }];
        BodyTextReader::new(
            &ResponseHead { status: 200, headers: &headers, body_length: None },
            memory,
        )
    }

    /// “data data data …”, 1,000 times.
    fn compressed_sample(encoding: &str) -> Vec<u8> {
        let names = encoding.split(", ");
        names.fold("data ".repeat(1_000).into(), |bytes, name| compress(name, bytes))
    }

    fn compress(encoding: &str, plain: Vec<u8>) -> Vec<u8> {
        let level = flate2::Compression::fast();
        match encoding {
            "gzip" => {
                let mut encoder = flate2::write::GzEncoder::new(Vec::new(), level);
                encoder.write_all(&plain).unwrap();
                encoder.finish().unwrap()
            }
            "deflate" => {
                let mut encoder = flate2::write::ZlibEncoder::new(Vec::new(), level);
                encoder.write_all(&plain).unwrap();
                encoder.finish().unwrap()
            }
            "zstd" => {
                let level = ruzstd::encoding::CompressionLevel::Fastest;
                ruzstd::encoding::compress_to_vec(&plain[..], level)
            }
            // Made with `brotli`, because there is no encoder here.
            "br" => BROTLI_SAMPLE.to_vec(),
            _ => plain,
        }
    }

    const BROTLI_SAMPLE: &[u8] =
        &[27, 135, 19, 248, 165, 65, 194, 200, 232, 196, 107, 81, 64, 207, 2, 64, 46];

    #[test]
    fn decodes_every_browser_encoding_in_any_chunk_size() {
        for encoding in [
            "identity",
            "gzip",
            "deflate",
            "br",
            "zstd",
            "UTF-8",
            "gzip, gzip",
            "br, zstd, identity, deflate",
        ] {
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
    fn errors_name_the_broken_encoding() {
        let memory = BodyMemoryBudget::default();
        for encoding in ["gzip", "br", "zstd"] {
            let mut text = reader_for_encoding(encoding, &memory);
            let all = compressed_sample(encoding);
            let cut = text.push_chunk(&all[..all.len() - 6]).and_then(|()| text.finish());
            assert!(cut.unwrap_err().message().unmasked().contains(encoding), "{encoding}");
        }
        let pushed = reader_for_encoding("br, br, br, br, br, br", &memory).push_chunk(b"x");
        assert!(pushed.unwrap_err().message().unmasked().contains("more than 5"));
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
