//! Builds the page for static hosts. It works under any path and a strict Content-Security-Policy,
//! lists published runs, and works offline after the first visit.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use crate::build_name::{is_build_name, read_build_name};
use crate::hosting_files::{
    CONTENT_SECURITY_POLICY, REGISTER_SCRIPT_FILE, SECOND_SERVICE_WORKER_FILE,
    SERVICE_WORKER_TEMPLATE, trailing_slash_script,
};
use crate::{FileMap, folder};

/// The default last segment of the path that the page is served at.
pub const DEFAULT_PATH_SEGMENT: &str = "fwit";

/// Where the page finds the list of published runs.
const RUNS_INDEX_PATH: &str = "runs/index.json";

/// Sample runs of the local cluster that every new page includes, and their index, which
/// `crates/view-model/src/library/published.rs` reads. `tests/e2e/examples/samples.rs` generates
/// them.
const SAMPLE_RUNS: [(&str, &[u8]); 4] = [
    (RUNS_INDEX_PATH, include_bytes!("../runs/index.json")),
    ("runs/sticky.json.gz", include_bytes!("../runs/sticky.json.gz")),
    ("runs/not-sticky.json.gz", include_bytes!("../runs/not-sticky.json.gz")),
    ("runs/sticky-or-not.json.gz", include_bytes!("../runs/sticky-or-not.json.gz")),
];

/// Writes the hosted page to `out`, from the `page` that [`crate::bundle_compiled_page`] wrote.
/// `path_segment` is the last segment of the path at which it also works without a trailing slash.
/// Published runs in `out` are preserved, and so is the previous build, because open pages still
/// request its files. Returns the build's name.
///
/// # Errors
/// If `page` was not written by this builder, or `out` contains something other than a hosted page.
pub fn write_hosted_page(page: &Path, out: &Path, path_segment: &str) -> Result<String> {
    ensure!(
        !path_segment.is_empty()
            && path_segment.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_".contains(&b)),
        "`{path_segment}` is no part of a path: letters, digits, - and _"
    );
    ensure!(
        !["docs", "runs"].contains(&path_segment),
        "`{path_segment}` is a folder of the page itself"
    );

    ensure!(
        folder::is_empty_or_missing(out) || is_hosted_page(out),
        "{} holds something else than a page of `cargo xtask dist`",
        out.display()
    );
    let build = read_build_name(page)?;
    let mut files = folder::read_tree(page)?;
    let html = files.remove("index.html").context("there is no index.html")?;
    let html = String::from_utf8(html).context("index.html is not UTF-8")?;
    let slash = trailing_slash_script(path_segment);
    files.insert("index.html".into(), add_hosted_head_tags(&html, &build, path_segment)?.into());
    files.insert("sw.js".into(), render_service_worker(&files, &build, path_segment).into());
    files.insert("slash.js".into(), slash.clone().into());
    files.insert(format!("{path_segment}/slash.js"), slash.into());
    if !out.join(RUNS_INDEX_PATH).exists() {
        files.extend(SAMPLE_RUNS.map(|(path, bytes)| (path.to_owned(), bytes.to_vec())));
    }
    remove_previous_page(out)?;
    folder::write_tree(out, &files)?;
    Ok(build)
}

/// Whether a folder has a page that [`write_hosted_page`] wrote.
pub fn is_hosted_page(folder: &Path) -> bool {
    let index = fs::read_to_string(folder.join("index.html")).unwrap_or_default();
    index.contains("name=\"fwit-runs\"") && folder.join("sw.js").is_file()
}

/// Adds the head tags that only hosted pages need. The policy comes first, because it applies only
/// to what follows it.
fn add_hosted_head_tags(html: &str, build: &str, path_segment: &str) -> Result<String> {
    let charset = "<meta charset=\"utf-8\" />";
    let (before, after) = html.split_once(charset).context("index.html names no charset")?;
    Ok(format!(
        "{before}{charset}
    <meta http-equiv=\"Content-Security-Policy\" content=\"{CONTENT_SECURITY_POLICY}\" />
    <meta name=\"fwit-runs\" content=\"./{RUNS_INDEX_PATH}\" />
    <script src=\"./{path_segment}/slash.js\"></script>
    <script type=\"module\" src=\"./{build}/{REGISTER_SCRIPT_FILE}\"></script>{after}"
    ))
}

/// Returns the service worker that caches this build. `workers.js`, the second service worker
/// script, is not cached.
fn render_service_worker(files: &FileMap, build: &str, path_segment: &str) -> String {
    let inside = files.keys().filter_map(|path| path.strip_prefix(build)?.strip_prefix('/'));
    let list = |paths: &mut dyn Iterator<Item = &str>| {
        let list: Vec<String> = paths.map(|path| format!("{path:?}")).collect();
        format!("[\n  {},\n]", list.join(",\n  "))
    };
    let mut manual = files.keys().map(String::as_str).filter(|path| path.starts_with("docs/"));
    SERVICE_WORKER_TEMPLATE
        .replace("@BUILD@", build)
        .replace("@AT@", path_segment)
        .replace("@FILES@", &list(&mut inside.filter(|path| *path != SECOND_SERVICE_WORKER_FILE)))
        .replace("@MANUAL@", &list(&mut manual))
}

/// The files and folders, besides builds, that a new page replaces.
const REPLACED_ENTRIES: [&str; 4] = ["index.html", "sw.js", "slash.js", "docs"];

/// Removes the page, and all builds except the latest. Files that the builder did not write stay.
fn remove_previous_page(out: &Path) -> Result<()> {
    let Ok(entries) = fs::read_dir(out) else { return Ok(()) };
    let last = read_build_name(out).ok();
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let slash = fs::read_to_string(path.join("slash.js"));
        let is_slash_folder = slash.is_ok_and(|script| script == trailing_slash_script(&name));
        let is_old_build = is_build_name(&name) && last.as_ref() != Some(&name);
        if !(REPLACED_ENTRIES.contains(&name.as_str()) || is_old_build || is_slash_folder) {
            continue;
        }
        let removed =
            if path.is_dir() { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
        removed.with_context(|| format!("cannot remove {}", path.display()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::hosting_files::HOSTED_SCRIPTS;
    use crate::{FileMap, folder};

    const BUILD_NAMES: [&str; 3] =
        ["fwit-000000000000000a", "fwit-000000000000000b", "fwit-000000000000000c"];

    /// A temporary folder with a fake built page.
    struct TempPageDir(PathBuf);

    impl TempPageDir {
        fn new(name: &str) -> TempPageDir {
            let folder = std::env::temp_dir().join(format!("fwit-{name}-{}", std::process::id()));
            let _ = fs::remove_dir_all(&folder);
            let folder = TempPageDir(folder);
            folder.write_fake_build(BUILD_NAMES[0]);
            folder
        }

        fn write_fake_build(&self, build: &str) {
            let _ = fs::remove_dir_all(self.0.join("page"));
            let html = format!(
                "<head><meta charset=\"utf-8\" /><script src=\"./{build}/first.js\"></script></head>"
            );
            let [(register, _), (workers, _)] = HOSTED_SCRIPTS;
            let names = ["first.js", "page_bg.wasm", register, workers, "snippets/a/f.js"];
            let mut files: FileMap =
                names.map(|name| (format!("{build}/{name}"), name.as_bytes().to_vec())).into();
            files.insert("index.html".into(), html.into());
            files.insert("docs/statistics.md".into(), "# S".into());
            folder::write_tree(&self.0.join("page"), &files).unwrap();
        }

        fn write_hosted(&self) -> String {
            write_hosted_page(&self.0.join("page"), &self.0.join("out"), "fwit").unwrap()
        }

        fn hosted_file_paths(&self) -> Vec<String> {
            folder::read_tree(&self.0.join("out")).unwrap().into_keys().collect()
        }
    }

    impl Drop for TempPageDir {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn the_service_worker_lists_the_files_of_the_build() {
        let folder = TempPageDir::new("dist");
        let build = folder.write_hosted();
        let inside = ["first.js", "page_bg.wasm", "register.js", "snippets/a/f.js"];
        let mut all: Vec<String> = inside.iter().map(|path| format!("{build}/{path}")).collect();
        let others = [
            "docs/statistics.md",
            "fwit/slash.js",
            "index.html",
            "runs/index.json",
            "runs/not-sticky.json.gz",
            "runs/sticky-or-not.json.gz",
            "runs/sticky.json.gz",
            "slash.js",
            "sw.js",
        ];
        all.extend(others.map(str::to_owned));
        all.push(format!("{build}/workers.js"));
        all.sort();
        assert_eq!(folder.hosted_file_paths(), all);
        let worker = fs::read_to_string(folder.0.join("out/sw.js")).unwrap();
        let (_, list) = worker.split_once("FILES = [").unwrap();
        let (list, _) = list.split_once(']').unwrap();
        let listed: Vec<&str> = list.split('"').skip(1).step_by(2).collect();
        assert_eq!(listed, inside);
        assert!(worker.contains(&format!("BUILD = \"{build}\"")) && !worker.contains("@FILES@"));
        let html = fs::read_to_string(folder.0.join("out/index.html")).unwrap();
        let position = |text: &str| html.find(text).unwrap();
        assert!(position("Content-Security-Policy") < position("<script"));
        assert!(
            !CONTENT_SECURITY_POLICY.contains("'unsafe-inline'")
                && !CONTENT_SECURITY_POLICY.contains("'unsafe-eval'")
        );
    }

    #[test]
    fn redeploy_keeps_the_previous_build_and_published_runs() {
        let folder = TempPageDir::new("dist-again");
        let has =
            |build: &str| folder.hosted_file_paths().iter().any(|path| path.starts_with(build));
        folder.write_hosted();
        fs::write(folder.0.join("out/runs/a.json"), "{}").unwrap();
        fs::write(folder.0.join("out/runs/index.json"), "a list").unwrap();
        fs::write(folder.0.join("out/CNAME"), "host").unwrap();
        folder.write_fake_build(BUILD_NAMES[1]);
        folder.write_hosted();
        // Pages that are open now still request the files of the last build.
        assert_eq!(BUILD_NAMES.map(has), [true, true, false]);
        folder.write_fake_build(BUILD_NAMES[2]);
        folder.write_hosted();
        assert_eq!(BUILD_NAMES.map(has), [false, true, true]);
        let files = folder.hosted_file_paths();
        for preserved_path in ["runs/a.json", "CNAME"] {
            assert!(files.iter().any(|path| path == preserved_path), "{preserved_path}");
        }
        assert_eq!(fs::read_to_string(folder.0.join("out/runs/index.json")).unwrap(), "a list");
    }

    #[test]
    fn rejects_invalid_pages_paths_and_output_folders() {
        let folder = TempPageDir::new("dist-wrong");
        let page = folder.0.join("page");
        let error_for = |out: &str, path_segment| {
            format!(
                "{:#}",
                write_hosted_page(&page, &folder.0.join(out), path_segment).unwrap_err()
            )
        };
        fs::create_dir_all(folder.0.join("other")).unwrap();
        fs::write(folder.0.join("other/letter.txt"), "dear").unwrap();
        assert!(error_for("other", "fwit").contains("something else"));
        assert!(error_for("out", "a/b").contains("no part of a path"));
        assert!(error_for("out", "runs").contains("folder of the page"));
        fs::remove_dir_all(page.join(BUILD_NAMES[0])).unwrap();
        assert!(error_for("out", "fwit").contains("which is missing"));
        fs::write(page.join("index.html"), "<html>").unwrap();
        assert!(error_for("out", "fwit").contains("no page of this builder"));
        assert!(!folder.0.join("out").exists(), "nothing is written before all is known");
    }
}
