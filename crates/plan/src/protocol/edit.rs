//! The edits of a protocol's file that the importer and the form share.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_json::Value;

use super::file::{
    AuthSpec, BLOBS_POOL, CaptureSpec, KeySelectionSpec, LoginSpec, NO_POOL, OperationSpec,
    ProtocolFile, RequestSpec, VALUES_POOL,
};
use super::http_method::HttpMethod;
use super::login::vault_token_rejection;
use super::operation_kind::OperationKind;
use super::placeholder::is_identifier;
use super::record_target::addresses_whole_record;
use super::request_effect::RequestEffect;
use super::template_text::{
    KEY_NUMBER_PLACEHOLDER, KEY_PLACEHOLDER, KEY_PLACEHOLDER_START, mentions,
    mentions_any_placeholder, mentions_key, mentions_value, placeholder_names,
    replace_placeholders,
};
use crate::json::digits_of_placeholder;
use crate::secret::{is_credential_name, is_marked_mask, is_secret_segment, letters_in_lower_case};
use crate::url_parts::without_query;

pub use super::effect::{SEARCH_ENDPOINTS, is_read};
pub use super::path_parts::strip_query;
pub use super::request_fields::{edit_body_fields, list_unquoted_arguments};
pub use crate::id_forms::is_literal_id;

/// Makes an operation take its key from the response, and the operations on its items use these
/// keys. If no path begins like its own, these are all other operations that have a key.
pub fn take_key_from_response(file: &mut ProtocolFile, provider: usize, place: CaptureSpec) {
    let Some(pool) = make_key_provider(file, provider, place) else { return };
    link_item_operations(file, provider);
    if file.operations.iter().filter(|spec| spec.pool == pool).count() == 1 {
        let unlinked = file
            .operations
            .iter_mut()
            .filter(|spec| !spec.has_named_pool() && mentions_key(&spec.request.path));
        unlinked.for_each(|spec| use_pool(spec, &pool));
    }
}

/// Gives an operation `key_from` and a pool. Returns the pool's name.
pub fn make_key_provider(
    file: &mut ProtocolFile,
    provider: usize,
    place: CaptureSpec,
) -> Option<String> {
    let spec = file.operations.get(provider)?;
    let pool = if spec.fills_named_pool() {
        spec.pool.clone()
    } else {
        unused_pool_name(file, &spec.request.path)
    };
    let spec = file.operations.get_mut(provider)?;
    spec.key = if spec.kind == OperationKind::Read {
        KeySelectionSpec::Any
    } else {
        KeySelectionSpec::Fresh
    };
    spec.pool = pool.clone();
    spec.key_from = Some(place);
    Some(pool)
}

pub fn unused_pool_name(file: &ProtocolFile, path: &str) -> String {
    let last = strip_query(path).rsplit('/').find(|segment| is_identifier(segment));
    let base =
        last.filter(|name| ![VALUES_POOL, BLOBS_POOL, NO_POOL].contains(name)).unwrap_or("items");
    let mut names =
        std::iter::once(base.to_string()).chain((2..).map(|number| format!("{base}_{number}")));
    names.find(|name| file.operations.iter().all(|spec| spec.pool != *name)).unwrap_or_default()
}

/// Whether an operation removes the item that it addresses. One that removes something below the
/// item's path, such as `DELETE /users/${key}/sessions`, only changes the item.
pub fn removes_item(spec: &OperationSpec) -> bool {
    let mut spec = OperationSpec { key: KeySelectionSpec::Any, ..spec.clone() };
    // The values after the key belong to a part of the item.
    if let Some((before, after)) = spec.request.path.rsplit_once(KEY_PLACEHOLDER_START) {
        let (_, after) = after.split_once('}').unwrap_or_default();
        let after = replace_placeholders(after, |_| Some("part".into()));
        spec.request.path = format!("{before}{KEY_PLACEHOLDER}{after}");
    }
    spec.kind == OperationKind::Write
        && RequestEffect::on_record(&spec) == RequestEffect::Delete
        && addresses_whole_record(&spec.request)
}

/// How an operation on existing items selects its key.
pub fn known_key_selection(spec: &OperationSpec) -> KeySelectionSpec {
    if removes_item(spec) { KeySelectionSpec::Forget } else { KeySelectionSpec::Known }
}

/// Makes an operation use the keys of a pool.
pub fn use_pool(spec: &mut OperationSpec, pool: &str) {
    spec.key = known_key_selection(spec);
    spec.pool = pool.into();
    spec.request.path = spec.request.path.replace(KEY_NUMBER_PLACEHOLDER, KEY_PLACEHOLDER);
}

/// If an operation addresses one item of the collection that `provider` creates items in, the
/// range of its ID in the path. `/silence/1` also belongs to `/silences`.
pub fn item_id_in_path(provider: &OperationSpec, spec: &OperationSpec) -> Option<Range<usize>> {
    let collection =
        strip_query(&provider.request.path).trim_end_matches('/').trim_end_matches('s');
    let path = &spec.request.path;
    let rest = path.strip_prefix(collection)?.trim_start_matches('s').strip_prefix('/')?;
    let id = rest.split(['/', '?']).next()?;
    let is_key = [KEY_PLACEHOLDER, KEY_NUMBER_PLACEHOLDER].contains(&id);
    let is_example_id = is_literal_id(id) && !mentions_key(path);
    let is_id = is_key || is_example_id;
    let start = path.len() - rest.len();
    (is_id && !spec.has_named_pool()).then_some(start..start + id.len())
}

/// Makes the operations on the items of a provider's collection use its keys.
pub fn link_item_operations(file: &mut ProtocolFile, provider: usize) {
    let Some(provider) = file.operations.get(provider).cloned() else { return };
    for spec in &mut file.operations {
        let Some(id) = item_id_in_path(&provider, spec) else { continue };
        spec.request.path.replace_range(id, KEY_PLACEHOLDER);
        if let Some(id) = spec.request.body.as_mut().and_then(|body| body.get_mut("id")) {
            replace_id_by_key(id);
        }
        use_pool(spec, &provider.pool);
    }
}

/// Chooses an operation's key and pool again, after its request or the pools have changed.
pub fn update_key_selection(file: &mut ProtocolFile, operation: usize) {
    let providers: Vec<OperationSpec> =
        file.operations.iter().filter(|spec| spec.fills_named_pool()).cloned().collect();
    let Some(spec) = file.operations.get_mut(operation) else { return };
    let is_plain = matches!(
        spec.key,
        KeySelectionSpec::Any | KeySelectionSpec::Known | KeySelectionSpec::Forget
    );
    if !is_plain || spec.fills_named_pool() || spec.pool == BLOBS_POOL {
        return;
    }
    let has_key = spec.request.mentions_key();
    let has_captured_value =
        |provider: &OperationSpec| provider.capture.keys().any(|name| spec.request.mentions(name));
    let current = providers
        .iter()
        .find(|provider| provider.pool == spec.pool && (has_key || has_captured_value(provider)));
    spec.pool = if has_key { VALUES_POOL } else { NO_POOL }.into();
    let of_collection =
        providers.iter().find(|provider| has_key && item_id_in_path(provider, spec).is_some());
    let needs_existing_key = spec.kind == OperationKind::Read
        || spec.request.method == HttpMethod::Delete
        || spec.request.mentions("version");
    match of_collection.or(current) {
        Some(provider) => use_pool(spec, &provider.pool),
        None if has_key && needs_existing_key => use_pool(spec, VALUES_POOL),
        None => spec.key = KeySelectionSpec::Any,
    }
}

/// Another example ID in a body would address another record than the path does.
fn replace_id_by_key(id: &mut Value) {
    let is_number = id.is_number() || id.as_str().and_then(digits_of_placeholder).is_some();
    if is_number {
        *id = "${key|typed}".into();
    } else if id.is_string() {
        *id = KEY_PLACEHOLDER.into();
    }
}

/// Of the one flow of an import, of the form, and of a plan in the short form.
pub const FLOW_NAME: &str = "main";

/// Leaves room in an operation's name for a prefix and a number.
const MAX_NAME_STEM_CHARS: usize = 50;

/// An unused name for an operation: that in the source, or one made from method and path.
pub fn unique_operation_name(
    source_name: &str,
    request: &RequestSpec,
    used_names: &mut BTreeSet<String>,
) -> String {
    let path = without_query(&request.path);
    let is_value = |part| {
        mentions_any_placeholder(part)
            || is_literal_id(part)
            || is_secret_segment(part)
            || is_marked_mask(part)
    };
    let last = path.rsplit('/').find(|part| !part.is_empty() && !is_value(part));
    let url_name = placeholder_names(path).next().filter(|_| !path.starts_with('/'));
    let base = if source_name.trim().is_empty() {
        format!("{}_{}", request.method.name(), last.or(url_name).unwrap_or("root"))
    } else {
        source_name.to_string()
    };
    let name: String = to_snake_case(&base).chars().take(MAX_NAME_STEM_CHARS).collect();
    let name = if name.starts_with(|c: char| c.is_ascii_lowercase()) {
        name
    } else {
        format!("op_{name}")
    };
    let numbered = (2..).map(|i| format!("{name}_{i}"));
    let free = std::iter::once(name.clone()).chain(numbered).find(|n| !used_names.contains(n));
    let free = free.unwrap_or(name);
    used_names.insert(free.clone());
    free
}

/// Keeps ASCII letters and digits, with one `_` between words.
fn to_snake_case(text: &str) -> String {
    let mut name = String::new();
    let mut before = ' ';
    for c in text.chars() {
        // `listPets` becomes `list_pets`.
        if c.is_ascii_uppercase() && before.is_ascii_lowercase() {
            name.push('_');
        }
        before = c;
        match c.to_ascii_lowercase() {
            c if c.is_ascii_alphanumeric() => name.push(c),
            _ if !name.is_empty() && !name.ends_with('_') => name.push('_'),
            _ => {}
        }
    }
    name.trim_matches('_').to_string()
}

/// Sets the login, with placeholders instead of the credentials in its body. Returns the names of
/// the fields that were left empty.
pub fn set_login(
    file: &mut ProtocolFile,
    mut request: RequestSpec,
    token: CaptureSpec,
) -> Vec<String> {
    let emptied = replace_credentials_by_placeholders(&mut request);
    let renew_on = Vec::from_iter(vault_token_rejection(&token));
    file.login = Some(LoginSpec {
        origin: None,
        request,
        token: Some(token),
        response_rules: Vec::new(),
        lifetime_s: None,
        optional: false,
        renew_on,
    });
    if file.auth.as_ref().is_none_or(|auth| auth.basic) {
        file.auth = Some(AuthSpec {
            sigv4: false,
            header: "Authorization".into(),
            prefix: "Bearer ".into(),
            basic: false,
        });
    }
    emptied
}

/// The fields that name the user, the most specific first. They are in lower case, without `_` and `-`.
const USER_FIELDS: [&str; 8] =
    ["username", "user", "email", "login", "userid", "identity", "account", "name"];
/// They take the place of the user in a program's login.
const PROGRAM_FIELDS: [&str; 3] = ["clientid", "roleid", "accesskeyid"];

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
        let user = USER_FIELDS
            .iter()
            .chain(&PROGRAM_FIELDS)
            .find_map(|known| names.iter().find(|name| letters_in_lower_case(name) == *known));
        let secrets: Vec<&'a String> =
            names.iter().filter(|name| is_credential_name(name) && Some(*name) != user).collect();
        let password =
            secrets.iter().copied().find(|name| letters_in_lower_case(name).contains("pass"));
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
fn replace_credentials_by_placeholders(request: &mut RequestSpec) -> Vec<String> {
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
