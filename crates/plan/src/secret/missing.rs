//! The secrets of which a plan has only the masks. A mask is never sent: a plan that has one runs
//! only after the user has supplied its secret.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::copies::edit_free_texts;
use super::literals::SecretVisitor;
use super::mask_style::{
    HEADER_MASK, find_marked_masks, fingerprint_mask, is_marked_mask, is_mask, mark_of_mask,
};

/// A secret of which a plan has only the mask. It may occur in several requests.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MissingSecret {
    /// Of its header or field, or else of its place, such as `path` or `expect`.
    pub name: String,
    mask: String,
}

impl MissingSecret {
    /// Whether it is the whole value of the header with this name.
    pub fn is_header(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
            && (self.mask == HEADER_MASK || is_marked_mask(&self.mask))
    }

    /// Whether its mask has the fingerprint of this value.
    pub fn is_fingerprint_of(&self, value: &str) -> bool {
        self.mask == fingerprint_mask(value)
    }

    /// Whether a mask at a place of this name stands for it.
    fn is_at(&self, name: &str, mask: &str) -> bool {
        self.mask == mask && (self.name == name || is_marked_mask(mask))
    }
}

impl fmt::Display for MissingSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match mark_of_mask(&self.mask) {
            Some(mark) => write!(f, "{} ({mark})", self.name.escape_debug()),
            None => write!(f, "{}", self.name.escape_debug()),
        }
    }
}

/// Calls `edit` with the name and the text of each mask. It may return another text for that place.
fn edit_masks(json: &mut Value, mut edit: impl FnMut(&str, &str) -> Option<String>) {
    let mut edit_whole = |name: &str, text: &str, _| is_mask(text).then(|| edit(name, text))?;
    SecretVisitor::new(&mut edit_whole).visit("", json);
    edit_free_texts(json, &mut |place, text| {
        for range in Vec::from_iter(find_marked_masks(text)).into_iter().rev() {
            if let Some(replacement) = edit(place, &text[range.clone()]) {
                text.replace_range(range, &replacement);
            }
        }
    });
}

/// The masks in protocols, plans or the settings of an experiment, each once.
pub fn find_missing_secrets(settings: &impl Serialize) -> Vec<MissingSecret> {
    let mut json = serde_json::to_value(settings).unwrap_or_default();
    let mut missing = Vec::<MissingSecret>::new();
    edit_masks(&mut json, |name, mask| {
        if !missing.iter().any(|known| known.is_at(name, mask)) {
            missing.push(MissingSecret { name: name.into(), mask: mask.into() });
        }
        None
    });
    missing.sort();
    missing
}

/// Says which secrets must be supplied before any request is sent; `None` if there is no mask.
pub fn describe_missing_secrets(settings: &impl Serialize) -> Option<String> {
    let missing = find_missing_secrets(settings);
    let first = missing.first()?;
    let names = Vec::from_iter(missing.iter().map(|secret| format!("“{secret}”")));
    Some(format!(
        "The plan lacks the value of {}, because results and links contain no secrets. Replace \
         “{}” in the plan with the value, or give a header with -H.",
        names.join(", "),
        first.mask
    ))
}

/// Puts secrets in the places of their masks. They are sent as they are, without placeholders.
///
/// # Errors
/// If the settings can't be read with these values.
pub fn with_secrets<T: Serialize + DeserializeOwned>(
    settings: &T,
    secrets: &BTreeMap<MissingSecret, String>,
) -> Result<T, String> {
    let mut json = serde_json::to_value(settings).map_err(|error| error.to_string())?;
    edit_masks(&mut json, |name, mask| {
        let (_, value) = secrets.iter().find(|(secret, _)| secret.is_at(name, mask))?;
        Some(value.replace("${", "${$}{"))
    });
    crate::json::from_value(&json).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::secret::{redact_plan_secrets, without_secrets};

    fn requests([a, b]: [&str; 2]) -> Value {
        let request = |secret: &str| {
            json!({ "request": {
                "path": format!("/a?page=1&access_token={secret}"),
                "headers": { "Authorization": secret, "Accept": "text/plain" },
                "body": { "user": "me", "password": secret },
            }})
        };
        json!({ "operations": [request(a), request(b), request(a)] })
    }

    proptest! {
        #[test]
        fn supplying_the_missing_secrets_restores_the_plan(a in "A[a-z0-9]{8}", b in "B[a-z0-9]{8}") {
            let plan = requests([&a, &b]);
            prop_assert_eq!(describe_missing_secrets(&plan), None);
            let masked = without_secrets(plan.clone());
            prop_assert!(!masked.to_string().contains(&a) && !masked.to_string().contains(&b));
            prop_assert!(redact_plan_secrets(&mut masked.clone()).is_empty());

            let missing = find_missing_secrets(&masked);
            prop_assert_eq!(missing.len(), 6);
            let supply = |secret: MissingSecret| {
                let value = if secret.to_string().ends_with("(2)") { &b } else { &a };
                (secret, value.clone())
            };
            let secrets = missing.into_iter().map(supply).collect();
            prop_assert_eq!(with_secrets(&masked, &secrets), Ok(plan));
        }
    }

    #[test]
    fn a_token_that_was_recognized_by_its_form_is_missing_too() {
        let token = "eyJhbGciOiJub25lIn0.eyJzdWIiOiJhIn0.c2ln";
        let request =
            json!({ "path": "/a", "headers": { "X-Who": token }, "body": { "who": token } });
        let message = describe_missing_secrets(&without_secrets(request)).unwrap();
        assert!(message.contains("of “X-Who ("), "{message}");
    }

    #[test]
    fn lookalikes_and_copies_are_restored_as_they_were_written() {
        let keys = ["q7/Zk3v+Q9xL%2B2mN8pR4tW==", "Zk3vQ9xL2mN8pR4tW7yB"];
        let plan = json!({
            "request": {
                "path": format!("/hooks/{}?code={}", keys[1], keys[0]),
                "body": { "password": "hunter-22" },
            },
            "expect": { "contains": format!("hunter-22 at {}x", keys[1]) },
        });
        let masked = without_secrets(plan.clone());
        let missing = find_missing_secrets(&masked);
        let names = Vec::from_iter(missing.iter().map(|secret| secret.name.as_str()));
        assert_eq!(names, ["code", "expect", "password", "path"]);
        let supply = |secret: MissingSecret| {
            let key = keys.into_iter().find(|key| secret.is_fingerprint_of(key));
            (secret, key.unwrap_or("hunter-22").to_owned())
        };
        assert_eq!(with_secrets(&masked, &missing.into_iter().map(supply).collect()), Ok(plan));
    }

    #[test]
    fn only_whole_masks_count() {
        for text in ["left-out-1", "left-out-02", "left out-2", "left-outer", "left", "left-out-"] {
            assert!(!is_mask(text), "{text}");
        }
    }
}
