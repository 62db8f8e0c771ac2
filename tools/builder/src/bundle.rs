//! Bundles scripts with their imports. Offline, Chromium loads a worker's own file from the cache,
//! but not the modules that it imports, unless a service worker handles all its requests.
//!
//! Only the import and export forms that wasm-bindgen writes are supported; any other is an error.

use std::fmt::Write as _;

use anyhow::{Context as _, Result, bail, ensure};

/// The loader's import of the glue code, and its replacement in the bundle.
const GLUE_IMPORT: &str = "const { default: start } = await import(glue);";
const BUNDLED_GLUE_BINDING: &str = "const start = __wbg_init;";

/// Bundles the worker's `loader`, wasm-bindgen's `glue` code and the modules that the glue code
/// imports. `module_source_for` returns a module's text, given its import specifier.
pub fn bundle_worker_script<'a>(
    loader: &str,
    glue: &str,
    module_source_for: impl Fn(&str) -> Option<&'a str>,
) -> Result<String> {
    ensure!(
        loader.matches(GLUE_IMPORT).count() == 1,
        "the worker's loader has not one `{GLUE_IMPORT}`"
    );
    Ok(inline_imports(glue, module_source_for)?
        + &loader.replace(GLUE_IMPORT, BUNDLED_GLUE_BINDING))
}

/// Inlines the modules that the glue code imports, so that a browser needs only one request.
pub fn inline_imports<'a>(
    glue: &str,
    module_source_for: impl Fn(&str) -> Option<&'a str>,
) -> Result<String> {
    ensure!(glue.contains("__wbg_init as default"), "the glue code does not export its start");
    let mut out = String::new();
    let mut rest = String::new();
    for line in glue.lines() {
        let Some(import) = line.strip_prefix("import ") else {
            writeln!(rest, "{line}")?;
            continue;
        };
        let (names, specifier) =
            import.trim_end_matches(';').split_once(" from ").context("an import of no form")?;
        let specifier = specifier.trim_matches(['\'', '"']);
        let text =
            module_source_for(specifier).with_context(|| format!("there is no {specifier}"))?;
        let names = names.strip_prefix("* as ").unwrap_or(names);
        ensure!(!names.contains(" as "), "an import with another name: {line}");
        writeln!(
            out,
            "const {names} = (() => {{\n{}}})();",
            module_to_function_body(specifier, text)?
        )?;
    }
    Ok(out + &rest)
}

/// Turns a module's text into the body of a function that returns the module's exports.
fn module_to_function_body(specifier: &str, text: &str) -> Result<String> {
    let mut body = String::new();
    let mut names = Vec::new();
    for line in text.lines() {
        if line.starts_with("import ") {
            bail!("{specifier} imports something: {line}");
        }
        let exported = line.strip_prefix("export ");
        if let Some(declared) = exported {
            let name = ["class ", "async function ", "function "]
                .into_iter()
                .find_map(|kind| declared.strip_prefix(kind))
                .with_context(|| {
                    format!("{specifier} exports in a form that is not known: {line}")
                })?;
            names.push(name.split([' ', '(']).next().unwrap_or_default());
        }
        writeln!(body, "{}", exported.unwrap_or(line))?;
    }
    writeln!(body, "return {{ {} }};", names.join(", "))?;
    Ok(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORKER_LOADER_SOURCE: &str = include_str!("../../../crates/worker/src/worker_loader.js");
    const FAKE_GLUE_SOURCE: &str = "import { B } from './b.js';\nimport * as import1 from \"./f.js\"\n\
                        export { __wbg_init as default };\n";

    fn bundle_with_fake_modules(glue: &str, module_b_source: &str) -> Result<String> {
        bundle_worker_script(WORKER_LOADER_SOURCE, glue, |specifier| match specifier {
            "./b.js" => Some(module_b_source),
            "./f.js" => Some("export async function f(x) {}\nexport function g() {}\n"),
            _ => None,
        })
    }

    #[test]
    fn bundle_inlines_all_imports() {
        let file =
            bundle_with_fake_modules(FAKE_GLUE_SOURCE, "const A = 1;\nexport class B {\n}\n")
                .unwrap();
        assert!(file.contains("const { B } = (() => {\nconst A = 1;\nclass B {\n}\nreturn { B };"));
        assert!(file.contains("const import1 = (() => {\nasync function f(x) {}\nfunction g() {}"));
        assert!(file.contains("return { f, g };") && file.contains(BUNDLED_GLUE_BINDING));
        assert!(!file.contains("import(") && !file.contains("\nimport "), "{file}");
    }

    #[test]
    fn rejects_unsupported_imports_and_exports() {
        let error_for =
            |glue: &str, b: &str| format!("{:#}", bundle_with_fake_modules(glue, b).unwrap_err());
        assert!(error_for(FAKE_GLUE_SOURCE, "export const x = 1;").contains("not known"));
        assert!(error_for(FAKE_GLUE_SOURCE, "import './c.js';").contains("imports something"));
        assert!(error_for(&FAKE_GLUE_SOURCE.replace("./b", "./c"), "").contains("no ./c.js"));
        assert!(
            error_for(&FAKE_GLUE_SOURCE.replace("{ B }", "{ B as C }"), "")
                .contains("another name")
        );
        assert!(error_for("", "").contains("export its start"));
    }
}
