//! Makes the request for one URL of a curl command.

use super::{CurlOptions, substitute_variables};
use crate::auth::basic_authorization;
use crate::curl::host::resolve_origin_and_path;
use crate::curl::variable_placeholders::{resolve_url_path_variables, variables_to_placeholders};
use crate::curl::variables::ShellVariables;
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::placeholders::{KEY_PLACEHOLDER, VALUE_PLACEHOLDER};
use crate::typed_url::TypedUrl;
use crate::urls::{OriginAndPath, remove_dot_segments, strip_credentials};
use crate::variable_markers::restore_variable_syntax;

impl CurlOptions {
    /// `None` if it is no HTTP URL.
    pub(super) fn request_for_url(
        &self,
        url: &str,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) -> Option<ImportedRequest> {
        let credentials = TypedUrl::parse(url).and_then(|url| url.credentials).unwrap_or_default();
        let stripped = strip_credentials(url);
        let has_user = stripped.is_some();
        let url = stripped.as_deref().unwrap_or(url);
        let Some(OriginAndPath { origin, path }) = resolve_origin_and_path(url, variables, notes)
        else {
            let url = restore_variable_syntax(url);
            notes.push(format!("“{url}” is not an HTTP URL: it was left out."));
            return None;
        };

        let mut raw = ImportedRequest {
            origin: if self.has_socket { String::new() } else { origin },
            path: self.path_and_query(&path, variables, notes),
            ..self.raw.clone()
        };
        if has_user && raw.header("authorization").is_none() {
            raw.headers.push(("Authorization".into(), basic_authorization(&credentials)));
        }
        Some(raw)
    }

    fn path_and_query(
        &self,
        url_path: &str,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) -> String {
        let mut path = self.target.clone().unwrap_or_else(|| remove_dot_segments(url_path));
        if let Some(file) = self.upload.as_ref().filter(|_| path.ends_with('/')) {
            path.push_str(file.rsplit('/').next().unwrap_or_default());
        }
        let mut path = resolve_url_path_variables(&path, variables, notes);
        for part in &self.query {
            if !path.ends_with(['?', '&']) {
                path.push(if path.contains('?') { '&' } else { '?' });
            }
            path.push_str(&variables_to_placeholders(
                &substitute_variables(part, variables),
                |name| if name == "key" { KEY_PLACEHOLDER } else { VALUE_PLACEHOLDER },
                notes,
            ));
        }
        path
    }
}
