//! Prints the size of the built page, with each file compressed as a host does it, and compares the
//! sum with a budget. `cargo xtask test page` runs it. It is an example so that its compression
//! library is built only for the tests, and not for everyone who tries the demo.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use flate2::Compression;
use flate2::write::GzEncoder;

/// The budget for all files of the page, bytes gzipped.
const GZIPPED: usize = 3_450_000;
/// The budget for what a visitor waits for: all but the workers' files.
const FIRST_DOWNLOAD: usize = 1_770_000;

/// The page may be larger than a budget by this many percent before the test fails.
const MARGIN_PERCENT: usize = 5;

#[derive(Debug, Default, PartialEq, Eq)]
struct File {
    name: String,
    bytes: usize,
    gzipped: usize,
}

fn main() -> Result<()> {
    let dist = std::env::args_os()
        .nth(1)
        .map(PathBuf::from)
        .context("argument: the folder of the built page")?;
    check(&dist, GZIPPED, |_| true).context("GZIPPED")?;
    check(&dist, FIRST_DOWNLOAD, |name| !name.contains("worker")).context("FIRST_DOWNLOAD")?;
    Ok(())
}

/// Prints the page's files with their sizes. Returns the sum of their gzipped sizes.
///
/// # Errors
/// When the page exceeds the budget `held` by more than the margin, has no wasm, or can't be read.
fn check(dist: &Path, held: usize, counts: fn(&str) -> bool) -> Result<usize> {
    let mut files = measure(dist)?;
    files.retain(|file| counts(&file.name));
    let width = files.iter().map(|file| file.name.len()).max().unwrap_or(0);
    eprintln!("{:<width$} {:>10} {:>10}", "file", "bytes", "gzip 9");
    let mut total = File { name: "total".to_owned(), ..File::default() };
    for file in &files {
        print(file, width);
        total.bytes += file.bytes;
        total.gzipped += file.gzipped;
    }
    print(&total, width);
    ensure!(
        files.iter().any(|file| file.name.ends_with(".wasm")),
        "{} has no wasm file",
        dist.display()
    );
    let File { gzipped, .. } = total;
    if gzipped * 100 > held * (100 + MARGIN_PERCENT) {
        bail!(
            "{gzipped} bytes gzipped are {:.1} % more than the budget of {held}: make the page \
             smaller, or raise the budget in {}",
            percent_more(gzipped, held),
            file!()
        );
    }
    Ok(gzipped)
}

fn print(file: &File, width: usize) {
    let File { name, bytes, gzipped } = file;
    eprintln!("{name:<width$} {bytes:>10} {gzipped:>10}");
}

#[allow(clippy::cast_precision_loss, reason = "a page has far fewer than 2^52 bytes")]
fn percent_more(size: usize, held: usize) -> f64 {
    (size as f64 / held as f64 - 1.0) * 100.0
}

/// All files below a folder, largest first.
fn measure(dist: &Path) -> Result<Vec<File>> {
    let mut files = Vec::new();
    let mut folders: Vec<PathBuf> = vec![dist.to_owned()];
    while let Some(folder) = folders.pop() {
        let entries =
            fs::read_dir(&folder).with_context(|| format!("cannot read {}", folder.display()))?;
        for entry in entries {
            let path = entry?.path();
            if path.is_dir() {
                // The manual is not counted, because it is read page by page.
                if !path.ends_with("docs") {
                    folders.push(path);
                }
                continue;
            }
            let content =
                fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
            let mut gzip = GzEncoder::new(Vec::new(), Compression::best());
            gzip.write_all(&content)?;
            files.push(File {
                name: path.strip_prefix(dist).unwrap_or(&path).display().to_string(),
                bytes: content.len(),
                gzipped: gzip.finish()?.len(),
            });
        }
    }
    files.sort_by(|a, b| b.gzipped.cmp(&a.gzipped).then_with(|| a.name.cmp(&b.name)));
    Ok(files)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test fails by panicking")]
mod tests {
    use super::*;

    #[test]
    fn what_is_fetched_is_held_against_the_figure() {
        let dist = std::env::temp_dir().join(format!("fwit-xtask-size-{}", std::process::id()));
        fs::create_dir_all(dist.join("sub")).unwrap();
        // This file compresses well: its size is far over the budget, its gzipped size far under
        // it.
        fs::write(dist.join("index.html"), "x".repeat(100_000)).unwrap();
        assert!(check(&dist, 10_000, |_| true).unwrap_err().to_string().contains("has no wasm"));
        // This file does not compress.
        let mut state = 1_u32;
        let noise = std::iter::repeat_with(|| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            state.to_be_bytes()[0]
        });
        fs::write(dist.join("sub/a.wasm"), noise.take(10_000).collect::<Vec<u8>>()).unwrap();
        let names: Vec<String> =
            measure(&dist).unwrap().into_iter().map(|file| file.name).collect();
        assert_eq!(names, ["sub/a.wasm", "index.html"]);
        let total = check(&dist, 10_000, |_| true).unwrap();
        check(&dist, total * 100 / 105 + 1, |_| true).unwrap();
        let message = check(&dist, total * 100 / 105 - 1, |_| true).unwrap_err().to_string();
        assert!(
            message.contains("5.0 % more than") && message.contains("raise the budget"),
            "{message}"
        );
        fs::remove_dir_all(&dist).unwrap();
    }
}
