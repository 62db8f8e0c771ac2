//! Decompresses gzip (RFC 1952) up to a maximum size. A file may have several members, as written
//! by `bgzip` or `cat a.gz b.gz`.

use std::io::{self, Read};

use flate2::bufread::GzDecoder;

/// Why a file can't be decompressed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GzipError {
    #[error("it is cut off")]
    Truncated,
    #[error("{0}")]
    Damaged(String),
    /// The decompressed data exceeds the limit.
    #[error("it is too large")]
    TooLarge,
}

impl From<io::Error> for GzipError {
    fn from(error: io::Error) -> GzipError {
        match error.kind() {
            io::ErrorKind::UnexpectedEof => GzipError::Truncated,
            _ => GzipError::Damaged(error.to_string()),
        }
    }
}

/// Whether the data begins with the magic number of gzip.
pub(crate) fn is_gzip(bytes: &[u8]) -> bool {
    bytes.starts_with(&[0x1f, 0x8b])
}

/// Decompresses all members, up to `max_bytes` in total. Data after the last member is ignored.
pub fn decompress_gzip(mut bytes: &[u8], max_bytes: usize) -> Result<Vec<u8>, GzipError> {
    let mut plain = Vec::new();
    loop {
        let mut member = GzDecoder::new(bytes);
        let read_limit = (max_bytes - plain.len()) as u64 + 1;
        member.by_ref().take(read_limit).read_to_end(&mut plain)?;
        if plain.len() > max_bytes {
            return Err(GzipError::TooLarge);
        }
        bytes = member.into_inner();
        if !is_gzip(bytes) {
            return Ok(plain);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::{Compression, GzBuilder};

    use super::*;

    fn gzip_compress(text: &[u8]) -> Vec<u8> {
        let head = GzBuilder::new().filename("run.json").comment("a run").extra([1, 2, 3]);
        let mut gzip = head.write(Vec::new(), Compression::default());
        gzip.write_all(text).unwrap();
        gzip.finish().unwrap()
    }

    #[test]
    fn decompresses_gzip_with_optional_header_fields() {
        for text in [&b""[..], b"x", &[7; 100_000]] {
            assert_eq!(decompress_gzip(&gzip_compress(text), 100_000).unwrap(), text);
        }
    }

    #[test]
    fn several_members_are_one_file() {
        let two = [gzip_compress(b"{\"a\":"), gzip_compress(b"1}"), gzip_compress(b"")].concat();
        assert_eq!(decompress_gzip(&two, 100).unwrap(), b"{\"a\":1}");
        // Some tools pad files with zeros.
        assert_eq!(
            decompress_gzip(&[two.clone(), vec![0; 9]].concat(), 100).unwrap(),
            b"{\"a\":1}"
        );
        assert_eq!(decompress_gzip(&two, 6), Err(GzipError::TooLarge));
        assert_eq!(decompress_gzip(&two[..two.len() - 3], 100), Err(GzipError::Truncated));
    }

    #[test]
    fn a_file_cut_anywhere_or_with_a_changed_byte_is_an_error() {
        let good = gzip_compress(b"{\"format\":\"fwit-run\",\"version\":1}");
        for cut in 0..good.len() {
            assert!(decompress_gzip(&good[..cut], 1000).is_err(), "cut at {cut}");
        }
        let head = 10 + 2 + 3 + "run.json".len() + 1 + "a run".len() + 1;
        for index in head..good.len() {
            let mut bad = good.clone();
            bad[index] ^= 1;
            assert!(decompress_gzip(&bad, 1000).is_err(), "changed at {index}");
        }
    }

    #[test]
    fn rejects_output_above_the_limit() {
        assert_eq!(decompress_gzip(&gzip_compress(&[0; 1001]), 1000), Err(GzipError::TooLarge));
        assert_eq!(decompress_gzip(&gzip_compress(&[0; 1000]), 1000).unwrap().len(), 1000);
    }
}
