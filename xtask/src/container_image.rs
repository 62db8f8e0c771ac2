//! Builds the container image: the `fwit` binary, its shared libraries, Mozilla's root
//! certificates, and their licences. It has no shell, and runs as an unprivileged user. The archive
//! is both an OCI layout and a Docker archive.

mod layout;
mod rootfs;
mod tar;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;

use self::layout::ImageLayout;
use self::rootfs::populate_rootfs;
use self::tar::write_reproducible_tar;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Writes an image containing `program` into `folder`. Returns the archive's path.
pub fn write_oci_image(program: &Path, folder: &Path) -> Result<PathBuf> {
    let work = folder.join("image");
    let rootfs = work.join("root");
    populate_rootfs(&rootfs, program)?;

    let layout = ImageLayout { folder: work.join("layout"), scratch_file: work.join("blob") };
    layout.write(&rootfs)?;

    let archive = folder.join(format!("fwit-{VERSION}-{}.oci.tar", oci_architecture()));
    let entries = ["oci-layout", "index.json", "manifest.json", "blobs"];
    write_reproducible_tar(&layout.folder, &archive, &entries)?;
    fs::remove_dir_all(work)?;
    Ok(archive)
}

/// OCI uses Go's names.
fn oci_architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}
