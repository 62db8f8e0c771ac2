//! Lists the `<input>` and `<select>` elements of a page.

use html5gum::emitters::callback::{CallbackEmitter, CallbackEvent};
use html5gum::{Span, Tokenizer};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HtmlInput {
    /// Its `type`, in lower case, or `select`.
    pub kind: String,
    pub name: String,
    /// Scripts often send a field without a name under its `id`.
    pub id: String,
    /// With its character references decoded.
    pub value: String,
}

/// Those in comments, scripts and styles are none.
pub fn list_inputs(html: &str) -> impl Iterator<Item = HtmlInput> {
    let mut input = None::<HtmlInput>;
    let mut attribute = Vec::new();
    let mut emitter = CallbackEmitter::new(move |event: CallbackEvent<'_>, _: Span<()>| {
        match (event, &mut input) {
            (CallbackEvent::OpenStartTag { name }, _) => {
                input = match name {
                    b"input" => Some(HtmlInput::default()),
                    b"select" => Some(HtmlInput { kind: "select".into(), ..HtmlInput::default() }),
                    _ => None,
                };
            }
            (CallbackEvent::AttributeName { name }, Some(_)) => name.clone_into(&mut attribute),
            (CallbackEvent::AttributeValue { value }, Some(input)) => {
                let value = String::from_utf8_lossy(value);
                match &attribute[..] {
                    b"type" => input.kind = value.trim_end_matches('/').to_ascii_lowercase(),
                    b"name" => input.name = value.into(),
                    b"id" => input.id = value.into(),
                    b"value" => input.value = value.into(),
                    _ => {}
                }
            }
            (CallbackEvent::CloseStartTag { .. }, _) => return input.take(),
            _ => {}
        }
        None
    });
    emitter.naively_switch_states(true);
    Tokenizer::new_with_emitter(html, emitter).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_may_have_any_order_case_and_quotes() {
        let no_inputs = "<inputs name=a><!-- <input name=b> --><script>'<input name=c>'</script>";
        for tag in [
            r#"<input name="p" type="password" value="a&amp;b">"#,
            "<INPUT required value=a&#38;b TYPE=Password\n NAME = 'p' />",
            r#"<input title="a > b" data-type="text" value='a&b' type="password" name=p>"#,
        ] {
            let (kind, name, value) = ("password".into(), "p".into(), "a&b".into());
            let inputs = Vec::from_iter(list_inputs(&format!("{no_inputs}{tag} name=b")));
            assert_eq!(inputs, [HtmlInput { kind, name, value, id: String::new() }], "{tag}");
        }
    }
}
