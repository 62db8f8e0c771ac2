//! Writes the folder that is both an OCI image layout and the content of a Docker archive.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result};

use super::tar::write_reproducible_tar;
use super::{VERSION, oci_architecture};
use crate::process;

const IMAGE_NAME: &str = "localhost/fwit";

const SHA256_HEX_DIGITS: usize = 64;

/// The folder that becomes the archive.
pub(super) struct ImageLayout {
    pub(super) folder: PathBuf,
    /// Holds a blob until its digest, and so its name, is known.
    pub(super) scratch_file: PathBuf,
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
    pub(super) fn write(&self, rootfs: &Path) -> Result<()> {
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
