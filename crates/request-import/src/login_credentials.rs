//! Recovers the credentials that the placeholders of a login have replaced.

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::{ProtocolFile, RequestSpec};
use fwit_plan::protocol::percent_decode;
use fwit_plan::secret::is_secret_name;

use crate::auth::auth_spec_from_header;
use crate::credentials::ImportedCredentials;
use crate::imported_request::ImportedRequest;
use crate::lenient_json::parse_lenient_json;

/// The values that the login's placeholders have replaced.
pub(crate) fn find_credentials(
    file: &ProtocolFile,
    raw: &ImportedRequest,
) -> Option<ImportedCredentials> {
    let header = raw.headers.iter().find(|(name, _)| is_secret_name(name));
    let has_second_secret = file.login.as_ref()?.request.contains("${client_secret");
    if let Some((name, value)) = header.filter(|_| !has_second_secret) {
        return ImportedCredentials::from_headers(
            &raw.headers,
            &auth_spec_from_header(name, value),
        );
    }
    let fields = |mut request: RequestSpec| {
        let mut fields = BTreeMap::new();
        edit_body_fields(&mut request, &mut |name, value| {
            drop(fields.insert(name.to_string(), value.clone()));
        });
        fields
    };
    let template = &file.login.as_ref()?.request;
    let text = raw.body.as_ref()?;
    let json = parse_lenient_json(text);
    let is_form = json.is_none()
        && template.content_type.as_deref().is_some_and(|kind| kind.contains("urlencoded"));
    let placeholders = fields(template.clone());
    let values = fields(RequestSpec {
        body: json.or_else(|| Some(text.as_str().into())),
        ..template.clone()
    });
    let value_of = |placeholder: &str| {
        let value = values.get(placeholders.iter().find(|(_, value)| *value == placeholder)?.0)?;
        Some(if is_form && !text.trim_start().starts_with('{') {
            percent_decode(&value.replace('+', " "))
        } else {
            value.clone()
        })
    };
    let pair = value_of("${user}")
        .zip(value_of("${password}"))
        .map(|(user, password)| format!("{user}:{password}"));
    if has_second_secret {
        let in_header =
            header.and_then(|(_, value)| value.split_whitespace().last()).map(String::from);
        return ImportedCredentials::new(&format!(
            "{}:{}",
            pair?,
            in_header.or_else(|| value_of("${client_secret}"))?
        ));
    }
    ImportedCredentials::new(&pair.or_else(|| value_of("${api_key}"))?)
}
