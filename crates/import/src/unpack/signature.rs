//! Identifies the container of a file by its first bytes.

/// The bytes at the start of a file that identify its compression.
pub(super) const MAGIC_BYTES: usize = 4;
pub(super) const TAR_BLOCK_BYTES: usize = 512;
/// Where the first block of a tar archive has the word `ustar`.
const TAR_MAGIC_RANGE: std::ops::Range<usize> = 257..262;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Signature {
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
    pub(super) fn detect(head: &[u8]) -> Option<Signature> {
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

pub(super) fn is_tar_block(block: &[u8; TAR_BLOCK_BYTES]) -> bool {
    block.get(TAR_MAGIC_RANGE) == Some(b"ustar")
}
