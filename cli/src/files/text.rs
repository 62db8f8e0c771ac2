//! Reads a text file of any common encoding.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::stream::is_stdio;

/// Size limit of a text file that is read into memory.
const MAX_TEXT_BYTES: u64 = 256 * 1024 * 1024;

/// The text of a file, in UTF-8 or UTF-16; `-` is standard input.
pub fn read_text(path: &Path) -> Result<String> {
    let error_context = || format!("cannot read {}", path.display());
    let reader: Box<dyn io::Read> = if is_stdio(path) {
        Box::new(io::stdin().lock())
    } else {
        Box::new(File::open(path).with_context(error_context)?)
    };
    let mut bytes = Vec::new();
    reader.take(MAX_TEXT_BYTES + 1).read_to_end(&mut bytes).with_context(error_context)?;
    ensure!(bytes.len() as u64 <= MAX_TEXT_BYTES, "{} is larger than 256 MB", path.display());
    // UTF-16 begins with a byte order mark.
    Ok(match bytes.as_slice() {
        [0xff, 0xfe, text @ ..] => decode_utf16(text, u16::from_le_bytes),
        [0xfe, 0xff, text @ ..] => decode_utf16(text, u16::from_be_bytes),
        _ => String::from_utf8_lossy(&bytes).into_owned(),
    })
}

fn decode_utf16(bytes: &[u8], read_unit: fn([u8; 2]) -> u16) -> String {
    let (pairs, _) = bytes.as_chunks::<2>();
    String::from_utf16_lossy(&Vec::from_iter(pairs.iter().copied().map(read_unit)))
}
