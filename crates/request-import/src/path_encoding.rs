//! Writes the path of an imported request as it may be stored in a protocol.

use fwit_plan::protocol::{encode_query_value, is_url_safe_char};
use fwit_plan::secret::is_secret_parameter;

use crate::notes::{NoteKind, Notes};

/// Encodes a path and its query like a URL parser, and removes the values of secret parameters.
/// Placeholders `${…}` are kept.
pub(crate) fn encode_and_redact_path(path: &str, notes: &mut Notes) -> String {
    let (path, query) = path.split_once('?').map_or((path, None), |(p, q)| (p, Some(q)));
    let path = match path
        .rsplit_once(';')
        .and_then(|(before, parameter)| Some((before, parameter.split_once('=')?)))
    {
        Some((before, (name, value)))
            if is_secret_parameter("", name, value) && !value.contains('/') =>
        {
            notes.push(format!("{name} was left out of a path: it belongs to a session."));
            before
        }
        _ => path,
    };
    let mut out = percent_encode_url(path);
    for (i, pair) in query.into_iter().flat_map(|q| q.split('&')).enumerate() {
        out.push(if i == 0 { '?' } else { '&' });
        match pair.split_once('=') {
            Some((name, value)) if is_secret_parameter(query.unwrap_or_default(), name, value) => {
                notes.push_with_kind(NoteKind::RemovedSecret, format!(
                    "The value of {name} in an address was left out: an API key goes into a header."
                ));
                out.push_str(&format!("{}=", percent_encode_url(name)));
            }
            _ => out.push_str(&percent_encode_url(pair)),
        }
    }
    out
}

/// Percent-encodes the characters that a URL parser would encode.
pub(crate) fn percent_encode_url(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(c) = rest.chars().next() {
        if let Some(end) = rest.strip_prefix("${").and_then(|placeholder| placeholder.find('}')) {
            let (placeholder, after) = rest.split_at(end + "${}".len());
            out.push_str(placeholder);
            rest = after;
            continue;
        }
        let (this, after) = rest.split_at(c.len_utf8());
        if is_url_safe_char(c) {
            out.push(c);
        } else {
            out.push_str(&encode_query_value(this));
        }
        rest = after;
    }
    out
}
