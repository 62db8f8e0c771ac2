//! Builds a protocol from curl commands, a HAR file or an OpenAPI document.
//!
//! The result is a draft for the user to edit: operations, each with its request. Placeholders for
//! keys and values are inserted where they clearly belong. Otherwise the request is unchanged.

mod credentials;
mod curl;
mod effect_guess;
mod evidence;
mod existing_records;
mod failed_requests;
mod fields;
mod flow;
mod graphql;
mod har;
mod id_names;
mod imported_protocol;
mod imported_request;
mod input;
mod json_values;
mod login;
mod mix;
mod multipart;
mod notes;
mod observation;
mod openapi;
mod origins;
mod passwords;
mod placeholders;
mod plain_urls;
mod pool_links;
mod recorded_response;
mod references;
mod request;
mod response_variables;
mod risk;
mod search_endpoints;
mod sent_ids;
mod service_filter;
mod shell;
mod source_comparison;
mod typed_url;
mod urls;
pub mod written_steps;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use self::input::{ImportInput, detect_input};
use self::mix::build_protocol;

pub use self::credentials::{ImportedCredentials, PastedCookies};
pub use self::fields::auth_spec_from_header;
pub use self::imported_protocol::{ImportedProtocol, USERS_FILE};
pub use self::openapi::OperationChoice;
pub use self::placeholders::escape_unknown_placeholders;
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
    let text = &*fwit_plan::text_encoding::with_line_feeds(text.into());
    let ImportOptions { ref only, cookies, order } = *options;
    let (title, mut requests) = match detect_input(text)? {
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
        ImportInput::Har(archive) => {
            let (mut requests, notes) = har::import_har(&archive, order)?;
            if order == RequestOrder::Ignored {
                pool_links::link_created_records(&mut requests);
            }
            ("From a HAR file", (requests, notes))
        }
        ImportInput::Commands(text) => ("From curl", curl::import_curl_commands(text, order)?),
    };
    observation::observe_requests(&mut requests.0);
    match order {
        RequestOrder::Ignored => build_protocol(title, requests, cookies),
        RequestOrder::Kept => flow::build_flow(title, requests, cookies),
    }
}

/// Imports further steps of a flow that has values with the names `known`. In commands, `$ORDER`
/// and `$order` stand for the value `order`.
pub fn import_further_steps(
    text: &str,
    options: &ImportOptions,
    known: &BTreeSet<String>,
) -> Result<ImportedProtocol, String> {
    let is_used = |variable: &String| {
        text.contains(&format!("${variable}")) || text.contains(&format!("${{{variable}}}"))
    };
    let variable_of =
        |name: &String| [name.clone(), name.to_ascii_uppercase()].into_iter().find(is_used);
    let used =
        BTreeMap::from_iter(known.iter().filter_map(|name| Some((name, variable_of(name)?))));
    if used.is_empty() || !matches!(detect_input(text)?, ImportInput::Commands(_)) {
        return import_requests(text, options);
    }
    // The import keeps a generated variable wherever it is used, as a value of the pass. So each known
    // value is declared as one, and only its declaration is removed again.
    let declarations =
        String::from_iter(used.values().map(|variable| format!("{variable}=$(uuidgen)\n")));
    let mut imported = import_requests(&(declarations + text), options)?;
    for step in imported.file.flows.values_mut().flatten() {
        step.edit_options(|options| options.set.retain(|name, _| !used.contains_key(name)));
    }
    for notes in [&mut imported.notes, &mut imported.notes_for_form] {
        notes.retain(|note| !used.keys().any(|name| note.starts_with(&format!("${{{name}}} is "))));
    }
    Ok(imported)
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
mod tests;
