//! Collects the licences of the third-party code that packages contain.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result};
use fwit_builder::WASM_TARGET;

use crate::cargo::cargo_command;
use crate::process;

/// Writes `THIRD-PARTY-LICENSES` into a folder. It lists each crate in the CLI and in the embedded
/// page, with its licence and the licence files that it ships.
pub fn write_crate_licences(folder: &Path) -> Result<()> {
    let mut crates = BTreeSet::new();
    for package in [&["fwit"][..], &["fwit-page", "--target", WASM_TARGET]] {
        let mut tree = cargo_command();
        tree.args([
            "tree",
            "--locked",
            "--color=never",
            "--edges=normal,no-proc-macro",
            "--prefix=none",
        ]);
        tree.args(["--format={p}|{l}|", "--package"]).args(package);
        let lines = process::capture_stdout(&mut tree).context("`cargo tree` failed")?;
        let third_party = lines.lines().filter(|line| !line.starts_with("fwit"));
        crates.extend(third_party.filter_map(|line| {
            let (package, rest) = line.split_once('|')?;
            Some((package.replacen(" v", "-", 1), rest.split_once('|')?.0.to_owned()))
        }));
    }
    let cargo_home = env::var_os("CARGO_HOME")
        .map(PathBuf::from)
        .or_else(|| Some(env::home_dir()?.join(".cargo")));
    let registries = sorted_entries(&cargo_home.context("set CARGO_HOME")?.join("registry/src"))?;
    let mut text = String::from(
        "fwit contains Rust's standard library (MIT OR Apache-2.0) and these crates.\n",
    );
    for (name, licence) in crates {
        text += &format!("\n==== {name} ({licence}) ====\n");
        let source =
            registries.iter().map(|registry| registry.join(&name)).find(|path| path.is_dir());
        for file in sorted_entries(
            &source
                .with_context(|| format!("the source of {name} is missing: run `cargo fetch`"))?,
        )? {
            let file_name = file.file_name().unwrap_or_default().to_string_lossy().to_uppercase();
            if file.is_file()
                && ["LICEN", "COPY", "NOTICE"].iter().any(|start| file_name.starts_with(start))
            {
                text += &format!("\n{}", String::from_utf8_lossy(&fs::read(file)?));
            }
        }
    }
    Ok(fs::write(folder.join("THIRD-PARTY-LICENSES"), text)?)
}

/// The copyright files of the Debian packages that own these files, and the licence texts that they
/// refer to.
pub fn system_licence_files(files: &[PathBuf]) -> Result<BTreeSet<PathBuf>> {
    let mut licences = BTreeSet::from_iter(sorted_entries("/usr/share/common-licenses".as_ref())?);
    for file in files {
        // dpkg knows a file either below /lib or below /usr/lib.
        let owner = [file.clone(), file.canonicalize()?].iter().find_map(|path| {
            let pattern = format!(
                "*{}",
                path.strip_prefix("/usr")
                    .map_or(path.clone(), |rest| Path::new("/").join(rest))
                    .display()
            );
            process::capture_stdout(Command::new("dpkg-query").args(["--search", &pattern]))
                .filter(|owner| !owner.is_empty())
        });
        let owner = owner.with_context(|| {
            format!("no Debian package owns {}, so its licence is unknown", file.display())
        })?;
        let package = owner.split([':', ',']).next().unwrap_or_default();
        licences.insert(format!("/usr/share/doc/{package}/copyright").into());
    }
    Ok(licences)
}

pub fn sorted_entries(folder: &Path) -> Result<Vec<PathBuf>> {
    let entries =
        fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    let mut paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}
