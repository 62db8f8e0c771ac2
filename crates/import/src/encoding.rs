//! Makes another tool's text valid UTF-8, and converts CR line ends to LF.
//!
//! Invariant: other UTF-8 text and binary data pass through unchanged.

use std::cell::Cell;
use std::io::Read;
use std::rc::Rc;

use crate::input::{ChunkReader, ChunkSource};

const CHUNK_BYTES: usize = 64 * 1024;
pub(crate) const NOT_UTF8_WARNING: &str = "The file has bytes that are not UTF-8. Names show each as \u{fffd} \
    and its hexadecimal value. To see the right characters, save the file as UTF-8.";

/// Passes UTF-8 through. Any other byte of a text is shown with its value, so that different names
/// stay different.
pub(crate) struct Utf8Reader<R> {
    inner: R,
    /// Bytes that were read but not yet decoded, because a character may span two chunks.
    pending: Vec<u8>,
    is_text: Option<bool>,
    saw_non_utf8: Rc<Cell<bool>>,
}

impl<R: Read> Utf8Reader<R> {
    /// Returns the transcoding reader, and a flag that is set once it meets bytes that are not
    /// UTF-8.
    pub(crate) fn wrap_with_non_utf8_flag(
        inner: R,
    ) -> (ChunkReader<Utf8Reader<R>>, Rc<Cell<bool>>) {
        let saw_non_utf8 = Rc::new(Cell::new(false));
        let flag = Rc::clone(&saw_non_utf8);
        (
            ChunkReader::new(Utf8Reader {
                inner,
                pending: Vec::new(),
                is_text: None,
                saw_non_utf8,
            }),
            flag,
        )
    }

    fn decode_pending(&mut self, at_eof: bool, out: &mut Vec<u8>) {
        let mut at = 0;
        for chunk in self.pending.utf8_chunks() {
            out.extend(chunk.valid().bytes());
            at += chunk.valid().len();
            let invalid = chunk.invalid();
            if at + invalid.len() == self.pending.len() && invalid.len() < 4 && !at_eof {
                break;
            }
            for byte in invalid {
                out.extend(format!("\u{fffd}{byte:02X}").bytes());
            }
            // A file that is cut off within a character may still be UTF-8.
            self.saw_non_utf8.set(self.saw_non_utf8.get() || (!invalid.is_empty() && !at_eof));
            at += invalid.len();
        }
        self.pending.drain(..at);
    }
}

impl<R: Read> ChunkSource for Utf8Reader<R> {
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        let pending_len = self.pending.len();
        self.pending.resize(pending_len + CHUNK_BYTES, 0);
        let read = self.inner.read(self.pending.get_mut(pending_len..).unwrap_or_default());
        self.pending.truncate(pending_len + *read.as_ref().unwrap_or(&0));
        let at_eof = read? == 0;
        let is_text = *self.is_text.get_or_insert_with(|| begins_like_text(&self.pending));
        if !is_text || std::str::from_utf8(&self.pending).is_ok() {
            out.append(&mut self.pending);
        } else {
            self.decode_pending(at_eof, out);
        }
        Ok(!at_eof || !out.is_empty())
    }
}

fn begins_like_text(head: &[u8]) -> bool {
    head.iter().take(4096).all(|byte| *byte > 8)
}

/// Replaces each CR by LF.
pub(crate) struct LineFeedReader<R>(pub R);

pub(crate) fn needs_line_feeds(head: &[u8]) -> bool {
    begins_like_text(head) && fwit_plan::text_encoding::has_cr_line_ends(head)
}

impl<R: Read> Read for LineFeedReader<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        let read = self.0.read(out)?;
        out.iter_mut().take(read).filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Returns a few bytes per read.
    struct ShortReader<'b>(&'b [u8], usize);

    impl Read for ShortReader<'_> {
        fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
            let n = self.1.min(out.len());
            self.0.read(&mut out[..n])
        }
    }

    fn transcode(bytes: &[u8], bytes_per_read: usize) -> (Vec<u8>, bool) {
        let (mut reader, saw_non_utf8) =
            Utf8Reader::wrap_with_non_utf8_flag(ShortReader(bytes, bytes_per_read));
        let mut all = Vec::new();
        reader.read_to_end(&mut all).unwrap();
        (all, saw_non_utf8.get())
    }

    #[test]
    fn shows_and_flags_other_bytes() {
        for step in 1..5 {
            let (text, saw_non_utf8) = transcode(b"Caf\xe9 \x80 and tea\n", step);
            assert_eq!(
                (text.as_slice(), saw_non_utf8),
                ("Caf\u{fffd}E9 \u{fffd}80 and tea\n".as_bytes(), true)
            );
        }
        assert_eq!(transcode(b"\0\xe9\xff", 1), (b"\0\xe9\xff".to_vec(), false));
        assert!(!transcode("é".as_bytes().split_at(1).0, 1).1);
    }

    proptest! {
        #[test]
        fn leaves_utf8_unchanged(text in "[^\0-\u{8}]{0,60}", step in 1..9_usize) {
            prop_assert_eq!(transcode(text.as_bytes(), step), (text.into_bytes(), false));
        }
    }
}
