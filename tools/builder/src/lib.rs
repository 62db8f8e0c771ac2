//! Builds the page from this repository: compiles it to WebAssembly, adds styles and scripts, and
//! writes a folder that a server can serve. [`write_hosted_page`] turns that folder into one for
//! static hosts. `trunk build` builds the same page for development, from the same `index.html`.
//!
//! This crate is responsible for the layout of the built page and how it starts, not for how the
//! page works. All files of a build are in one folder, named after a hash of their content. An
//! output folder that holds anything other than a page is never changed.
//!
//! `tests/e2e/tests/dist.rs` tests the result in a browser.

mod assets;
mod bundle;
mod folder;
mod hosted;
mod manual;
mod wasm_build;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use sha2::{Digest as _, Sha384};

pub use hosted::{
    CONTENT_SECURITY_POLICY, DEFAULT_PATH_SEGMENT, is_hosted_page, write_hosted_page,
};
pub use manual::write_manual_files;
pub use wasm_build::{
    PageBuildProfile, WASM_TARGET, compile_bindgen_tool_command, is_wasm_target_installed,
    page_cargo_command,
};

use assets::PageAssets;

/// A built page's files by their path.
type FileMap = BTreeMap<String, Vec<u8>>;

/// The script that loads the WebAssembly module and shows its progress.
const LOADER_SCRIPT: &str = include_str!("../files/load.js");

const REGISTER_SCRIPT_FILE: &str = "register.js";
const SECOND_SERVICE_WORKER_FILE: &str = "workers.js";

/// The scripts that only hosted pages use. They are in every build, so that its name covers them.
const HOSTED_SCRIPTS: [(&str, &str); 2] = [
    (REGISTER_SCRIPT_FILE, include_str!("../files/register.js")),
    (SECOND_SERVICE_WORKER_FILE, include_str!("../files/workers.js")),
];

/// The page's files as wasm-bindgen writes them. The page's script starts with the glue code.
const PAGE_GLUE_FILE: &str = "page.js";
const PAGE_WASM_FILE: &str = "page_bg.wasm";
/// The second file of a split module, and the script that loads it. `files/rest.js` replaces that
/// script, because it must report its progress and accept any content type.
const SPLIT_WASM_FILE: &str = "split_rest.wasm";
const SPLIT_LOADER_FILE: &str = "__wasm_split.js";
const WORKER_GLUE_FILE: &str = "fwit-worker.js";
const WORKER_WASM_FILE: &str = "fwit-worker_bg.wasm";

/// Trunk's *initializer*, which shows the start page while the module loads.
const INITIALIZER_FILE: &str = "start.js";

/// The file that a worker starts with.
const WORKER_LOADER_FILE: &str = "worker_loader.js";

/// Writes the page to `out` after [`page_cargo_command`] has run: `index.html`, `docs/` and the
/// build's folder. Returns that folder's name. Replaces an earlier page from this builder or from
/// Trunk.
///
/// # Errors
/// If the page was not compiled, `index.html` names a missing file, or `out` contains something
/// other than a page.
pub fn bundle_compiled_page(
    root: &Path,
    target: &Path,
    profile: PageBuildProfile,
    out: &Path,
) -> Result<String> {
    let earlier = fs::read_to_string(out.join("index.html")).unwrap_or_default();
    let replaces = earlier.contains("TrunkApplicationStarted") || read_build_name(out).is_ok();
    let is_empty = !fs::read_dir(out).is_ok_and(|mut entries| entries.next().is_some());
    ensure!(is_empty || replaces, "{} holds something else than a page of fwit", out.display());
    let index = root.join("index.html");
    let html =
        fs::read_to_string(&index).with_context(|| format!("cannot read {}", index.display()))?;
    let assets = PageAssets::from_index_html(&html, root)?;
    let files = build_files(Bindings::generate(root, target, profile)?, &assets)?;
    // Copied files with a folder keep their path. The others belong to the build.
    let mut all = assets.copied.clone();
    all.retain(|path, _| path.contains('/'));

    let build = hashed_build_name(&files, &assets.html);
    let html = assets.html_with_build_links(&build, &asset_link_tags(&build, &files)?);
    all.extend(manual::render_manual(root)?);
    all.insert("index.html".into(), html.into());
    all.extend(files.into_iter().map(|(path, bytes)| (format!("{build}/{path}"), bytes)));
    if replaces {
        fs::remove_dir_all(out).with_context(|| format!("cannot remove {}", out.display()))?;
    }
    folder::write_tree(out, &all)?;
    Ok(build)
}

/// What wasm-bindgen generates for the two modules.
struct Bindings {
    page: FileMap,
    worker: FileMap,
}

impl Bindings {
    /// Processes both modules concurrently.
    fn generate(root: &Path, target: &Path, profile: PageBuildProfile) -> Result<Bindings> {
        let files_of =
            |package, name| wasm_build::generate_bindings(root, target, profile, package, name);
        let (page, worker) = std::thread::scope(|scope| {
            let worker = scope.spawn(|| files_of("fwit-worker", "fwit-worker"));
            (files_of("fwit-page", "page"), worker.join())
        });
        Ok(Bindings { page: page?, worker: worker.ok().context("wasm-bindgen has failed")?? })
    }
}

/// The files of the build's folder: modules, scripts, styles and copied files.
fn build_files(Bindings { page, mut worker }: Bindings, assets: &PageAssets) -> Result<FileMap> {
    let module = |specifier: &str| file_text(&worker, specifier.trim_start_matches("./")).ok();
    let worker_script = bundle::bundle_worker_script(
        assets.copied_file_text(WORKER_LOADER_FILE)?,
        file_text(&worker, WORKER_GLUE_FILE)?,
        module,
    )
    .context("cannot make the worker one file")?;
    let page_script = bundle_page_script(&page, assets.copied_file_text(INITIALIZER_FILE)?)?;

    let mut files = page;
    files.retain(|name, _| name.ends_with(".wasm"));
    files.extend(worker.remove_entry(WORKER_WASM_FILE));
    files.insert(PAGE_GLUE_FILE.into(), page_script.into());
    files.insert("style.css".into(), assets.styles.clone().into());
    for (name, text) in HOSTED_SCRIPTS {
        files.insert(name.into(), text.into());
    }
    for (path, bytes) in &assets.copied {
        if !path.contains('/') {
            files.insert(path.clone(), bytes.clone());
        }
    }
    // Both of these copied files are now part of a bundled script.
    files.insert(WORKER_LOADER_FILE.into(), worker_script.into());
    files.remove(INITIALIZER_FILE);
    Ok(files)
}

/// Builds the page's script as a single file, so that one digest covers all of it.
fn bundle_page_script(files: &FileMap, hooks: &str) -> Result<String> {
    let module = |specifier: &str| match specifier.trim_start_matches("./") {
        SPLIT_LOADER_FILE => Some(include_str!("../files/rest.js")),
        name => file_text(files, name).ok(),
    };
    let glue = bundle::inline_imports(file_text(files, PAGE_GLUE_FILE)?, module)?;
    let [first, rest] =
        [PAGE_WASM_FILE, SPLIT_WASM_FILE].map(|name| files.get(name).map_or(0, Vec::len));
    let load = LOADER_SCRIPT
        .replace("@BYTES@", &(first + rest).to_string())
        .replace("@REST@", &rest.to_string());
    Ok(glue + &hooks.replace("export default", "const hooks =") + &load)
}

fn file_text<'a>(files: &'a FileMap, name: &str) -> Result<&'a str> {
    Ok(std::str::from_utf8(files.get(name).with_context(|| format!("there is no {name}"))?)?)
}

/// Returns the tags in the page's head that load its files. Each has an integrity digest, so that
/// the browser rejects files from another build. The page finds its worker in the folder of the
/// preloaded module.
fn asset_link_tags(build: &str, files: &FileMap) -> Result<String> {
    let mut head = String::new();
    for (name, link) in [
        ("style.css", "<link rel=\"stylesheet\" href="),
        (PAGE_GLUE_FILE, "<link rel=\"modulepreload\" href="),
        (
            PAGE_WASM_FILE,
            "<link rel=\"preload\" as=\"fetch\" type=\"application/wasm\" crossorigin=\"anonymous\" \
             href=",
        ),
        (PAGE_GLUE_FILE, "<script type=\"module\" src="),
    ] {
        let bytes = files.get(name).with_context(|| format!("there is no {name}"))?;
        let digest = BASE64.encode(Sha384::digest(bytes));
        let end = if link.starts_with("<script") { "></script>" } else { " />" };
        writeln!(head, "    {link}\"./{build}/{name}\" integrity=\"sha384-{digest}\"{end}")?;
    }
    Ok(head)
}

/// Returns a build's name: a hash of all its inputs.
fn hashed_build_name(files: &FileMap, html: &str) -> String {
    let mut digest = Sha384::new();
    let fixed = [
        html,
        hosted::SERVICE_WORKER_TEMPLATE,
        hosted::TRAILING_SLASH_SCRIPT,
        CONTENT_SECURITY_POLICY,
    ]
    .map(str::as_bytes);
    let parts = files.iter().flat_map(|(path, bytes)| [path.as_bytes(), bytes.as_slice()]);
    for part in fixed.into_iter().chain(parts) {
        // Hash the length first, so that different lists of parts never give the same bytes.
        digest.update(part.len().to_le_bytes());
        digest.update(part);
    }
    let digest = digest.finalize();
    digest.iter().take(8).fold("fwit-".to_owned(), |name, byte| format!("{name}{byte:02x}"))
}

/// Whether this is the name of a build's folder.
fn is_build_name(name: &str) -> bool {
    let digits = name.strip_prefix("fwit-").unwrap_or_default();
    digits.len() == 16 && digits.bytes().all(|b| b.is_ascii_hexdigit())
}

/// Reads the build's name from a page that [`bundle_compiled_page`] or [`write_hosted_page`] wrote.
pub fn read_build_name(page: &Path) -> Result<String> {
    let index = page.join("index.html");
    let html =
        fs::read_to_string(&index).with_context(|| format!("cannot read {}", index.display()))?;
    let name =
        html.split("\"./").filter_map(|rest| rest.split('/').next()).find(|n| is_build_name(n));
    let name = name.with_context(|| format!("{} is no page of this builder", index.display()))?;
    ensure!(page.join(name).is_dir(), "{} names {name}, which is missing", index.display());
    Ok(name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn build_name_depends_on_the_content() {
        let files = FileMap::from([("a.js".to_owned(), b"1".to_vec())]);
        let first = hashed_build_name(&files, "<html>");
        assert!(
            is_build_name(&first) && !is_build_name("fwit-1") && !is_build_name("runs"),
            "{first}"
        );
        assert_eq!(first, hashed_build_name(&files, "<html>"));
        assert_ne!(first, hashed_build_name(&files, "<html >"));
        assert_ne!(
            first,
            hashed_build_name(&FileMap::from([("a.js1".to_owned(), Vec::new())]), "<html>")
        );
    }
}
