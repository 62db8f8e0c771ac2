//! Reads a list of URLs, one per line, as a data file with the column `path`.

use super::table::DataTable;
use crate::plan::BaseUrl;
use crate::protocol::{encode_query_value, is_url_safe_char};

/// The name of the data file.
pub const LIST_NAME: &str = "urls";
/// It has each URL's path and query, without the first slash.
pub const PATH_COLUMN: &str = "path";
/// The path of the operation that sends the list.
pub const PATH_TEMPLATE: &str = "/${urls.path|raw}";
const MAX_URLS: usize = 1_000_000;

/// The lines that are neither empty nor comments, with their numbers.
fn url_lines(text: &str) -> impl Iterator<Item = (u64, &str)> {
    let lines = (1..).zip(text.lines().map(str::trim));
    lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'))
}

/// The origin, and the rest without its fragment. `None` unless it is an HTTP URL.
fn split_url(url: &str) -> Option<(&str, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    if !["http", "https"].iter().any(|known| scheme.eq_ignore_ascii_case(known)) {
        return None;
    }
    let (origin, target) =
        url.split_at(url.len() - rest.len() + rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    Some((origin, target.split('#').next()?))
}

/// The origin of the first URL, if the text begins like a list of URLs. It may have credentials.
pub fn first_origin(text: &str) -> Option<&str> {
    let (_, line) = url_lines(text).next()?;
    Some(split_url(line)?.0)
}

/// An error continues the sentence “The data file …”. It quotes no line, because URLs may be secret.
pub(super) fn read_rows(text: &str, table: &mut DataTable) -> Result<(), String> {
    let first = first_origin(text).unwrap_or_default();
    let mut path = String::new();
    for (count, (line, url)) in url_lines(text).enumerate() {
        if count == MAX_URLS {
            return Err("has more than a million URLs: use a part of it".into());
        }
        let Some((origin, target)) = split_url(url) else {
            return Err(format!(
                "has no URL in line {line}: each line must begin with http:// or https://"
            ));
        };
        if origin.contains('@') {
            return Err(format!(
                "has a user or password in line {line}: give them with -H 'Authorization: …'"
            ));
        }
        if url.contains(char::is_whitespace) {
            return Err(format!(
                "has a space in line {line}: write only one URL per line, with %20 for a space"
            ));
        }
        if origin != first && BaseUrl::parse(origin).ok() != BaseUrl::parse(first).ok() {
            return Err(format!(
                "has another scheme, host or port in line {line} than in its first URL: make one list for each service"
            ));
        }
        path.clear();
        for c in target.strip_prefix('/').unwrap_or(target).chars() {
            match is_url_safe_char(c) {
                true => path.push(c),
                false => path.push_str(&encode_query_value(c.encode_utf8(&mut [0; 4]))),
            }
        }
        table.push_unchecked_cell(&path, false, line)?;
    }
    Ok(())
}
