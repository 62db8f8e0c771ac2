//! Pasted cookies. They are the credentials of a native run, so they never enter a protocol.

use fwit_plan::data::COOKIE;
use fwit_plan::protocol::file::ProtocolFile;

use crate::credentials::ImportedCredentials;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;

/// Whether the imported requests may have cookies, which only the native engine can send.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PastedCookies {
    #[default]
    LeftOut,
    Kept,
}

/// The pasted `cookies`, if the protocol sends its key in another header and has no cookie jars.
pub(crate) fn cookies_beside_key(
    file: &ProtocolFile,
    cookies: Option<ImportedCredentials>,
    notes: &mut Notes,
) -> Option<ImportedCredentials> {
    let key_header = &file.auth.as_ref()?.header;
    if cookies.is_none() || file.cookies || key_header.eq_ignore_ascii_case(COOKIE) {
        return None;
    }
    notes.push(format!(
        "The native engine sends the cookies beside {key_header}. Paste them again after a reload."
    ));
    cookies
}

/// Replaces each request's cookies by [`ImportedRequest::has_cookies`]. Returns those of the last
/// request, because a recording may begin before the login.
pub(crate) fn take_cookies(requests: &mut [ImportedRequest]) -> Option<ImportedCredentials> {
    let mut credentials = None;
    for request in requests {
        let cookies =
            request.headers.extract_if(.., |(name, _)| name.trim().eq_ignore_ascii_case(COOKIE));
        let cookies = Vec::from_iter(cookies.map(|(_, value)| value.trim().to_owned()));
        request.has_cookies = !cookies.is_empty();
        credentials = ImportedCredentials::new(&cookies.join("; ")).or(credentials);
    }
    credentials
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{ImportOptions, ImportedProtocol};

    fn import_requests(text: &str, cookies: PastedCookies) -> Result<ImportedProtocol, String> {
        crate::import_requests(text, &ImportOptions { cookies, ..ImportOptions::default() })
    }

    #[test]
    fn cookies_become_the_credentials_and_their_csrf_token_stays() {
        let token = "0123456789abcdefXYZ";
        let text = format!(
            "curl a:1/admin/ -H 'Cookie: theme=dark'\n\
             curl a:1/admin/add -b 'shop=SECRET1; seen=12:30; csrftoken={token}' -b id=SECRET2 \
             -H 'X-CSRFToken: {token}' -d 'csrfmiddlewaretoken={token}&name=a'"
        );
        let imported = import_requests(&text, PastedCookies::Kept).unwrap();
        let cookies = format!("shop=SECRET1; seen=12:30; csrftoken={token}; id=SECRET2");
        assert_eq!(imported.credentials, ImportedCredentials::new(&cookies));
        let file = json!(imported.file);
        let post = &file["operations"][1]["request"];
        assert_eq!(file["auth"], json!({ "header": "Cookie" }));
        assert_eq!(post["headers"]["X-CSRFToken"], token);
        assert_eq!(post["body"], format!("csrfmiddlewaretoken={token}&name=a"));
        let masked = imported.mask_secrets(&text);
        assert!(!format!("{file}{masked}").contains("SECRET"), "{masked}");
        let again = import_requests(&masked, PastedCookies::Kept).unwrap();
        assert_eq!((again.file, again.credentials), (imported.file, None));

        let for_browser = import_requests(&text, PastedCookies::LeftOut).unwrap();
        assert!(
            !format!("{}{}", json!(for_browser.file), for_browser.mask_secrets(&text))
                .contains("SECRET")
        );
        assert!(
            for_browser.file.auth.is_none()
                && for_browser.notes.concat().contains("fwit serve --native")
        );
    }

    #[test]
    fn cookies_are_kept_beside_another_key() {
        let text = "curl a:1/a -b id=SECRET1\ncurl a:1/b -b id=SECRET1\ncurl a:1/c -b id=SECRET1 -H 'X-Api-Key: SECRET2'";
        for order in [crate::RequestOrder::Ignored, crate::RequestOrder::Kept] {
            let options = ImportOptions { cookies: PastedCookies::Kept, order, only: Vec::new() };
            let imported = crate::import_requests(text, &options).unwrap();
            assert_eq!(imported.credentials, ImportedCredentials::new("SECRET2"));
            assert_eq!(imported.cookies, ImportedCredentials::new("id=SECRET1"));
            let shown = format!("{imported:?}{}", imported.mask_secrets(text));
            assert!(!shown.contains("SECRET") && !shown.contains("left out"), "{shown}");
        }
    }
}
