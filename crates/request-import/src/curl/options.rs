//! Applies the options of one curl command to a request.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::secret::SECRET_MASK;
use fwit_plan::secret::is_token_header;
use fwit_plan::url_parts::{UrlParts, remove_dot_segments};

use super::arguments::{
    advice_for_unsupported, parse_multipart_argument, parse_urlencode_argument,
    resolve_data_argument, split_option_arg, takes_value,
};
use super::variables::{
    ShellVariables, resolve_url_path_variables, substitute_non_secret_variables,
    variables_to_placeholders,
};
use super::{
    expand_globs_and_mark_placeholders, expand_loop_variables_in_host, mark_postman_variables,
    resolve_origin_and_path,
};
use crate::credentials::basic_authorization;
use crate::id_names::is_id_or_key_name;
use crate::imported_request::ImportedRequest;
use crate::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{
    KEY_PLACEHOLDER, VALUE_PLACEHOLDER, VARIABLE_END, VARIABLE_START, mark_variable,
    restore_variable_syntax,
};
use crate::typed_url::TypedUrl;
use crate::urls::{
    OriginAndPath, UNENCODED_PASSWORD_ADVICE, has_unencoded_password, looks_like_url,
    strip_credentials,
};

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
                self.record_missing(format!("the options in {}", restore_variable_syntax(&file)));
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
                self.record_missing(format!("the value of {name}"));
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
        self.find_unresolved_parts(variables);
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

    fn record_missing(&mut self, part: String) {
        self.raw.evidence.missing_part.get_or_insert(part);
    }

    /// A generated key or value can stand for a variable, but not for a function's argument, which may
    /// be any path, or for a whole document.
    fn find_unresolved_parts(&mut self, variables: &ShellVariables) {
        let body = substitute_variables(self.raw.body.as_deref().unwrap_or_default(), variables);
        let text = substitute_variables(&self.urls.concat(), variables) + &body;
        let mut names = text
            .split(VARIABLE_START)
            .skip(1)
            .filter_map(|rest| Some(rest.split_once(VARIABLE_END)?.0));
        if let Some(number) = names.find(|name| name.parse::<u8>().is_ok()) {
            self.record_missing(format!("the argument ${number}"));
        }
        let is_one_variable = body
            .strip_prefix(VARIABLE_START)
            .and_then(|rest| rest.split_once(VARIABLE_END))
            .is_some_and(|(_, after)| after.is_empty());
        let is_document = self
            .raw
            .header("content-type")
            .is_some_and(|kind| kind.contains("json") || kind.contains("xml"));
        if is_one_variable && is_document {
            self.record_missing("its body, which is in a file or a variable".into());
        }
    }

    /// Returns `false` if the option does not add data to the body or the query.
    fn try_body_option(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        stdin: Option<&str>,
        variables: &ShellVariables,
        notes: &mut Notes,
    ) -> bool {
        match name {
            "-d" | "--data" | "--data-ascii" => {
                let value = value();
                let text = resolve_data_argument(&value, stdin, notes);
                // curl removes the line breaks of files only.
                let is_file = value.starts_with('@');
                self.add_data("&", &if is_file { text.replace(['\r', '\n'], "") } else { text });
            }
            "--data-binary" => self.add_data("&", &resolve_data_argument(&value(), stdin, notes)),
            "--data-raw" => self.add_data("&", &value()),
            "--data-urlencode" => {
                let text = substitute_variables(&value(), variables);
                self.add_data("&", &parse_urlencode_argument(&text, stdin, notes));
            }
            "--url-query" => {
                let text = substitute_variables(&value(), variables);
                let unencoded = text.strip_prefix('+').map(String::from);
                self.query.push(
                    unencoded.unwrap_or_else(|| parse_urlencode_argument(&text, stdin, notes)),
                );
            }
            "--json" => {
                self.is_json = true;
                self.add_data("", &resolve_data_argument(&value(), stdin, notes));
            }
            "-F" | "--form" | "--form-string" => {
                let text = substitute_variables(&value(), variables);
                self.form.push(parse_multipart_argument(&text, name != "--form-string", notes));
            }
            "-T" | "--upload-file" => self.upload = Some(value()),
            _ => return false,
        }
        true
    }

    fn add_data(&mut self, separator: &str, text: &str) {
        let data = self.data.get_or_insert_default();
        data.extend([if data.is_empty() { "" } else { separator }, text]);
    }

    fn choose_body(&mut self, stdin: Option<&str>, notes: &mut Notes) {
        self.keep_first_content_type(notes);
        if self.is_json {
            self.add_default_header("Content-Type", "application/json");
            self.add_default_header("Accept", "application/json");
        }
        if !self.form.is_empty() {
            self.use_form_as_body(notes);
        } else if self.as_query {
            if self.data.as_ref().is_some_and(|data| data.contains('#') || !self.query.is_empty()) {
                notes.push("With --get, curl may drop --url-query and the data after “#”. fwit keeps both in an address.".into());
            }
            self.query.extend(self.data.take().filter(|data| !data.is_empty()));
            self.raw.method = self.raw.method.or(Some(HttpMethod::Get));
        } else if self.data.is_some() {
            self.raw.body = self.data.take();
            self.add_default_header("Content-Type", "application/x-www-form-urlencoded");
        }
        if let Some(upload) = &self.upload {
            self.raw.body = Some(resolve_data_argument(&format!("@{upload}"), stdin, notes));
            self.raw.method = self.raw.method.or(Some(HttpMethod::Put));
        }
    }

    fn keep_first_content_type(&mut self, notes: &mut Notes) {
        let mut has_type = false;
        self.raw.headers.retain(|(name, _)| {
            if !name.eq_ignore_ascii_case("content-type") {
                return true;
            }
            if has_type {
                notes.push("Content-Type is given twice: only the first is sent.".into());
                return false;
            }
            has_type = true;
            true
        });
    }

    fn use_form_as_body(&mut self, notes: &mut Notes) {
        if self.removed_headers.extract_if(.., |name| name == "content-type").count() > 0 {
            notes.push("A form's body needs its Content-Type, so that is sent.".into());
        }
        self.add_default_header("Content-Type", "multipart/form-data");
        let mut is_form = true;
        if let Some(kind) = self.header_mut("Content-Type") {
            let kept =
                kind.split("boundary=").next().unwrap_or_default().trim_end_matches([';', ' ']);
            *kind = format!("{kept}; boundary={MULTIPART_BOUNDARY}");
            is_form = kind.to_ascii_lowercase().starts_with("multipart/form-data");
        }
        let disposition = if is_form { "form-data" } else { "attachment" };
        self.raw.body = Some(multipart::build_parts(&self.form, MULTIPART_BOUNDARY, disposition));
    }

    /// A variable becomes the key if it is named like one, or is also in a URL's path.
    fn resolve_body_variables(&mut self, variables: &ShellVariables, notes: &mut Notes) {
        let Some(body) = self.raw.body.take() else { return };
        let paths: String = self.urls.iter().map(|url| UrlParts::new(url).after_host).collect();
        let placeholder = |name: &str| match name {
            "version" => "${version}",
            _ if is_id_or_key_name(name) || paths.contains(&mark_variable(name)) => KEY_PLACEHOLDER,
            _ => VALUE_PLACEHOLDER,
        };
        let body = substitute_variables(&body, variables);
        self.raw.body = Some(variables_to_placeholders(&body, placeholder, notes));
    }

    /// Returns `false` if the option is not about headers or credentials.
    fn try_header_option(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        notes: &mut Notes,
    ) -> bool {
        match name {
            "-H" | "--header" => self.apply_header_argument(&value(), notes),
            "-A" | "--user-agent" => {
                self.user_agent = Some(value()).filter(|text| !text.is_empty());
            }
            "-e" | "--referer" => self.add_header("Referer", &value()),
            "-b" | "--cookie" => {
                let cookies = value();
                if cookies.contains('=') || cookies.contains(SECRET_MASK) {
                    self.add_header("Cookie", &cookies);
                } else if !cookies.is_empty() {
                    self.raw.uses_cookie_jar = true;
                    notes.push_with_kind(NoteKind::CookieFile, r#"A file with cookies can't be read. Paste the cookies themselves, or set "cookies": true and add a login."#.into());
                }
            }
            "-u" | "--user" => {
                // curl prefers a bearer token.
                let bearer = self.authorization.take().filter(|known| known.starts_with("Bearer"));
                self.authorization = bearer.or(Some(basic_authorization(&value())));
            }
            "--oauth2-bearer" => self.authorization = Some(format!("Bearer {}", value())),
            "--digest" | "--ntlm" | "--negotiate" => self.signed = Some(name.into()),
            "--aws-sigv4" => {
                if value().ends_with(":s3") {
                    notes.push(r#"For S3, write "auth": {"sigv4": true}, and the key as ACCESS_KEY:SECRET:REGION."#.into());
                }
                self.signed = Some(name.into());
            }
            "-r" | "--range" => {
                let range = value();
                self.range =
                    Some(format!("bytes={range}{}", if range.contains('-') { "" } else { "-" }));
            }
            _ => return false,
        }
        true
    }

    /// `NAME: VALUE` adds a header, `NAME:` removes one of curl's own, and `NAME;` adds an empty one.
    fn apply_header_argument(&mut self, text: &str, notes: &mut Notes) {
        if let Some(file) = text.strip_prefix('@') {
            let file = restore_variable_syntax(file);
            notes.push(format!("The headers in {file} can't be read here: add them."));
            self.record_missing(format!("the headers in {file}"));
        } else if let Some((name, value)) = text.split_once(':') {
            match value.trim() {
                "" => self.removed_headers.push(name.to_ascii_lowercase()),
                value => self.add_header(name, value),
            }
        } else if let Some(name) = text.strip_suffix(';') {
            self.add_header(name, "");
        }
    }

    fn add_header(&mut self, name: &str, value: &str) {
        self.raw.headers.push((name.trim().into(), value.into()));
    }

    fn header_mut(&mut self, name: &str) -> Option<&mut String> {
        let mut headers = self.raw.headers.iter_mut();
        headers.find(|(other, _)| other.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    /// Adds a header, unless `-H` has set or removed it.
    fn add_default_header(&mut self, name: &str, value: &str) {
        if self.header_mut(name).is_none()
            && !self.removed_headers.contains(&name.to_ascii_lowercase())
        {
            self.add_header(name, value);
        }
    }

    fn complete_headers(&mut self, notes: &mut Notes) {
        let has_range = self.range.is_some();
        let authorization = self.authorization.take().filter(|_| self.signed.is_none());
        let implied = [
            ("Authorization", authorization),
            ("User-Agent", self.user_agent.take()),
            ("Range", self.range.take()),
        ];
        for (name, value) in implied {
            if let Some(value) = value {
                self.add_default_header(name, &value);
            }
        }
        if let Some(option) = &self.signed {
            notes.push(format!("fwit can't sign requests ({option}): the nodes may refuse them."));
        }
        if self.removed_headers.contains(&"accept".into()) && self.header_mut("Accept").is_none() {
            notes.push("The header Accept can't be removed: fwit sends */*.".into());
        }
        let has_body = self.raw.body.as_ref().is_some_and(|body| !body.is_empty());
        if self.raw.body.is_some() && has_range {
            notes.push(
                "With a body, curl sends --range as Content-Range. fwit sends it as Range.".into(),
            );
        }
        if has_body && self.header_mut("Content-Type").is_none() {
            notes.push(
                "A body without a Content-Type is sent as text/plain, as browsers do.".into(),
            );
        }
    }

    /// Variables without a known value are removed.
    fn resolve_header_variables(&mut self, variables: &ShellVariables, notes: &mut Notes) {
        for (name, value) in &mut self.raw.headers {
            *value = substitute_variables(value, variables);
            let has_unknown_variable = value.contains(VARIABLE_START);
            *value = variables_to_placeholders(value, |_| "", notes);
            if has_unknown_variable && !is_token_header(name) {
                let lacks = if value.is_empty() {
                    "has no value yet"
                } else {
                    "lacks the value of a variable"
                };
                notes.push(format!("The header {name} {lacks}."));
                self.raw
                    .evidence
                    .missing_part
                    .get_or_insert_with(|| format!("the value of a variable in {name}"));
            }
        }
    }

    /// `None` if it is no HTTP URL.
    fn request_for_url(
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
