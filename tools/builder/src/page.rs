//! Writes the built page's folder.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use sha2::{Digest as _, Sha384};

use crate::assets::PageAssets;
use crate::bindings::Bindings;
use crate::build_files::{
    PAGE_GLUE_FILE, PAGE_WASM_FILE, STYLES_FILE, belongs_to_build, build_files,
};
use crate::build_name::{hashed_build_name, read_build_name};
use crate::{FileMap, PageBuildProfile, folder, manual};

/// Writes the page to `out` after [`crate::page_cargo_command`] has run: `index.html`, `docs/` and
/// the build's folder. Returns that folder's name. Replaces an earlier page from this builder or
/// from Trunk.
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
    let replaces = is_trunk_page(out) || read_build_name(out).is_ok();
    ensure!(
        folder::is_empty_or_missing(out) || replaces,
        "{} holds something else than a page of fwit",
        out.display()
    );
    let index = root.join("index.html");
    let html =
        fs::read_to_string(&index).with_context(|| format!("cannot read {}", index.display()))?;
    let assets = PageAssets::from_index_html(&html, root)?;
    let files = build_files(Bindings::generate(root, target, profile)?, &assets)?;

    let mut all = assets.copied.clone();
    all.retain(|path, _| !belongs_to_build(path));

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

/// Trunk leaves no other mark than the event that its start script sends.
fn is_trunk_page(folder: &Path) -> bool {
    fs::read_to_string(folder.join("index.html"))
        .is_ok_and(|html| html.contains("TrunkApplicationStarted"))
}

/// Each tag has an integrity digest, so that the browser rejects files from another build. The page
/// finds its worker in the folder of the preloaded module.
fn asset_link_tags(build: &str, files: &FileMap) -> Result<String> {
    let source = |name: &str| -> Result<String> {
        let bytes = files.get(name).with_context(|| format!("there is no {name}"))?;
        let digest = BASE64.encode(Sha384::digest(bytes));
        Ok(format!(r#""./{build}/{name}" integrity="sha384-{digest}""#))
    };
    let styles = source(STYLES_FILE)?;
    let script = source(PAGE_GLUE_FILE)?;
    let module = source(PAGE_WASM_FILE)?;
    Ok(format!(
        r#"    <link rel="stylesheet" href={styles} />
    <link rel="modulepreload" href={script} />
    <link rel="preload" as="fetch" type="application/wasm" crossorigin="anonymous" href={module} />
    <script type="module" src={script}></script>
"#
    ))
}
