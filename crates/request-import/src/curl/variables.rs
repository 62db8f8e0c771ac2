//! Replaces the variables of commands by their values or by placeholders.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::secret::is_secret_name;

use crate::notes::{NoteKind, Notes};
use crate::response_variables::reference_marker;
use crate::shell::{self, ShellCommand, is_curl_program, is_generator};
use crate::urls::{
    is_key_container_name, looks_like_url, split_before_path, split_origin_and_path,
};
use crate::{
    VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START, escape_unknown_placeholders, mark_variable,
};

/// Variables that are set in the text, and their values.
pub(super) type ShellVariables = BTreeMap<String, String>;
/// Prefix for the names of loop variables. Their values are only substituted in hosts.
const LOOP_VARIABLE_PREFIX: char = '@';

/// The names of the variables in the paths of URLs.
pub(super) fn variables_in_urls(commands: &[ShellCommand]) -> BTreeSet<String> {
    let words = commands.iter().flat_map(|command| &command.args);
    let paths = words.filter(|word| looks_like_url(word)).map(|url| split_before_path(url).1);
    let names = paths.flat_map(|path| path.split(VARIABLE_START).skip(1));
    names.filter_map(|rest| Some(rest.split_once(VARIABLE_END)?.0.into())).collect()
}

/// Records the variables that a command sets: `NAME=value`, or with a `$` in PowerShell.
pub(super) fn record_variable_assignments(args: &[String], variables: &mut ShellVariables) {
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
        let known = name(variable).filter(|_| !list.contains(VARIABLE_START));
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

/// A variable's value may contain another variable, up to this depth.
const MAX_VARIABLE_DEPTH: usize = 4;

/// Replaces the variables of loops in the host by lists of their values.
pub(super) fn expand_loop_variables_in_host(url: &str, variables: &ShellVariables) -> String {
    let (host, path) = split_before_path(url);
    let mut host = host.to_string();
    for (name, list) in variables {
        if let Some(name) = name.strip_prefix(LOOP_VARIABLE_PREFIX) {
            host = host.replace(&mark_variable(name), list);
        }
    }
    host + path
}

/// The origin and path of a URL. Variables that the text sets are substituted in the host.
pub(super) fn resolve_origin_and_path(
    url: &str,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> Option<(String, String)> {
    let mut url = url.to_string();
    for _ in 0..MAX_VARIABLE_DEPTH {
        let (host, path) = split_before_path(&url);
        let Some((start, rest)) = host.split_once(VARIABLE_START) else { break };
        let Some((name, end)) = rest.split_once(VARIABLE_END) else { break };
        let Some(value) = variables.get(name) else { break };
        let value = if end.is_empty() { value.trim_end_matches('/') } else { value };
        url = format!("{start}{value}{end}{path}");
    }
    let (host, path) = split_before_path(&url);
    if host.contains(VARIABLE_START) {
        notes.push(format!(
            "{} is a variable: type the cluster's address.",
            restore_variable_syntax(host)
        ));
        let path = if path.starts_with('/') { path.into() } else { format!("/{path}") };
        return Some((String::new(), path));
    }
    split_origin_and_path(&url)
}

/// Whether a value consists of words such as `shelf/top`, so that it is no secret.
fn is_plain_path(value: &str) -> bool {
    let is_word = |word: &str| {
        word.len() <= 16
            && word.bytes().all(|byte| byte.is_ascii_lowercase() || b"-_".contains(&byte))
    };
    value.contains('/') && value.split('/').all(is_word)
}

/// Replaces the variables that are set in the text by their values, except secrets.
pub(super) fn substitute_non_secret_variables(text: &str, variables: &ShellVariables) -> String {
    let mut text = text.to_string();
    for _ in 0..MAX_VARIABLE_DEPTH {
        let mut out = String::new();
        for (i, part) in text.split(VARIABLE_START).enumerate() {
            match part.split_once(VARIABLE_END).filter(|_| i > 0) {
                None => out.push_str(part),
                Some((name, after)) => {
                    let value = variables.get(name).filter(|value| {
                        !is_secret_name(name) || is_generator(value) || is_plain_path(value)
                    });
                    // Without the output of a command, the value is not known.
                    match value.filter(|value| !value.contains(shell::COMMAND_OUTPUT_NAME)) {
                        Some(value) => out.push_str(value),
                        None => out.push_str(&mark_variable(name)),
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
/// container. Others get their values or, if these are unknown, become references.
pub(super) fn resolve_url_path_variables(
    path: &str,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> String {
    let (path, query) = path.split_at(path.find('?').unwrap_or(path.len()));
    let last = path.matches(VARIABLE_START).count();
    let mut out = String::new();
    for (i, part) in path.split(VARIABLE_START).enumerate() {
        let Some((name, after)) = part.split_once(VARIABLE_END).filter(|_| i > 0) else {
            out.push_str(&escape_unknown_placeholders(part));
            continue;
        };
        let mark = mark_variable(name);
        let known = Some(substitute_non_secret_variables(&mark, variables))
            .filter(|text| !text.contains(VARIABLE_START));
        let is_key = i == last && !is_key_container_name(name);
        let has_name = !name.is_empty() && name != shell::COMMAND_OUTPUT_NAME;
        match known {
            Some(value) if !is_key || after.contains('/') => {
                out.push_str(&escape_unknown_placeholders(&value));
            }
            _ if is_key || !has_name => {
                notes.extend(
                    name.is_empty().then(|| "A list or range in an address became ${key}.".into()),
                );
                out.push_str(&variables_to_placeholders(&mark, |_| "${key}", notes));
            }
            _ => out.extend([&reference_marker(name), "}"]),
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
pub(super) fn variables_to_placeholders(
    text: &str,
    placeholder: impl Fn(&str) -> &'static str,
    notes: &mut Notes,
) -> String {
    let mut out = String::new();
    for (i, part) in text.split(VARIABLE_START).enumerate() {
        match part.split_once(VARIABLE_END).filter(|_| i > 0) {
            None => out.push_str(&escape_unknown_placeholders(part)),
            Some((name, after)) => {
                let placeholder = placeholder(name);
                out.push_str(placeholder);
                out.push_str(&escape_unknown_placeholders(after));
                if !placeholder.is_empty()
                    && !name.is_empty()
                    && placeholder != format!("${{{name}}}")
                {
                    notes.add(
                        NoteKind::NewPlaceholder,
                        match name {
                            shell::COMMAND_OUTPUT_NAME => {
                                format!("What a command writes became {placeholder}.")
                            }
                            name => format!("{name} became {placeholder}."),
                        },
                    );
                }
            }
        }
    }
    out
}

/// Turns variable markers back into `$NAME`, as the user typed it.
pub(super) fn restore_variable_syntax(text: &str) -> String {
    text.replace(VARIABLE_START, "$").replace(VARIABLE_END, "")
}
