//! Hides the secrets in the text of commands, so that it can be shown and stored.

use std::ops::Range;

use fwit_plan::json::to_compact_string;
use fwit_plan::secret::{is_secret_name, is_token_header, strip_known_scheme};
use fwit_plan::url_parts::has_scheme;

use crate::imported_protocol::ImportedProtocol;

/// Stands for a secret. A text that has it is imported like the original, without credentials.
pub const SECRET_MASK: &str = "••••••";

impl ImportedProtocol {
    /// The imported text without its credentials, and without the other secrets that the import
    /// has left out.
    pub fn mask_secrets(&self, text: &str) -> String {
        let protocol = to_compact_string(&(&self.file, &self.nodes));
        let mut ranges = find_named_secrets(text);
        // The next import of the text must still find the data and the addresses.
        ranges.retain(|range| {
            let value = &text[range.clone()];
            !protocol.contains(value) && !has_scheme(value)
        });
        if let Some(credentials) = &self.credentials {
            // Of `user:password`, only the password is secret.
            let secret = credentials.0.split_once(':').map_or(&*credentials.0, |parts| parts.1);
            let found = text.match_indices(secret).map(|(start, _)| start..start + secret.len());
            let is_value = |range: &Range<usize>| {
                text[..range.start].ends_with([':', '=', ' ', '"', '\''])
                    && !text[range.end..].starts_with(char::is_alphanumeric)
            };
            ranges.extend(found.filter(|range| !range.is_empty()).filter(is_value));
        }
        ranges.sort_by_key(|range| range.start);
        let mut masked = String::new();
        let mut copied = 0;
        for range in ranges {
            if let Some(before) = text.get(copied..range.start) {
                masked.extend([before, SECRET_MASK]);
            }
            copied = copied.max(range.end);
        }
        masked + &text[copied..]
    }
}

// Finds the secrets in the text of commands by what precedes them. The text is not parsed, because
// everything else in it must stay as it was typed.

/// The options of curl whose argument is a secret, or `user:password`.
const SECRET_OPTIONS: [&str; 3] = [" -u", " --user", " --oauth2-bearer"];
const COOKIE_OPTIONS: [&str; 2] = [" -b", " --cookie"];

/// The values after secret names and options, and the passwords in URLs.
fn find_named_secrets(text: &str) -> Vec<Range<usize>> {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
    let mut ranges = Vec::new();
    for (at, separator) in text.match_indices([':', '=']) {
        let before = text[..at].trim_end_matches(['"', '\'', '\\']);
        let (rest, name) = before.split_at(before.trim_end_matches(is_in_name).len());
        let is_host_or_path = rest.ends_with(['/', '.', '@']);
        // A quote before the colon ends the name of a JSON field.
        let is_header = separator == ":" && before.len() == at;
        let is_secret = if is_header { is_token_header(name) } else { is_secret_name(name) };
        if name.eq_ignore_ascii_case("cookie") {
            ranges.push(value_at(text, at + 1, "'\"\\\n"));
        } else if is_secret && !is_host_or_path {
            ranges.push(value_at(text, at + 1, " '\"\\\n&,;})"));
        }
    }
    for (at, option) in SECRET_OPTIONS.iter().flat_map(|option| text.match_indices(option)) {
        if text[at + option.len()..].starts_with([' ', '=']) {
            let value = value_at(text, at + option.len() + 1, " '\"\n");
            let user_length = text[value.clone()].find(':').map_or(0, |colon| colon + 1);
            ranges.push(value.start + user_length..value.end);
        }
    }
    for (at, option) in COOKIE_OPTIONS.iter().flat_map(|option| text.match_indices(option)) {
        if let Some(argument) = text[at + option.len()..].strip_prefix([' ', '=']) {
            let quote = argument.trim_start().get(..1).filter(|first| "'\"".contains(first));
            ranges.push(value_at(text, at + option.len() + 1, quote.unwrap_or(" \n")));
        }
    }
    for (at, _) in text.match_indices("://") {
        let authority = value_at(text, at + 3, " '\"\n/");
        let user_info = text[authority.clone()].rsplit_once('@').unwrap_or_default().0;
        let password = user_info.find(':').map(|colon| colon + 1..user_info.len());
        ranges
            .extend(password.map(|part| authority.start + part.start..authority.start + part.end));
    }
    ranges.retain(|range| !range.is_empty() && !text[range.clone()].starts_with(['$', '`', '{']));
    ranges
}

/// From `start` to the first of `ends`, without an opening quote and a scheme such as `Bearer`.
fn value_at(text: &str, start: usize, ends: &str) -> Range<usize> {
    let value = text[start..].trim_start_matches([' ', '\\']);
    let value = value.strip_prefix(['"', '\'']).unwrap_or(value);
    let value = strip_known_scheme(value);
    let start = text.len() - value.len();
    start..start + value.find(|c| ends.contains(c)).unwrap_or(value.len())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::import_protocol;

    #[test]
    fn masked_commands_have_no_secret_and_the_same_requests() {
        for text in [
            "curl a:1/x -H 'Authorization: Bearer SECRET1' -H 'X-Api-Key: SECRET2'",
            "curl 'a:1/x?key=page' -H 'Authorization: Bearer SECRET1' -H 'Key: SECRET2'",
            "curl -u me:SECRET a:1/x -H 'Cookie: a=SECRET2; b=SECRET3'",
            "curl 'http://me:SEC%40RET@a:1/x?api_key=SECRET2&page=2'",
            "T=SECRET\ncurl http://auth:1/x -H \"Authorization: Bearer $T\"",
            "curl a:1/x -H 'Authorization: Basic bWU6U0VDUkVU'",
            "T=$(curl a:1/login --json '{\"user\":\"me\",\"password\":\"SECRET\"}' | jq -r .token)\n\
             curl a:1/x -H \"Authorization: Bearer $T\" --json '{\"auth_type\":\"basic\"}'",
        ] {
            let imported = import_protocol(text).unwrap();
            let masked = imported.mask_secrets(text);
            assert!(!masked.contains("SEC") && !masked.contains("bWU6"), "{masked}");
            let again = import_protocol(&masked).unwrap();
            assert_eq!(again.mask_secrets(&masked), masked);
            assert_eq!((again.file, again.nodes), (imported.file, imported.nodes), "{masked}");
            assert_eq!(again.credentials, None, "{masked}");
        }
    }

    proptest! {
        #[test]
        fn masks_any_text_without_panic(text in "(token|-u |://|[ :=@'\"•éa/\\\\]){0,30}") {
            import_protocol("curl -u a:é a:1").unwrap().mask_secrets(&text);
        }
    }
}
