//! Gives headings the same ids as GitHub does, so that a link works in both places.

use std::collections::BTreeMap;

use pulldown_cmark::{Event, Tag, TagEnd};

/// Gives each heading the same id as GitHub. Returns the text of the first heading.
pub(super) fn assign_heading_ids_and_get_title(events: &mut [Event<'_>]) -> String {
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
