//! curl's options, and their effects on a request.

use std::collections::BTreeMap;

use super::address::{
    before_path, globs, is_container, is_key, looks_like_address, split_url, with_marks,
    without_user,
};
use super::form::{self, BOUNDARY, Part};
use super::shell::{self, Command};
use super::{Found, MARKS, OWN_VALUE, Raw, VALUE, literal, service};
use crate::protocol::words::Method;
use crate::secret::is_secret;

/// Variables that are set in the text, and their values.
type Variables = BTreeMap<String, String>;
/// Before the names of variables that a loop sets. Their values are used in hosts only.
const LOOP: char = '@';

/// Reads all curl commands of a text.
pub(super) fn read(text: &str) -> Result<Found, String> {
    if let Some(found) = all(text)? {
        return Ok(found);
    }
    // The prompt of root looks like the beginning of a comment.
    if let Some(found) = all(&text.replace("# curl ", "curl "))? {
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
fn all(text: &str) -> Result<Option<Found>, String> {
    let (mut requests, mut notes) = (Vec::new(), Vec::new());
    let mut variables = Variables::new();
    let mut any = false;
    for Command { words, input, .. } in shell::commands(text)? {
        set(&words, &mut variables);
        let Some(options) = options_of_curl(&words) else { continue };
        any = true;
        for request_words in options.split(|word| word == "--next" || word == "-:") {
            match request(request_words, input.as_deref(), &variables, &mut notes) {
                Ok(found) => requests.extend(found),
                Err(note) => notes.push(note),
            }
        }
    }
    Ok(any.then(|| (service::of_one(requests, &mut notes), notes)))
}

/// Whether a word names curl: with its folder, or as an image with its version.
pub(super) fn is_curl(word: &str) -> bool {
    // Makefiles have `@` before commands.
    let name = word.trim_start_matches('@').rsplit(['/', '\\']).next().unwrap_or_default();
    let name = match name.split_once([':', '@']) {
        Some((name, version)) if word.contains('/') && !version.is_empty() => name,
        _ => name,
    };
    name.eq_ignore_ascii_case("curl") || name.eq_ignore_ascii_case("curl.exe")
}

/// The options of a curl command. A prompt, `sudo`, `time`, variables or `docker exec web` may come
/// before it. In a sentence, other words than options and addresses follow the word “curl”.
fn options_of_curl(words: &[String]) -> Option<Vec<String>> {
    // A list as in a container's health check: `["CMD", "curl", "-f", "http://…"]`.
    let of_list = |word: &String| {
        word.contains(',') && word.split(',').any(|part| is_curl(part.trim_start_matches('[')))
    };
    let is_list = words.iter().any(|word| word.starts_with('[')) && words.iter().any(of_list);
    let words: Vec<String> = if is_list {
        let parts = words.iter().flat_map(|word| word.split(','));
        let parts = parts.map(|part| part.trim_matches(['[', ']']).to_string());
        parts.filter(|part| !part.is_empty()).collect()
    } else {
        words.to_vec()
    };
    let is_command = |at: &usize| {
        let [word, next] = [*at, at + 1].map(|at| words.get(at).map_or("", String::as_str));
        is_curl(word)
            && !word.starts_with('-')
            && (next.starts_with('-') || looks_like_address(next))
    };
    let at = (0..words.len()).find(is_command)?;
    words.get(at + 1..).map(<[String]>::to_vec)
}

/// Keeps the variables that a command sets: `NAME=value`, also in PowerShell with a `$`.
fn set(words: &[String], variables: &mut Variables) {
    let name = |text: &str| {
        let name = text.trim_matches(MARKS).to_string();
        let is_name = |c: char| c.is_alphanumeric() || "_:".contains(c);
        Some(name).filter(|name| !name.is_empty() && name.chars().all(is_name))
    };
    if let [variable, sign, value] = words
        && sign == "="
    {
        variables.extend(name(variable).map(|name| (name, value.clone())));
        return;
    }
    // The addresses of a loop are written like those of a list: `{a,b}`.
    if let [first, variable, within, values @ ..] = words
        && (first.as_str(), within.as_str()) == ("for", "in")
    {
        let list = format!("{{{}}}", values.join(","));
        // The values of an array are not known.
        let known = name(variable).filter(|_| !list.contains(MARKS[0]));
        variables.extend(known.map(|name| (format!("{LOOP}{name}"), list)));
        return;
    }
    for word in words.iter().take_while(|word| !is_curl(word)) {
        if let Some((variable, value)) = word.split_once('=') {
            variables.extend(name(variable).map(|name| (name, value.to_string())));
        }
    }
}

/// Longest text with the values of its variables, bytes.
const VALUES_MAX: usize = 1 << 20;

/// Letters of short options that take a value.
const SHORT_WITH_VALUE: &str = "AbcCdDeEFHKmoPQrtTuUwxXyYz";
/// Long options that take a value (curl 8.17), except those that affect the request.
const LONG_WITH_VALUE: &str = "--alt-svc --cacert --capath \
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
fn options(word: &str) -> Vec<(String, Option<String>)> {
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
        if SHORT_WITH_VALUE.contains(letter) {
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
struct Settings {
    raw: Raw,
    urls: Vec<String>,
    /// Parts of the body, joined by `&`. Those of `--json` are joined without a separator.
    data: Vec<String>,
    json: Vec<String>,
    as_query: bool,
    form: Vec<Part>,
    upload: Option<String>,
    query: Vec<String>,
    /// The path that is asked for instead of the address's.
    target: Option<String>,
    /// Whether braces and brackets in addresses are plain characters.
    no_globs: bool,
    /// The option that signs requests, if there is one.
    signed: Option<String>,
}

fn request(
    words: &[String],
    input: Option<&str>,
    variables: &Variables,
    notes: &mut Vec<String>,
) -> Result<Vec<Raw>, String> {
    let mut settings = Settings::default();
    let mut others = Vec::new();
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        if !word.starts_with('-') || word.len() < 2 {
            if looks_like_address(word) {
                // In a sentence, a comma or a full stop may follow.
                let end = if word.contains('?') { &[][..] } else { &['.', ','] };
                settings.urls.push(word.trim_end_matches(end).into());
            } else {
                // Brackets and the like belong to the text around the command.
                others.extend(word.contains(char::is_alphanumeric).then(|| readable(word)));
            }
            continue;
        }
        for (name, inline) in options(word) {
            let mut value = || inline.clone().or_else(|| rest.next().cloned()).unwrap_or_default();
            settings.take(&name, &mut value, input, notes)?;
        }
    }
    if !others.is_empty() {
        let text: String = others.join(" ").chars().take(60).collect();
        notes.push(format!("“{text}” is no address: it was left out."));
    }
    settings.requests(input, variables, notes)
}

impl Settings {
    fn take(
        &mut self,
        name: &str,
        value: &mut dyn FnMut() -> String,
        input: Option<&str>,
        notes: &mut Vec<String>,
    ) -> Result<(), String> {
        match name {
            "-X" | "--request" => {
                let text = value();
                let method = Method::ALL.into_iter().find(|m| m.name().eq_ignore_ascii_case(&text));
                self.raw.method = Some(method.ok_or_else(|| {
                    format!(
                        "{} is a method that was left out: fwit sends GET, HEAD, POST, PUT, PATCH \
                         and DELETE.",
                        readable(&text)
                    )
                })?);
            }
            "-H" | "--header" => {
                let text = value();
                if let Some(file) = text.strip_prefix('@') {
                    let file = readable(file);
                    notes.push(format!("The headers in {file} can't be read here: add them."));
                } else if let Some((name, value)) = text.split_once(':') {
                    // curl sends no header without a value, and so removes its own.
                    if !value.trim().is_empty() || name.eq_ignore_ascii_case("content-type") {
                        self.header(name, value.trim());
                    }
                } else if let Some(name) = text.strip_suffix(';') {
                    self.header(name, "");
                }
            }
            "-b" | "--cookie" => {
                value();
                self.header("Cookie", "");
            }
            "-d" | "--data" | "--data-ascii" => {
                let value = value();
                let text = file(&value, input, notes);
                // curl removes the line breaks of files only.
                let is_file = value.starts_with('@');
                self.data.push(if is_file { text.replace(['\r', '\n'], "") } else { text });
            }
            "--data-binary" => self.data.push(file(&value(), input, notes)),
            "--data-raw" => self.data.push(value()),
            "--data-urlencode" => self.data.push(encoded(&value(), input, notes)),
            "--url-query" => self.query.push(encoded(&value(), input, notes)),
            "--json" => self.json.push(file(&value(), input, notes)),
            "-F" | "--form" | "--form-string" => {
                let text = value();
                self.form.push(part(&text, name != "--form-string", notes));
            }
            "-T" | "--upload-file" => self.upload = Some(value()),
            "-u" | "--user" => {
                value();
                self.header("Authorization", "Basic …");
            }
            "--oauth2-bearer" => {
                value();
                self.header("Authorization", "Bearer …");
            }
            "--digest" | "--ntlm" | "--negotiate" => self.signed = Some(name.into()),
            "--aws-sigv4" => {
                value();
                self.signed = Some(name.into());
            }
            "-r" | "--range" => {
                let range = format!("bytes={}", value());
                self.header("Range", &range);
            }
            "-K" | "--config" => {
                let file = value();
                notes.push(format!(
                    "The options in {} can't be read here: add them.",
                    readable(&file)
                ));
            }
            "--resolve" | "--connect-to" => {
                value();
                notes.push(format!(
                    "{name} was left out: a page sends requests to the machine that the name has for \
                     the browser."
                ));
            }
            "-G" | "--get" => self.as_query = true,
            "-I" | "--head" => self.raw.method = Some(Method::Head),
            "--url" => self.urls.push(value()),
            "--request-target" => self.target = Some(value()),
            "-g" | "--globoff" => self.no_globs = true,
            "--unix-socket" | "--abstract-unix-socket" => {
                let socket = value();
                notes.push(format!(
                    "A page can't reach the socket {}: type the cluster's address.",
                    readable(&socket)
                ));
                self.raw.origin = socket;
            }
            long if LONG_WITH_VALUE.split(' ').any(|known| known == long) => drop(value()),
            short if short.len() == 2 && SHORT_WITH_VALUE.contains(&short[1..]) => drop(value()),
            _ => {}
        }
        Ok(())
    }

    fn header(&mut self, name: &str, value: &str) {
        self.raw.headers.push((name.trim().into(), value.into()));
    }

    /// Sets the content type, unless a header sets it.
    fn typed(&mut self, kind: &str) {
        let named = |(name, _): &(String, String)| name.eq_ignore_ascii_case("content-type");
        if !self.raw.headers.iter().any(named) {
            self.header("Content-Type", kind);
        }
    }

    fn requests(
        mut self,
        input: Option<&str>,
        variables: &Variables,
        notes: &mut Vec<String>,
    ) -> Result<Vec<Raw>, String> {
        if !self.json.is_empty() {
            self.raw.body = Some(self.json.concat());
            self.typed("application/json");
        } else if !self.form.is_empty() {
            self.raw.body = Some(form::body(&self.form, BOUNDARY));
            self.typed(&form::content_type());
        } else if self.as_query {
            self.query.append(&mut self.data);
            self.raw.method = self.raw.method.or(Some(Method::Get));
        } else if !self.data.is_empty() {
            self.raw.body = Some(self.data.join("&"));
            self.typed("application/x-www-form-urlencoded");
        }
        if let Some(upload) = &self.upload {
            self.raw.body = Some(file(&format!("@{upload}"), input, notes));
            self.raw.method = self.raw.method.or(Some(Method::Put));
        }
        if let Some(option) = &self.signed {
            self.raw.headers.retain(|(name, _)| !name.eq_ignore_ascii_case("authorization"));
            notes.push(format!("fwit can't sign requests ({option}): the nodes may refuse them."));
        }
        let paths: String = self.urls.iter().map(|url| before_path(url).1).collect();
        let of_body = |name: &str| {
            let in_path = paths.contains(&format!("{}{name}{}", MARKS[0], MARKS[1]));
            if is_key(name) || in_path { "${key}" } else { VALUE }
        };
        let body = self.raw.body.take().map(|text| with_values(&with_marks(&text), variables));
        self.raw.body = body.map(|text| filled(&text, of_body, notes));
        for (name, value) in &mut self.raw.headers {
            *value = with_values(&with_marks(value), variables);
            let variable = value.contains(MARKS[0]);
            *value = filled(value, |_| "", notes);
            if variable && value.is_empty() && !is_secret(name) {
                notes.push(format!("The header {name} has no value yet."));
            }
        }
        if self.urls.is_empty() {
            return Err("A curl command without an address was left out.".into());
        }
        let has_socket = !self.raw.origin.is_empty();
        let mut found = Vec::new();
        let urls = self.urls.iter().map(|url| with_loops(&with_marks(url), variables));
        let urls: Vec<String> = match self.no_globs {
            true => urls.collect(),
            false => urls.flat_map(|url| globs(&url)).collect(),
        };
        for url in &urls {
            let (url, has_user) = without_user(url);
            let Some((origin, path)) = address(&url, variables, notes) else {
                let url = readable(&url);
                notes.push(format!("“{url}” is no address of HTTP: it was left out."));
                continue;
            };
            let mut raw =
                Raw { origin: if has_socket { String::new() } else { origin }, ..self.raw.clone() };
            let named = |(name, _): &(String, String)| name.eq_ignore_ascii_case("authorization");
            if has_user && !raw.headers.iter().any(named) {
                raw.headers.push(("Authorization".into(), "Basic …".into()));
            }
            let mut path = self.target.clone().unwrap_or(path);
            if let Some(file) = self.upload.as_ref().filter(|_| path.ends_with('/')) {
                path.push_str(file.rsplit('/').next().unwrap_or_default());
            }
            raw.path = path_filled(&path, variables, notes);
            for part in &self.query {
                if !raw.path.ends_with(['?', '&']) {
                    raw.path.push(if raw.path.contains('?') { '&' } else { '?' });
                }
                raw.path.push_str(&filled(&with_values(part, variables), |_| VALUE, notes));
            }
            found.push(raw);
        }
        Ok(found)
    }
}

/// Replaces the variables of loops in the host by lists of their values.
fn with_loops(url: &str, variables: &Variables) -> String {
    let (host, path) = before_path(url);
    let mut host = host.to_string();
    for (name, list) in variables {
        if let Some(name) = name.strip_prefix(LOOP) {
            host = host.replace(&format!("{}{name}{}", MARKS[0], MARKS[1]), list);
        }
    }
    host + path
}

/// Origin and path of an address. Variables that are set in the text are replaced in it if they are
/// a part of the host.
fn address(url: &str, variables: &Variables, notes: &mut Vec<String>) -> Option<(String, String)> {
    let mut url = url.to_string();
    // A variable's value may have another one.
    for _ in 0..4 {
        let (host, path) = before_path(&url);
        let Some((start, rest)) = host.split_once(MARKS[0]) else { break };
        let Some((name, end)) = rest.split_once(MARKS[1]) else { break };
        let Some(value) = variables.get(name) else { break };
        let value = if end.is_empty() { value.trim_end_matches('/') } else { value };
        url = format!("{start}{value}{end}{path}");
    }
    let (host, path) = before_path(&url);
    if host.contains(MARKS[0]) {
        notes.push(format!("{} is a variable: type the cluster's address.", readable(host)));
        let path = if path.starts_with('/') { path.into() } else { format!("/{path}") };
        return Some((String::new(), path));
    }
    split_url(&url)
}

/// Replaces the variables that are set in the text by their values, except secrets.
fn with_values(text: &str, variables: &Variables) -> String {
    let mut text = text.to_string();
    // A variable's value may have another one.
    for _ in 0..4 {
        let mut out = String::new();
        for (i, part) in text.split(MARKS[0]).enumerate() {
            match part.split_once(MARKS[1]).filter(|_| i > 0) {
                None => out.push_str(part),
                Some((name, after)) => {
                    let value = variables.get(name).filter(|_| !is_secret(name));
                    // Without the output of a command, the value is not known.
                    match value.filter(|value| !value.contains(shell::OUTPUT)) {
                        Some(value) => out.push_str(value),
                        None => out.extend([&MARKS[0].to_string(), name, &MARKS[1].to_string()]),
                    }
                    out.push_str(after);
                }
            }
        }
        if out == text || out.len() > VALUES_MAX {
            break;
        }
        text = out;
    }
    text
}

/// The path with its places filled. The last one becomes the key, unless it names what holds keys.
/// Others get their values or, if these are not known, their own names.
fn path_filled(path: &str, variables: &Variables, notes: &mut Vec<String>) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let last = path.matches(MARKS[0]).count();
    let mut out = String::new();
    for (i, part) in path.split(MARKS[0]).enumerate() {
        let Some((name, after)) = part.split_once(MARKS[1]).filter(|_| i > 0) else {
            out.push_str(&literal(part));
            continue;
        };
        let mark = format!("{}{name}{}", MARKS[0], MARKS[1]);
        let known = Some(with_values(&mark, variables)).filter(|text| !text.contains(MARKS[0]));
        let is_key = i == last && !is_container(name);
        let has_name = !name.is_empty() && name != shell::OUTPUT;
        match known {
            Some(value) if !is_key || after.contains('/') => out.push_str(&literal(&value)),
            _ if is_key || !has_name => out.push_str(&filled(&mark, |_| "${key}", notes)),
            _ => {
                notes.push(format!(
                    "Type the value of {name} into the path: its name is there now."
                ));
                out.push_str(name);
            }
        }
        out.push_str(&literal(after));
    }
    out + &filled(&with_values(query, variables), |_| "${key}", notes)
}

/// Replaces the variables in a text by places, and escapes places that are already in it.
fn filled(text: &str, place: impl Fn(&str) -> &'static str, notes: &mut Vec<String>) -> String {
    let mut out = String::new();
    for (i, part) in text.split(MARKS[0]).enumerate() {
        match part.split_once(MARKS[1]).filter(|_| i > 0) {
            None => out.push_str(&literal(part)),
            Some((name, after)) => {
                let place = place(name);
                out.push_str(place);
                out.push_str(&literal(after));
                if !place.is_empty() && !name.is_empty() {
                    notes.push(match name {
                        shell::OUTPUT => format!("What a command writes became {place}."),
                        name => format!("{name} became {place}."),
                    });
                }
            }
        }
    }
    out
}

/// A text as the user typed it.
fn readable(text: &str) -> String {
    text.replace(MARKS[0], "$").replace(MARKS[1], "")
}

fn unread(file: &str) -> String {
    if file == "-" {
        return format!("What the command reads is not in the text: {VALUE} is in its place.");
    }
    format!("The file {} can't be read here: {VALUE} is in its place.", readable(file))
}

/// A value. If it begins with `@`, a mark for the content of a file.
fn file(value: &str, input: Option<&str>, notes: &mut Vec<String>) -> String {
    match (value.strip_prefix('@'), input) {
        (None, _) => value.into(),
        (Some("-"), Some(text)) => text.into(),
        (Some(name), _) => {
            notes.push(unread(name));
            OWN_VALUE.into()
        }
    }
}

/// `TEXT`, `=TEXT`, `NAME=TEXT`, `@FILE` and `NAME@FILE` of `--data-urlencode`.
fn encoded(text: &str, input: Option<&str>, notes: &mut Vec<String>) -> String {
    let (name, value) = match text.find(['=', '@']).map(|at| text.split_at(at)) {
        Some((name, rest)) if rest.starts_with('=') => (name, rest[1..].to_string()),
        Some((name, rest)) => (name, file(rest, input, notes)),
        None => ("", text.to_string()),
    };
    let value =
        if value.contains(MARKS[0]) { value } else { crate::protocol::encode_query(&value) };
    if name.is_empty() { value } else { format!("{name}={value}") }
}

/// A part of a multipart form: `NAME=TEXT`, `NAME=@FILE;type=…`, `NAME=<FILE`.
fn part(text: &str, may_be_file: bool, notes: &mut Vec<String>) -> Part {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    let mut part = Part { name: name.into(), ..Part::default() };
    if !may_be_file {
        part.text = value.into();
        return part;
    }
    let sign = value.chars().next().filter(|c| matches!(c, '@' | '<'));
    let value = value.strip_prefix(['@', '<']).unwrap_or(value);
    let (value, mut rest) = unquoted(value);
    while let Some((name, after)) = rest.split_once('=') {
        let (text, after) = unquoted(after);
        match name.trim_matches([' ', ';']) {
            "type" => part.kind = Some(text),
            "filename" => part.file = Some(text),
            _ => {}
        }
        rest = after;
    }
    part.text = match sign {
        Some(sign) => {
            notes.push(unread(&value));
            if sign == '@' && part.file.is_none() {
                part.file = Some(value.rsplit(['/', '\\']).next().unwrap_or_default().into());
            }
            OWN_VALUE.into()
        }
        None => value,
    };
    part
}

/// A value that may be in quotes, and the text after it. `;` ends it.
fn unquoted(text: &str) -> (String, &str) {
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
