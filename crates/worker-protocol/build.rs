//! Computes a hash of the sources that define the messages. Page and workers compare it.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::{fs, io};

fn hash_files_recursively(path: &Path, hash: &mut DefaultHasher) -> io::Result<()> {
    if !path.is_dir() {
        return fs::read(path).map(|bytes| bytes.hash(hash));
    }
    let mut paths =
        fs::read_dir(path)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    paths.iter().try_for_each(|path| hash_files_recursively(path, hash))
}

fn main() -> io::Result<()> {
    let mut hash = DefaultHasher::new();
    for name in ["worker-protocol", "engine", "analysis", "run-file", "plan", "stats", "quantities"]
    {
        let folder = format!("../{name}/src");
        println!("cargo:rerun-if-changed={folder}");
        hash_files_recursively(folder.as_ref(), &mut hash)?;
    }
    println!("cargo:rustc-env=FWIT_MESSAGES=fwit-messages-{:016x}", hash.finish());
    Ok(())
}
