//! Turns the bytes of a file into UTF-8 text of a bounded size.

use std::borrow::Cow;

use fwit_plan::text_encoding::{InvalidUtf16Error, to_utf8_without_bom};

use super::{MAX_RUN_FILE_BYTES, RunFileError};
use crate::gzip::{self, GzipError};

/// A file's text as UTF-8, at most [`MAX_RUN_FILE_BYTES`] bytes. Gzip is decompressed, UTF-16 is
/// converted, and a byte order mark is removed.
///
/// # Errors
/// If it is too large, or its gzip or UTF-16 is damaged.
pub fn decompress_and_decode(bytes: &[u8]) -> Result<Cow<'_, [u8]>, RunFileError> {
    // UTF-16 takes two bytes per letter.
    if bytes.len() > 2 * MAX_RUN_FILE_BYTES {
        return Err(RunFileError::TooLarge);
    }
    let broken = |location: &str, message: String| RunFileError::Corrupt {
        location: location.into(),
        message,
    };
    let encoding = |e: InvalidUtf16Error| broken("its encoding", e.to_string());
    let plain = if gzip::is_gzip(bytes) {
        let plain = gzip::decompress_gzip(bytes, MAX_RUN_FILE_BYTES).map_err(|e| match e {
            GzipError::TooLarge => RunFileError::TooLarge,
            other => broken("its gzip", other.to_string()),
        })?;
        match to_utf8_without_bom(&plain).map_err(encoding)? {
            Cow::Owned(text) => Cow::Owned(text),
            Cow::Borrowed(text) if text.len() == plain.len() => Cow::Owned(plain),
            Cow::Borrowed(text) => Cow::Owned(text.to_vec()),
        }
    } else {
        to_utf8_without_bom(bytes).map_err(encoding)?
    };
    if plain.len() > MAX_RUN_FILE_BYTES { Err(RunFileError::TooLarge) } else { Ok(plain) }
}
