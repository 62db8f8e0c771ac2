//! Tells by the name of a header or a field whether it has a secret.

/// Words that, before `key` or `token`, indicate data rather than a secret.
const NON_SECRET_QUALIFIERS: [&str; 30] = [
    "cache",
    "continuation",
    "end",
    "first",
    "foreign",
    "from",
    "group",
    "hash",
    "idempotency",
    "item",
    "last",
    "max",
    "message",
    "min",
    "next",
    "object",
    "order",
    "page",
    "partition",
    "prev",
    "primary",
    "public",
    "range",
    "routing",
    "row",
    "sort",
    "start",
    "surrogate",
    "sync",
    "to",
];

const SECRET_WORD_STARTS: [&str; 4] = ["credential", "secret", "signature", "password"];

/// For names whose words are not separated, such as `PHPSESSID` and `accesstoken`.
const SECRET_WORD_ENDS: [&str; 9] = [
    "sessid",
    "sessionid",
    "apikey",
    "accesskey",
    "authkey",
    "secretkey",
    "token",
    "secret",
    "password",
];

/// A field whose name ends like this only describes a secret.
const DESCRIBING_NAME_ENDS: [&str; 7] = ["type", "method", "flow", "mode", "name", "url", "ttl"];

/// Whether a header or a parameter with this name contains a secret.
pub fn is_secret_name(name: &str) -> bool {
    let words = split_into_lowercase_words(name);
    let before = |i: usize| i.checked_sub(1).and_then(|i| words.get(i)).map(String::as_str);
    words.iter().enumerate().any(|(i, word)| match word.as_str() {
        // A parameter `key` is usually the key in a key-value store.
        "key" => before(i).is_some_and(|before| !NON_SECRET_QUALIFIERS.contains(&before)),
        "assertion" => before(i).is_none_or(|before| before == "client"),
        "token" => before(i).is_none_or(|before| !NON_SECRET_QUALIFIERS.contains(&before)),
        // Paging cursors of OData.
        "skiptoken" | "deltatoken" => false,
        "jwt" | "pass" | "passphrase" | "pwd" | "passwd" | "sig" | "session" => true,
        word => {
            is_auth_word(word)
                || SECRET_WORD_STARTS.iter().any(|start| word.starts_with(start))
                || SECRET_WORD_ENDS.iter().any(|end| word.ends_with(end))
        }
    })
}

/// `auth` and `authorization` are, but `author` and `authority` are not.
fn is_auth_word(word: &str) -> bool {
    word.starts_with("authoriz") || (word.starts_with("auth") && !word.starts_with("author"))
}

/// Whether a field has a secret. Fields such as `auth_type` only describe one.
pub(crate) fn is_credential_name(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    is_secret_name(name) && !DESCRIBING_NAME_ENDS.iter().any(|end| lower.ends_with(end))
}

/// Whether it names a CSRF token, which is useless without its cookie, and selects no record.
pub fn is_csrf_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["csrf", "xsrf", "authenticity_token", "requestverificationtoken"]
        .iter()
        .any(|part| name.contains(part))
}

/// Whether a text has a name such as `password2` or `user_pwd`.
pub fn mentions_password(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    text.contains("pass") || text.contains("pwd")
}

/// The words of a name, in lower case: `api` and `key` of `X-Api-Key`, `api_key` and `apiKey`.
pub(crate) fn split_into_lowercase_words(name: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut before = ' ';
    for c in name.chars() {
        let is_camel_case_start = c.is_uppercase() && before.is_lowercase();
        if !c.is_alphanumeric() || is_camel_case_start {
            words.push(String::new());
        }
        if let Some(word) = words.last_mut().filter(|_| c.is_alphanumeric()) {
            word.extend(c.to_lowercase());
        }
        before = c;
    }
    words.retain(|word| !word.is_empty());
    words
}
