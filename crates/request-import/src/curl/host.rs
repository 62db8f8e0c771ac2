//! Resolves the variables in the host of a command's URL.

use super::variables::{MAX_VARIABLE_DEPTH, ShellVariables};
use crate::notes::Notes;
use crate::urls::{OriginAndPath, UrlHalves, split_before_path, split_origin_and_path};
use crate::variable_markers::{
    VARIABLE_END, VARIABLE_START, mark_variable, restore_variable_syntax,
};

/// Replaces the variables of loops in the host by lists of their values.
pub(super) fn expand_loop_variables_in_host(url: &str, variables: &ShellVariables) -> String {
    let UrlHalves { before_path: host, path } = split_before_path(url);
    let mut host = host.to_string();
    for (name, list) in variables.loops() {
        host = host.replace(&mark_variable(name), list);
    }
    host + path
}

/// The origin and path of a URL. Variables that the text sets are substituted in the host.
pub(super) fn resolve_origin_and_path(
    url: &str,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> Option<OriginAndPath> {
    let mut url = url.to_string();
    for _ in 0..MAX_VARIABLE_DEPTH {
        let UrlHalves { before_path: host, path } = split_before_path(&url);
        let Some((start, rest)) = host.split_once(VARIABLE_START) else { break };
        let Some((name, end)) = rest.split_once(VARIABLE_END) else { break };
        let Some(value) = variables.get(name) else { break };
        let value = if end.is_empty() { value.trim_end_matches('/') } else { value };
        url = format!("{start}{value}{end}{path}");
    }
    let UrlHalves { before_path: host, path } = split_before_path(&url);
    if host.contains(VARIABLE_START) {
        notes.push(format!(
            "{} is a variable: type the cluster's address.",
            restore_variable_syntax(host)
        ));
        let path = if path.starts_with('/') { path.into() } else { format!("/{path}") };
        return Some(OriginAndPath { origin: String::new(), path });
    }
    split_origin_and_path(&url)
}
