//! Frames the files of a group as a tar archive, so that they are imported together.

use super::run_prefix;

const MAX_NAME_BYTES: usize = 100;
const BLOCK_BYTES: u64 = 512;

/// The tar header for a file of this size, and the number of zero bytes that follow the file. With
/// these, an archive can be assembled without reading its files.
pub fn tar_header_and_padding(file: &str, size: u64) -> (Vec<u8>, usize) {
    let mut header = tar::Header::new_ustar();
    let name = &file[run_prefix(file).rfind('/').map_or(0, |at| at + 1)..];
    // The end of a long name is kept, because it shows which of the run's files this is.
    let cut =
        (0..=name.len()).find_map(|at| name.get(at..).filter(|end| end.len() <= MAX_NAME_BYTES));
    // This can fail only for a longer name.
    let _ = header.set_path(cut.unwrap_or(name));
    header.set_size(size);
    header.set_entry_type(tar::EntryType::Regular);
    header.set_cksum();
    (header.as_bytes().to_vec(), (size.wrapping_neg() % BLOCK_BYTES) as usize)
}
