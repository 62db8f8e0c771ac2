//! Removes the key from a message, so that the messages of different keys are equal.

/// A key of this length does not occur in a message by chance.
const MIN_DISTINCTIVE_KEY_BYTES: usize = 8;
pub(crate) const KEY_PLACEHOLDER: &str = "${key}";

/// Replaces a request's key in its message, so that errors of different keys form one group.
pub fn replace_item_key_with_placeholder(message: String, key: &str) -> String {
    // A server's ID may be a short number, which must not replace the HTTP status.
    match message.split_once(": ") {
        // The whole key is masked, like any other secret.
        _ if key == "…" => message,
        _ if key.len() >= MIN_DISTINCTIVE_KEY_BYTES => message.replace(key, KEY_PLACEHOLDER),
        Some((status, text)) => {
            format!("{status}: {}", replace_whole_word(text, key, KEY_PLACEHOLDER))
        }
        None => message,
    }
}

/// Replaces a word where no letter or digit is next to it.
fn replace_whole_word(text: &str, word: &str, replacement: &str) -> String {
    let mut out = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices(word).take_while(|_| !word.is_empty()) {
        let end = start + word.len();
        if !text[..start].ends_with(char::is_alphanumeric)
            && !text[end..].starts_with(char::is_alphanumeric)
        {
            out.extend([&text[copied..start], replacement]);
            copied = end;
        }
    }
    out + &text[copied..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_of_different_keys_have_one_message() {
        let message = |key: &str| {
            replace_item_key_with_placeholder(format!("HTTP 422: \"{key}\" is invalid"), key)
        };
        assert_eq!(message("stress-key-4"), "HTTP 422: \"${key}\" is invalid");
        assert_eq!(message("stress-key-22"), message("stress-key-4"));
    }
}
