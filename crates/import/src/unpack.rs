//! Unpacks gzip (including multi-member files), Zstandard (including multi-frame files), zip and
//! tar, nested up to a limit. It also converts UTF-16 text.
//!
//! Invariant: files are unpacked as streams, and the size of the output is limited.

use std::io::{BufRead, BufReader, Cursor, Read, Seek};

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};

use crate::error::{ImportError, truncate_to_line};
use crate::input::convert_io_error;

/// A seekable reader.
pub trait ReadSeek: Read + Seek {}
impl<T: Read + Seek> ReadSeek for T {}

/// Of a folder or an archive, including unrelated files.
pub const MAX_SCANNED_FILES: usize = 100_000;
/// Maximum unpacked size of one file.
const MAX_UNPACKED_BYTES: u64 = 16 * 1024 * 1024 * 1024;
/// Maximum number of archives and compressions around a file.
const MAX_NESTING_DEPTH: u32 = 3;
/// The bytes at the start of a file that identify its compression.
const MAGIC_BYTES: usize = 4;
const TAR_BLOCK_BYTES: usize = 512;
/// Where the first block of a tar archive has the word `ustar`.
const TAR_MAGIC_RANGE: std::ops::Range<usize> = 257..262;

/// Called with the name and the text of each file. Unpacking stops when it returns `false`.
pub type EntryCallback<'e> = dyn FnMut(&str, Result<Box<dyn Read + '_>, ImportError>) -> bool + 'e;

/// Unpacks a file, and calls `on_entry` for every file in it.
pub fn unpack(name: &str, mut reader: impl ReadSeek, on_entry: &mut EntryCallback<'_>) {
    let mut magic = [0; 4];
    let read = read_up_to(&mut reader, &mut magic).and_then(|n| reader.rewind().map(|()| n));
    match read {
        Err(error) => {
            on_entry(name, Err(convert_io_error(&error)));
        }
        Ok(4..) if magic == *b"PK\x03\x04" || magic == *b"PK\x05\x06" => {
            unpack_zip(name, reader, on_entry);
        }
        Ok(_) => {
            unpack_stream(name, Box::new(reader), 0, on_entry);
        }
    }
}

fn read_up_to(reader: &mut impl Read, buffer: &mut [u8]) -> std::io::Result<usize> {
    let mut at = 0;
    while let Some(rest) = buffer.get_mut(at..).filter(|rest| !rest.is_empty()) {
        match reader.read(rest)? {
            0 => break,
            n => at += n,
        }
    }
    Ok(at)
}

fn unpack_zip(name: &str, reader: impl ReadSeek, on_entry: &mut EntryCallback<'_>) {
    let broken = |reason: String| match reason.as_str() {
        reason if reason.contains("EOCD") => {
            ImportError::Unsupported("This zip file is cut off: copy or download it again.".into())
        }
        reason if reason.contains("Password") => {
            ImportError::Unsupported("This zip file has a password: unpack it first.".into())
        }
        reason => ImportError::malformed("zip", "its directory", reason),
    };
    let mut archive = match zip::ZipArchive::new(reader) {
        Ok(archive) => archive,
        Err(error) => {
            on_entry(name, Err(broken(error.to_string())));
            return;
        }
    };
    let has = |name: &str| archive.index_for_name(name).is_some();
    if has("[Content_Types].xml") || (has("mimetype") && has("content.xml")) {
        let reason = "This is a workbook of a spreadsheet program: save its table as CSV.";
        on_entry(name, Err(ImportError::Unsupported(reason.into())));
        return;
    }
    if archive.len() > MAX_SCANNED_FILES {
        let reason =
            format!("the archive has {} files, more than {MAX_SCANNED_FILES}", archive.len());
        on_entry(name, Err(ImportError::TooLarge(reason)));
        return;
    }
    for i in 0..archive.len() {
        let file = match archive.by_index(i) {
            Ok(file) => file,
            Err(error) => {
                let entry_name = format!("{name}, file {}", i + 1);
                if !on_entry(&entry_name, Err(broken(truncate_to_line(&error.to_string())))) {
                    return;
                }
                continue;
            }
        };
        if file.is_dir() || is_hidden_archive_entry(file.name()) {
            continue;
        }
        let entry_name = truncate_to_line(file.name());
        if !unpack_stream(&entry_name, Box::new(file), 1, on_entry) {
            return;
        }
    }
}

/// Whether a system added this file to the archive, such as macOS's `__MACOSX`.
fn is_hidden_archive_entry(name: &str) -> bool {
    let hidden = |part: &str| (part.starts_with('.') && part != ".") || part == "__MACOSX";
    name.split('/').any(hidden)
}

/// Unpacks a tar archive. Returns whether to continue after it.
fn unpack_tar(name: &str, reader: impl Read, depth: u32, on_entry: &mut EntryCallback<'_>) -> bool {
    let broken = |error: std::io::Error| match convert_io_error(&error) {
        ImportError::Read(reason) => ImportError::malformed("tar", "a file's header", reason),
        other => other,
    };
    let mut archive = tar::Archive::new(reader);
    let entries = match archive.entries() {
        Ok(entries) => entries,
        Err(error) => return on_entry(name, Err(broken(error))),
    };
    for (i, entry) in entries.enumerate() {
        let entry = match entry {
            _ if i >= MAX_SCANNED_FILES => {
                let reason = format!("the archive has more than {MAX_SCANNED_FILES} files");
                return on_entry(name, Err(ImportError::TooLarge(reason)));
            }
            Ok(entry) => entry,
            Err(error) => return on_entry(name, Err(broken(error))),
        };
        let entry_name = truncate_to_line(&String::from_utf8_lossy(&entry.path_bytes()));
        if !entry.header().entry_type().is_file() || is_hidden_archive_entry(&entry_name) {
            continue;
        }
        if !unpack_stream(&entry_name, Box::new(entry), depth, on_entry) {
            return false;
        }
    }
    true
}

/// Recognizes images, PDFs and Excel workbooks by their magic bytes.
fn non_result_file_kind(head: &[u8]) -> Option<&'static str> {
    match head {
        [0x89, b'P', b'N', b'G'] | [0xff, 0xd8, 0xff, _] | [b'G', b'I', b'F', b'8'] => {
            Some("a picture")
        }
        b"%PDF" => Some("a PDF"),
        [0xd0, 0xcf, 0x11, 0xe0] => Some("a workbook of Excel"),
        _ => None,
    }
}

/// Recognizes unsupported archive formats by their magic bytes.
fn unsupported_compression_name(head: &[u8]) -> Option<&'static str> {
    match head {
        [0xfd, b'7', b'z', b'X'] => Some("xz"),
        [b'B', b'Z', b'h', b'1'..=b'9'] => Some("bzip2"),
        [b'7', b'z', 0xbc, 0xaf] => Some("7-Zip"),
        [b'R', b'a', b'r', b'!'] => Some("RAR"),
        _ => None,
    }
}

/// Unpacks one layer of a stream. Returns whether to continue after it.
fn unpack_stream(
    name: &str,
    reader: Box<dyn Read + '_>,
    depth: u32,
    on_entry: &mut EntryCallback<'_>,
) -> bool {
    let mut reader = BufReader::new(reader);
    let head = match reader.fill_buf() {
        Ok(head) => head.get(..head.len().min(MAGIC_BYTES)).unwrap_or_default().to_vec(),
        Err(error) => {
            return on_entry(name, Err(convert_io_error(&error)));
        }
    };
    if depth > MAX_NESTING_DEPTH {
        let reason = "It is packed more than three times.";
        return on_entry(name, Err(ImportError::Unsupported(reason.into())));
    }
    match head.as_slice() {
        // gzip
        [0x1f, 0x8b, ..] => {
            let plain = SizeLimitedReader::new(MultiGzDecoder::new(reader));
            let name = strip_extension(name, &[".gz", ".gzip"]);
            unpack_stream(name, Box::new(plain), depth + 1, on_entry)
        }
        // Zstandard: a frame, or a skippable frame.
        [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18] => {
            let plain = SizeLimitedReader::new(ZstdFrameReader { inner: reader, frame: None });
            let name = strip_extension(name, &[".zst", ".zstd"]);
            unpack_stream(name, Box::new(plain), depth + 1, on_entry)
        }
        [b'P', b'K', 3, 4] if depth > 0 => {
            let reason = "It is a zip in an archive: unpack that first.";
            on_entry(name, Err(ImportError::Unsupported(reason.into())))
        }
        // The byte order marks of UTF-16.
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
            let text = transcode_utf16(reader);
            on_entry(name, text.map(|text| Box::new(Cursor::new(text)) as Box<dyn Read>))
        }
        other => match unreadable_file_error(other) {
            Some(error) => on_entry(name, Err(error)),
            None => unpack_tar_or_plain_file(name, reader, depth, on_entry),
        },
    }
}

/// The error for a file whose magic bytes show that it can't be imported.
fn unreadable_file_error(head: &[u8]) -> Option<ImportError> {
    if let Some(packer) = unsupported_compression_name(head) {
        let reason = format!("It is packed with {packer}: unpack it first.");
        return Some(ImportError::Unsupported(reason));
    }
    let kind = non_result_file_kind(head)?;
    Some(ImportError::Unrelated(format!(
        "This is {kind}: open the file that the load tester wrote."
    )))
}

/// Returns whether to continue after it.
fn unpack_tar_or_plain_file(
    name: &str,
    mut reader: impl Read,
    depth: u32,
    on_entry: &mut EntryCallback<'_>,
) -> bool {
    let mut block = [0; TAR_BLOCK_BYTES];
    let read = match read_up_to(&mut reader, &mut block) {
        Ok(read) => read,
        Err(error) => return on_entry(name, Err(convert_io_error(&error))),
    };
    let is_tar = block.get(TAR_MAGIC_RANGE) == Some(b"ustar");
    let first = block.get(..read).unwrap_or_default().to_vec();
    let all = Cursor::new(first).chain(reader);
    if is_tar {
        unpack_tar(name, all, depth + 1, on_entry)
    } else {
        on_entry(name, Ok(Box::new(all)))
    }
}

fn strip_extension<'n>(name: &'n str, extensions: &[&str]) -> &'n str {
    extensions.iter().find_map(|extension| name.strip_suffix(extension)).unwrap_or(name)
}

fn transcode_utf16(reader: impl Read) -> Result<Vec<u8>, ImportError> {
    let max = crate::input::MAX_TEXT_BYTES;
    let mut bytes = Vec::new();
    reader.take(max + 1).read_to_end(&mut bytes).map_err(|e| convert_io_error(&e))?;
    if bytes.len() as u64 > max {
        return Err(ImportError::TooLarge("UTF-16 of more than 256 MB".into()));
    }
    match fwit_plan::text_encoding::to_utf8_without_bom(&bytes) {
        Ok(text) => Ok(text.into_owned()),
        Err(error) => Err(ImportError::malformed("text", "its encoding", error.to_string())),
    }
}

/// A reader that fails once it has returned this many bytes.
struct SizeLimitedReader<R> {
    inner: R,
    remaining: u64,
}

impl<R> SizeLimitedReader<R> {
    fn new(inner: R) -> SizeLimitedReader<R> {
        SizeLimitedReader { inner, remaining: MAX_UNPACKED_BYTES }
    }
}

impl<R: Read> Read for SizeLimitedReader<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        let read = self.inner.read(out)?;
        self.remaining = self.remaining.checked_sub(read as u64).ok_or_else(|| {
            let gigabytes = MAX_UNPACKED_BYTES >> 30;
            std::io::Error::other(format!("it decompresses to more than {gigabytes} GB"))
        })?;
        Ok(read)
    }
}

/// The frames of a Zstandard file, one after another.
struct ZstdFrameReader<R: Read> {
    inner: BufReader<R>,
    frame: Option<Box<ruzstd::decoding::FrameDecoder>>,
}

impl<R: Read> Read for ZstdFrameReader<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        loop {
            if self.frame.is_none() {
                if self.inner.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                let mut frame = Box::new(ruzstd::decoding::FrameDecoder::new());
                match frame.reset(&mut self.inner) {
                    Ok(()) => self.frame = Some(frame),
                    Err(FrameDecoderError::ReadFrameHeaderError(
                        ReadFrameHeaderError::SkipFrame { length, .. },
                    )) => {
                        let mut skipped = self.inner.by_ref().take(u64::from(length));
                        std::io::copy(&mut skipped, &mut std::io::sink())?;
                    }
                    Err(error) => return Err(std::io::Error::other(error)),
                }
                continue;
            }
            let Some(frame) = &mut self.frame else { return Ok(0) };
            while !frame.is_finished() && frame.can_collect() < out.len().min(1 << 16) {
                let some = ruzstd::decoding::BlockDecodingStrategy::UptoBlocks(1);
                frame.decode_blocks(&mut self.inner, some).map_err(std::io::Error::other)?;
            }
            let read = frame.read(out)?;
            if read > 0 || out.is_empty() {
                return Ok(read);
            }
            self.frame = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn gzip_bytes(text: &[u8]) -> Vec<u8> {
        let mut z = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        z.write_all(text).unwrap();
        z.finish().unwrap()
    }

    fn unpack_to_strings(bytes: Vec<u8>) -> Vec<(String, Result<String, ImportError>)> {
        let mut found = Vec::new();
        unpack("a.gz", Cursor::new(bytes), &mut |name, text| {
            let text = text.and_then(|mut text| {
                let mut all = String::new();
                text.read_to_string(&mut all).map_err(|e| convert_io_error(&e))?;
                Ok(all)
            });
            found.push((name.to_string(), text));
            true
        });
        found
    }

    #[test]
    fn concatenates_gzip_members() {
        let found = unpack_to_strings([gzip_bytes(b"one "), gzip_bytes(b"two")].concat());
        assert_eq!(found, [("a".to_string(), Ok("one two".to_string()))]);
    }

    #[test]
    fn concatenates_zstandard_frames() {
        let frame = ruzstd::encoding::compress_to_vec(
            &b"one "[..],
            ruzstd::encoding::CompressionLevel::Fastest,
        );
        // Skippable frames may be anywhere.
        let skip = b"\x53\x2a\x4d\x18\x03\x00\x00\x00abc".to_vec();
        let found = unpack_to_strings([skip.clone(), frame.clone(), frame, skip].concat());
        assert_eq!(found, [("a.gz".to_string(), Ok("one one ".to_string()))]);
    }

    #[test]
    fn unpacks_zip_entries_recursively() {
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        let options = zip::write::SimpleFileOptions::default();
        for (name, text) in [
            ("runs/a.json", b"{}".to_vec()),
            ("runs/b.csv.gz", gzip_bytes(b"x,y")),
            ("__MACOSX/._a.json", b"no".to_vec()),
        ] {
            zip.start_file(name, options).unwrap();
            zip.write_all(&text).unwrap();
        }
        let bytes = zip.finish().unwrap().into_inner();
        let texts = [("runs/a.json", "{}"), ("runs/b.csv", "x,y")];
        let expected = texts.map(|(n, t)| (n.to_string(), Ok(t.to_string())));
        assert_eq!(unpack_to_strings(bytes.clone()), expected);
        for cut in 0..bytes.len() {
            unpack_to_strings(bytes[..cut].to_vec());
        }
    }

    #[test]
    fn unpacks_gzipped_tar() {
        let mut tar = tar::Builder::new(Vec::new());
        for (name, text) in [("a.json", "{}"), ("._a.json", "no"), ("b/c.csv", "x,y")] {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            tar.append_data(&mut header, name, text.as_bytes()).unwrap();
        }
        let bytes = gzip_bytes(&tar.into_inner().unwrap());
        let names: Vec<_> =
            unpack_to_strings(bytes.clone()).into_iter().map(|(n, t)| (n, t.unwrap())).collect();
        let expected = [("a.json", "{}"), ("b/c.csv", "x,y")];
        assert_eq!(names, expected.map(|(n, t)| (n.to_string(), t.to_string())));
        for cut in 0..bytes.len() {
            unpack_to_strings(bytes[..cut].to_vec());
        }
    }

    #[test]
    fn error_names_unsupported_compression() {
        for (bytes, reason) in
            [(&b"\xfd7zXZ\0"[..], "xz"), (b"BZh91AY", "bzip2"), (b"Rar!\x1a", "RAR")]
        {
            let message = unpack_to_strings(bytes.to_vec()).remove(0).1.unwrap_err().to_string();
            assert!(message.contains(reason) && message.contains("unpack it first"), "{message}");
        }
    }

    #[test]
    fn utf16_is_read_and_depth_is_bounded() {
        let text: Vec<u8> = [0xff, 0xfe]
            .into_iter()
            .chain("h\u{e9}".encode_utf16().flat_map(u16::to_le_bytes))
            .collect();
        assert_eq!(unpack_to_strings(text), [("a.gz".to_string(), Ok("h\u{e9}".to_string()))]);
        let mut bytes = b"x".to_vec();
        for _ in 0..6 {
            bytes = gzip_bytes(&bytes);
        }
        assert!(matches!(
            unpack_to_strings(bytes).as_slice(),
            [(_, Err(ImportError::Unsupported(_)))]
        ));
    }
}
