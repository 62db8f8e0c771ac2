//! Lists the `<input>` elements of a recorded page.

/// Bounds the time for a page with unclosed tags.
const MAX_TAG_BYTES: usize = 4_096;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct HtmlInput {
    /// Its `type`, in lower case.
    pub kind: String,
    pub name: String,
    /// Scripts often send a field without a name under its `id`.
    pub id: String,
    /// With its character references.
    pub value: String,
}

pub(crate) fn list_inputs(html: &str) -> Vec<HtmlInput> {
    let tags = html.match_indices('<').filter_map(|(at, _)| {
        let (element, rest) = html[at..].split_at_checked("<input".len())?;
        let is_input =
            element.eq_ignore_ascii_case("<input") && rest.starts_with(char::is_whitespace);
        is_input.then(|| &rest[..rest.floor_char_boundary(MAX_TAG_BYTES)])
    });
    tags.map(read_attributes).collect()
}

fn read_attributes(mut rest: &str) -> HtmlInput {
    let mut input = HtmlInput::default();
    loop {
        rest = rest.trim_start();
        let Some(length @ 1..) = rest.find(|c: char| c.is_whitespace() || "=<>".contains(c)) else {
            return input;
        };
        let (name, after_name) = rest.split_at(length);
        let value;
        (value, rest) =
            after_name.trim_start().strip_prefix('=').map_or(("", after_name), split_value);
        match name.to_ascii_lowercase().as_str() {
            "type" => input.kind = value.trim_end_matches('/').to_ascii_lowercase(),
            "name" => input.name = value.into(),
            "id" => input.id = value.into(),
            "value" => input.value = value.into(),
            _ => {}
        }
    }
}

/// An attribute's value, and the text after it.
fn split_value(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    match text.chars().next() {
        Some(quote @ ('"' | '\'')) => text[1..].split_once(quote).unwrap_or_default(),
        _ => {
            text.split_at(text.find(|c: char| c.is_whitespace() || c == '>').unwrap_or(text.len()))
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn attributes_may_have_any_order_case_and_quotes() {
        for tag in [
            r#"<input name="p" type="password">"#,
            "<INPUT required TYPE=Password\n NAME = 'p' />",
            r#"<input title="a > b" data-type="text" type="password" name=p>"#,
        ] {
            let expected =
                HtmlInput { kind: "password".into(), name: "p".into(), ..HtmlInput::default() };
            assert_eq!(list_inputs(&format!("<inputs name=a>{tag} name=b")), [expected], "{tag}");
        }
    }

    proptest! {
        #[test]
        fn any_markup_gives_one_input_for_each_tag(html in "(<input |name|[=<>'\" ä]){0,30}") {
            prop_assert_eq!(list_inputs(&html).len(), html.matches("<input ").count());
        }
    }
}
