//! Hides the secrets in the text of commands, so that it can be shown and stored.

mod named_secrets;

use std::ops::Range;

use fwit_plan::json::to_compact_string;

use self::named_secrets::find_named_secrets;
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
            !protocol.contains(value) && !value.contains("://")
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::import_protocol;

    #[test]
    fn masked_commands_have_no_secret_and_the_same_requests() {
        for text in [
            "curl a:1/x -H 'Authorization: Bearer SECRET1' -H 'X-Api-Key: SECRET2'",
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
