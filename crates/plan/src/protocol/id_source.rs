//! Finds out whether a captured ID is that of the response's own record, or one among others.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_json::Value;

use super::file::CaptureSpec;
use super::json_lookup::JsonPointer;
use crate::json::{parse_keeping_digits, text_of_value};

/// The HTML elements that contain one item of a list.
const ITEM_ELEMENTS: [&str; 2] = ["tr", "li"];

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

/// The values of a capture whose own item contains one of these texts.
pub fn find_ids_of_items_with(
    texts: &[String],
    place: &CaptureSpec,
    body: &str,
) -> BTreeSet<String> {
    let has_text = |item: &str| texts.iter().any(|text| item.contains(text.as_str()));
    match place {
        _ if !has_text(body) => BTreeSet::new(),
        CaptureSpec::Pointer(pointer) => {
            let (parent, member) = pointer.split_at(pointer.rfind('/').unwrap_or(0));
            let json = parse_keeping_digits(body).unwrap_or_default();
            let items = JsonPointer::new(parent.into()).find_all(&json).into_iter();
            let found = items.filter(|item| has_own_text(item, member, &has_text));
            found
                .filter_map(|item| Some(text_of_value(item.pointer(member)?).0.into_owned()))
                .collect()
        }
        CaptureSpec::Regex(pattern) => {
            let first = pattern.find_all(body).next();
            let found = first.filter(|(id, range)| {
                // A row of a page's layout has the IDs of many items.
                let is_one_item =
                    |element: &&str| pattern.find_all(element).all(|(other, _)| other == *id);
                let element = enclosing_item_element(body, range).filter(is_one_item);
                has_text(element.unwrap_or_else(|| match_with_own_text(body, range)))
            });
            found.into_iter().map(|(id, _)| id.to_owned()).collect()
        }
        _ => BTreeSet::new(),
    }
}

/// Lists, and objects with an ID of their own, are other records than the item.
fn has_own_text(item: &Value, id_pointer: &str, has_text: &dyn Fn(&str) -> bool) -> bool {
    item.as_object().into_iter().flat_map(|members| members.values()).any(|value| match value {
        Value::String(text) => has_text(text),
        _ => value.pointer(id_pointer).is_none() && has_own_text(value, id_pointer, has_text),
    })
}

/// The table row or list item around a match, up to its end or the next one's start.
fn enclosing_item_element<'a>(html: &'a str, range: &Range<usize>) -> Option<&'a str> {
    let is_item_tag = |at: &usize| {
        let tag = html[at + 1..].trim_start_matches('/');
        ITEM_ELEMENTS
            .contains(&tag.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default())
    };
    let start = html[..range.start].rmatch_indices('<').map(|(at, _)| at).find(is_item_tag)?;
    let end =
        html[range.end..].match_indices('<').map(|(at, _)| range.end + at).find(is_item_tag)?;
    Some(&html[start..end]).filter(|element| !element.starts_with("</"))
}

/// A match with what follows it up to the next tag, object or line, such as the text of a link.
fn match_with_own_text<'a>(body: &'a str, range: &Range<usize>) -> &'a str {
    let rest = &body[range.end..];
    &body[range.start..range.end + rest.find(['<', '{', '}', '\n']).unwrap_or(rest.len())]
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
        Vec::from_iter(find_ids_of_items_with(&["NEW".into()], &place(place_text), body))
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
            (r"n/(\d)", "<li>old <a href=n/1>x</a></li><li>NEW <a href=n/2>x</a></li>", &[]),
            (r"n/(\d)", "<tr><a href=n/1>old</a> <a href=n/2>NEW</a></tr>", &[]),
            (r"n/(\d)", "<li>NEW was refused</li><a href=n/1>old</a><li>", &[]),
            (r"n/(\d)", "<p><a href=n/1>NEW</a>", &["1"]),
        ] {
            assert_eq!(marked_ids(text, body), expected, "{text} in {body}");
        }
    }

    proptest! {
        #[test]
        fn any_markup_gives_at_most_the_captured_id(body in "(<|/|li|tr|>|ä|n/1|n/2|NEW| ){0,20}") {
            let first = body.split("n/").nth(1).map(|rest| &rest[..1]);
            prop_assert!(marked_ids(r"n/(\d)", &body).iter().all(|id| Some(id.as_str()) == first));
        }
    }
}
