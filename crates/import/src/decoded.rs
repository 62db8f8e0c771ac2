//! Converts text in a Windows code page to UTF-8.
//!
//! Invariant: UTF-8 text and binary data pass through unchanged.

use std::cell::Cell;
use std::io::Read;
use std::rc::Rc;

use crate::input::{Pieces, Source};

/// Bytes that are read at a time.
const PIECE: usize = 64 * 1024;
/// Windows-1252 from 0x80 to 0x9f. All other characters are the same as in Latin-1.
const HIGH: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}',
    '\u{90}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];
/// The warning for a file that was converted.
pub(crate) const WARNING: &str = "The file is not in UTF-8. It was read as Western European text \
    (Windows-1252): names in other alphabets may be wrong.";

/// Reads a text as UTF-8, whatever its encoding.
pub(crate) struct Decoded<R> {
    from: R,
    /// Bytes that are read but not decoded yet: a character may end in the next piece.
    open: Vec<u8>,
    is_text: Option<bool>,
    foreign: Rc<Cell<bool>>,
}

impl<R: Read> Decoded<R> {
    /// A reader, and a flag that is set once the text contains anything but UTF-8.
    pub(crate) fn reader(from: R) -> (Pieces<Decoded<R>>, Rc<Cell<bool>>) {
        let foreign = Rc::new(Cell::new(false));
        let flag = Rc::clone(&foreign);
        (Pieces::new(Decoded { from, open: Vec::new(), is_text: None, foreign }), flag)
    }

    fn decode(&mut self, ended: bool, out: &mut Vec<u8>) {
        let mut at = 0;
        for chunk in self.open.utf8_chunks() {
            out.extend(chunk.valid().bytes());
            at += chunk.valid().len();
            let bad = chunk.invalid();
            if at + bad.len() == self.open.len() && bad.len() < 4 && !ended {
                break;
            }
            for byte in bad {
                let letter = HIGH.get(usize::from(*byte).wrapping_sub(0x80));
                let letter = letter.copied().unwrap_or(char::from(*byte));
                out.extend(letter.encode_utf8(&mut [0; 4]).bytes());
            }
            // A file that is cut off within a character may still be UTF-8.
            self.foreign.set(self.foreign.get() || (!bad.is_empty() && !ended));
            at += bad.len();
        }
        self.open.drain(..at);
    }
}

impl<R: Read> Source for Decoded<R> {
    fn piece(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        let kept = self.open.len();
        self.open.resize(kept + PIECE, 0);
        let read = self.from.read(self.open.get_mut(kept..).unwrap_or_default());
        self.open.truncate(kept + *read.as_ref().unwrap_or(&0));
        let ended = read? == 0;
        let is_text =
            *self.is_text.get_or_insert_with(|| self.open.iter().take(4096).all(|b| *b > 8));
        if !is_text || std::str::from_utf8(&self.open).is_ok() {
            out.append(&mut self.open);
        } else {
            self.decode(ended, out);
        }
        Ok(!ended || !out.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Returns a few bytes per read.
    struct Slow<'b>(&'b [u8], usize);

    impl Read for Slow<'_> {
        fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
            let n = self.1.min(out.len());
            self.0.read(&mut out[..n])
        }
    }

    fn decoded(bytes: &[u8], step: usize) -> (Vec<u8>, bool) {
        let (mut reader, foreign) = Decoded::reader(Slow(bytes, step));
        let mut all = Vec::new();
        reader.read_to_end(&mut all).unwrap();
        (all, foreign.get())
    }

    #[test]
    fn a_code_page_is_read_and_said() {
        for step in 1..5 {
            let (text, foreign) = decoded(b"Caf\xe9 \x80 5, \x93a\x94\n", step);
            assert_eq!((text.as_slice(), foreign), ("Café € 5, “a”\n".as_bytes(), true));
        }
        assert_eq!(decoded(b"\0\xe9\xff", 1), (b"\0\xe9\xff".to_vec(), false));
        assert!(!decoded("é".as_bytes().split_at(1).0, 1).1);
    }

    proptest! {
        #[test]
        fn utf8_stays(text in "[^\0-\u{8}]{0,60}", step in 1..9_usize) {
            prop_assert_eq!(decoded(text.as_bytes(), step), (text.into_bytes(), false));
        }
    }
}
