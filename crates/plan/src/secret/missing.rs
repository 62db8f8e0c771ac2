//! The secrets of which a plan has only the masks. A mask is never sent: a plan that has one runs
//! only after the user has supplied its secret.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::literals::SecretVisitor;
use super::mask_style::{MaskStyle, is_mask, number_of_mask};

/// A secret of which a plan has only the mask. It may occur in several requests.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MissingSecret {
    /// Of its header or field.
    pub name: String,
    mask: String,
}

impl MissingSecret {
    /// Whether it is the whole value of the header with this name.
    pub fn is_header(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name) && self.mask == MaskStyle::Header.mask(1)
    }
}

impl fmt::Display for MissingSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match number_of_mask(&self.mask) {
            Some(number @ 2..) => write!(f, "{} ({number})", self.name.escape_debug()),
            _ => write!(f, "{}", self.name.escape_debug()),
        }
    }
}

/// The masks in protocols, plans or the settings of an experiment, each once.
pub fn find_missing_secrets(settings: &impl Serialize) -> Vec<MissingSecret> {
    let mut json = serde_json::to_value(settings).unwrap_or_default();
    let mut missing = Vec::new();
    let mut collect = |name: &str, text: &str, _| {
        missing
            .extend(is_mask(text).then(|| MissingSecret { name: name.into(), mask: text.into() }));
        None
    };
    SecretVisitor::new(&mut collect).visit("", &mut json);
    missing.sort();
    missing.dedup();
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
    let mut fill = |name: &str, text: &str, _| {
        let secret = secrets.get(&MissingSecret { name: name.into(), mask: text.into() })?;
        Some(secret.replace("${", "${$}{"))
    };
    SecretVisitor::new(&mut fill).visit("", &mut json);
    crate::json::from_value(&json).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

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
        assert!(message.contains("“X-Who”, “who”"), "{message}");
    }

    #[test]
    fn only_whole_masks_count() {
        for text in ["left-out-1", "left-out-02", "left out-2", "left-outer", "left", "left-out-"] {
            assert!(!is_mask(text), "{text}");
        }
    }
}
