//! Parses the values of curl's options for data and forms.

use std::collections::BTreeSet;

use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::RequestSpec;
use fwit_plan::protocol::{HttpMethod, encode_query_value};

use crate::multipart::MultipartField;
use crate::notes::Notes;
use crate::placeholders::{
    VALUE_MARKER, VALUE_PLACEHOLDER, VARIABLE_END, VARIABLE_START, is_known_placeholder,
    restore_variable_syntax,
};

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
pub(super) fn resolve_data_argument(value: &str, stdin: Option<&str>, notes: &mut Notes) -> String {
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
pub(super) fn parse_urlencode_argument(
    text: &str,
    stdin: Option<&str>,
    notes: &mut Notes,
) -> String {
    let (name, value) = match text.find(['=', '@']).map(|at| text.split_at(at)) {
        Some((name, rest)) if rest.starts_with('=') => (name, rest[1..].to_string()),
        Some((name, rest)) => (name, resolve_data_argument(rest, stdin, notes)),
        None => ("", text.to_string()),
    };
    let value = encode_except_placeholders(&value);
    if name.is_empty() { value } else { format!("{name}={value}") }
}

/// Encodes a text as curl does. Variables and placeholders are encoded when they get their values.
fn encode_except_placeholders(mut text: &str) -> String {
    let mut out = String::new();
    while let Some(c) = text.chars().next() {
        let placeholder = text.strip_prefix("${").and_then(|rest| Some(rest.split_once('}')?.0));
        let placeholder = placeholder.filter(|name| is_known_placeholder(name));
        let variable = text.strip_prefix(VARIABLE_START).and_then(|_| text.find(VARIABLE_END));
        let kept = placeholder.map(|name| name.len() + "${}".len());
        let kept = kept.or(variable.map(|end| end + VARIABLE_END.len_utf8()));
        let (part, rest) = text.split_at(kept.unwrap_or(c.len_utf8()));
        out += &if kept.is_some() {
            part.into()
        } else {
            encode_query_value(part).replace("%20", "+")
        };
        text = rest;
    }
    out
}

/// A part of a multipart form: `NAME=TEXT`, `NAME=@FILE;type=…`, `NAME=<FILE`.
pub(super) fn parse_multipart_argument(
    text: &str,
    may_be_file: bool,
    notes: &mut Notes,
) -> MultipartField {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    let mut part = MultipartField { name: name.into(), ..MultipartField::default() };
    if !may_be_file {
        part.text = value.into();
        return part;
    }
    if value.starts_with('(') {
        notes.push("curl begins nested parts at “(”. In this form's body it is text.".into());
    }
    let sign = value.chars().next().filter(|c| matches!(c, '@' | '<'));
    let value = value.strip_prefix(['@', '<']).unwrap_or(value);
    let (value, mut rest) = split_quoted_value(value.trim_start_matches([' ', '\t']));
    while let Some((name, after)) = rest.split_once('=') {
        let (text, after) = split_quoted_value(after);
        match name.trim_matches([' ', ';']) {
            "type" => part.content_type = Some(text),
            "filename" => part.file_name = Some(text),
            name @ ("headers" | "encoder") => {
                notes.push(format!("“{name}” was left out of a part of a form's body."));
            }
            parameter => part
                .content_type
                .iter_mut()
                .for_each(|kind| *kind += &format!(";{parameter}={text}")),
        }
        rest = after;
    }
    part.text = match sign {
        Some(sign) => {
            if sign == '@' && part.file_name.is_none() {
                part.file_name = Some(value.rsplit(['/', '\\']).next().unwrap_or_default().into());
            }
            upload_placeholder(&value, notes)
        }
        None => value,
    };
    part
}

/// The placeholder for an upload. A plan never reads a file by itself.
fn upload_placeholder(path: &str, notes: &mut Notes) -> String {
    let path = restore_variable_syntax(path);
    // Files of one name may be in several folders.
    let name = unique_operation_name(
        &format!("file {path}"),
        &RequestSpec::new(HttpMethod::Post, ""),
        &mut BTreeSet::new(),
    );
    notes.push(format!(
        "The plan does not contain {path}. Supply it in the form, or with --data {name}={path}."
    ));
    format!("${{file({name})}}")
}

/// A value that may be in quotes, and the text after it. `;` ends it.
fn split_quoted_value(text: &str) -> (String, &str) {
    let Some(quoted) = text.strip_prefix('"') else {
        let (value, rest) = text.split_at(text.find(';').unwrap_or(text.len()));
        return (value.trim_end().into(), rest);
    };
    let mut value = String::new();
    let mut chars = quoted.chars();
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

/// Letters of short options that take a value.
const SHORT_OPTIONS_WITH_VALUE: &str = "AbcCdDeEFHKmoPQrtTuUwxXyYz";
/// Long options that take a value (curl 8.17), except those that affect the request.
const LONG_OPTIONS_WITH_VALUE: &str = "--alt-svc --cacert --capath \
    --cert --cert-type --ciphers --connect-timeout --continue-at \
    --cookie-jar --create-file-mode --crlfile --curves --delegation --dns-interface \
    --dns-ipv4-addr --dns-ipv6-addr --dns-servers --doh-url --dump-header --ech --egd-file \
    --engine --etag-compare --etag-save --expect100-timeout --ftp-account \
    --ftp-alternative-to-user --ftp-method --ftp-port --ftp-ssl-ccc-mode \
    --httpsig-algo --httpsig-headers --httpsig-key --httpsig-keyid --ssl-sessions \
    --happy-eyeballs-timeout-ms --haproxy-clientip --hostpubmd5 --hostpubsha256 --hsts \
    --interface --ip-tos --ipfs-gateway --keepalive-cnt --keepalive-time --key --key-type \
    --knownhosts --krb --libcurl --limit-rate --local-port --login-options --mail-auth \
    --mail-from --mail-rcpt --max-filesize --max-redirs --max-time --netrc-file --noproxy \
    --output --output-dir --parallel-max --parallel-max-host --pass --pinnedpubkey --preproxy \
    --proto --proto-default --proto-redir --proxy --proxy-cacert --proxy-capath --proxy-cert \
    --proxy-cert-type --proxy-ciphers --proxy-crlfile --proxy-header --proxy-key \
    --proxy-key-type --proxy-pass --proxy-pinnedpubkey --proxy-service-name \
    --proxy-tls13-ciphers --proxy-tlsauthtype --proxy-tlspassword --proxy-tlsuser --proxy-user \
    --proxy1.0 --pubkey --quote --random-file --rate \
    --retry --retry-delay --retry-max-time --sasl-authzid --service-name --sigalgs \
    --socks4 --socks4a --socks5 --socks5-gssapi-service --socks5-hostname --speed-limit \
    --speed-time --stderr --telnet-option --tftp-blksize --time-cond --tls-max --tls13-ciphers \
    --tlsauthtype --tlspassword --tlsuser --trace --trace-ascii --trace-config \
    --upload-flags --variable --vlan-priority --write-out";

/// Options that change what is sent or how, and what to do instead.
const UNSUPPORTED_OPTIONS: [(&str, &str); 8] = [
    ("-E --cert --key", "pass the client certificate with --native, --cert and --key"),
    (
        "--cacert --capath",
        "pass the certificate with --native and --ca, or install it in the browser",
    ),
    ("-k --insecure", "pass --insecure with --native, or trust the certificate in the browser"),
    (
        "-x --proxy --preproxy --socks4 --socks4a --socks5 --socks5-hostname",
        "native runs use no proxy, and a browser uses its own",
    ),
    (
        "-0 --http1.0 --http2-prior-knowledge --http3 --http3-only",
        "fwit uses HTTP/1.1, or HTTP/2 if TLS negotiates it",
    ),
    (
        "-z --time-cond --etag-compare -C --continue-at",
        "add its header, such as If-Modified-Since, If-None-Match or Range",
    ),
    ("-n --netrc --netrc-file --netrc-optional", "type the credentials as the API key"),
    ("--variable --httpsig-key --path-as-is --crlf --tr-encoding", "fwit has nothing like it"),
];

/// Splits options into single letters or long names, with their values if these are in the same
/// word.
pub(super) fn split_option_arg(word: &str) -> Vec<(String, Option<String>)> {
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

/// For an option that does not affect the request: whether its value must be skipped.
pub(super) fn takes_value(name: &str) -> bool {
    LONG_OPTIONS_WITH_VALUE.split(' ').any(|known| known == name)
        || (name.len() == 2 && SHORT_OPTIONS_WITH_VALUE.contains(&name[1..]))
}

pub(super) fn advice_for_unsupported(name: &str) -> Option<&'static str> {
    let found =
        UNSUPPORTED_OPTIONS.iter().find(|(names, _)| names.split(' ').any(|known| known == name));
    found.map(|(_, advice)| *advice)
}
