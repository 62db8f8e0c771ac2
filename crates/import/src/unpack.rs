//! Unpacks a file layer by layer, until only plain files are left.
//!
//! Invariant: files are unpacked as streams, and the size of the output is limited.

use std::io::{BufRead, BufReader, Cursor, Read, Seek};

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};

use crate::error::{ImportError, convert_io_error};
use crate::quotation::quote_line;

/// A seekable reader.
pub trait ReadSeek: Read + Seek {}
impl<T: Read + Seek> ReadSeek for T {}

/// Maximum number of files in a folder or an archive, including unrelated files.
pub const MAX_SCANNED_FILES: usize = 100_000;
/// Maximum number of archives and compressions around a file.
const MAX_NESTING_DEPTH: u32 = 3;

/// Called with the name and the text of each file. Unpacking stops when it returns `false`.
pub type EntryCallback<'e> = dyn FnMut(&str, Result<Box<dyn Read + '_>, ImportError>) -> bool + 'e;

/// Unpacks a file, and calls `on_entry` for every file in it.
pub fn unpack(name: &str, mut reader: impl ReadSeek, on_entry: &mut EntryCallback<'_>) {
    let mut magic = [0; MAGIC_BYTES];
    let read = read_up_to(&mut reader, &mut magic).and_then(|n| reader.rewind().map(|()| n));
    match read {
        Err(error) => {
            on_entry(name, Err(convert_io_error(&error)));
        }
        Ok(MAGIC_BYTES..)
            if matches!(Signature::detect(&magic), Some(Signature::Zip | Signature::EmptyZip)) =>
        {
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

/// Whether a system added this file to the archive, such as macOS's `__MACOSX`.
fn is_hidden_archive_entry(name: &str) -> bool {
    let hidden = |part: &str| (part.starts_with('.') && part != ".") || part == "__MACOSX";
    name.split('/').any(hidden)
}

/// Unpacks one layer of a stream. Returns whether to continue after it.
fn unpack_stream(
    name: &str,
    reader: Box<dyn Read + '_>,
    depth: u32,
    on_entry: &mut EntryCallback<'_>,
) -> bool {
    let mut reader = BufReader::new(reader);
    let signature = match reader.fill_buf() {
        Ok(head) => Signature::detect(head),
        Err(error) => {
            return on_entry(name, Err(convert_io_error(&error)));
        }
    };
    if depth > MAX_NESTING_DEPTH {
        let reason = "It is packed more than three times.";
        return on_entry(name, Err(ImportError::Unsupported(reason.into())));
    }
    match signature {
        Some(Signature::Gzip) => {
            let plain = SizeLimitedReader::new(MultiGzDecoder::new(reader));
            let name = strip_extension(name, &[".gz", ".gzip"]);
            unpack_stream(name, Box::new(plain), depth + 1, on_entry)
        }
        Some(Signature::Zstandard) => {
            let plain = SizeLimitedReader::new(ZstdFrameReader::new(reader));
            let name = strip_extension(name, &[".zst", ".zstd"]);
            unpack_stream(name, Box::new(plain), depth + 1, on_entry)
        }
        Some(Signature::Zip) if depth > 0 => {
            let reason = "It is a zip in an archive: unpack that first.";
            on_entry(name, Err(ImportError::Unsupported(reason.into())))
        }
        Some(Signature::Utf16) => {
            let text = transcode_utf16(reader);
            on_entry(name, text.map(|text| Box::new(Cursor::new(text)) as Box<dyn Read>))
        }
        Some(Signature::OtherArchive(packer)) => {
            let reason = format!("It is packed with {packer}: unpack it first.");
            on_entry(name, Err(ImportError::Unsupported(reason)))
        }
        Some(Signature::NoResults(kind)) => {
            let advice = format!("This is {kind}: open the file that the load tester wrote.");
            on_entry(name, Err(ImportError::Unrelated(advice)))
        }
        Some(Signature::Zip | Signature::EmptyZip) | None => {
            unpack_tar_or_plain_file(name, reader, depth, on_entry)
        }
    }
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
    let is_tar = is_tar_block(&block);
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

/// The bytes at the start of a file that identify its compression.
const MAGIC_BYTES: usize = 4;
const TAR_BLOCK_BYTES: usize = 512;
/// Where the first block of a tar archive has the word `ustar`.
const TAR_MAGIC_RANGE: std::ops::Range<usize> = 257..262;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Signature {
    Gzip,
    Zstandard,
    Zip,
    EmptyZip,
    Utf16,
    /// The name of a format that can't be unpacked.
    OtherArchive(&'static str),
    /// What the file is instead, with its article.
    NoResults(&'static str),
}

impl Signature {
    /// `None` for a plain file or a tar archive, which only [`is_tar_block`] tells apart.
    fn detect(head: &[u8]) -> Option<Signature> {
        Some(match head.get(..MAGIC_BYTES).unwrap_or(head) {
            [0x1f, 0x8b, ..] => Signature::Gzip,
            // A frame, or a skippable frame.
            [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18] => Signature::Zstandard,
            [b'P', b'K', 3, 4] => Signature::Zip,
            [b'P', b'K', 5, 6] => Signature::EmptyZip,
            // The byte order marks.
            [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => Signature::Utf16,
            [0xfd, b'7', b'z', b'X'] => Signature::OtherArchive("xz"),
            [b'B', b'Z', b'h', b'1'..=b'9'] => Signature::OtherArchive("bzip2"),
            [b'7', b'z', 0xbc, 0xaf] => Signature::OtherArchive("7-Zip"),
            [b'R', b'a', b'r', b'!'] => Signature::OtherArchive("RAR"),
            [0x89, b'P', b'N', b'G'] | [0xff, 0xd8, 0xff, _] | [b'G', b'I', b'F', b'8'] => {
                Signature::NoResults("a picture")
            }
            [b'%', b'P', b'D', b'F'] => Signature::NoResults("a PDF"),
            [0xd0, 0xcf, 0x11, 0xe0] => Signature::NoResults("a workbook of Excel"),
            _ => return None,
        })
    }
}

fn is_tar_block(block: &[u8; TAR_BLOCK_BYTES]) -> bool {
    block.get(TAR_MAGIC_RANGE) == Some(b"ustar")
}

/// Unpacks the files of a zip archive.
fn unpack_zip(name: &str, reader: impl ReadSeek, on_entry: &mut EntryCallback<'_>) {
    let mut archive = match zip::ZipArchive::new(reader) {
        Ok(archive) => archive,
        Err(error) => {
            on_entry(name, Err(explain_zip_error(&error.to_string())));
            return;
        }
    };
    if is_workbook(&archive) {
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
        let named = archive.by_index(i).and_then(|file| Ok((file.name()?.into_owned(), file)));
        let (path, file) = match named {
            Ok(entry) => entry,
            Err(error) => {
                let entry_name = format!("{name}, file {}", i + 1);
                if !on_entry(&entry_name, Err(explain_zip_error(&quote_line(&error.to_string())))) {
                    return;
                }
                continue;
            }
        };
        if file.is_dir() || is_hidden_archive_entry(&path) {
            continue;
        }
        let entry_name = quote_line(&path);
        if !unpack_stream(&entry_name, Box::new(file), 1, on_entry) {
            return;
        }
    }
}

/// Excel and OpenDocument files are zip archives with these entries.
fn is_workbook(archive: &zip::ZipArchive<impl ReadSeek>) -> bool {
    let has = |name: &str| archive.index_for_name(name).is_some();
    let is_open_document = has("mimetype") && has("content.xml");
    has("[Content_Types].xml") || is_open_document
}

/// The library's errors tell these cases apart only by their messages. EOCD is the record at the
/// end of an archive.
fn explain_zip_error(message: &str) -> ImportError {
    if message.contains("EOCD") {
        ImportError::Unsupported("This zip file is cut off: copy or download it again.".into())
    } else if message.contains("Password") {
        ImportError::Unsupported("This zip file has a password: unpack it first.".into())
    } else {
        ImportError::malformed("zip", "its directory", message)
    }
}

/// Maximum unpacked size of one file.
const MAX_UNPACKED_BYTES: u64 = 16 * 1024 * 1024 * 1024;

/// A reader that fails once it has returned more than [`MAX_UNPACKED_BYTES`].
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

/// A read decodes blocks until this much is ready, however large its buffer is.
const MAX_DECODE_AHEAD_BYTES: usize = 1 << 16;

/// Decompresses Zstandard. The library reads only one frame, and a file may have several.
struct ZstdFrameReader<R: Read> {
    inner: BufReader<R>,
    frame: Option<Box<ruzstd::decoding::FrameDecoder>>,
}

impl<R: Read> ZstdFrameReader<R> {
    fn new(inner: BufReader<R>) -> ZstdFrameReader<R> {
        ZstdFrameReader { inner, frame: None }
    }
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
            while !frame.is_finished()
                && frame.can_collect() < out.len().min(MAX_DECODE_AHEAD_BYTES)
            {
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

/// Converts UTF-16 text to UTF-8.
fn transcode_utf16(reader: impl Read) -> Result<Vec<u8>, ImportError> {
    let max = crate::input::MAX_TEXT_BYTES;
    let mut bytes = Vec::new();
    reader.take(max + 1).read_to_end(&mut bytes).map_err(|e| convert_io_error(&e))?;
    if bytes.len() as u64 > max {
        return Err(ImportError::TooLarge(format!("UTF-16 of more than {} MB", max / 1024 / 1024)));
    }
    Ok(fwit_plan::text_encoding::to_utf8_without_bom(&bytes).into())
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
        let entry_name = quote_line(&String::from_utf8_lossy(&entry.path_bytes()));
        if !entry.header().entry_type().is_file() || is_hidden_archive_entry(&entry_name) {
            continue;
        }
        if !unpack_stream(&entry_name, Box::new(entry), depth, on_entry) {
            return false;
        }
    }
    true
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
