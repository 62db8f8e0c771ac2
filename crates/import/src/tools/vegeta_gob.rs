//! Recognizes vegeta's binary format, which can't be imported.

use super::{Importer, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::truncation::truncate_to_line;

/// Recognizes gob files, to explain how to convert them.
pub const GOB_IMPORTER: Importer = Importer {
    tool: "vegeta",
    format: "gob",
    layout: RecordLayout::Whole,
    recognizes: is_vegeta_gob,
    read: reject_gob,
};

/// Go's own binary format begins with the description of a type, in which names are plain text.
fn is_vegeta_gob(head: &[u8]) -> bool {
    let head = head.get(..head.len().min(1_024)).unwrap_or_default();
    let binary = head.iter().take(4).any(|b| *b < 9 || *b > 0x7e);
    let named = |needle: &[u8]| head.windows(needle.len()).any(|w| w == needle);
    let names: [&[u8]; 5] = [b"Result", b"Attack", b"Seq", b"Code", b"Latency"];
    binary && names.iter().all(|name| named(name))
}

fn reject_gob(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let name = input.name().rsplit(['/', '\\']).next().unwrap_or_default();
    Err(ImportError::Unsupported(format!(
        "This is vegeta's binary format (gob), which only vegeta reads. Convert it with “vegeta \
         encode --to json {} > results.json” and open that.",
        truncate_to_line(name)
    )))
}

#[cfg(test)]
mod tests {
    #[test]
    fn gob_error_suggests_conversion_command() {
        let mut gob = vec![0x7f, 0xff, 0x81, 0x03, 0x01, 0x01, 0x06];
        gob.extend(b"Result\x01\xff\x82\x00\x01\x0b\x01\x06Attack\x01\x0c\x00\x01\x03Seq\x01");
        gob.extend(
            b"\x06\x00\x01\x04Code\x01\x06\x00\x01\x09Timestamp\x01\xff\x84\x00\x01\x07Latency",
        );
        let mut found = Vec::new();
        crate::import_file("results.bin", std::io::Cursor::new(gob), &mut |_| true, &mut |f| {
            found.push(f);
        });
        let error = found.remove(0).item.unwrap_err().to_string();
        assert!(error.contains("vegeta encode --to json results.bin"), "{error}");
    }
}
