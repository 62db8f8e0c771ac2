//! Builds the container image: the `fwit` binary, its shared libraries, Mozilla's root
//! certificates, and their licences. It has no shell, and runs as an unprivileged user. The archive
//! is both an OCI layout and a Docker archive.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use crate::{licences, process, workspace};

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

/// Fills the image's root file system.
fn populate_rootfs(rootfs: &Path, program: &Path) -> Result<()> {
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

const IMAGE_NAME: &str = "localhost/fwit";

const SHA256_HEX_DIGITS: usize = 64;

/// The folder that becomes the archive.
struct ImageLayout {
    folder: PathBuf,
    /// Holds a blob until its digest, and so its name, is known.
    scratch_file: PathBuf,
}

/// A file of the layout that is named after its digest.
struct Blob {
    /// The JSON fields that refer to it, without braces.
    descriptor: String,
    /// Relative to the layout.
    path: String,
}

impl ImageLayout {
    /// Writes an image whose only layer is `rootfs`.
    fn write(&self, rootfs: &Path) -> Result<()> {
        fs::create_dir_all(self.folder.join("blobs/sha256"))?;
        write_reproducible_tar(rootfs, &self.scratch_file, &["."])?;
        let unpacked_digest = file_sha256(&self.scratch_file)?;
        process::run_checked(Command::new("gzip").arg("-n").arg(&self.scratch_file))?;
        let layer =
            self.move_to_blob(&self.scratch_file.with_extension("gz"), "layer.v1.tar+gzip")?;

        let config = self.write_blob(&config_json(&unpacked_digest), "config.v1+json")?;
        let manifest = self.write_blob(&manifest_json(&config, &layer), "manifest.v1+json")?;
        fs::write(self.folder.join("index.json"), index_json(&manifest))?;
        fs::write(self.folder.join("manifest.json"), docker_manifest_json(&config, &layer))?;
        fs::write(self.folder.join("oci-layout"), r#"{"imageLayoutVersion":"1.0.0"}"#)?;
        Ok(())
    }

    fn write_blob(&self, json: &str, kind: &str) -> Result<Blob> {
        fs::write(&self.scratch_file, json)?;
        self.move_to_blob(&self.scratch_file, kind)
    }

    /// `kind` is the end of the blob's media type.
    fn move_to_blob(&self, file: &Path, kind: &str) -> Result<Blob> {
        let digest = file_sha256(file)?;
        let size = fs::metadata(file)?.len();
        let path = format!("blobs/sha256/{digest}");
        fs::rename(file, self.folder.join(&path))?;
        let descriptor = format!(
            r#""mediaType":"application/vnd.oci.image.{kind}","digest":"sha256:{digest}","size":{size}"#
        );
        Ok(Blob { descriptor, path })
    }
}

fn config_json(unpacked_digest: &str) -> String {
    let architecture = oci_architecture();
    format!(
        r#"{{"architecture":"{architecture}","os":"linux",
"config":{{"User":"65532:65532","Env":["PATH=/usr/bin"],"Entrypoint":["/usr/bin/fwit"],"WorkingDir":"/tmp"}},
"rootfs":{{"type":"layers","diff_ids":["sha256:{unpacked_digest}"]}}}}"#
    )
}

fn manifest_json(config: &Blob, layer: &Blob) -> String {
    let kind = r#""mediaType":"application/vnd.oci.image.manifest.v1+json""#;
    let (config, layer) = (&config.descriptor, &layer.descriptor);
    format!(r#"{{"schemaVersion":2,{kind},"config":{{{config}}},"layers":[{{{layer}}}]}}"#)
}

fn index_json(manifest: &Blob) -> String {
    let manifest = &manifest.descriptor;
    let name = format!(
        r#""annotations":{{"io.containerd.image.name":"{IMAGE_NAME}:{VERSION}","org.opencontainers.image.ref.name":"{VERSION}"}}"#
    );
    format!(r#"{{"schemaVersion":2,"manifests":[{{{manifest},{name}}}]}}"#)
}

/// What `docker load` reads.
fn docker_manifest_json(config: &Blob, layer: &Blob) -> String {
    let (config, layer) = (&config.path, &layer.path);
    format!(
        r#"[{{"Config":"{config}","RepoTags":["{IMAGE_NAME}:{VERSION}"],"Layers":["{layer}"]}}]"#
    )
}

fn file_sha256(file: &Path) -> Result<String> {
    let line = process::capture_stdout(Command::new("sha256sum").arg(file))
        .context("cannot run sha256sum")?;
    Ok(line.chars().take(SHA256_HEX_DIGITS).collect())
}

/// Creates a tar archive. The same files always give the same bytes.
fn write_reproducible_tar(folder: &Path, archive: &Path, names: &[&str]) -> Result<()> {
    let mut tar = Command::new("tar");
    tar.args([
        "--owner=0",
        "--group=0",
        "--numeric-owner",
        "--sort=name",
        "--mtime=@0",
        "--mode=a+rX",
        "-cf",
    ]);
    process::run_checked(tar.arg(archive).arg("-C").arg(folder).args(names)).map(drop)
}
