//! Accepts comments and trailing commas in JSON that people write.

use super::positions::end_of_string;

/// Replaces `//`, `#` and `/* */` comments and trailing commas by spaces, so that all other
/// characters keep their positions. An unclosed `/*` remains, and is a syntax error.
pub fn blank_comments_and_trailing_commas(text: &[u8]) -> Vec<u8> {
    let mut out = text.to_vec();
    let mut at = 0;
    // The last byte outside of comments, and its offset if it is a comma after a value.
    let mut last = b',';
    let mut comma = None;
    while let Some(&byte) = text.get(at) {
        let rest = &text[at..];
        let comment_length = match rest {
            [b'/', b'/', ..] | [b'#', ..] => {
                Some(memchr::memchr(b'\n', rest).unwrap_or(rest.len()))
            }
            [b'/', b'*', inside @ ..] => match memchr::memmem::find(inside, b"*/") {
                Some(end) => Some(end + 4),
                None => break,
            },
            _ => None,
        };
        if let Some(length) = comment_length {
            out[at..at + length].iter_mut().filter(|b| **b != b'\n').for_each(|b| *b = b' ');
            at += length;
            continue;
        }
        if let (b'}' | b']', Some(comma)) = (byte, comma) {
            out[comma] = b' ';
        }
        if !byte.is_ascii_whitespace() {
            comma = (byte == b',' && !b",[{:".contains(&last)).then_some(at);
            last = byte;
        }
        at += 1;
        if byte == b'"' {
            at = end_of_string(text, at) + 1;
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    proptest! {
        #[test]
        fn strings_survive_among_comments(text in r##"[/*#",\\\]} a]{0,12}"##) {
            let quoted = json!(text);
            let source = format!("// \"\n{{ /* \" ] */ {quoted}: [{quoted}, # '\n], }} // end");
            let plain = blank_comments_and_trailing_commas(source.as_bytes());
            prop_assert_eq!(plain.len(), source.len());
            prop_assert_eq!(serde_json::from_slice::<Value>(&plain)?, json!({ &text: [&text] }));
        }

        #[test]
        fn any_text_keeps_its_lines(text in "[/*#\",\\\\\\]{} a\n]{0,30}") {
            let lines = |text: &[u8]| text.iter().filter(|byte| **byte == b'\n').count();
            prop_assert_eq!(lines(&blank_comments_and_trailing_commas(text.as_bytes())), lines(text.as_bytes()));
        }
    }

    #[test]
    fn a_missing_value_remains_an_error() {
        for text in ["[,]", "[1,,]", "{\"a\":,}", "{} /* open"] {
            let plain = blank_comments_and_trailing_commas(text.as_bytes());
            assert!(serde_json::from_slice::<Value>(&plain).is_err(), "{text}");
        }
    }
}
