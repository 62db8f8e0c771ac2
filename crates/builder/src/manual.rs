//! The manual as HTML, next to the page: browsers can't jump to a heading in a Markdown file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Result};
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, TagEnd, html};

use crate::{Files, folder};

/// The manual's folder in the page's folder.
pub const FOLDER: &str = "docs";
/// Pages that are not in `docs/`.
const OTHERS: [(&str, &str); 2] =
    [("gateway/README.md", "gateway.html"), ("cluster/README.md", "cluster.html")];
const STYLE: &str = include_str!("../files/manual.css");

/// The pages of the manual, their pictures and their style, by their path in the built page.
pub fn files(root: &Path) -> Result<Files> {
    let mut sources = BTreeMap::from(OTHERS.map(|(path, name)| (PathBuf::from(path), name.into())));
    let folder = root.join(FOLDER);
    let entries = fs::read_dir(&folder).with_context(|| format!("no {}", folder.display()))?;
    for entry in entries {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if let Some(stem) = name.strip_suffix(".md") {
            let page = if stem == "README" { "index.html".into() } else { format!("{stem}.html") };
            sources.insert(Path::new(FOLDER).join(&name), page);
        }
    }
    let read = |path: &Path| {
        fs::read(root.join(path)).with_context(|| format!("cannot read {}", path.display()))
    };
    let tokens = read(Path::new("style/tokens.css"))?;
    let mut files = Files::new();
    files.insert("manual.css".into(), [&tokens, STYLE.as_bytes()].concat());
    for (path, name) in &sources {
        let text = String::from_utf8(read(path)?)
            .with_context(|| format!("{} is not UTF-8", path.display()))?;
        let mut page = Page { path, pages: &sources, pictures: BTreeSet::new() };
        let html = page.html(&text);
        files.insert(name.clone(), html.into_bytes());
        for picture in page.pictures {
            let name = picture.file_name().unwrap_or_default().to_string_lossy().into_owned();
            files.insert(name, read(&picture)?);
        }
    }
    Ok(files.into_iter().map(|(name, bytes)| (format!("{FOLDER}/{name}"), bytes)).collect())
}

/// Writes the manual into a page that Trunk builds.
pub fn write(root: &Path, page: &Path) -> Result<()> {
    folder::write(page, &files(root)?)
}

/// A page that is being converted.
struct Page<'a> {
    path: &'a Path,
    /// Source path and name of each page.
    pages: &'a BTreeMap<PathBuf, String>,
    /// The pictures that the page shows.
    pictures: BTreeSet<PathBuf>,
}

impl Page<'_> {
    fn html(&mut self, text: &str) -> String {
        let mut events: Vec<Event<'_>> = Parser::new_ext(text, Options::ENABLE_TABLES).collect();
        let title = name_headings(&mut events);
        let mut left_out = Vec::new();
        let events = events.into_iter().filter_map(|event| match event {
            Event::Html(text) if text.starts_with("<!--") => None,
            // Other HTML in the source becomes text.
            Event::Html(text) | Event::InlineHtml(text) => Some(Event::Text(text)),
            Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
                let to = self.address(&dest_url);
                left_out.push(to.is_none());
                let dest_url = CowStr::from(to?);
                Some(Event::Start(Tag::Link { link_type, dest_url, title, id }))
            }
            Event::End(TagEnd::Link) => {
                (!left_out.pop().unwrap_or_default()).then_some(Event::End(TagEnd::Link))
            }
            Event::Start(Tag::Image { link_type, dest_url, title, id }) => {
                let path = self.beside(&dest_url);
                let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
                self.pictures.insert(path);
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

    /// The address of a link in the manual; `None` if the manual has no such page.
    fn address(&self, to: &str) -> Option<String> {
        let is_web = ["https://", "http://"].iter().any(|start| to.starts_with(start));
        if is_web || to.starts_with('#') {
            return Some(to.to_owned());
        }
        let (path, heading) = to.split_once('#').unwrap_or((to, ""));
        let page = self.pages.get(&self.beside(path))?;
        Some(if heading.is_empty() { page.clone() } else { format!("{page}#{heading}") })
    }

    /// The path of a link in this page, relative to the repository's root.
    fn beside(&self, to: &str) -> PathBuf {
        let mut path = self.path.parent().unwrap_or(Path::new("")).to_owned();
        for part in Path::new(to).components() {
            match part {
                Component::ParentDir => drop(path.pop()),
                Component::Normal(name) => path.push(name),
                _ => {}
            }
        }
        path
    }
}

/// Gives each heading the same id as GitHub. Returns the text of the first heading.
fn name_headings(events: &mut [Event<'_>]) -> String {
    let mut first = String::new();
    let mut known: BTreeMap<String, usize> = BTreeMap::new();
    let starts = |event: &Event<'_>| matches!(event, Event::Start(Tag::Heading { .. }));
    let places: Vec<usize> =
        events.iter().enumerate().filter(|(_, event)| starts(event)).map(|(i, _)| i).collect();
    for place in places {
        let inside = events.iter().skip(place + 1);
        let inside = inside.take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_))));
        let text: String = inside
            .filter_map(|event| match event {
                Event::Text(text) | Event::Code(text) => Some(text.as_ref()),
                _ => None,
            })
            .collect();
        let name = text.trim().to_lowercase().replace(' ', "-");
        let name: String =
            name.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_')).collect();
        let times = known.entry(name.clone()).or_default();
        let name = if *times == 0 { name } else { format!("{name}-{times}") };
        *times += 1;
        if first.is_empty() {
            first = text;
        }
        if let Some(Event::Start(Tag::Heading { id, .. })) = events.get_mut(place) {
            *id = Some(name.into());
        }
    }
    first
}

#[cfg(test)]
mod tests {
    use super::*;

    fn html(text: &str) -> (String, Vec<PathBuf>) {
        let pages = [
            ("docs/a.md", "a.html"),
            ("docs/README.md", "index.html"),
            ("gateway/README.md", "gateway.html"),
        ];
        let pages =
            BTreeMap::from(pages.map(|(path, name)| (PathBuf::from(path), name.to_owned())));
        let mut page =
            Page { path: Path::new("docs/a.md"), pages: &pages, pictures: BTreeSet::new() };
        (page.html(text), page.pictures.into_iter().collect())
    }

    #[test]
    fn links_lead_to_pages_and_headings_have_githubs_names() {
        let (text, pictures) = html(
            "# What `fwit` does: it, works\n\n[b](README.md) [c](../gateway/README.md#keys) [d](#x) \
             [e](https://e.example) [f](dev/f.md)\n\n## Twice\n\n## Twice\n\n![p](pictures/p.png)\n",
        );
        for wanted in [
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
            assert!(text.contains(wanted), "{wanted} is not in {text}");
        }
        assert_eq!(pictures, [Path::new("docs/pictures/p.png")]);
    }

    #[test]
    fn html_in_a_page_stays_text() {
        let (text, _) = html("# a <b>\n\n<script>x</script>\n\n[a](javascript:x) <i>b</i>\n");
        assert!(text.contains("&lt;script&gt;") && text.contains("&lt;i&gt;"), "{text}");
        assert!(!text.contains("<script") && !text.contains("javascript"), "{text}");
    }

    /// Checks the manual of this repository: each link leads to a page and a heading that exist.
    #[test]
    fn no_link_leads_nowhere() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let files = files(&root).unwrap();
        let text = |name: &str| files.get(name).map(|bytes| String::from_utf8_lossy(bytes));
        let mut links = 0;
        for name in files.keys().filter(|name| name.ends_with(".html")) {
            let page = text(name).unwrap();
            for to in page.split("<a href=\"").skip(1).filter_map(|rest| rest.split('"').next()) {
                if to.contains("://") || to == "../" {
                    continue;
                }
                let (path, heading) = to.split_once('#').unwrap_or((to, ""));
                let path = if path.is_empty() { name.clone() } else { format!("{FOLDER}/{path}") };
                let there = text(&path).unwrap_or_else(|| panic!("{name}: there is no {to}"));
                let id = format!("id=\"{heading}\"");
                assert!(heading.is_empty() || there.contains(&id), "{name}: no heading {to}");
                links += 1;
            }
        }
        assert!(links > 100, "{links}");
    }
}
