//! Converts one page of the manual to HTML.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd, html};

use super::headings::assign_heading_ids_and_get_title;

/// A page that is being converted.
pub(super) struct MarkdownPage<'a> {
    path: &'a Path,
    /// Source path and name of each page.
    pages: &'a BTreeMap<PathBuf, String>,
    /// The pictures that the page shows.
    images: BTreeSet<PathBuf>,
}

impl<'a> MarkdownPage<'a> {
    pub(super) fn new(path: &'a Path, pages: &'a BTreeMap<PathBuf, String>) -> Self {
        Self { path, pages, images: BTreeSet::new() }
    }

    /// The pictures that [`Self::render_html`] has found, relative to the repository's root.
    pub(super) fn into_images(self) -> BTreeSet<PathBuf> {
        self.images
    }

    pub(super) fn render_html(&mut self, text: &str) -> String {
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
                let path = self.resolve_relative_path(&dest_url);
                let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
                self.images.insert(path);
                let dest_url = CowStr::from(name);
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
    fn resolve_link(&self, target: &str) -> Option<String> {
        let is_web = ["https://", "http://"].iter().any(|start| target.starts_with(start));
        if is_web || target.starts_with('#') {
            return Some(target.to_owned());
        }
        let (path, heading) = target.split_once('#').unwrap_or((target, ""));
        let page = self.pages.get(&self.resolve_relative_path(path))?;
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

#[cfg(test)]
mod tests {
    use super::*;

    fn render_test_page(text: &str) -> (String, Vec<PathBuf>) {
        let pages = [
            ("docs/a.md", "a.html"),
            ("docs/README.md", "index.html"),
            ("gateway/README.md", "gateway.html"),
        ];
        let pages =
            BTreeMap::from(pages.map(|(path, name)| (PathBuf::from(path), name.to_owned())));
        let mut page = MarkdownPage::new(Path::new("docs/a.md"), &pages);
        (page.render_html(text), page.images.into_iter().collect())
    }

    #[test]
    fn rewrites_links_and_assigns_github_heading_ids() {
        let (text, pictures) = render_test_page(
            "# What `fwit` does: it, works\n\n[b](README.md) [c](../gateway/README.md#keys) [d](#x) \
             [e](https://e.example) [f](dev/f.md)\n\n## Twice\n\n## Twice\n\n![p](pictures/p.png)\n",
        );
        for expected in [
            "<title>What fwit does: it, works – fwit</title>",
            "<h1 id=\"what-fwit-does-it-works\">",
            "<a href=\"index.html\">b</a>",
            "<a href=\"gateway.html#keys\">c</a>",
            "<a href=\"#x\">d</a>",
            "<a href=\"https://e.example\">e</a> f",
            "<h2 id=\"twice\">",
            "<h2 id=\"twice-1\">",
            "<img src=\"p.png\" alt=\"p\" />",
        ] {
            assert!(text.contains(expected), "{expected} is not in {text}");
        }
        assert_eq!(pictures, [Path::new("docs/pictures/p.png")]);
    }

    #[test]
    fn escapes_raw_html() {
        let (text, _) =
            render_test_page("# a <b>\n\n<script>x</script>\n\n[a](javascript:x) <i>b</i>\n");
        assert!(text.contains("&lt;script&gt;") && text.contains("&lt;i&gt;"), "{text}");
        assert!(!text.contains("<script") && !text.contains("javascript"), "{text}");
    }
}
