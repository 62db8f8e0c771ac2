//! Converts the manual to HTML next to the page, because browsers cannot jump to a heading in a
//! Markdown file.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd, html};

use crate::{FileMap, folder};

/// The manual's folder in the page's folder.
const MANUAL_DIR: &str = "docs";
/// The pages of both become siblings, so that a page keeps its address when it moves between them.
const SOURCE_DIRS: [&str; 2] = ["docs", "docs/reference"];
/// The other pages that the manual links to.
const EXTRA_PAGES: [(&str, &str); 9] = [
    ("CHANGELOG.md", "changelog.html"),
    ("CONTRIBUTING.md", "contributing.html"),
    ("cluster/README.md", "cluster.html"),
    ("crates/README.md", "crates.html"),
    ("docs/dev/architecture.md", "architecture.html"),
    ("docs/dev/decisions.md", "decisions.html"),
    ("docs/dev/evidence.md", "evidence.html"),
    ("docs/dev/statistics.md", "derivations.html"),
    ("gateway/README.md", "gateway.html"),
];
/// The address of a page whose subject is now part of another page, and where it leads.
const MERGED_PAGES: [(&str, &str); 1] =
    [("edit-and-rerun.html", "results.html#edit-a-test-and-run-it-again")];
const MANUAL_CSS: &str = include_str!("../files/manual.css");

/// Returns the manual's pages, attachments and stylesheet, by their path in the built page.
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
        for (name, source) in page.into_attachments() {
            files.insert(name, read(&source)?);
        }
    }
    for (name, target) in MERGED_PAGES {
        let html = format!(
            "<!DOCTYPE html><meta http-equiv=\"refresh\" content=\"0; url={target}\" />\
             <title>fwit</title><a href=\"{target}\">Continue</a>\n"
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

/// A page that is being converted.
struct MarkdownPage<'a> {
    path: &'a Path,
    /// Source path and name of each page.
    pages: &'a BTreeMap<PathBuf, String>,
    /// The pictures that the page shows and the example files that it links to, by their names.
    attachments: BTreeMap<String, PathBuf>,
}

impl<'a> MarkdownPage<'a> {
    fn new(path: &'a Path, pages: &'a BTreeMap<PathBuf, String>) -> Self {
        Self { path, pages, attachments: BTreeMap::new() }
    }

    /// The files that [`Self::render_html`] has found, relative to the repository's root.
    fn into_attachments(self) -> BTreeMap<String, PathBuf> {
        self.attachments
    }

    /// Returns the file's URL.
    fn attach(&mut self, path: PathBuf) -> String {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        self.attachments.insert(name.clone(), path);
        name
    }

    fn render_html(&mut self, text: &str) -> String {
        let mut events: Vec<Event<'_>> = Parser::new_ext(text, Options::ENABLE_TABLES).collect();
        let title = assign_heading_ids_and_get_title(&mut events);
        let mut dropped_links = Vec::new();
        let events = events.into_iter().filter_map(|event| match event {
            Event::Html(text) if text.starts_with("<!--") => None,
            // Other HTML in the source becomes text.
            Event::Html(text) | Event::InlineHtml(text) => Some(Event::Text(text)),
            Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
                let to = self.resolve_link(&dest_url);
                dropped_links.push(to.is_none());
                let dest_url = CowStr::from(to?);
                Some(Event::Start(Tag::Link { link_type, dest_url, title, id }))
            }
            Event::End(TagEnd::Link) => {
                (!dropped_links.pop().unwrap_or_default()).then_some(Event::End(TagEnd::Link))
            }
            Event::Start(Tag::Image { link_type, dest_url, title, id }) => {
                let dest_url = CowStr::from(self.attach(self.resolve_relative_path(&dest_url)));
                Some(Event::Start(Tag::Image { link_type, dest_url, title, id }))
            }
            other => Some(other),
        });
        let mut body = String::new();
        html::push_html(&mut body, events);
        let mut name = String::new();
        html::push_html(&mut name, [Event::Text(title.into())].into_iter());
        format!(
            "<!DOCTYPE html>
<html lang=\"en\">
  <head>
    <meta charset=\"utf-8\" />
    <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'self'; img-src 'self'\" />
    <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\" />
    <title>{name} – fwit</title>
    <link rel=\"stylesheet\" href=\"manual.css\" />
  </head>
  <body>
    <header><a href=\"../\">fwit</a> <a href=\"index.html\">Manual</a></header>
    <main>
{body}    </main>
  </body>
</html>
"
        )
    }

    /// Returns the URL for a link's target, or `None` if the manual has no such page.
    fn resolve_link(&mut self, target: &str) -> Option<String> {
        let is_web = ["https://", "http://"].iter().any(|start| target.starts_with(start));
        if is_web || target.starts_with('#') {
            return Some(target.to_owned());
        }
        let (path, heading) = target.split_once('#').unwrap_or((target, ""));
        let path = self.resolve_relative_path(path);
        if path.starts_with(MANUAL_DIR) && path.extension().is_some_and(|it| it != "md") {
            return Some(self.attach(path));
        }
        let page = self.pages.get(&path)?;
        Some(if heading.is_empty() { page.clone() } else { format!("{page}#{heading}") })
    }

    /// Resolves a path relative to this page into one relative to the repository's root.
    fn resolve_relative_path(&self, relative_path: &str) -> PathBuf {
        let mut path = self.path.parent().unwrap_or(Path::new("")).to_owned();
        for part in Path::new(relative_path).components() {
            match part {
                Component::ParentDir => drop(path.pop()),
                Component::Normal(name) => path.push(name),
                _ => {}
            }
        }
        path
    }
}

/// Gives each heading the same id as GitHub. Returns the text of the first heading. A link then
/// works in both places.
fn assign_heading_ids_and_get_title(events: &mut [Event<'_>]) -> String {
    let mut title = String::new();
    let mut slug_counts: BTreeMap<String, usize> = BTreeMap::new();
    let mut remaining = events;
    while let Some((event, following)) = remaining.split_first_mut() {
        if let Event::Start(Tag::Heading { id, .. }) = event {
            let text = heading_text(following);
            let slug = github_slug(&text);
            let repeats = slug_counts.entry(slug.clone()).or_default();
            let unique_slug = if *repeats == 0 { slug } else { format!("{slug}-{repeats}") };
            *repeats += 1;
            *id = Some(unique_slug.into());
            if title.is_empty() {
                title = text;
            }
        }
        remaining = following;
    }
    title
}

/// The plain text of the events up to the end of the current heading.
fn heading_text(events: &[Event<'_>]) -> String {
    let mut text = String::new();
    for event in events {
        match event {
            Event::End(TagEnd::Heading(_)) => break,
            Event::Text(part) | Event::Code(part) => text.push_str(part),
            _ => {}
        }
    }
    text
}

fn github_slug(heading: &str) -> String {
    let dashed = heading.trim().to_lowercase().replace(' ', "-");
    dashed.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect()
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
        assert!(text("docs/versions.html").unwrap().contains("href=\"changelog.html\""));
        assert!(links > 100, "{links}");
    }

    fn render_test_page(text: &str) -> (String, Vec<PathBuf>) {
        let pages = [
            ("docs/a.md", "a.html"),
            ("docs/README.md", "index.html"),
            ("gateway/README.md", "gateway.html"),
        ];
        let pages =
            BTreeMap::from(pages.map(|(path, name)| (PathBuf::from(path), name.to_owned())));
        let mut page = MarkdownPage::new(Path::new("docs/a.md"), &pages);
        (page.render_html(text), page.attachments.into_values().collect())
    }

    #[test]
    fn rewrites_links_and_assigns_github_heading_ids() {
        let (text, pictures) = render_test_page(
            "# What `fwit` does: it, works\n\n[b](README.md) [c](../gateway/README.md#keys) [d](#x) \
             [e](https://e.example) [f](dev/f.md) [g](examples/g.yaml)\n\n## Twice\n\n## Twice\n\n![p](pictures/p.png)\n",
        );
        for expected in [
            "<title>What fwit does: it, works – fwit</title>",
            "<h1 id=\"what-fwit-does-it-works\">",
            "<a href=\"index.html\">b</a>",
            "<a href=\"gateway.html#keys\">c</a>",
            "<a href=\"#x\">d</a>",
            "<a href=\"https://e.example\">e</a> f <a href=\"g.yaml\">g</a>",
            "<h2 id=\"twice\">",
            "<h2 id=\"twice-1\">",
            "<img src=\"p.png\" alt=\"p\" />",
        ] {
            assert!(text.contains(expected), "{expected} is not in {text}");
        }
        assert_eq!(pictures, ["docs/examples/g.yaml", "docs/pictures/p.png"].map(Path::new));
    }

    #[test]
    fn escapes_raw_html() {
        let (text, _) =
            render_test_page("# a <b>\n\n<script>x</script>\n\n[a](javascript:x) <i>b</i>\n");
        assert!(text.contains("&lt;script&gt;") && text.contains("&lt;i&gt;"), "{text}");
        assert!(!text.contains("<script") && !text.contains("javascript"), "{text}");
    }
}
