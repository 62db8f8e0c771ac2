//! Removes the copies of a header's secret from the other parts of the requests.

use std::collections::BTreeMap;

use fwit_plan::protocol::encode_query_value;
use fwit_plan::secret::{is_csrf_name, is_literal_secret};

use crate::imported_request::ImportedRequest;
use crate::notes::Notes;

/// Removes the secrets of all requests' headers from the paths, bodies and other headers, whatever
/// their fields are called.
pub(crate) fn remove_header_secrets_elsewhere(requests: &mut [ImportedRequest], notes: &mut Notes) {
    /// A shorter key, such as `test`, also occurs by chance.
    const MIN_SECRET_BYTES: usize = 12;
    /// Bounds the time for a recording in which each request has its own signature.
    const MAX_SECRETS: usize = 100;
    let mut secrets = BTreeMap::new();
    let headers = requests.iter().flat_map(|raw| {
        raw.headers.iter().filter(|(name, _)| !(raw.has_cookies && is_csrf_name(name)))
    });
    for (name, value) in headers {
        let secret = value.split_whitespace().last().unwrap_or_default();
        if secret.len() >= MIN_SECRET_BYTES
            && secrets.len() < MAX_SECRETS
            && is_literal_secret(name, secret)
        {
            secrets.extend(
                [secret.to_string(), encode_query_value(secret)].map(|form| (form, name.clone())),
            );
        }
    }
    for raw in requests {
        let headers =
            raw.headers.iter_mut().filter(|(name, value)| !is_literal_secret(name, value));
        for text in headers.map(|(_, value)| value).chain([&mut raw.path]).chain(&mut raw.body) {
            for (secret, name) in &secrets {
                if text.contains(secret) {
                    *text = text.replace(secret, "left-out");
                    notes.push(format!("The value of {name} also occurs elsewhere in the requests. It became “left-out”."));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_json_web_token_is_a_secret_in_any_field() {
        let command = r#"curl 'a:1/b?r=eyJhb.eyJzd.c2ln' --json '{"refresh":"eyJhb.eyJzd.c2ln"}'"#;
        assert!(!format!("{:?}", crate::import_protocol(command).unwrap()).contains("eyJ"));
    }

    #[test]
    fn secrets_are_removed_from_fields_with_any_name() {
        let command = r#"curl 'http://a/b;jsessionid=SECRET1?t=SECRET2-12345' -H 'Authorization: Bearer SECRET2-12345' --json '["SECRET2-12345","pg://u:SECRET3@h/x"]'"#;
        let text = format!("{:?}", crate::import_protocol(command).unwrap());
        assert!(!text.to_uppercase().contains("SECRET") && text.contains("pg://u:@h/x"), "{text}");
    }
}
