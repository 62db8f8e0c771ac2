//! Parses the values of curl's options for data and forms.

use fwit_plan::protocol::encode_query_value;

use crate::escaping::is_known_placeholder;
use crate::multipart::MultipartField;
use crate::notes::Notes;
use crate::placeholders::VALUE_PLACEHOLDER;
use crate::variable_markers::{
    VALUE_MARKER, VARIABLE_END, VARIABLE_START, restore_variable_syntax,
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
