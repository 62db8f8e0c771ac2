//! Fills the image's root file system.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::{licences, process, workspace};

/// Mozilla's root certificates, as Debian and Ubuntu ship them. The system's bundle is not used,
/// because it also contains the build machine's private authorities.
const MOZILLA_ROOTS_FOLDER: &str = "/usr/share/ca-certificates/mozilla";
const CA_BUNDLE_PATH: &str = "etc/ssl/certs/ca-certificates.crt";

/// Before version 2.34, glibc loads these to resolve host names. `ldd` does not list them.
const RESOLVER_LIBRARIES: [&str; 3] = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2"];

const ETC_FILES: [(&str, &str); 3] = [
    ("etc/passwd", "fwit:x:65532:65532:fwit:/tmp:/nonexistent\n"),
    ("etc/group", "fwit:x:65532:\n"),
    ("etc/nsswitch.conf", "hosts: files dns\n"),
];

pub(super) fn populate_rootfs(rootfs: &Path, program: &Path) -> Result<()> {
    let copy = |from: &Path, to: &Path| {
        let to = rootfs.join(to.strip_prefix("/")?);
        fs::create_dir_all(to.parent().unwrap_or(rootfs))?;
        fs::copy(from, to).with_context(|| format!("cannot copy {}", from.display()))
    };
    copy(program, "/usr/bin/fwit".as_ref())?;
    let libraries = shared_libraries(program)?;
    let mut system_files = vec![PathBuf::from(MOZILLA_ROOTS_FOLDER)];
    for library in libraries.iter().map(PathBuf::as_path) {
        copy(library, library)?;
        system_files.push(library.to_owned());
        for resolver in RESOLVER_LIBRARIES
            .map(|name| library.with_file_name(name))
            .iter()
            .filter(|path| path.exists())
        {
            copy(resolver, resolver)?;
        }
    }
    fs::create_dir_all(rootfs.join("etc/ssl/certs"))?;
    fs::write(rootfs.join(CA_BUNDLE_PATH), read_mozilla_roots()?)?;
    for licence in licences::system_licence_files(&system_files)? {
        copy(&licence, &licence)?;
    }
    for licence in ["LICENSE-MIT", "LICENSE-APACHE"] {
        copy(
            &workspace::root_dir()?.join(licence),
            &Path::new("/usr/share/doc/fwit").join(licence),
        )?;
    }
    licences::write_crate_licences(&rootfs.join("usr/share/doc/fwit"))?;
    for (path, text) in ETC_FILES {
        fs::write(rootfs.join(path), text)?;
    }
    process::run_checked(Command::new("mkdir").args(["-m", "1777"]).arg(rootfs.join("tmp")))
        .map(drop)
}

/// The libraries that a program loads. They are the absolute paths in the output of `ldd`.
fn shared_libraries(program: &Path) -> Result<Vec<PathBuf>> {
    let output =
        process::capture_stdout(Command::new("ldd").arg(program)).context("cannot run ldd")?;
    Ok(output.split_whitespace().map(PathBuf::from).filter(|word| word.is_absolute()).collect())
}

fn read_mozilla_roots() -> Result<String> {
    let paths = licences::sorted_entries(MOZILLA_ROOTS_FOLDER.as_ref())
        .context("the image needs Debian's ca-certificates")?;
    paths.iter().map(|path| Ok(fs::read_to_string(path)?.trim_end().to_owned() + "\n")).collect()
}
