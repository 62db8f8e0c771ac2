//! Unpacks files: gzip (also with several members), Zstandard (also with several frames), zip and
//! tar, nested up to a limit; also converts text from UTF-16.
//!
//! Invariant: no file is unpacked in memory as a whole, and the size of the output is limited.
//! Tests: beside the code.

use std::io::{BufRead, BufReader, Cursor, Read, Seek};

use flate2::bufread::MultiGzDecoder;
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};

use crate::error::{ImportError, clip};
use crate::input::failed;

/// A file that can be read from any position.
pub trait ReadSeek: Read + Seek {}
impl<T: Read + Seek> ReadSeek for T {}

/// Most files in an archive.
pub const FILES_MAX: usize = 2_000;
/// Largest unpacked size of one file, bytes.
const UNPACKED_MAX: u64 = 16 * 1024 * 1024 * 1024;

/// Called with the name and the text of each file. Unpacking stops when it returns `false`.
pub type Each<'e> = dyn FnMut(&str, Result<Box<dyn Read + '_>, ImportError>) -> bool + 'e;

/// Unpacks a file, and calls `each` for every file in it.
pub fn unpack(name: &str, mut from: impl ReadSeek, each: &mut Each<'_>) {
    let mut magic = [0; 4];
    let read = read_up_to(&mut from, &mut magic).and_then(|n| from.rewind().map(|()| n));
    match read {
        Err(error) => {
            each(name, Err(failed(&error)));
        }
        Ok(4..) if magic == *b"PK\x03\x04" || magic == *b"PK\x05\x06" => zip(name, from, each),
        Ok(_) => {
            stream(name, Box::new(from), 0, each);
        }
    }
}

fn read_up_to(from: &mut impl Read, buffer: &mut [u8]) -> std::io::Result<usize> {
    let mut at = 0;
    while let Some(rest) = buffer.get_mut(at..).filter(|rest| !rest.is_empty()) {
        match from.read(rest)? {
            0 => break,
            n => at += n,
        }
    }
    Ok(at)
}

fn zip(name: &str, from: impl ReadSeek, each: &mut Each<'_>) {
    let broken = |what: String| match what.as_str() {
        what if what.contains("EOCD") => {
            ImportError::Refused("This zip file is cut off: copy or download it again.".into())
        }
        what if what.contains("Password") => {
            ImportError::Refused("This zip file has a password: unpack it first.".into())
        }
        what => ImportError::broken("zip", "its directory", what),
    };
    let mut archive = match zip::ZipArchive::new(from) {
        Ok(archive) => archive,
        Err(error) => {
            each(name, Err(broken(error.to_string())));
            return;
        }
    };
    let has = |name: &str| archive.index_for_name(name).is_some();
    if has("[Content_Types].xml") || (has("mimetype") && has("content.xml")) {
        let what = "This is a workbook of a spreadsheet program: save its table as CSV.";
        each(name, Err(ImportError::Refused(what.into())));
        return;
    }
    if archive.len() > FILES_MAX {
        let what = format!("the archive has {} files, more than {FILES_MAX}", archive.len());
        each(name, Err(ImportError::TooLarge(what)));
        return;
    }
    for i in 0..archive.len() {
        let file = match archive.by_index(i) {
            Ok(file) => file,
            Err(error) => {
                let entry_name = format!("{name}, file {}", i + 1);
                if !each(&entry_name, Err(broken(clip(&error.to_string())))) {
                    return;
                }
                continue;
            }
        };
        if file.is_dir() || is_hidden(file.name()) {
            continue;
        }
        let entry_name = clip(file.name());
        if !stream(&entry_name, Box::new(file), 1, each) {
            return;
        }
    }
}

/// Whether a system added this file to the archive, such as macOS's `__MACOSX`.
fn is_hidden(name: &str) -> bool {
    let hidden = |part: &str| (part.starts_with('.') && part != ".") || part == "__MACOSX";
    name.split('/').any(hidden)
}

/// Unpacks a tar archive. Returns whether to continue after it.
fn tar(name: &str, from: impl Read, depth: u32, each: &mut Each<'_>) -> bool {
    let broken = |error: std::io::Error| match failed(&error) {
        ImportError::Read(what) => ImportError::broken("tar", "a file's header", what),
        other => other,
    };
    let mut archive = tar::Archive::new(from);
    let entries = match archive.entries() {
        Ok(entries) => entries,
        Err(error) => return each(name, Err(broken(error))),
    };
    for (i, entry) in entries.enumerate() {
        let entry = match entry {
            _ if i >= FILES_MAX => {
                let what = format!("the archive has more than {FILES_MAX} files");
                return each(name, Err(ImportError::TooLarge(what)));
            }
            Ok(entry) => entry,
            Err(error) => return each(name, Err(broken(error))),
        };
        let entry_name = clip(&String::from_utf8_lossy(&entry.path_bytes()));
        if !entry.header().entry_type().is_file() || is_hidden(&entry_name) {
            continue;
        }
        if !stream(&entry_name, Box::new(entry), depth, each) {
            return false;
        }
    }
    true
}

/// What a file is that can't have results, from its first bytes.
fn other_kind(head: &[u8]) -> Option<&'static str> {
    match head {
        [0x89, b'P', b'N', b'G'] | [0xff, 0xd8, 0xff, _] | [b'G', b'I', b'F', b'8'] => {
            Some("a picture")
        }
        b"%PDF" => Some("a PDF"),
        [0xd0, 0xcf, 0x11, 0xe0] => Some("a workbook of Excel"),
        _ => None,
    }
}

/// The format of a packed file that is not supported, from the file's first bytes.
fn other_packer(head: &[u8]) -> Option<&'static str> {
    match head {
        [0xfd, b'7', b'z', b'X'] => Some("xz"),
        [b'B', b'Z', b'h', b'1'..=b'9'] => Some("bzip2"),
        [b'7', b'z', 0xbc, 0xaf] => Some("7-Zip"),
        [b'R', b'a', b'r', b'!'] => Some("RAR"),
        _ => None,
    }
}

/// Unpacks one layer of a stream. Returns whether to continue after it.
fn stream(name: &str, from: Box<dyn Read + '_>, depth: u32, each: &mut Each<'_>) -> bool {
    let mut from = BufReader::new(from);
    let head = match from.fill_buf() {
        Ok(head) => head.get(..head.len().min(4)).unwrap_or_default().to_vec(),
        Err(error) => {
            return each(name, Err(failed(&error)));
        }
    };
    match head.as_slice() {
        _ if depth > 3 => {
            each(name, Err(ImportError::Refused("It is packed more than three times.".into())))
        }
        [0x1f, 0x8b, ..] => {
            let plain = Limit { from: MultiGzDecoder::new(from), left: UNPACKED_MAX };
            stream(without(name, &[".gz", ".gzip"]), Box::new(plain), depth + 1, each)
        }
        // Zstandard: a frame, or a skippable frame.
        [0x28, 0xb5, 0x2f, 0xfd] | [0x50..=0x5f, 0x2a, 0x4d, 0x18] => {
            let plain = Limit { from: Frames { from, frame: None }, left: UNPACKED_MAX };
            stream(without(name, &[".zst", ".zstd"]), Box::new(plain), depth + 1, each)
        }
        [b'P', b'K', 3, 4] if depth > 0 => {
            let what = "It is a zip in an archive: unpack that first.";
            each(name, Err(ImportError::Refused(what.into())))
        }
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
            let text = utf16(from);
            each(name, text.map(|text| Box::new(Cursor::new(text)) as Box<dyn Read>))
        }
        other => {
            if let Some(packer) = other_packer(other) {
                let what = format!("It is packed with {packer}: unpack it first.");
                return each(name, Err(ImportError::Refused(what)));
            }
            if let Some(kind) = other_kind(other) {
                let what = format!("This is {kind}: open the file that the load tester wrote.");
                return each(name, Err(ImportError::Refused(what)));
            }
            let mut block = [0; 512];
            let read = match read_up_to(&mut from, &mut block) {
                Ok(read) => read,
                Err(error) => return each(name, Err(failed(&error))),
            };
            let is_tar = block.get(257..262) == Some(b"ustar");
            let first = block.get(..read).unwrap_or_default().to_vec();
            let all = Cursor::new(first).chain(from);
            if is_tar { tar(name, all, depth + 1, each) } else { each(name, Ok(Box::new(all))) }
        }
    }
}

fn without<'n>(name: &'n str, endings: &[&str]) -> &'n str {
    endings.iter().find_map(|ending| name.strip_suffix(ending)).unwrap_or(name)
}

fn utf16(from: impl Read) -> Result<Vec<u8>, ImportError> {
    let max = crate::input::TEXT_MAX;
    let mut bytes = Vec::new();
    from.take(max + 1).read_to_end(&mut bytes).map_err(|e| failed(&e))?;
    if bytes.len() as u64 > max {
        return Err(ImportError::TooLarge("UTF-16 of more than 256 MB".into()));
    }
    match fwit_model::text::utf8(&bytes) {
        Ok(text) => Ok(text.into_owned()),
        Err(error) => Err(ImportError::broken("text", "its encoding", error.to_string())),
    }
}

/// A reader that fails once it has returned this many bytes.
struct Limit<R> {
    from: R,
    left: u64,
}

impl<R: Read> Read for Limit<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        let read = self.from.read(out)?;
        self.left = self.left.checked_sub(read as u64).ok_or_else(|| {
            let gigabytes = UNPACKED_MAX >> 30;
            std::io::Error::other(format!("it unfolds to more than {gigabytes} GB"))
        })?;
        Ok(read)
    }
}

/// The frames of a Zstandard file, one after another.
struct Frames<R: Read> {
    from: BufReader<R>,
    frame: Option<Box<ruzstd::decoding::FrameDecoder>>,
}

impl<R: Read> Read for Frames<R> {
    fn read(&mut self, out: &mut [u8]) -> std::io::Result<usize> {
        loop {
            if self.frame.is_none() {
                if self.from.fill_buf()?.is_empty() {
                    return Ok(0);
                }
                let mut frame = Box::new(ruzstd::decoding::FrameDecoder::new());
                match frame.reset(&mut self.from) {
                    Ok(()) => self.frame = Some(frame),
                    Err(FrameDecoderError::ReadFrameHeaderError(
                        ReadFrameHeaderError::SkipFrame { length, .. },
                    )) => {
                        let mut skipped = self.from.by_ref().take(u64::from(length));
                        std::io::copy(&mut skipped, &mut std::io::sink())?;
                    }
                    Err(error) => return Err(std::io::Error::other(error)),
                }
                continue;
            }
            let Some(frame) = &mut self.frame else { return Ok(0) };
            while !frame.is_finished() && frame.can_collect() < out.len().min(1 << 16) {
                let some = ruzstd::decoding::BlockDecodingStrategy::UptoBlocks(1);
                frame.decode_blocks(&mut self.from, some).map_err(std::io::Error::other)?;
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

    fn gz(text: &[u8]) -> Vec<u8> {
        let mut z = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        z.write_all(text).unwrap();
        z.finish().unwrap()
    }

    fn all(bytes: Vec<u8>) -> Vec<(String, Result<String, ImportError>)> {
        let mut found = Vec::new();
        unpack("a.gz", Cursor::new(bytes), &mut |name, text| {
            let text = text.and_then(|mut text| {
                let mut all = String::new();
                text.read_to_string(&mut all).map_err(|e| failed(&e))?;
                Ok(all)
            });
            found.push((name.to_string(), text));
            true
        });
        found
    }

    #[test]
    fn gzip_of_several_members_is_one_text() {
        let found = all([gz(b"one "), gz(b"two")].concat());
        assert_eq!(found, [("a".to_string(), Ok("one two".to_string()))]);
    }

    #[test]
    fn frames_of_zstandard_are_one_text() {
        let frame = ruzstd::encoding::compress_to_vec(
            &b"one "[..],
            ruzstd::encoding::CompressionLevel::Fastest,
        );
        // Skippable frames may be anywhere.
        let skip = b"\x53\x2a\x4d\x18\x03\x00\x00\x00abc".to_vec();
        let found = all([skip.clone(), frame.clone(), frame, skip].concat());
        assert_eq!(found, [("a.gz".to_string(), Ok("one one ".to_string()))]);
    }

    #[test]
    fn a_zip_gives_its_files_and_what_is_packed_in_them() {
        let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
        let options = zip::write::SimpleFileOptions::default();
        for (name, text) in [
            ("runs/a.json", b"{}".to_vec()),
            ("runs/b.csv.gz", gz(b"x,y")),
            ("__MACOSX/._a.json", b"no".to_vec()),
        ] {
            zip.start_file(name, options).unwrap();
            zip.write_all(&text).unwrap();
        }
        let bytes = zip.finish().unwrap().into_inner();
        let texts = [("runs/a.json", "{}"), ("runs/b.csv", "x,y")];
        let wanted = texts.map(|(n, t)| (n.to_string(), Ok(t.to_string())));
        assert_eq!(all(bytes.clone()), wanted);
        for cut in 0..bytes.len() {
            all(bytes[..cut].to_vec());
        }
    }

    #[test]
    fn a_packed_tar_gives_its_files() {
        let mut tar = tar::Builder::new(Vec::new());
        for (name, text) in [("a.json", "{}"), ("._a.json", "no"), ("b/c.csv", "x,y")] {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            tar.append_data(&mut header, name, text.as_bytes()).unwrap();
        }
        let bytes = gz(&tar.into_inner().unwrap());
        let names: Vec<_> = all(bytes.clone()).into_iter().map(|(n, t)| (n, t.unwrap())).collect();
        let wanted = [("a.json", "{}"), ("b/c.csv", "x,y")];
        assert_eq!(names, wanted.map(|(n, t)| (n.to_string(), t.to_string())));
        for cut in 0..bytes.len() {
            all(bytes[..cut].to_vec());
        }
    }

    #[test]
    fn what_is_not_unpacked_is_named() {
        for (bytes, what) in
            [(&b"\xfd7zXZ\0"[..], "xz"), (b"BZh91AY", "bzip2"), (b"Rar!\x1a", "RAR")]
        {
            let message = all(bytes.to_vec()).remove(0).1.unwrap_err().to_string();
            assert!(message.contains(what) && message.contains("unpack it first"), "{message}");
        }
    }

    #[test]
    fn utf16_is_read_and_depth_is_bounded() {
        let text: Vec<u8> = [0xff, 0xfe]
            .into_iter()
            .chain("h\u{e9}".encode_utf16().flat_map(u16::to_le_bytes))
            .collect();
        assert_eq!(all(text), [("a.gz".to_string(), Ok("h\u{e9}".to_string()))]);
        let mut bytes = b"x".to_vec();
        for _ in 0..6 {
            bytes = gz(&bytes);
        }
        assert!(matches!(all(bytes).as_slice(), [(_, Err(ImportError::Refused(_)))]));
    }
}
