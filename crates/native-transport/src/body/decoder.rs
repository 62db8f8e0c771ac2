//! Decompresses the content encodings that browsers accept.

use std::io::{self, Write};

use brotli_decompressor::DecompressorWriter;
use flate2::write::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};

use super::budget::{BodyMemoryBudget, BudgetedBuffer, ExceededBodyLimit};

const DECODER_BUFFER_BYTES: usize = 4096;

/// Decodes a body's content encoding piece by piece.
pub(super) enum ContentDecoder {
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
    /// A decoder for a body that begins with these bytes. `None` if the encoding is unknown.
    pub(super) fn new(
        encoding: &str,
        first: &[u8],
        memory: &BodyMemoryBudget,
    ) -> Option<ContentDecoder> {
        let buffer = BudgetedBuffer::new(memory);
        // A zlib header begins with method 8 (deflate), and a window of at most 32 KiB (RFC 1950).
        let has_header = first.first().is_some_and(|byte| byte & 0x8f == 8);
        Some(match encoding {
            "" | "identity" => ContentDecoder::Plain(buffer),
            "gzip" | "x-gzip" => ContentDecoder::Gzip(Box::new(MultiGzDecoder::new(buffer))),
            "deflate" if has_header => ContentDecoder::Zlib(Box::new(ZlibDecoder::new(buffer))),
            "deflate" => ContentDecoder::Deflate(Box::new(DeflateDecoder::new(buffer))),
            "br" => ContentDecoder::Brotli(Box::new(DecompressorWriter::new(
                buffer,
                DECODER_BUFFER_BYTES,
            ))),
            "zstd" => ContentDecoder::Zstd(buffer, BudgetedBuffer::new(memory)),
            _ => return None,
        })
    }

    pub(super) fn decode_chunk(&mut self, data: &[u8]) -> io::Result<()> {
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
    pub(super) fn finish(&mut self) -> io::Result<()> {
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

    pub(super) fn output_buffer_mut(&mut self) -> &mut BudgetedBuffer {
        match self {
            ContentDecoder::Plain(text) | ContentDecoder::Zstd(_, text) => text,
            ContentDecoder::Gzip(decoder) => decoder.get_mut(),
            ContentDecoder::Zlib(decoder) => decoder.get_mut(),
            ContentDecoder::Deflate(decoder) => decoder.get_mut(),
            ContentDecoder::Brotli(decoder) => decoder.get_mut(),
        }
    }

    pub(super) fn exceeded_limit(&mut self) -> Option<ExceededBodyLimit> {
        match self {
            ContentDecoder::Zstd(compressed, text) => {
                compressed.exceeded_limit().or(text.exceeded_limit())
            }
            _ => self.output_buffer_mut().exceeded_limit(),
        }
    }
}
