//! The files that `index.html` names for the page, in its lines with `data-trunk`. Trunk reads the
//! same lines.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, bail};

use crate::Files;

/// Marks the place in the page's head for the links to the built files.
const PLACE: &str = "<!-- files -->";

/// `index.html` and the files that it names.
#[derive(Debug)]
pub struct Assets {
    /// Without the lines for Trunk. A comment marks where they were.
    pub html: String,
    /// All styles, in the order of `index.html`.
    pub styles: String,
    /// Files that are copied as they are, by their path in the built page.
    pub copied: Files,
}

impl Assets {
    /// Reads `index.html` and the files that it names.
    ///
    /// # Errors
    /// When a line for Trunk has an unknown form, or a file is missing.
    pub fn read(html: &str, root: &Path) -> Result<Assets> {
        let mut assets =
            Assets { html: String::new(), styles: String::new(), copied: Files::new() };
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
            let path = attribute(line, "href").unwrap_or_default();
            let name = path.rsplit('/').next().unwrap_or_default();
            match attribute(line, "rel") {
                Some("css") => {
                    let text = String::from_utf8(read(path)?);
                    assets.styles += &text.with_context(|| format!("{path} is not UTF-8"))?;
                }
                Some("copy-file") => {
                    let folder = attribute(line, "data-target-path");
                    let name = folder.map_or(name.to_owned(), |folder| format!("{folder}/{name}"));
                    assets.copied.insert(name, read(path)?);
                }
                Some("icon") => {
                    icon = Some(name);
                    assets.copied.insert(name.to_owned(), read(path)?);
                }
                // `program::compile` builds it together with the page.
                Some("rust") if attribute(line, "data-type") == Some("worker") => {}
                Some("rust") => {
                    let start = attribute(line, "data-initializer").unwrap_or_default();
                    assets.copied.insert(crate::START.to_owned(), read(start)?);
                    assets.html += PLACE;
                }
                _ => bail!("index.html asks for something that only Trunk knows: {line}"),
            }
        }
        if let Some(icon) = icon {
            let link = format!("    <link rel=\"icon\" href=\"./{icon}\" />\n{PLACE}");
            assets.html = assets.html.replacen(PLACE, &link, 1);
        }
        Ok(assets)
    }

    /// The text of a copied file.
    ///
    /// # Errors
    /// When `index.html` does not name the file, or it is not text.
    pub fn file(&self, name: &str) -> Result<&str> {
        let bytes =
            self.copied.get(name).with_context(|| format!("index.html does not copy {name}"))?;
        std::str::from_utf8(bytes).with_context(|| format!("{name} is not UTF-8"))
    }

    /// The page with links to the files of a build.
    pub fn html_with(&self, build: &str, head: &str) -> String {
        let (before, after) = self.html.split_once(PLACE).unwrap_or((&self.html, ""));
        let inside = |html: &str| html.replace("\"./", &format!("\"./{build}/"));
        format!("{}\n{head}{}", inside(before).trim_end(), inside(after))
    }
}

/// The value of an attribute.
fn attribute<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split_once(&format!(" {name}=\""))?.1.split('"').next()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The page of this repository.
    fn assets() -> Assets {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let html = fs::read_to_string(root.join("index.html")).unwrap();
        Assets::read(&html, &root).unwrap()
    }

    #[test]
    fn the_page_has_its_files_and_nothing_for_trunk() {
        let assets = assets();
        let copied: Vec<&str> = assets.copied.keys().map(String::as_str).collect();
        let names = ["docs/statistics.md", "first.js", "icon.svg", "start.js", "worker_loader.js"];
        assert_eq!(copied, names);
        assert!(assets.styles.contains("@media print") && !assets.styles.contains("url("));
        let html = assets.html_with("fwit-0", "    <link href=\"./fwit-0/style.css\" />\n");
        assert!(!html.contains("data-trunk") && !html.contains(PLACE), "{html}");
        let place = |text: &str| html.find(text).unwrap_or_else(|| panic!("no {text} in {html}"));
        assert!(place("./fwit-0/first.js") < place("./fwit-0/style.css"));
        assert!(place("./fwit-0/icon.svg") < place("</head>"));
    }

    /// The hosted page's policy refuses inline scripts, styles and handlers.
    #[test]
    fn the_page_has_nothing_inline() {
        let html = assets().html;
        let tags: Vec<&str> = html.split("<script").skip(1).collect();
        assert!(!tags.is_empty() && tags.iter().all(|tag| tag.starts_with(" src=\"./")), "{html}");
        for refused in ["<style", " style=", "javascript:", "<base", " onload=", " onclick="] {
            assert!(!html.contains(refused), "{refused}");
        }
    }

    #[test]
    fn an_unknown_line_and_a_missing_file_are_errors() {
        let wrong = |line: &str| {
            let read = Assets::read(&format!("    <link data-trunk {line} />\n"), Path::new("."));
            format!("{:#}", read.unwrap_err())
        };
        assert!(wrong("rel=\"tailwind-css\" href=\"a\"").contains("only Trunk knows"));
        assert!(wrong("rel=\"css\" href=\"none.css\"").contains("none.css"));
    }
}
