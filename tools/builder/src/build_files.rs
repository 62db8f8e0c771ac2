//! Assembles the files of a build's folder.

use anyhow::{Context as _, Result};

use crate::assets::{INITIALIZER_FILE, PageAssets};
use crate::bindings::Bindings;
use crate::hosting_files::HOSTED_SCRIPTS;
use crate::{FileMap, bundle};

/// The script that loads the WebAssembly module and shows its progress.
const LOADER_SCRIPT: &str = include_str!("../files/load.js");

pub const STYLES_FILE: &str = "style.css";

/// The page's files as wasm-bindgen writes them. The page's script starts with the glue code.
pub const PAGE_GLUE_FILE: &str = "page.js";
pub const PAGE_WASM_FILE: &str = "page_bg.wasm";
/// The script that loads the further files of a split module. `files/rest.js` replaces it, because it
/// must report its progress and accept any content type.
const SPLIT_LOADER_FILE: &str = "__wasm_split.js";
const WORKER_GLUE_FILE: &str = "fwit-worker.js";
const WORKER_WASM_FILE: &str = "fwit-worker_bg.wasm";

/// The file that a worker starts with.
const WORKER_LOADER_FILE: &str = "worker_loader.js";

/// The files of the build's folder: modules, scripts, styles and copied files.
pub fn build_files(
    Bindings { page, mut worker }: Bindings,
    assets: &PageAssets,
) -> Result<FileMap> {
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
    files.insert(STYLES_FILE.into(), assets.styles.clone().into());
    for (name, text) in HOSTED_SCRIPTS {
        files.insert(name.into(), text.into());
    }
    for (path, bytes) in &assets.copied {
        if belongs_to_build(path) {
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
    let modules = files.iter().filter(|(name, _)| name.ends_with(".wasm"));
    let sizes =
        String::from_iter(modules.map(|(name, bytes)| format!("{name:?}: {}, ", bytes.len())));
    let load = LOADER_SCRIPT.replace("@SIZES@", &format!("{{ {sizes}}}"));
    Ok(glue + &hooks.replace("export default", "const hooks =") + &load)
}

fn file_text<'a>(files: &'a FileMap, name: &str) -> Result<&'a str> {
    Ok(std::str::from_utf8(files.get(name).with_context(|| format!("there is no {name}"))?)?)
}

/// Whether a copied file goes into the build's folder. One with a folder of its own keeps its path.
pub fn belongs_to_build(path: &str) -> bool {
    !path.contains('/')
}
