//! Finds out whether a captured ID is that of the response's own record, or one among others.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_json::Value;

use super::capture_pattern::CapturePattern;
use super::file::CaptureSpec;
use super::json_lookup::JsonPointer;
use super::path_parts::strip_query;
use crate::json::{parse_keeping_digits, text_of_value};

/// Members in which a response repeats the search that has selected its records.
const FILTER_FIELDS: [&str; 7] =
    ["criteria", "filter", "filters", "q", "query", "selector", "where"];

/// The HTML elements that contain one item of a list.
const ITEM_ELEMENTS: [&str; 3] = ["tr", "li", "article"];
/// An item needs no end tag before that of its list.
const LIST_END_TAGS: [&str; 4] = ["</table", "</tbody", "</ul", "</ol"];

/// Where a response has the values of one capture.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum IdPosition {
    Header,
    /// In the body, outside of any list.
    Body,
    /// In a list that has no other item, and that the capture addresses by its index.
    OnlyItem,
    List,
}

impl IdPosition {
    pub fn find(place: &CaptureSpec, body: &str) -> IdPosition {
        match place {
            CaptureSpec::Pointer(pointer) => position_in_json(pointer, body),
            // One JSON record may have the IDs of others in it, such as that of its author.
            CaptureSpec::Regex(_) if is_json_without_list(body) => IdPosition::Body,
            CaptureSpec::Regex(pattern) => {
                let mut values = pattern.find_all(body).map(|(value, _)| value);
                let first = values.next();
                if values.all(|value| Some(value) == first) {
                    IdPosition::Body
                } else {
                    IdPosition::List
                }
            }
            CaptureSpec::Header(_) | CaptureSpec::Location(_) | CaptureSpec::Cookie(_) => {
                IdPosition::Header
            }
        }
    }
}

fn is_json_without_list(body: &str) -> bool {
    body.trim_start().starts_with('{')
        && body.split('[').skip(1).all(|list| !list.trim_start().starts_with('{'))
}

fn position_in_json(pointer: &str, body: &str) -> IdPosition {
    let mut position = IdPosition::Body;
    for (at, _) in pointer.match_indices('/') {
        let step = pointer[at + 1..].split('/').next().unwrap_or_default();
        if step == "*" {
            return IdPosition::List;
        }
        if step.parse::<usize>().is_ok()
            && let Some(Value::Array(items)) =
                JsonPointer::new(pointer[..at].into()).find_in_text(body)
        {
            position = position.max(if items.len() == 1 {
                IdPosition::OnlyItem
            } else {
                IdPosition::List
            });
        }
    }
    position
}

/// For each of the texts, the IDs of the items at a capture's place that contain it.
pub fn find_ids_of_items_with(
    texts: &[String],
    place: &CaptureSpec,
    body: &str,
) -> Vec<BTreeSet<String>> {
    let texts = Vec::from_iter(texts.iter().filter(|text| body.contains(*text)));
    let items = match place {
        _ if texts.is_empty() => return Vec::new(),
        CaptureSpec::Pointer(pointer) => list_json_items(pointer, body),
        CaptureSpec::Regex(pattern) => list_html_items(pattern, body, &texts),
        _ => return Vec::new(),
    };
    let ids_with = |text: &String| {
        items.iter().filter(|item| item.text.contains(text)).map(|item| item.id.clone()).collect()
    };
    texts.into_iter().map(ids_with).collect()
}

struct Item {
    id: String,
    text: String,
}

impl Item {
    fn new<'a>(id: &str, texts: impl IntoIterator<Item = &'a str>) -> Item {
        // A server may repeat a request's query in the links of its items.
        let words = texts.into_iter().flat_map(str::split_whitespace).map(strip_query);
        Item { id: id.into(), text: Vec::from_iter(words).join(" ") }
    }
}

/// Also the items beside the one that an index selects.
fn list_json_items(pointer: &str, body: &str) -> Vec<Item> {
    let (parent, member) = pointer.split_at(pointer.rfind('/').unwrap_or(0));
    let steps =
        parent.split('/').map(|step| if step.parse::<usize>().is_ok() { "*" } else { step });
    let json = parse_keeping_digits(body).unwrap_or_default();
    let items = JsonPointer::new(Vec::from_iter(steps).join("/")).find_all(&json).into_iter();
    items
        .filter_map(|item| {
            Some(Item::new(&text_of_value(item.pointer(member)?).0, own_texts(item, member)))
        })
        .collect()
}

/// The items whose markup has one of the texts.
fn list_html_items(pattern: &CapturePattern, body: &str, texts: &[&String]) -> Vec<Item> {
    let item_tags = find_item_tags(body);
    let matches = Vec::from_iter(
        pattern
            .find_all(body)
            .map(|(id, range)| (id, enclosing_item_element(body, &item_tags, &range), range)),
    );
    let mut items = Vec::new();
    let mut add = |id: &str, html: &str| {
        if texts.iter().any(|text| html.contains(*text)) {
            items.push(Item::new(id, visible_texts(html)));
        }
    };
    for in_element in matches.chunk_by(|(_, a, _), (_, b, _)| a == b) {
        match in_element {
            [(id, Some(element), _), others @ ..]
                if others.iter().all(|(other, ..)| other == id) =>
            {
                add(id, &body[element.clone()]);
            }
            // A row of a page's layout has the IDs of many items.
            _ => in_element
                .iter()
                .for_each(|(id, _, range)| add(id, match_with_own_text(body, range))),
        }
    }
    items
}

/// The texts between the tags. The markup may begin and end inside a tag.
fn visible_texts(html: &str) -> impl Iterator<Item = &str> {
    html.split('<').filter_map(|part| Some(part.split_once('>')?.1))
}

/// Lists, and objects with an ID of their own, are other records than the item. A filter only
/// repeats the request.
fn own_texts<'a>(item: &'a Value, id_pointer: &str) -> Vec<&'a str> {
    let mut texts = Vec::new();
    for (name, value) in item.as_object().into_iter().flatten() {
        match value {
            _ if FILTER_FIELDS.contains(&name.as_str()) || value.pointer(id_pointer).is_some() => {}
            Value::String(text) => texts.push(text.as_str()),
            _ => texts.extend(own_texts(value, id_pointer)),
        }
    }
    texts
}

/// The offsets of the tags that open or close an item, in order.
fn find_item_tags(html: &str) -> Vec<usize> {
    let is_item_tag = |at: &usize| {
        let tag = html[at + 1..].trim_start_matches('/');
        LIST_END_TAGS.iter().any(|end| html[*at..].starts_with(end))
            || ITEM_ELEMENTS
                .contains(&tag.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default())
    };
    html.match_indices('<').map(|(at, _)| at).filter(is_item_tag).collect()
}

/// The table row or list item around a value, up to its end or the next one's start.
fn enclosing_item_element(
    html: &str,
    item_tags: &[usize],
    range: &Range<usize>,
) -> Option<Range<usize>> {
    let next = item_tags.partition_point(|at| *at < range.end);
    let element = *item_tags[..next].last()?..*item_tags.get(next)?;
    Some(element).filter(|element| !html[element.start..].starts_with("</"))
}

/// A match with what follows it up to the next tag, such as the text of a link.
fn match_with_own_text<'a>(body: &'a str, range: &Range<usize>) -> &'a str {
    let rest = &body[range.end..];
    &body[range.start..range.end + rest.find('<').unwrap_or(rest.len())]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn place(text: &str) -> CaptureSpec {
        if text.contains('(') {
            CaptureSpec::Regex(text.to_owned().into())
        } else {
            CaptureSpec::Pointer(text.into())
        }
    }

    fn marked_ids(place_text: &str, body: &str) -> Vec<String> {
        find_ids_of_items_with(&["NEW".into()], &place(place_text), body)
            .into_iter()
            .flatten()
            .collect()
    }

    #[test]
    fn tells_a_record_from_a_list() {
        for (text, body, expected) in [
            ("/id", r#"{"id":1,"tags":[1,2]}"#, IdPosition::Body),
            ("/0/id", r#"{"0":{"id":1}}"#, IdPosition::Body),
            ("/0/id", r#"[{"id":1}]"#, IdPosition::OnlyItem),
            ("/a/0/id", r#"{"a":[{"id":1},{"id":2}]}"#, IdPosition::List),
            ("/*/id", r#"[{"id":1}]"#, IdPosition::List),
            (r"n/(\d)", "<a href=n/1> <a href=n/1/edit>", IdPosition::Body),
            (r"n/(\d)", "<a href=n/1> <a href=n/2>", IdPosition::List),
            (r#""id":(\d)"#, r#"{"id":1,"author":{"id":2}}"#, IdPosition::Body),
            (r#""id":(\d)"#, r#"{"all":[{"id":1},{"id":2}]}"#, IdPosition::List),
        ] {
            assert_eq!(IdPosition::find(&place(text), body), expected, "{text} in {body}");
        }
    }

    #[test]
    fn only_the_very_item_with_the_text_is_found() {
        for (text, body, expected) in [
            ("/*/id", r#"[{"id":1},{"id":2,"title":{"raw":"a NEW"}}]"#, &["2"][..]),
            ("/id", r#"{"id":1,"notes":[{"title":"NEW"}],"last":{"id":2,"title":"NEW"}}"#, &[]),
            ("/0/owner/id", r#"[{"title":"NEW","owner":{"id":1}}]"#, &[]),
            (r"n/(\d)", "<tr><td>NEW<td><a href=n/1>x</a><tr><td><a href=n/2>", &["1"]),
            (r"n/(\d)", "<li>old <a href=n/1>x</a></li><li>NEW <a href=n/2>x</a></li>", &["2"]),
            (r"n/(\d)", "<tr><a href=n/1>old</a> <a href=n/2>NEW</a></tr>", &["2"]),
            (r"n/(\d)", "<li>NEW was refused</li><a href=n/1>old</a><li>", &[]),
            (r"n/(\d)", "<p><a href=n/1>NEW</a>", &["1"]),
            (r"n/(\d)", "<tr><td>NEW<td><a href=n/1>x</a></table>", &["1"]),
            (r"n/(\d)", "<li><a href=n/1>old</a></ul>NEW was refused<li>", &[]),
            // The query of a search is repeated.
            (r"n/(\d)", "<tr><a href=n/1?f=q%3DNEW>old</a><input value=NEW></tr>", &[]),
            ("/0/id", r#"[{"id":1,"url":"/n/1?q=NEW"}]"#, &[]),
            ("/id", r#"{"id":1,"query":"NEW"}"#, &[]),
            ("/0/id", r#"[{"id":1,"term":"NEW"},{"id":2,"term":"NEW"}]"#, &["1", "2"]),
        ] {
            assert_eq!(marked_ids(text, body), expected, "{text} in {body}");
        }
    }

    proptest! {
        #[test]
        fn any_markup_gives_only_ids_that_it_has(body in "(<|/|li|tr|>|ä|n/1|n/2|NEW| ){0,20}") {
            let is_in_body = |id: &String| body.contains(&format!("n/{id}")) && body.contains("NEW");
            prop_assert!(marked_ids(r"n/(\d)", &body).iter().all(is_in_body));
        }
    }
}
