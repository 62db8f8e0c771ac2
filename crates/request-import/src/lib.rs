//! Builds a protocol from curl commands, a HAR file or an OpenAPI document.
//!
//! The result is a draft for the user to edit: operations, each with its request. Placeholders for
//! keys and values are inserted where they clearly belong. Otherwise the request is unchanged.

mod auth;
mod body_records;
mod cookies;
mod credentials;
mod curl;
mod escaping;
mod existing_records;
mod failed_requests;
mod fixed_bodies;
mod flow;
mod graphql;
mod har;
mod header_secrets;
mod id_names;
mod imported_protocol;
mod imported_request;
mod input;
mod json_size;
mod json_values;
mod lenient_json;
mod login;
mod login_credentials;
mod mask;
mod mix;
mod multipart;
mod notes;
mod openapi;
mod origins;
mod path_encoding;
mod placeholders;
mod plain_urls;
mod recorded_response;
mod reference_markers;
mod references;
mod request;
mod response_variables;
mod risks;
mod search_endpoints;
mod service_filter;
mod shell;
mod source_comparison;
mod typed_url;
mod urls;
mod variable_markers;
#[cfg(test)]
mod workflow_tests;

use serde_json::Value;

pub use self::auth::auth_spec_from_header;
pub use self::cookies::PastedCookies;
pub use self::credentials::ImportedCredentials;
pub use self::escaping::escape_unknown_placeholders;
pub use self::imported_protocol::{ImportedProtocol, USERS_FILE};
use self::input::{ImportInput, detect_input};
pub use self::mask::SECRET_MASK;
use self::mix::build_protocol;
pub use self::openapi::OperationChoice;
pub use self::plain_urls::protocol_for_paths;
pub use self::typed_url::{TypedUrl, is_url};
pub use self::urls::{UNENCODED_PASSWORD_ADVICE, has_unencoded_password};

/// What an import makes of the order of commands or recorded requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RequestOrder {
    /// Each distinct request is an operation of the mix.
    #[default]
    Ignored,
    /// The requests are the steps of one flow.
    Kept,
}

#[derive(Clone, Debug, Default)]
pub struct ImportOptions {
    /// Selects operations of an OpenAPI document, as in [`import_selected_operations`].
    pub only: Vec<String>,
    pub cookies: PastedCookies,
    pub order: RequestOrder,
}

/// Builds a protocol from curl commands, a HAR file's JSON, or an OpenAPI document (JSON or YAML).
/// The format is detected from the text.
///
/// Of an OpenAPI document, `only` selects operations by their ID, their path, or method and path.
/// `*` matches any text. If it is empty, all harmless ones are imported.
///
/// # Errors
/// The text has none of these formats, or no request. The error is a full sentence.
pub fn import_selected_operations(text: &str, only: &[String]) -> Result<ImportedProtocol, String> {
    import_requests(text, &ImportOptions { only: only.to_vec(), ..ImportOptions::default() })
}

/// Like [`import_selected_operations`], with more options.
pub fn import_requests(text: &str, options: &ImportOptions) -> Result<ImportedProtocol, String> {
    let ImportOptions { ref only, cookies, order } = *options;
    let (title, requests) = match detect_input(text)? {
        ImportInput::OpenApi(_) if order == RequestOrder::Kept => {
            return Err(
                "An OpenAPI document has no order. A flow needs curl commands or a HAR file."
                    .into(),
            );
        }
        ImportInput::OpenApi(document) => {
            let title = document.pointer("/info/title").and_then(Value::as_str).unwrap_or("My API");
            let requests = openapi::collect_openapi_requests(&document, only)?;
            return build_protocol(title, requests, PastedCookies::LeftOut);
        }
        _ if !only.is_empty() => {
            return Err("Operations can only be selected from an OpenAPI document.".into());
        }
        ImportInput::Har(archive) => ("From a HAR file", har::import_har(&archive, order)?),
        ImportInput::Commands(text) => ("From curl", curl::import_curl_commands(text, order)?),
    };
    match order {
        RequestOrder::Ignored => build_protocol(title, requests, cookies),
        RequestOrder::Kept => flow::build_flow(title, requests, cookies),
    }
}

/// The operations of an OpenAPI document, to choose from. `None` for other formats.
pub fn list_openapi_operations(text: &str) -> Result<Option<Vec<OperationChoice>>, String> {
    match detect_input(text)? {
        ImportInput::OpenApi(document) => openapi::list_operations(&document).map(Some),
        _ => Ok(None),
    }
}

#[cfg(test)]
fn import_protocol(text: &str) -> Result<ImportedProtocol, String> {
    import_selected_operations(text, &[])
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::protocol::compile_protocol;
    use proptest::prelude::*;

    #[test]
    fn imports_openapi_yaml() {
        let text = "# Lamps\n---\n'openapi': 3.0.3\ninfo: {title: Lamps, version: '1'}\nservers:\n\
            - url: http://127.0.0.1:7101\nx-common: &ok\n  200: {description: yes}\npaths:\n  \
            /lamps/{id}:\n    parameters:\n    - {name: id, in: path, required: true, schema: {type: \
            integer}}\n    get: {operationId: getLamp, responses: *ok}\n    delete:\n      \
            operationId: dropLamp\n      description: >\n        Folded,\n        and long.\n      \
            responses: *ok\n";
        let imported = import_protocol(text).unwrap();
        assert_eq!(
            (imported.file.title.as_str(), imported.nodes),
            ("Lamps", vec!["http://127.0.0.1:7101".into()])
        );
        let names: Vec<_> = imported.file.operations.iter().map(|o| o.name.as_str()).collect();
        assert_eq!(names.len(), 2, "{names:?}");
    }

    #[test]
    fn rejects_yaml_alias_bomb() {
        let mut text = "openapi: 3.0.0\na0: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_string();
        for i in 1..12 {
            let list = vec![format!("*a{}", i - 1); 10].join(", ");
            text += &format!("a{i}: &a{i} [{list}]\n");
        }
        let error = import_protocol(&text).unwrap_err();
        assert!(error.contains("not valid YAML"), "{error}");
    }

    #[test]
    fn errors_match_the_detected_format() {
        for (text, expected) in [
            ("", "is empty"),
            ("{", "is not: "),
            ("{}", "neither a HAR"),
            ("openapi: 3.0.0\n", "has no paths"),
            ("openapi: 3.0.0\n  x: [\n", "not valid YAML"),
            ("hello", "no curl command"),
            (r#"{"log":{"entries":[]}}"#, "no request"),
        ] {
            let error = import_protocol(text).unwrap_err();
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn strips_secrets_from_custom_headers_and_queries() {
        let text =
            "curl -H 'X-Vault-Token: s3cret' 'http://a:1/x?api_key=s3cret&key=k&q={\"a\":\"b c\"}'";
        let imported = import_protocol(text).unwrap();
        let json = fwit_plan::json::to_compact_string(&imported.file);
        assert!(!json.contains("s3cret"), "{json}");
        let path = &imported.file.operations[0].request.path;
        assert_eq!(path, "/x?api_key=&key=k&q=%7B%22a%22:%22b%20c%22%7D");
        assert!(compile_protocol("custom", imported.file).is_ok() && imported.notes.len() == 3);
    }

    #[test]
    fn strips_api_key_but_keeps_its_header_name() {
        let text = "curl -H 'Authorization: Bearer s3cret' http://a:1/x\ncurl -u u:p http://a:1/y";
        let imported = import_protocol(text).unwrap();
        let auth = imported.file.auth.clone().unwrap();
        assert_eq!((auth.header.as_str(), auth.prefix.as_str()), ("Authorization", "Bearer "));
        let json = fwit_plan::json::to_compact_string(&imported.file);
        assert!(!json.contains("s3cret") && !json.contains("u:p"), "{json}");
        assert!(imported.notes[0].contains("API key"), "{:?}", imported.notes);
    }

    proptest! {
        #[test]
        fn arbitrary_input_gives_a_protocol_or_an_error(
            words in prop::collection::vec(
                "curl|-X|POST|-d|[$]\\(|`|\\)|<<E|\\||[{]a,b[}]|'|\"|\\\\|http://a:1/b\\?c=d|-H|A: b|\n|--data-urlencode|x=y|-G|\\PC{0,6}",
                0..14,
            )
        ) {
            // Headers or placeholders from the source may be invalid. The form then reports them.
            if let Ok(imported) = import_protocol(&words.join(" "))
                && let Err(problems) = compile_protocol("custom", imported.file)
            {
                prop_assert!(!problems.is_empty());
            }
        }
    }
}
