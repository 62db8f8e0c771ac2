//! The address of an API's server.

use serde_json::Value;

use crate::notes::Notes;
use crate::urls::{OriginAndPath, split_origin_and_path};

/// A note names this many of the servers that are not used.
const MAX_OTHER_SERVERS: usize = 5;
const NO_SERVER_NOTE: &str = "The description does not name the cluster's address: type it.";

#[derive(Default)]
pub(super) struct Server {
    /// Empty if the user has to type it.
    pub origin: String,
    /// Begins with `/` and ends without one, unless it is empty.
    pub base_path: String,
}

/// `servers`: those of the operation, of its path and of the document.
pub(super) fn first_server(
    document: &Value,
    servers: [Option<&Value>; 3],
    notes: &mut Notes,
) -> Server {
    let list = servers.into_iter().flatten().find_map(Value::as_array);
    let server = list.and_then(|list| list.first());
    let get_str = |at: &str| document.pointer(at).and_then(Value::as_str);
    let Some(url) = server.and_then(|server| server.get("url")).and_then(Value::as_str) else {
        let scheme = get_str("/schemes/0").unwrap_or("http");
        let origin = get_str("/host").map(|host| format!("{scheme}://{host}")).unwrap_or_default();
        if origin.is_empty() {
            notes.push(NO_SERVER_NOTE.into());
        }
        return Server {
            origin,
            base_path: normalize_base_path(get_str("/basePath").unwrap_or_default()),
        };
    };
    let variables = server.and_then(|server| server.get("variables")).and_then(Value::as_object);
    let mut url = url.trim().to_string();
    for (name, variable) in variables.into_iter().flatten() {
        let value = variable.get("default").or_else(|| variable.pointer("/enum/0"));
        let text = match value {
            Some(Value::String(text)) => text.clone(),
            Some(value) => value.to_string(),
            None => continue,
        };
        url = url.replace(&format!("{{{name}}}"), &text);
    }
    if url.starts_with("//") {
        url.insert_str(0, "http:");
    }
    // `localhost:8080/api` lacks the scheme.
    if url.split('/').next().is_some_and(|host| host.contains(':')) && !url.contains("://") {
        url.insert_str(0, "http://");
    }
    if !url.contains("://") {
        notes.push(NO_SERVER_NOTE.into());
        return Server {
            origin: String::new(),
            base_path: normalize_base_path(url.trim_start_matches('.')),
        };
    }
    let others = list.into_iter().flatten().skip(1);
    let others: Vec<&str> =
        others.filter_map(|server| server.get("url")?.as_str()).take(MAX_OTHER_SERVERS).collect();
    if !others.is_empty() {
        notes.push(format!(
            "The description has several servers. {url} is used, and not {}.",
            others.join(" or ")
        ));
    }
    match split_origin_and_path(&url) {
        Some(OriginAndPath { origin, path }) if origin.contains(['{', '}']) => {
            notes.push(format!("{origin} has a part to fill in: type the cluster's address."));
            Server { origin: String::new(), base_path: normalize_base_path(&path) }
        }
        Some(OriginAndPath { origin, path }) => {
            Server { origin, base_path: normalize_base_path(&path) }
        }
        None => Server::default(),
    }
}

/// A path that begins with `/` and ends without one.
fn normalize_base_path(path: &str) -> String {
    let path = path.trim_matches('/');
    if path.is_empty() { String::new() } else { format!("/{path}") }
}
