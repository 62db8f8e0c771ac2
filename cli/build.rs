//! Embeds the hosted page in the binary, compressed. Only release builds with the feature `page` build it, so
//! that tests and editors don't wait for it. `FWIT_PAGE` names a page built by `cargo xtask dist`
//! to embed instead.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, ensure};
use flate2::Compression;
use flate2::write::DeflateEncoder;

/// Inputs of the page's build.
const PAGE_SOURCES: [&str; 13] = [
    "Cargo.toml",
    "Cargo.lock",
    ".cargo/config.toml",
    "index.html",
    "src",
    "style",
    "crates",
    "tools",
    "docs",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "gateway/README.md",
    "cluster/README.md",
];

fn main() -> Result<()> {
    println!("cargo:rerun-if-env-changed=FWIT_PAGE");
    let out = path_from_env("OUT_DIR")?;
    let mut files = Vec::new();
    if let Some(page) = find_or_build_page(&out)? {
        read_page_files(&page, "", &mut files)?;
        // The page requests the list of the runs that were published with it.
        files.push(("runs/index.json".into(), br#"{"version": 1, "runs": []}"#.to_vec()));
    }
    write_compressed_files(&files, &out).context("cannot write the page's files")
}

fn path_from_env(name: &'static str) -> Result<PathBuf> {
    env::var_os(name).map(PathBuf::from).context(name)
}

/// The folder of the page to embed. `None` if this build has no page.
fn find_or_build_page(out: &Path) -> Result<Option<PathBuf>> {
    if let Some(page) = env::var_os("FWIT_PAGE").map(PathBuf::from) {
        let index = fs::read_to_string(page.join("index.html")).unwrap_or_default();
        let hosted = index.contains("name=\"fwit-runs\"") && page.join("sw.js").is_file();
        ensure!(hosted, "FWIT_PAGE: {} has no hosted page", page.display());
        println!("cargo:rerun-if-changed={}", page.display());
        return Ok(Some(page));
    }

    let is_release = env::var_os("PROFILE").is_some_and(|profile| profile == "release");
    if cfg!(feature = "page") && is_release {
        let root = path_from_env("CARGO_MANIFEST_DIR")?.join("..");
        return build_page(&root, out).map(Some);
    }
    println!("cargo:rerun-if-changed=build.rs");
    Ok(None)
}

/// Writes each file, and `page.rs` with the list of them.
fn write_compressed_files(files: &[(String, Vec<u8>)], out: &Path) -> Result<()> {
    let mut list = String::from("[");
    for (index, (name, content)) in files.iter().enumerate() {
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(content)?;
        let path = out.join(format!("page-{index}.deflate"));
        fs::write(&path, encoder.finish()?)?;
        list.push_str(&format!("\n    ({name:?}, include_bytes!({path:?})),"));
    }
    list.push_str("\n]");
    Ok(fs::write(out.join("page.rs"), list)?)
}

/// Builds the page in a separate target folder, because this build has locked its own.
fn build_page(root: &Path, out: &Path) -> Result<PathBuf> {
    for source in PAGE_SOURCES {
        println!("cargo:rerun-if-changed={}", root.join(source).display());
    }
    let target = page_target_folder(root, out)?;
    let hosted = out.join("hosted");
    // Otherwise it would keep files of the last build.
    let _ = fs::remove_dir_all(&hosted);
    let mut command = Command::new(env::var_os("CARGO").context("CARGO")?);
    command.args(["run", "--locked", "--package", "fwit-builder", "--target-dir"]).arg(&target);
    command.arg("--").args([root, target.as_path(), hosted.as_path()]).current_dir(root);
    // Cargo sets these for this script, and they would override .cargo/config.toml.
    for variable in ["RUSTFLAGS", "CARGO_ENCODED_RUSTFLAGS", "CARGO_BUILD_TARGET"] {
        command.env_remove(variable);
    }
    let status = command.status().context("cannot run cargo")?;
    ensure!(status.success(), "the page does not build: {status}");
    Ok(hosted)
}

/// A target folder outside the checkout may serve several checkouts, so each gets its own folder
/// in it. Cargo would otherwise reuse the page of another commit after `cargo install --git`,
/// because it assumes that the files below its own home never change.
fn page_target_folder(root: &Path, out: &Path) -> Result<PathBuf> {
    // OUT_DIR is target/PROFILE/build/PACKAGE/out; `cargo xtask dist` compiles in target/page, too.
    let target = out.ancestors().nth(4).context("OUT_DIR is too short")?;
    let checkout = root.canonicalize()?;
    if target.canonicalize()?.starts_with(&checkout) {
        return Ok(target.join("page"));
    }
    let mut hasher = DefaultHasher::new();
    checkout.hash(&mut hasher);
    Ok(target.join(format!("page-{:x}", hasher.finish())))
}

/// Reads the files below a folder, except the runs that were published with the page.
fn read_page_files(folder: &Path, prefix: &str, files: &mut Vec<(String, Vec<u8>)>) -> Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<std::io::Result<Vec<_>>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        if prefix.is_empty() && name == "runs" {
            continue;
        }
        if path.is_dir() {
            read_page_files(&path, &format!("{prefix}{name}/"), files)?;
        } else {
            files.push((prefix.to_owned() + &name, fs::read(&path)?));
        }
    }
    Ok(())
}
