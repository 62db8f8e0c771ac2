//! Decides which of a protocol's shared headers its login gets.

use super::file::ProtocolFile;
use super::template_text::mentions_any_placeholder;

/// A header with a placeholder may need a value that exists only after the setup.
pub(super) fn is_shared_with_login(value: &str) -> bool {
    !mentions_any_placeholder(value)
}

/// Lets the login keep its headers if the shared ones are removed.
pub fn copy_shared_headers_to_login(file: &mut ProtocolFile) {
    let Some(login) = &mut file.login else { return };
    for (name, value) in file.headers.iter().filter(|(_, value)| is_shared_with_login(value)) {
        login.request.headers.entry(name.clone()).or_insert_with(|| value.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_login_keeps_only_the_fixed_shared_headers() {
        let text = r#"{"title": "T", "operations": [], "headers": {"X-Tenant": "a", "X-Id": "${uuid}"},
            "login": {"request": {"method": "POST", "path": "/login"}}}"#;
        let mut file: ProtocolFile = serde_json::from_str(text).unwrap();
        copy_shared_headers_to_login(&mut file);
        assert_eq!(Vec::from_iter(file.login.unwrap().request.headers.into_keys()), ["X-Tenant"]);
    }
}
