//! Replaces the credentials in an example of a login by placeholders.

use crate::protocol::file::RequestSpec;
use crate::protocol::request_fields::edit_body_fields;
use crate::protocol::template_text::{mentions, mentions_key, mentions_value};
use crate::secret::is_credential_name;

/// The fields of a login that name the user, the most specific first. They are in lower case,
/// without `_` and `-`.
const USER_FIELDS: [&str; 11] = [
    "username",
    "user",
    "email",
    "login",
    "userid",
    "identity",
    "account",
    "name",
    "clientid",
    "roleid",
    "accesskeyid",
];

/// The names of the fields in a login's body that get a placeholder.
struct CredentialFields<'a> {
    user: Option<&'a String>,
    /// The password, or without a user the API key.
    secret: Option<&'a String>,
    client_secret: Option<&'a String>,
    /// Whether the body has both a user and a password.
    has_password: bool,
}

impl<'a> CredentialFields<'a> {
    /// `names` are those of all fields of the body.
    fn find(names: &'a [String], has_key_in_header: bool) -> CredentialFields<'a> {
        let normalize = |name: &str| name.to_ascii_lowercase().replace(['_', '-'], "");
        let user = USER_FIELDS
            .iter()
            .find_map(|known| names.iter().find(|name| normalize(name) == *known));
        let secrets: Vec<&'a String> =
            names.iter().filter(|name| is_credential_name(name) && Some(*name) != user).collect();
        let password = secrets.iter().copied().find(|name| normalize(name).contains("pass"));
        let has_password = user.is_some() && password.is_some();

        // A client's credentials in a header may come with those of a user in the body.
        let is_only_client = has_key_in_header && !has_password;
        if secrets.is_empty() || is_only_client {
            return CredentialFields {
                user: None,
                secret: None,
                client_secret: None,
                has_password,
            };
        }
        let secret = password.or(secrets.first().copied());
        let client_secret = if user.is_some() && !has_key_in_header {
            secrets.iter().copied().find(|name| Some(*name) != secret)
        } else {
            None
        };
        CredentialFields { user, secret, client_secret, has_password }
    }

    fn placeholder_for(&self, name: &str) -> Option<&'static str> {
        let is = |field: Option<&String>| field.is_some_and(|field| field == name);
        if is(self.secret) {
            Some(if self.user.is_some() { "${password}" } else { "${api_key}" })
        } else if is(self.client_secret) {
            Some("${client_secret}")
        } else if is(self.user) {
            Some("${user}")
        } else {
            None
        }
    }
}

/// Other secrets, keys and values are emptied, because a login has none. Returns their names.
pub(super) fn replace_credentials_by_placeholders(request: &mut RequestSpec) -> Vec<String> {
    let has_key_in_header = request.headers.values().any(|value| mentions(value, "api_key"));
    let mut names: Vec<String> = Vec::new();
    edit_body_fields(request, &mut |name, _| names.push(name.to_string()));
    let credentials = CredentialFields::find(&names, has_key_in_header);

    if credentials.has_password {
        for value in request.headers.values_mut() {
            *value = value
                .replace("${api_key|base64}", "${client_secret}")
                .replace("${api_key}", "${client_secret}");
        }
    }

    let mut emptied = Vec::new();
    edit_body_fields(request, &mut |name, value| {
        if let Some(placeholder) = credentials.placeholder_for(name) {
            *value = placeholder.into();
        } else if is_credential_name(name) || mentions_key(value) || mentions_value(value) {
            value.clear();
            emptied.push(name.to_string());
        }
    });
    emptied
}
