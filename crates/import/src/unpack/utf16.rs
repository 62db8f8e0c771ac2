//! Converts UTF-16 text to UTF-8.

use std::io::Read;

use crate::error::ImportError;
use crate::read_error::convert_io_error;

pub(super) fn transcode_utf16(reader: impl Read) -> Result<Vec<u8>, ImportError> {
    let max = crate::input::MAX_TEXT_BYTES;
    let mut bytes = Vec::new();
    reader.take(max + 1).read_to_end(&mut bytes).map_err(|e| convert_io_error(&e))?;
    if bytes.len() as u64 > max {
        return Err(ImportError::TooLarge(format!("UTF-16 of more than {} MB", max / 1024 / 1024)));
    }
    match fwit_plan::text_encoding::to_utf8_without_bom(&bytes) {
        Ok(text) => Ok(text.into_owned()),
        Err(error) => Err(ImportError::malformed("text", "its encoding", error.to_string())),
    }
}
