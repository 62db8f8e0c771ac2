//! Prints the size of the built page, with each file compressed as a host does it, and compares the
//! sum with a budget. `cargo xtask test page` runs it. It is an example so that its compression
//! library is built only for the tests, and not for everyone who tries the demo.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use flate2::Compression;
use flate2::write::GzEncoder;

#[derive(Clone, Copy)]
struct SizeBudget {
    label: &'static str,
    gzipped_bytes: usize,
    /// Files are not counted if their name contains one of these.
    excluded: &'static [&'static str],
}

impl SizeBudget {
    const fn new(
        label: &'static str,
        gzipped_bytes: usize,
        excluded: &'static [&'static str],
    ) -> Self {
        Self { label, gzipped_bytes, excluded }
    }
}

const SIZE_BUDGETS: [SizeBudget; 3] = [
    SizeBudget::new("until a link's first chart", 861_000, &["worker", "split_", "chunk_"]),
    SizeBudget::new("until the form", 2_269_000, &["worker", "split_results"]),
    SizeBudget::new("all files", 6_367_000, &[]),
];

/// The page may be larger than a budget by this many percent before the test fails.
const MARGIN_PERCENT: usize = 5;

#[derive(Debug, PartialEq, Eq)]
struct FileSize {
    name: String,
    bytes: usize,
    gzipped: usize,
}

fn main() -> Result<()> {
    let dist = std::env::args_os()
        .nth(1)
        .map(PathBuf::from)
        .context("argument: the folder of the built page")?;
    let files = measure_file_sizes(&dist)?;
    ensure!(
        files.iter().any(|file| file.name.ends_with(".wasm")),
        "{} has no wasm file",
        dist.display()
    );
    eprintln!("{:>10} {:>10}", "bytes", "gzip 9");
    for FileSize { name, bytes, gzipped } in &files {
        eprintln!("{bytes:>10} {gzipped:>10} {name}");
    }
    SIZE_BUDGETS.into_iter().try_for_each(|budget| check_budget(&files, budget))
}

/// Prints the size of a budget's files, and fails if it exceeds the budget by more than the margin.
fn check_budget(files: &[FileSize], budget: SizeBudget) -> Result<()> {
    let SizeBudget { label, gzipped_bytes: budget, excluded } = budget;
    let counted = files.iter().filter(|file| !excluded.iter().any(|part| file.name.contains(part)));
    let gzipped: usize = counted.map(|file| file.gzipped).sum();
    eprintln!("{gzipped:>21} {label}");
    ensure!(
        gzipped * 100 <= budget * (100 + MARGIN_PERCENT),
        "{label}: {gzipped} bytes gzipped are {:.1} % more than the budget of {budget}: make the page \
         smaller, or raise the budget in {}",
        percent_over_budget(gzipped, budget),
        file!()
    );
    Ok(())
}

#[allow(clippy::cast_precision_loss, reason = "a page has far fewer than 2^52 bytes")]
fn percent_over_budget(size: usize, budget: usize) -> f64 {
    (size as f64 / budget as f64 - 1.0) * 100.0
}

/// Returns the sizes of all files below a folder, largest first.
fn measure_file_sizes(dist: &Path) -> Result<Vec<FileSize>> {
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
            files.push(FileSize {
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
    fn checks_gzipped_sizes_against_the_budget() {
        let dist = std::env::temp_dir().join(format!("fwit-xtask-size-{}", std::process::id()));
        fs::create_dir_all(dist.join("sub")).unwrap();
        // This file compresses well: its size is far over the budget, its gzipped size far under
        // it.
        fs::write(dist.join("index.html"), "x".repeat(100_000)).unwrap();
        // This file does not compress.
        let mut state = 1_u32;
        let noise = std::iter::repeat_with(|| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            state.to_be_bytes()[0]
        });
        fs::write(dist.join("sub/a.wasm"), noise.take(10_000).collect::<Vec<u8>>()).unwrap();
        let files = measure_file_sizes(&dist).unwrap();
        assert_eq!([&files[0].name, &files[1].name], ["sub/a.wasm", "index.html"]);
        let total = files[0].gzipped + files[1].gzipped;
        check_budget(&files, SizeBudget::new("all", total * 100 / 105 + 1, &[])).unwrap();
        check_budget(&files, SizeBudget::new("first", 1_000, &[".wasm"])).unwrap();
        let message = check_budget(&files, SizeBudget::new("all", total * 100 / 105 - 1, &[]))
            .unwrap_err()
            .to_string();
        assert!(
            message.contains("5.0 % more than") && message.contains("raise the budget"),
            "{message}"
        );
        fs::remove_dir_all(&dist).unwrap();
    }
}
