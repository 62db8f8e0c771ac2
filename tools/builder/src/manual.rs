//! Converts the manual to HTML next to the page, because browsers cannot jump to a heading in a
//! Markdown file.

mod headings;
mod markdown_page;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};

use self::markdown_page::MarkdownPage;
use crate::{FileMap, folder};

/// The manual's folder in the page's folder.
pub const MANUAL_DIR: &str = "docs";
/// The pages of both become siblings, so that a page keeps its address when it moves between them.
const SOURCE_DIRS: [&str; 2] = ["docs", "docs/reference"];
/// The other pages that the manual links to.
const EXTRA_PAGES: [(&str, &str); 8] = [
    ("CHANGELOG.md", "changelog.html"),
    ("CONTRIBUTING.md", "contributing.html"),
    ("cluster/README.md", "cluster.html"),
    ("docs/dev/architecture.md", "architecture.html"),
    ("docs/dev/decisions.md", "decisions.html"),
    ("docs/dev/evidence.md", "evidence.html"),
    ("docs/dev/statistics.md", "derivations.html"),
    ("gateway/README.md", "gateway.html"),
];
/// Former pages, which released versions of the page link to, and their content's new place.
const MOVED_PAGES: [(&str, &str); 7] = [
    ("cli.html", "install.html"),
    ("cors.html", "browser-access.html"),
    ("dialects.html", "protocols.html"),
    ("glossary.html", "concepts.html"),
    ("metrics.html", "export.html#live-metrics-for-prometheus"),
    ("proxies.html", "browser-access.html#proxies"),
    ("reliability.html", "results.html#recover-an-interrupted-run"),
];
const MANUAL_CSS: &str = include_str!("../files/manual.css");

/// Returns the manual's pages, images and stylesheet, by their path in the built page.
pub fn render_manual(root: &Path) -> Result<FileMap> {
    let sources = list_pages(root)?;
    let read = |path: &Path| {
        fs::read(root.join(path)).with_context(|| format!("cannot read {}", path.display()))
    };
    let tokens = read(Path::new("style/tokens.css"))?;
    let mut files = FileMap::new();
    files.insert("manual.css".into(), [&tokens, MANUAL_CSS.as_bytes()].concat());
    for (path, name) in &sources {
        let text = String::from_utf8(read(path)?)
            .with_context(|| format!("{} is not UTF-8", path.display()))?;
        let mut page = MarkdownPage::new(path, &sources);
        let html = page.render_html(&text);
        files.insert(name.clone(), html.into_bytes());
        for picture in page.into_images() {
            let name = picture.file_name().unwrap_or_default().to_string_lossy().into_owned();
            files.insert(name, read(&picture)?);
        }
    }
    for (name, target) in MOVED_PAGES {
        let html = format!(
            "<!DOCTYPE html><html lang=\"en\"><meta charset=\"utf-8\" /><title>Moved</title>\
             <meta http-equiv=\"refresh\" content=\"0; url={target}\" />\
             <a href=\"{target}\">This page has moved.</a></html>\n"
        );
        files.insert(name.into(), html.into_bytes());
    }
    Ok(files.into_iter().map(|(name, bytes)| (format!("{MANUAL_DIR}/{name}"), bytes)).collect())
}

/// The source path and the name of each page.
fn list_pages(root: &Path) -> Result<BTreeMap<PathBuf, String>> {
    let mut sources: BTreeMap<PathBuf, String> =
        BTreeMap::from(EXTRA_PAGES.map(|(path, name)| (PathBuf::from(path), name.into())));
    for folder in SOURCE_DIRS {
        for entry in fs::read_dir(root.join(folder)).with_context(|| format!("no {folder}"))? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            let Some(stem) = name.strip_suffix(".md") else { continue };
            let page = if stem == "README" { "index.html".into() } else { format!("{stem}.html") };
            ensure!(!sources.values().any(|known| *known == page), "two pages are named {name}");
            sources.insert(Path::new(folder).join(&name), page);
        }
    }
    Ok(sources)
}

/// Writes the manual into a page that Trunk builds.
pub fn write_manual_files(root: &Path, page: &Path) -> Result<()> {
    folder::write_tree(page, &render_manual(root)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the manual of this repository: each link leads to a page and a heading that exist.
    #[test]
    fn manual_has_no_broken_links() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let files = render_manual(&root).unwrap();
        let text = |name: &str| files.get(name).map(|bytes| String::from_utf8_lossy(bytes));
        let mut links = 0;
        for name in files.keys().filter(|name| name.ends_with(".html")) {
            let page = text(name).unwrap();
            for to in page.split("<a href=\"").skip(1).filter_map(|rest| rest.split('"').next()) {
                if to.contains("://") || to == "../" {
                    continue;
                }
                let (path, heading) = to.split_once('#').unwrap_or((to, ""));
                let path =
                    if path.is_empty() { name.clone() } else { format!("{MANUAL_DIR}/{path}") };
                let target_page = text(&path).unwrap_or_else(|| panic!("{name}: there is no {to}"));
                let id = format!("id=\"{heading}\"");
                assert!(heading.is_empty() || target_page.contains(&id), "{name}: no heading {to}");
                links += 1;
            }
        }
        assert!(text("docs/cors.html").unwrap().contains("url=browser-access.html"));
        assert!(text("docs/versions.html").unwrap().contains("href=\"changelog.html\""));
        assert!(links > 100, "{links}");
    }

    #[test]
    fn released_addresses_still_lead_to_a_page() {
        let files = render_manual(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")).unwrap();
        let released = "ab automation browser-access capacity checks ci cli cluster compared concepts correctness \
            cors dialects experiments export faults flags format gateway glossary hosting import index install \
            latency metrics native performance plan protocols proxies reliability results scale security \
            simulation statistics sweeps troubleshooting tutorial urls warnings your-api your-cluster";
        for name in released.split(' ') {
            assert!(files.contains_key(&format!("docs/{name}.html")), "{name}");
        }
    }
}
