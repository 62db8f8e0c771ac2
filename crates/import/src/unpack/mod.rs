//! Unpacks a file layer by layer, until only plain files are left.
//!
//! Invariant: files are unpacked as streams, and the size of the output is limited.

mod signature;
mod size_limit;
mod tar_archive;
mod utf16;
mod zip_archive;
mod zstd_frames;

use std::io::{BufRead, BufReader, Cursor, Read, Seek};

use flate2::bufread::MultiGzDecoder;

use self::signature::{MAGIC_BYTES, Signature, TAR_BLOCK_BYTES, is_tar_block};
use self::size_limit::SizeLimitedReader;
use self::tar_archive::unpack_tar;
use self::utf16::transcode_utf16;
use self::zip_archive::unpack_zip;
use self::zstd_frames::ZstdFrameReader;
use crate::error::ImportError;
use crate::read_error::convert_io_error;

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
