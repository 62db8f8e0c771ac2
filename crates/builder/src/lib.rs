//! Builds the page from this repository: compiles its program to WebAssembly, adds styles and
//! scripts, and writes a folder that a server can serve. [`host`] turns it into the folder for
//! static hosts.
//!
//! `trunk build` makes the same page for development, from the same `index.html`.
//!
//! Owns: the layout of the built page, and how it starts. May not enter: how the page works.
//! Invariant: all files of a build are in one folder, which is named after a hash of their content.
//! A folder with other content is not changed.
//! Tests: beside the code; `tests/e2e/tests/dist.rs` in a browser.

mod assets;
mod bundle;
mod folder;
mod hosted;
mod manual;
mod program;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use sha2::{Digest as _, Sha384};

pub use hosted::{AT, POLICY, host, is_hosted_page};
pub use manual::write as write_manual;
pub use program::{Profile, TARGET, compile, compile_bindgen, has_target};

use assets::Assets;

/// A built page's files by their path.
type Files = BTreeMap<String, Vec<u8>>;

/// Loads the program, and shows the progress.
const LOAD: &str = include_str!("../files/load.js");

/// The scripts that only hosted pages use. They are in every build, so that its name covers them.
const HOSTED: [(&str, &str); 2] = [
    ("register.js", include_str!("../files/register.js")),
    ("workers.js", include_str!("../files/workers.js")),
];

/// The files of the program, as wasm-bindgen writes them. The page's script begins with the first.
const GLUE: &str = "page.js";
const PROGRAM: &str = "page_bg.wasm";
/// The second file of a split program, and the script that loads it. `files/rest.js` replaces the
/// script, because it must report its progress, and accept any content type.
const REST: &str = "split_rest.wasm";
const REST_LOADER: &str = "__wasm_split.js";
const WORKER_GLUE: &str = "fwit-worker.js";
const WORKER_PROGRAM: &str = "fwit-worker_bg.wasm";

/// Shows the start page while the program is loaded: Trunk's *initializer*.
const START: &str = "start.js";

/// The file that a worker starts with.
const WORKER: &str = "worker_loader.js";

/// Makes the page in `out` after [`compile`] has run: `index.html`, `docs/` and the build's folder.
/// Returns that folder's name. An earlier page of this builder or of Trunk is replaced.
///
/// # Errors
/// When the program was not compiled, `index.html` names a file that is missing, or `out` has
/// something other than a page.
pub fn finish(root: &Path, target: &Path, profile: Profile, out: &Path) -> Result<String> {
    let earlier = fs::read_to_string(out.join("index.html")).unwrap_or_default();
    let replaces = earlier.contains("TrunkApplicationStarted") || build_of(out).is_ok();
    let is_empty = !fs::read_dir(out).is_ok_and(|mut entries| entries.next().is_some());
    ensure!(is_empty || replaces, "{} holds something else than a page of fwit", out.display());
    let index = root.join("index.html");
    let html =
        fs::read_to_string(&index).with_context(|| format!("cannot read {}", index.display()))?;
    let assets = Assets::read(&html, root)?;
    let files_of = |names| program::files(root, target, profile, names);
    let (page, workers) = std::thread::scope(|scope| {
        let workers = scope.spawn(|| files_of(["fwit-worker"; 2]));
        (files_of(["fwit-page", "page"]), workers.join())
    });
    let (mut files, mut workers) = (page?, workers.ok().context("wasm-bindgen has failed")??);
    let module = |address: &str| text(&workers, address.trim_start_matches("./")).ok();
    let worker = bundle::one_file(assets.file(WORKER)?, text(&workers, WORKER_GLUE)?, module)
        .context("cannot make the worker one file")?;
    files.extend(workers.remove_entry(WORKER_PROGRAM));
    let script = script(&files, assets.file(START)?)?;
    files.retain(|name, _| name.ends_with(".wasm"));
    files.insert(GLUE.into(), script.into());
    files.insert("style.css".into(), assets.styles.clone().into());
    for (name, text) in HOSTED {
        files.insert(name.into(), text.into());
    }
    let (docs, top_level): (Files, Files) =
        assets.copied.clone().into_iter().partition(|(path, _)| path.contains('/'));
    files.extend(top_level);
    files.insert(WORKER.into(), worker.into());
    files.remove(START);

    let build = name(&files, &assets.html);
    let html = assets.html_with(&build, &head(&build, &files)?);
    let mut all = docs;
    all.extend(manual::files(root)?);
    all.insert("index.html".into(), html.into());
    all.extend(files.into_iter().map(|(path, bytes)| (format!("{build}/{path}"), bytes)));
    if replaces {
        fs::remove_dir_all(out).with_context(|| format!("cannot remove {}", out.display()))?;
    }
    folder::write(out, &all)?;
    Ok(build)
}

/// The page's script. It is one file, so that one digest covers all of it.
fn script(files: &Files, hooks: &str) -> Result<String> {
    let module = |address: &str| match address.trim_start_matches("./") {
        REST_LOADER => Some(include_str!("../files/rest.js")),
        name => text(files, name).ok(),
    };
    let glue = bundle::with_imports(text(files, GLUE)?, module)?;
    let [first, rest] = [PROGRAM, REST].map(|name| files.get(name).map_or(0, Vec::len));
    let load =
        LOAD.replace("@BYTES@", &(first + rest).to_string()).replace("@REST@", &rest.to_string());
    Ok(glue + &hooks.replace("export default", "const hooks =") + &load)
}

fn text<'a>(files: &'a Files, name: &str) -> Result<&'a str> {
    Ok(std::str::from_utf8(files.get(name).with_context(|| format!("there is no {name}"))?)?)
}

/// The lines of the page's head that load its files. Each has a digest, so that the browser refuses
/// files of another build. The page finds its worker in the folder of the preloaded module.
fn head(build: &str, files: &Files) -> Result<String> {
    let mut head = String::new();
    for (name, link) in [
        ("style.css", "<link rel=\"stylesheet\" href="),
        (GLUE, "<link rel=\"modulepreload\" href="),
        (
            PROGRAM,
            "<link rel=\"preload\" as=\"fetch\" type=\"application/wasm\" crossorigin=\"anonymous\" \
             href=",
        ),
        (GLUE, "<script type=\"module\" src="),
    ] {
        let bytes = files.get(name).with_context(|| format!("there is no {name}"))?;
        let digest = BASE64.encode(Sha384::digest(bytes));
        let end = if link.starts_with("<script") { "></script>" } else { " />" };
        writeln!(head, "    {link}\"./{build}/{name}\" integrity=\"sha384-{digest}\"{end}")?;
    }
    Ok(head)
}

/// The name of a build: a hash of everything that it is made of.
fn name(files: &Files, html: &str) -> String {
    let mut digest = Sha384::new();
    let fixed = [html, hosted::SERVICE_WORKER, hosted::SLASH, POLICY].map(str::as_bytes);
    let parts = files.iter().flat_map(|(path, bytes)| [path.as_bytes(), bytes.as_slice()]);
    for part in fixed.into_iter().chain(parts) {
        // The length first, so that different lists of parts never give the same bytes.
        digest.update(part.len().to_le_bytes());
        digest.update(part);
    }
    let digest = digest.finalize();
    digest.iter().take(8).fold("fwit-".to_owned(), |name, byte| format!("{name}{byte:02x}"))
}

/// Whether this is the name of a build's folder.
fn is_build(name: &str) -> bool {
    let digits = name.strip_prefix("fwit-").unwrap_or_default();
    digits.len() == 16 && digits.bytes().all(|b| b.is_ascii_hexdigit())
}

/// The build's name in a page that [`finish`] or [`host`] made.
pub fn build_of(page: &Path) -> Result<String> {
    let index = page.join("index.html");
    let html =
        fs::read_to_string(&index).with_context(|| format!("cannot read {}", index.display()))?;
    let name = html.split("\"./").filter_map(|rest| rest.split('/').next()).find(|n| is_build(n));
    let name = name.with_context(|| format!("{} is no page of this builder", index.display()))?;
    ensure!(page.join(name).is_dir(), "{} names {name}, which is missing", index.display());
    Ok(name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_follows_the_content() {
        let files = Files::from([("a.js".to_owned(), b"1".to_vec())]);
        let first = name(&files, "<html>");
        assert!(is_build(&first) && !is_build("fwit-1") && !is_build("runs"), "{first}");
        assert_eq!(first, name(&files, "<html>"));
        assert_ne!(first, name(&files, "<html >"));
        assert_ne!(first, name(&Files::from([("a.js1".to_owned(), Vec::new())]), "<html>"));
    }
}
