//! Reads the assets that `index.html` declares in its `data-trunk` lines. Trunk reads the same
//! lines.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, bail};

use crate::FileMap;

/// Trunk's *initializer*, which shows the start page while the module loads.
pub const INITIALIZER_FILE: &str = "start.js";

/// Marks where the links to the built files go in the page's head.
const LINKS_PLACEHOLDER: &str = "<!-- files -->";

/// `index.html` and the files that it names.
#[derive(Debug)]
pub struct PageAssets {
    /// `index.html` without the `data-trunk` lines. [`LINKS_PLACEHOLDER`] marks where they were.
    pub html: String,
    /// All styles, in the order of `index.html`.
    pub styles: String,
    /// Files that are copied as they are, by their path in the built page.
    pub copied: FileMap,
}

impl PageAssets {
    /// Reads `index.html` and the files that it names.
    ///
    /// # Errors
    /// When a line for Trunk has an unknown form, or a file is missing.
    pub fn from_index_html(html: &str, root: &Path) -> Result<PageAssets> {
        let mut assets =
            PageAssets { html: String::new(), styles: String::new(), copied: FileMap::new() };
        let read = |path: &str| {
            let path = root.join(path);
            fs::read(&path).with_context(|| format!("cannot read {}", path.display()))
        };
        let mut icon = None;
        for line in html.lines() {
            if !line.contains("<link data-trunk ") {
                assets.html += line;
                assets.html.push('\n');
                continue;
            }
            let path = attribute_value(line, "href").unwrap_or_default();
            let name = path.rsplit('/').next().unwrap_or_default();
            match attribute_value(line, "rel") {
                Some("css") => {
                    let text = String::from_utf8(read(path)?);
                    assets.styles += &text.with_context(|| format!("{path} is not UTF-8"))?;
                }
                Some("copy-file") => {
                    let folder = attribute_value(line, "data-target-path");
                    let name = folder.map_or(name.to_owned(), |folder| format!("{folder}/{name}"));
                    assets.copied.insert(name, read(path)?);
                }
                Some("icon") => {
                    icon = Some(name);
                    assets.copied.insert(name.to_owned(), read(path)?);
                }
                // It is compiled together with the page.
                Some("rust") if attribute_value(line, "data-type") == Some("worker") => {}
                Some("rust") => {
                    let start = attribute_value(line, "data-initializer").unwrap_or_default();
                    assets.copied.insert(INITIALIZER_FILE.to_owned(), read(start)?);
                    assets.html += LINKS_PLACEHOLDER;
                }
                _ => bail!("index.html asks for something that only Trunk knows: {line}"),
            }
        }
        if let Some(icon) = icon {
            let link = format!("    <link rel=\"icon\" href=\"./{icon}\" />\n{LINKS_PLACEHOLDER}");
            assets.html = assets.html.replacen(LINKS_PLACEHOLDER, &link, 1);
        }
        Ok(assets)
    }

    /// The text of a copied file.
    ///
    /// # Errors
    /// When `index.html` does not name the file, or it is not text.
    pub fn copied_file_text(&self, name: &str) -> Result<&str> {
        let bytes =
            self.copied.get(name).with_context(|| format!("index.html does not copy {name}"))?;
        std::str::from_utf8(bytes).with_context(|| format!("{name} is not UTF-8"))
    }

    /// Returns `index.html` with links to the files of a build.
    pub fn html_with_build_links(&self, build: &str, head: &str) -> String {
        let (before, after) = self.html.split_once(LINKS_PLACEHOLDER).unwrap_or((&self.html, ""));
        let relocate = |html: &str| html.replace("\"./", &format!("\"./{build}/"));
        format!("{}\n{head}{}", relocate(before).trim_end(), relocate(after))
    }
}

fn attribute_value<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split_once(&format!(" {name}=\""))?.1.split('"').next()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn repository_assets() -> PageAssets {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let html = fs::read_to_string(root.join("index.html")).unwrap();
        PageAssets::from_index_html(&html, &root).unwrap()
    }

    #[test]
    fn collects_assets_and_removes_trunk_lines() {
        let assets = repository_assets();
        let copied: Vec<&str> = assets.copied.keys().map(String::as_str).collect();
        let names = [
            "docs/plan.schema.json",
            "docs/statistics.md",
            "first.js",
            "icon.svg",
            "start.js",
            "worker_loader.js",
        ];
        assert_eq!(copied, names);
        assert!(assets.styles.contains("@media print") && !assets.styles.contains("url("));
        let html =
            assets.html_with_build_links("fwit-0", "    <link href=\"./fwit-0/style.css\" />\n");
        assert!(!html.contains("data-trunk") && !html.contains(LINKS_PLACEHOLDER), "{html}");
        let position =
            |text: &str| html.find(text).unwrap_or_else(|| panic!("no {text} in {html}"));
        assert!(position("./fwit-0/first.js") < position("./fwit-0/style.css"));
        assert!(position("./fwit-0/icon.svg") < position("</head>"));
    }

    /// The hosted page's Content-Security-Policy blocks inline scripts, styles and handlers.
    #[test]
    fn index_html_has_no_inline_scripts_or_styles() {
        let html = repository_assets().html;
        let tags: Vec<&str> = html.split("<script").skip(1).collect();
        assert!(!tags.is_empty() && tags.iter().all(|tag| tag.starts_with(" src=\"./")), "{html}");
        for forbidden in ["<style", " style=", "javascript:", "<base", " onload=", " onclick="] {
            assert!(!html.contains(forbidden), "{forbidden}");
        }
    }

    #[test]
    fn rejects_unknown_trunk_lines_and_missing_files() {
        let error_for = |line: &str| {
            let read = PageAssets::from_index_html(
                &format!("    <link data-trunk {line} />\n"),
                Path::new("."),
            );
            format!("{:#}", read.unwrap_err())
        };
        assert!(error_for("rel=\"tailwind-css\" href=\"a\"").contains("only Trunk knows"));
        assert!(error_for("rel=\"css\" href=\"none.css\"").contains("none.css"));
    }
}
