//! Applies the options of one curl command to a request.

mod body;
mod headers;
mod url;

use fwit_plan::protocol::HttpMethod;

use super::globs::expand_globs_and_mark_placeholders;
use super::host::expand_loop_variables_in_host;
use super::option_syntax::{advice_for_unsupported, split_option_arg, takes_value};
use super::postman::mark_postman_variables;
use super::variables::{ShellVariables, substitute_non_secret_variables};
use crate::imported_request::ImportedRequest;
use crate::multipart::MultipartField;
use crate::notes::Notes;
use crate::urls::{UNENCODED_PASSWORD_ADVICE, has_unencoded_password, looks_like_url};
use crate::variable_markers::restore_variable_syntax;

/// How much of the words that are no URLs a note quotes.
const MAX_QUOTED_CHARS: usize = 60;

/// What the options of one command specify.
#[derive(Default)]
struct CurlOptions {
    raw: ImportedRequest,
    urls: Vec<String>,
    /// What the options for data and JSON have given.
    data: Option<String>,
    is_json: bool,
    /// The value of `Authorization`, unless a header sets it.
    authorization: Option<String>,
    /// The headers that curl would add, if they were not removed with `-H 'NAME:'`.
    removed_headers: Vec<String>,
    user_agent: Option<String>,
    range: Option<String>,
    as_query: bool,
    form: Vec<MultipartField>,
    upload: Option<String>,
    query: Vec<String>,
    /// The request target that replaces the URL's path.
    target: Option<String>,
    /// Whether braces and brackets in addresses are plain characters.
    no_globs: bool,
    /// Whether the command connects to a Unix socket, so that the URL's host is not the server.
    has_socket: bool,
    /// The option that signs requests, if there is one.
    signed: Option<String>,
}

pub(super) fn parse_curl_args(
    args: &[String],
    stdin: Option<&str>,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> Result<Vec<ImportedRequest>, String> {
    let mut settings = CurlOptions::default();
    let mut others = Vec::new();
    let mut rest = args.iter();
    while let Some(word) = rest.next() {
        if !word.starts_with('-') || word.len() < 2 {
            if looks_like_url(word) {
                settings.urls.push(without_trailing_punctuation(word, notes).into());
            } else if word.contains(char::is_alphanumeric) {
                // Brackets and the like belong to the text around the command, and need no note.
                others.push(restore_variable_syntax(word));
            }
            continue;
        }
        for (name, inline) in split_option_arg(word) {
            let mut value = || inline.clone().or_else(|| rest.next().cloned()).unwrap_or_default();
            if let Some(advice) = advice_for_unsupported(&name) {
                notes.push(format!("{name} was left out: {advice}."));
            }
            settings.apply_option(&name, &mut value, stdin, variables, notes)?;
        }
    }
    if !others.is_empty() {
        let text: String = others.join(" ").chars().take(MAX_QUOTED_CHARS).collect();
        notes.push(format!("“{text}” is not a URL: it was left out."));
    }
    settings.into_requests(stdin, variables, notes)
}

impl CurlOptions {
    /// `value` takes the option's value from the arguments, so only options that have one may
    /// call it.
    fn apply_option(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        stdin: Option<&str>,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) -> Result<(), String> {
        if self.try_header_option(name, value, notes)
            || self.try_body_option(name, value, stdin, variables, notes)
        {
            return Ok(());
        }
        match name {
            "-X" | "--request" => self.raw.method = Some(parse_method(&value(), notes)?),
            "-K" | "--config" => {
                let file = value();
                notes.push(format!(
                    "The options in {} can't be read here: add them.",
                    restore_variable_syntax(&file)
                ));
            }
            "--resolve" | "--connect-to" => {
                value();
                notes.push(format!(
                    "{name} was left out: a page sends requests to the address that the browser \
                     resolves the name to."
                ));
            }
            "-G" | "--get" => self.as_query = true,
            "-I" | "--head" => self.raw.method = self.raw.method.or(Some(HttpMethod::Head)),
            "--url" => self.urls.push(value()),
            "--request-target" => self.target = Some(value()),
            "-g" | "--globoff" => self.no_globs = true,
            "--unix-socket" | "--abstract-unix-socket" => {
                let socket = value();
                notes.push(format!(
                    "A page can't reach the socket {}: type the cluster's address.",
                    restore_variable_syntax(&socket)
                ));
                self.has_socket = !socket.is_empty();
            }
            expanded if expanded.starts_with("--expand-") => {
                value();
                notes.push(format!("{name} was left out: write its values out."));
            }
            ignored if takes_value(ignored) => drop(value()),
            _ => {}
        }
        Ok(())
    }

    fn into_requests(
        mut self,
        stdin: Option<&str>,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) -> Result<Vec<ImportedRequest>, String> {
        self.choose_body(stdin, notes);
        self.complete_headers(notes);
        self.resolve_body_variables(variables, notes);
        self.resolve_header_variables(variables, notes);
        if self.urls.is_empty() {
            return Err("A curl command without an address was left out.".into());
        }

        let mut found = Vec::new();
        let urls = self
            .urls
            .iter()
            .map(|url| expand_loop_variables_in_host(&mark_postman_variables(url), variables));
        let urls: Vec<String> = match self.no_globs {
            true => urls.collect(),
            false => urls.flat_map(|url| expand_globs_and_mark_placeholders(&url, notes)).collect(),
        };
        for url in &urls {
            if has_unencoded_password(url) {
                return Err(UNENCODED_PASSWORD_ADVICE.into());
            }
            found.extend(self.request_for_url(url, variables, notes));
        }
        Ok(found)
    }
}

/// Substitutes the known variables of the shell and of Postman, except secrets.
fn substitute_variables(text: &str, variables: &ShellVariables) -> String {
    substitute_non_secret_variables(&mark_postman_variables(text), variables)
}

/// In a sentence, a comma or a full stop may follow a URL.
fn without_trailing_punctuation<'w>(word: &'w str, notes: &mut Notes) -> &'w str {
    if word.contains('?') || word.ends_with("/.") || word.ends_with("/..") {
        return word;
    }
    let url = word.trim_end_matches(['.', ',']);
    if url != word {
        notes.push("The punctuation after an address was left out.".into());
    }
    url
}

fn parse_method(text: &str, notes: &mut Notes) -> Result<HttpMethod, String> {
    let Some(method) = HttpMethod::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(text))
    else {
        return Err(format!(
            "{} is a method that was left out: fwit sends GET, HEAD, POST, PUT, PATCH, \
             DELETE and OPTIONS.",
            restore_variable_syntax(text)
        ));
    };
    if method.name() != text {
        notes.push(format!("The method {text} became {}.", method.name()));
    }
    Ok(method)
}
