//! Imports curl commands: parses curl's options and applies them to a request.

use super::auth::basic_authorization;
use super::login;
use super::plain_urls::{TypedUrl, is_url};
use super::response_variables::ResponseVariables;
use std::collections::BTreeMap;

use super::multipart::{self, MULTIPART_BOUNDARY, MultipartField};
use super::shell::is_curl_program;
use super::shell::{self, ShellCommand};
use super::urls::{
    expand_globs_and_mark_placeholders, is_id_or_key_name, is_key_container_name, looks_like_url,
    mark_postman_variables, split_before_path, split_origin_and_path, strip_credentials,
};
use super::{
    ImportedRequest, RequestsAndNotes, VALUE_MARKER, VALUE_PLACEHOLDER, VARIABLE_MARKERS,
    escape_unknown_placeholders, service_filter,
};
use fwit_plan::protocol::HttpMethod;
use fwit_plan::secret::is_secret_name;

/// Variables that are set in the text, and their values.
type ShellVariables = BTreeMap<String, String>;
/// Prefix for the names of loop variables. Their values are only substituted in hosts.
const LOOP_VARIABLE_PREFIX: char = '@';

/// Reads all curl commands of a text.
pub(super) fn import_curl_commands(text: &str) -> Result<RequestsAndNotes, String> {
    // A line with only a URL is a GET. It is not for a shell, so `&` needs no quotes.
    let as_command = |line: &str| match line.trim() {
        url if is_url(url) && !url.contains([' ', '\'', '"']) => Some(format!("curl -g '{url}'\n")),
        "" => Some(String::new()),
        _ => None,
    };
    let commands: Option<String> = text.lines().map(as_command).collect();
    if let Some(found) = collect_curl_requests(commands.as_deref().unwrap_or(text))? {
        return Ok(found);
    }
    // The root prompt `#` looks like the start of a comment.
    if let Some(found) = collect_curl_requests(&text.replace("# curl ", "curl "))? {
        return Ok(found);
    }
    Err(if text.contains("Invoke-WebRequest") || text.contains("Invoke-RestMethod") {
        "This is a command of PowerShell itself: choose “Copy as cURL” in the browser, or write a \
         curl command."
            .into()
    } else if text.contains("fetch(") {
        "This is JavaScript: choose “Copy as cURL” in the browser, or write a curl command.".into()
    } else {
        "There is no curl command: one begins with “curl”. Write requests of other programs as curl \
         commands."
            .into()
    })
}

/// The requests of all commands. `None` if there is no command.
fn collect_curl_requests(text: &str) -> Result<Option<RequestsAndNotes>, String> {
    let (mut requests, mut notes) = (Vec::new(), Vec::new());
    let mut variables = ShellVariables::new();
    let mut has_command = false;
    let mut outputs = ResponseVariables::default();
    for ShellCommand { args: words, stdin, assignment, .. } in shell::parse_shell_commands(text)? {
        let words: Vec<String> = words.iter().map(|word| outputs.mark_uses(word)).collect();
        let stdin = stdin.map(|text| outputs.mark_uses(&text));
        record_variable_assignments(&words, &mut variables);
        let Some(options) = extract_curl_args(&words) else {
            outputs.record(assignment, &mut requests);
            continue;
        };
        let (request_count, note_count) = (requests.len(), notes.len());
        has_command = true;
        for request_args in options.split(|word| word == "--next" || word == "-:") {
            match parse_curl_args(request_args, stdin.as_deref(), &variables, &mut notes) {
                Ok(found) => requests.extend(found),
                Err(note) => notes.push(note),
            }
        }
        if let Some(request) = requests.get_mut(request_count..).and_then(<[_]>::last_mut) {
            request.notes = note_count..notes.len();
            outputs.record(assignment, &mut requests);
        }
    }
    // The login may be at another service.
    let login = login::take_login_request(&mut requests, &mut notes);
    let requests =
        login.into_iter().chain(service_filter::keep_main_service_requests(requests, &mut notes));
    Ok(has_command.then(|| (requests.collect(), notes)))
}

/// The arguments of a curl command. A prompt, `sudo`, `time`, variables or `docker exec web` may
/// precede it. `None` for prose, where “curl” is followed by neither an option nor a URL.
fn extract_curl_args(args: &[String]) -> Option<Vec<String>> {
    // A list as in a container's health check: `["CMD", "curl", "-f", "http://…"]`.
    let of_list = |word: &String| {
        word.contains(',')
            && word.split(',').any(|part| is_curl_program(part.trim_start_matches('[')))
    };
    let is_list = args.iter().any(|word| word.starts_with('[')) && args.iter().any(of_list);
    let args: Vec<String> = if is_list {
        let parts = args.iter().flat_map(|word| word.split(','));
        let parts = parts.map(|part| part.trim_matches(['[', ']']).to_string());
        parts.filter(|part| !part.is_empty()).collect()
    } else {
        args.to_vec()
    };
    let is_command = |at: &usize| {
        let [word, next] = [*at, at + 1].map(|at| args.get(at).map_or("", String::as_str));
        is_curl_program(word)
            && !word.starts_with('-')
            && (next.starts_with('-') || looks_like_url(next))
    };
    let at = (0..args.len()).find(is_command)?;
    args.get(at + 1..).map(<[String]>::to_vec)
}

/// Records the variables that a command sets: `NAME=value`, or with a `$` in PowerShell.
fn record_variable_assignments(args: &[String], variables: &mut ShellVariables) {
    let name = |text: &str| {
        let name = text.trim_matches(VARIABLE_MARKERS).to_string();
        let is_name = |c: char| c.is_alphanumeric() || "_:".contains(c);
        Some(name).filter(|name| !name.is_empty() && name.chars().all(is_name))
    };
    if let [variable, sign, value] = args
        && sign == "="
    {
        variables.extend(name(variable).map(|name| (name, value.clone())));
        return;
    }
    // A loop's values are stored in list syntax: `{a,b}`.
    if let [first, variable, within, values @ ..] = args
        && (first.as_str(), within.as_str()) == ("for", "in")
    {
        let list = format!("{{{}}}", values.join(","));
        // The values of an array are not known.
        let known = name(variable).filter(|_| !list.contains(VARIABLE_MARKERS[0]));
        variables.extend(known.map(|name| (format!("{LOOP_VARIABLE_PREFIX}{name}"), list)));
        return;
    }
    for word in args.iter().take_while(|word| !is_curl_program(word)) {
        if let Some((variable, value)) = word.split_once('=') {
            variables.extend(name(variable).map(|name| (name, value.to_string())));
        }
    }
}

/// Maximum length of a text after variable substitution.
const MAX_EXPANDED_BYTES: usize = 1 << 20;

/// Letters of short options that take a value.
const SHORT_OPTIONS_WITH_VALUE: &str = "AbcCdDeEFHKmoPQrtTuUwxXyYz";
/// Long options that take a value (curl 8.17), except those that affect the request.
const LONG_OPTIONS_WITH_VALUE: &str = "--alt-svc --cacert --capath \
    --cert --cert-type --ciphers --connect-timeout --continue-at \
    --cookie-jar --create-file-mode --crlfile --curves --delegation --dns-interface \
    --dns-ipv4-addr --dns-ipv6-addr --dns-servers --doh-url --dump-header --ech --egd-file \
    --engine --etag-compare --etag-save --expect100-timeout --ftp-account \
    --ftp-alternative-to-user --ftp-method --ftp-port --ftp-ssl-ccc-mode \
    --happy-eyeballs-timeout-ms --haproxy-clientip --hostpubmd5 --hostpubsha256 --hsts \
    --interface --ip-tos --ipfs-gateway --keepalive-cnt --keepalive-time --key --key-type \
    --knownhosts --krb --libcurl --limit-rate --local-port --login-options --mail-auth \
    --mail-from --mail-rcpt --max-filesize --max-redirs --max-time --netrc-file --noproxy \
    --output --output-dir --parallel-max --parallel-max-host --pass --pinnedpubkey --preproxy \
    --proto --proto-default --proto-redir --proxy --proxy-cacert --proxy-capath --proxy-cert \
    --proxy-cert-type --proxy-ciphers --proxy-crlfile --proxy-header --proxy-key \
    --proxy-key-type --proxy-pass --proxy-pinnedpubkey --proxy-service-name \
    --proxy-tls13-ciphers --proxy-tlsauthtype --proxy-tlspassword --proxy-tlsuser --proxy-user \
    --proxy1.0 --pubkey --quote --random-file --rate --referer \
    --retry --retry-delay --retry-max-time --sasl-authzid --service-name --sigalgs \
    --socks4 --socks4a --socks5 --socks5-gssapi-service --socks5-hostname --speed-limit \
    --speed-time --stderr --telnet-option --tftp-blksize --time-cond --tls-max --tls13-ciphers \
    --tlsauthtype --tlspassword --tlsuser --trace --trace-ascii --trace-config \
    --upload-flags --user-agent --variable --vlan-priority --write-out";

/// Splits options into single letters or long names, with their values if these are in the same
/// word.
fn split_option_arg(word: &str) -> Vec<(String, Option<String>)> {
    if word.starts_with("--") {
        return match word.split_once('=') {
            Some((name, value)) => vec![(name.into(), Some(value.into()))],
            None => vec![(word.into(), None)],
        };
    }
    let mut list = Vec::new();
    let letters = &word[1..];
    for (at, letter) in letters.char_indices() {
        let rest = &letters[at + letter.len_utf8()..];
        if SHORT_OPTIONS_WITH_VALUE.contains(letter) {
            let value = Some(rest.to_string()).filter(|rest| !rest.is_empty());
            list.push((format!("-{letter}"), value));
            return list;
        }
        list.push((format!("-{letter}"), None));
    }
    list
}

/// What the options of one command specify.
#[derive(Default)]
struct CurlOptions {
    raw: ImportedRequest,
    urls: Vec<String>,
    /// Parts of the body, joined by `&`. Those of `--json` are joined without a separator.
    data: Vec<String>,
    json: Vec<String>,
    as_query: bool,
    form: Vec<MultipartField>,
    upload: Option<String>,
    query: Vec<String>,
    /// The request target that replaces the URL's path.
    target: Option<String>,
    /// Whether braces and brackets in addresses are plain characters.
    no_globs: bool,
    /// The option that signs requests, if there is one.
    signed: Option<String>,
}

fn parse_curl_args(
    args: &[String],
    stdin: Option<&str>,
    variables: &ShellVariables,
    notes: &mut Vec<String>,
) -> Result<Vec<ImportedRequest>, String> {
    let mut settings = CurlOptions::default();
    let mut others = Vec::new();
    let mut rest = args.iter();
    while let Some(word) = rest.next() {
        if !word.starts_with('-') || word.len() < 2 {
            if looks_like_url(word) {
                // In a sentence, a comma or a full stop may follow.
                let end = if word.contains('?') { &[][..] } else { &['.', ','] };
                settings.urls.push(word.trim_end_matches(end).into());
            } else {
                // Brackets and the like belong to the text around the command.
                others.extend(
                    word.contains(char::is_alphanumeric).then(|| restore_variable_syntax(word)),
                );
            }
            continue;
        }
        for (name, inline) in split_option_arg(word) {
            let mut value = || inline.clone().or_else(|| rest.next().cloned()).unwrap_or_default();
            settings.apply_option(&name, &mut value, stdin, notes)?;
        }
    }
    if !others.is_empty() {
        let text: String = others.join(" ").chars().take(60).collect();
        notes.push(format!("“{text}” is not a URL: it was left out."));
    }
    settings.into_requests(stdin, variables, notes)
}

impl CurlOptions {
    fn apply_option(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        stdin: Option<&str>,
        notes: &mut Vec<String>,
    ) -> Result<(), String> {
        match name {
            "-X" | "--request" => {
                let text = value();
                let method =
                    HttpMethod::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(&text));
                self.raw.method = Some(method.ok_or_else(|| {
                    format!(
                        "{} is a method that was left out: fwit sends GET, HEAD, POST, PUT, PATCH, \
                         DELETE and OPTIONS.",
                        restore_variable_syntax(&text)
                    )
                })?);
            }
            "-H" | "--header" => {
                let text = value();
                if let Some(file) = text.strip_prefix('@') {
                    let file = restore_variable_syntax(file);
                    notes.push(format!("The headers in {file} can't be read here: add them."));
                } else if let Some((name, value)) = text.split_once(':') {
                    // curl sends no header without a value, and so removes its own.
                    if !value.trim().is_empty() || name.eq_ignore_ascii_case("content-type") {
                        self.add_header(name, value.trim());
                    }
                } else if let Some(name) = text.strip_suffix(';') {
                    self.add_header(name, "");
                }
            }
            "-b" | "--cookie" => {
                value();
                self.add_header("Cookie", "");
            }
            "-d" | "--data" | "--data-ascii" => {
                let value = value();
                let text = resolve_data_argument(&value, stdin, notes);
                // curl removes the line breaks of files only.
                let is_file = value.starts_with('@');
                self.data.push(if is_file { text.replace(['\r', '\n'], "") } else { text });
            }
            "--data-binary" => self.data.push(resolve_data_argument(&value(), stdin, notes)),
            "--data-raw" => self.data.push(value()),
            "--data-urlencode" => self.data.push(parse_urlencode_argument(&value(), stdin, notes)),
            "--url-query" => self.query.push(parse_urlencode_argument(&value(), stdin, notes)),
            "--json" => self.json.push(resolve_data_argument(&value(), stdin, notes)),
            "-F" | "--form" | "--form-string" => {
                let text = value();
                self.form.push(parse_multipart_argument(&text, name != "--form-string", notes));
            }
            "-T" | "--upload-file" => self.upload = Some(value()),
            "-u" | "--user" => self.add_header("Authorization", &basic_authorization(&value())),
            "--oauth2-bearer" => self.add_header("Authorization", &format!("Bearer {}", value())),
            "--digest" | "--ntlm" | "--negotiate" => self.signed = Some(name.into()),
            "--aws-sigv4" => {
                value();
                self.signed = Some(name.into());
            }
            "-r" | "--range" => {
                let range = format!("bytes={}", value());
                self.add_header("Range", &range);
            }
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
            "-I" | "--head" => self.raw.method = Some(HttpMethod::Head),
            "--url" => self.urls.push(value()),
            "--request-target" => self.target = Some(value()),
            "-g" | "--globoff" => self.no_globs = true,
            "--unix-socket" | "--abstract-unix-socket" => {
                let socket = value();
                notes.push(format!(
                    "A page can't reach the socket {}: type the cluster's address.",
                    restore_variable_syntax(&socket)
                ));
                self.raw.origin = socket;
            }
            long if LONG_OPTIONS_WITH_VALUE.split(' ').any(|known| known == long) => drop(value()),
            short if short.len() == 2 && SHORT_OPTIONS_WITH_VALUE.contains(&short[1..]) => {
                drop(value());
            }
            _ => {}
        }
        Ok(())
    }

    fn add_header(&mut self, name: &str, value: &str) {
        self.raw.headers.push((name.trim().into(), value.into()));
    }

    /// Sets the content type, unless a header sets it.
    fn set_default_content_type(&mut self, content_type: &str) {
        let named = |(name, _): &(String, String)| name.eq_ignore_ascii_case("content-type");
        if !self.raw.headers.iter().any(named) {
            self.add_header("Content-Type", content_type);
        }
    }

    fn into_requests(
        mut self,
        stdin: Option<&str>,
        variables: &ShellVariables,
        notes: &mut Vec<String>,
    ) -> Result<Vec<ImportedRequest>, String> {
        if !self.json.is_empty() {
            self.raw.body = Some(self.json.concat());
            self.set_default_content_type("application/json");
        } else if !self.form.is_empty() {
            self.raw.body = Some(multipart::build_multipart_body(&self.form, MULTIPART_BOUNDARY));
            self.set_default_content_type(&multipart::multipart_content_type());
        } else if self.as_query {
            self.query.append(&mut self.data);
            self.raw.method = self.raw.method.or(Some(HttpMethod::Get));
        } else if !self.data.is_empty() {
            self.raw.body = Some(self.data.join("&"));
            self.set_default_content_type("application/x-www-form-urlencoded");
        }
        if let Some(upload) = &self.upload {
            self.raw.body = Some(resolve_data_argument(&format!("@{upload}"), stdin, notes));
            self.raw.method = self.raw.method.or(Some(HttpMethod::Put));
        }
        if let Some(option) = &self.signed {
            self.raw.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
            notes.push(format!("fwit can't sign requests ({option}): the nodes may refuse them."));
        }
        let paths: String = self.urls.iter().map(|url| split_before_path(url).1).collect();
        let body_placeholder = |name: &str| {
            let in_path =
                paths.contains(&format!("{}{name}{}", VARIABLE_MARKERS[0], VARIABLE_MARKERS[1]));
            match name {
                "version" => "${version}",
                _ if is_id_or_key_name(name) || in_path => "${key}",
                _ => VALUE_PLACEHOLDER,
            }
        };
        let body =
            self.raw.body.take().map(|text| {
                substitute_non_secret_variables(&mark_postman_variables(&text), variables)
            });
        self.raw.body = body.map(|text| variables_to_placeholders(&text, body_placeholder, notes));
        for (name, value) in &mut self.raw.headers {
            *value = substitute_non_secret_variables(&mark_postman_variables(value), variables);
            let variable = value.contains(VARIABLE_MARKERS[0]);
            *value = variables_to_placeholders(value, |_| "", notes);
            if variable && value.is_empty() && !is_secret_name(name) {
                notes.push(format!("The header {name} has no value yet."));
            }
        }
        if self.urls.is_empty() {
            return Err("A curl command without an address was left out.".into());
        }
        let has_socket = !self.raw.origin.is_empty();
        let mut found = Vec::new();
        let urls = self
            .urls
            .iter()
            .map(|url| expand_loop_variables_in_host(&mark_postman_variables(url), variables));
        let urls: Vec<String> = match self.no_globs {
            true => urls.collect(),
            false => urls.flat_map(|url| expand_globs_and_mark_placeholders(&url)).collect(),
        };
        for url in &urls {
            let credentials =
                TypedUrl::parse(url).and_then(|url| url.credentials).unwrap_or_default();
            let (url, has_user) = strip_credentials(url);
            let Some((origin, path)) = resolve_origin_and_path(&url, variables, notes) else {
                let url = restore_variable_syntax(&url);
                notes.push(format!("“{url}” is not an HTTP URL: it was left out."));
                continue;
            };
            let mut raw = ImportedRequest {
                origin: if has_socket { String::new() } else { origin },
                ..self.raw.clone()
            };
            let named = |(name, _): &(String, String)| name.eq_ignore_ascii_case("authorization");
            if has_user && !raw.headers.iter().any(named) {
                raw.headers.push(("Authorization".into(), basic_authorization(&credentials)));
            }
            let mut path = self.target.clone().unwrap_or(path);
            if let Some(file) = self.upload.as_ref().filter(|_| path.ends_with('/')) {
                path.push_str(file.rsplit('/').next().unwrap_or_default());
            }
            raw.path = resolve_url_path_variables(&path, variables, notes);
            for part in &self.query {
                if !raw.path.ends_with(['?', '&']) {
                    raw.path.push(if raw.path.contains('?') { '&' } else { '?' });
                }
                raw.path.push_str(&variables_to_placeholders(
                    &substitute_non_secret_variables(part, variables),
                    |_| VALUE_PLACEHOLDER,
                    notes,
                ));
            }
            found.push(raw);
        }
        Ok(found)
    }
}

/// Replaces the variables of loops in the host by lists of their values.
fn expand_loop_variables_in_host(url: &str, variables: &ShellVariables) -> String {
    let (host, path) = split_before_path(url);
    let mut host = host.to_string();
    for (name, list) in variables {
        if let Some(name) = name.strip_prefix(LOOP_VARIABLE_PREFIX) {
            host = host
                .replace(&format!("{}{name}{}", VARIABLE_MARKERS[0], VARIABLE_MARKERS[1]), list);
        }
    }
    host + path
}

/// The origin and path of a URL. Variables that the text sets are substituted in the host.
fn resolve_origin_and_path(
    url: &str,
    variables: &ShellVariables,
    notes: &mut Vec<String>,
) -> Option<(String, String)> {
    let mut url = url.to_string();
    // A variable's value may contain another variable.
    for _ in 0..4 {
        let (host, path) = split_before_path(&url);
        let Some((start, rest)) = host.split_once(VARIABLE_MARKERS[0]) else { break };
        let Some((name, end)) = rest.split_once(VARIABLE_MARKERS[1]) else { break };
        let Some(value) = variables.get(name) else { break };
        let value = if end.is_empty() { value.trim_end_matches('/') } else { value };
        url = format!("{start}{value}{end}{path}");
    }
    let (host, path) = split_before_path(&url);
    if host.contains(VARIABLE_MARKERS[0]) {
        notes.push(format!(
            "{} is a variable: type the cluster's address.",
            restore_variable_syntax(host)
        ));
        let path = if path.starts_with('/') { path.into() } else { format!("/{path}") };
        return Some((String::new(), path));
    }
    split_origin_and_path(&url)
}

/// Replaces the variables that are set in the text by their values, except secrets.
fn substitute_non_secret_variables(text: &str, variables: &ShellVariables) -> String {
    let mut text = text.to_string();
    // A variable's value may contain another variable.
    for _ in 0..4 {
        let mut out = String::new();
        for (i, part) in text.split(VARIABLE_MARKERS[0]).enumerate() {
            match part.split_once(VARIABLE_MARKERS[1]).filter(|_| i > 0) {
                None => out.push_str(part),
                Some((name, after)) => {
                    let value = variables.get(name).filter(|_| !is_secret_name(name));
                    // Without the output of a command, the value is not known.
                    match value.filter(|value| !value.contains(shell::COMMAND_OUTPUT_NAME)) {
                        Some(value) => out.push_str(value),
                        None => out.extend([
                            &VARIABLE_MARKERS[0].to_string(),
                            name,
                            &VARIABLE_MARKERS[1].to_string(),
                        ]),
                    }
                    out.push_str(after);
                }
            }
        }
        if out == text || out.len() > MAX_EXPANDED_BYTES {
            break;
        }
        text = out;
    }
    text
}

/// Resolves the variables of a path. The last one becomes the key placeholder, unless it names a
/// container. Others get their values or, if these are unknown, their own names.
fn resolve_url_path_variables(
    path: &str,
    variables: &ShellVariables,
    notes: &mut Vec<String>,
) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let last = path.matches(VARIABLE_MARKERS[0]).count();
    let mut out = String::new();
    for (i, part) in path.split(VARIABLE_MARKERS[0]).enumerate() {
        let Some((name, after)) = part.split_once(VARIABLE_MARKERS[1]).filter(|_| i > 0) else {
            out.push_str(&escape_unknown_placeholders(part));
            continue;
        };
        let mark = format!("{}{name}{}", VARIABLE_MARKERS[0], VARIABLE_MARKERS[1]);
        let known = Some(substitute_non_secret_variables(&mark, variables))
            .filter(|text| !text.contains(VARIABLE_MARKERS[0]));
        let is_key = i == last && !is_key_container_name(name);
        let has_name = !name.is_empty() && name != shell::COMMAND_OUTPUT_NAME;
        match known {
            Some(value) if !is_key || after.contains('/') => {
                out.push_str(&escape_unknown_placeholders(&value));
            }
            _ if is_key || !has_name => {
                out.push_str(&variables_to_placeholders(&mark, |_| "${key}", notes));
            }
            _ => {
                notes.push(format!(
                    "Type the value of {name} into the path: its name is there now."
                ));
                out.push_str(name);
            }
        }
        out.push_str(&escape_unknown_placeholders(after));
    }
    out + &variables_to_placeholders(
        &substitute_non_secret_variables(query, variables),
        |name| if name == "version" { "${version}" } else { "${key}" },
        notes,
    )
}

/// Replaces the variables in a text by placeholders, and escapes placeholders that are already in
/// it.
fn variables_to_placeholders(
    text: &str,
    placeholder: impl Fn(&str) -> &'static str,
    notes: &mut Vec<String>,
) -> String {
    let mut out = String::new();
    for (i, part) in text.split(VARIABLE_MARKERS[0]).enumerate() {
        match part.split_once(VARIABLE_MARKERS[1]).filter(|_| i > 0) {
            None => out.push_str(&escape_unknown_placeholders(part)),
            Some((name, after)) => {
                let placeholder = placeholder(name);
                out.push_str(placeholder);
                out.push_str(&escape_unknown_placeholders(after));
                if !placeholder.is_empty()
                    && !name.is_empty()
                    && placeholder != format!("${{{name}}}")
                {
                    notes.push(match name {
                        shell::COMMAND_OUTPUT_NAME => {
                            format!("What a command writes became {placeholder}.")
                        }
                        name => format!("{name} became {placeholder}."),
                    });
                }
            }
        }
    }
    out
}

/// Turns variable markers back into `$NAME`, as the user typed it.
fn restore_variable_syntax(text: &str) -> String {
    text.replace(VARIABLE_MARKERS[0], "$").replace(VARIABLE_MARKERS[1], "")
}

fn unreadable_file_note(file: &str) -> String {
    if file == "-" {
        return format!(
            "What the command reads is not in the text: {VALUE_PLACEHOLDER} is in its place."
        );
    }
    format!(
        "The file {} can't be read here: {VALUE_PLACEHOLDER} is in its place. To send it, write \
         ${{file(NAME)}} there.",
        restore_variable_syntax(file)
    )
}

/// Resolves a data argument. `@FILE` becomes the value marker, and `@-` the standard input, if
/// known.
fn resolve_data_argument(value: &str, stdin: Option<&str>, notes: &mut Vec<String>) -> String {
    match (value.strip_prefix('@'), stdin) {
        (None, _) => value.into(),
        (Some("-"), Some(text)) => text.into(),
        (Some(name), _) => {
            notes.push(unreadable_file_note(name));
            VALUE_MARKER.into()
        }
    }
}

/// `TEXT`, `=TEXT`, `NAME=TEXT`, `@FILE` and `NAME@FILE` of `--data-urlencode`.
fn parse_urlencode_argument(text: &str, stdin: Option<&str>, notes: &mut Vec<String>) -> String {
    let (name, value) = match text.find(['=', '@']).map(|at| text.split_at(at)) {
        Some((name, rest)) if rest.starts_with('=') => (name, rest[1..].to_string()),
        Some((name, rest)) => (name, resolve_data_argument(rest, stdin, notes)),
        None => ("", text.to_string()),
    };
    let value = if value.contains(VARIABLE_MARKERS[0]) {
        value
    } else {
        fwit_plan::protocol::encode_query_value(&value)
    };
    if name.is_empty() { value } else { format!("{name}={value}") }
}

/// A part of a multipart form: `NAME=TEXT`, `NAME=@FILE;type=…`, `NAME=<FILE`.
fn parse_multipart_argument(
    text: &str,
    may_be_file: bool,
    notes: &mut Vec<String>,
) -> MultipartField {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    let mut part = MultipartField { name: name.into(), ..MultipartField::default() };
    if !may_be_file {
        part.text = value.into();
        return part;
    }
    let sign = value.chars().next().filter(|c| matches!(c, '@' | '<'));
    let value = value.strip_prefix(['@', '<']).unwrap_or(value);
    let (value, mut rest) = split_quoted_value(value);
    while let Some((name, after)) = rest.split_once('=') {
        let (text, after) = split_quoted_value(after);
        match name.trim_matches([' ', ';']) {
            "type" => part.content_type = Some(text),
            "filename" => part.file_name = Some(text),
            _ => {}
        }
        rest = after;
    }
    part.text = match sign {
        Some(sign) => {
            notes.push(unreadable_file_note(&value));
            if sign == '@' && part.file_name.is_none() {
                part.file_name = Some(value.rsplit(['/', '\\']).next().unwrap_or_default().into());
            }
            VALUE_MARKER.into()
        }
        None => value,
    };
    part
}

/// A value that may be in quotes, and the text after it. `;` ends it.
fn split_quoted_value(text: &str) -> (String, &str) {
    let Some(quoted) = text.strip_prefix('"') else {
        let (value, rest) = text.split_at(text.find(';').unwrap_or(text.len()));
        return (value.trim_end().into(), rest);
    };
    let (mut value, mut chars) = (String::new(), quoted.chars());
    while let Some(c) = chars.next() {
        match c {
            '"' => return (value, chars.as_str()),
            '\\' if chars.as_str().starts_with(['"', '\\']) => value.extend(chars.next()),
            c => value.push(c),
        }
    }
    // Without a second quote, the first is a part of the text.
    let (value, rest) = text.split_at(text.find(';').unwrap_or(text.len()));
    (value.into(), rest)
}

#[cfg(test)]
#[path = "curl_tests.rs"]
mod tests;
