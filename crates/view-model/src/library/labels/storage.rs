//! Tells the user how long the browser keeps saved runs.

/// How long the browser keeps the page's data.
pub fn describe_storage_persistence(
    is_persistent: Option<bool>,
    is_secure_context: bool,
) -> &'static str {
    match (is_persistent, is_secure_context) {
        (Some(true), _) => "The browser keeps them until you delete them.",
        (Some(false), _) => {
            "The browser may delete them when the disk is full, or when the page was not visited \
             for long."
        }
        (None, true) => "This browser does not say how long it keeps them.",
        (None, false) => {
            "Whether the browser keeps them can't be asked here: this page came over http from \
             another machine. Open it over https or from this machine."
        }
    }
}

/// Reports the result of asking the browser for persistent storage.
pub fn persistence_request_message(granted: Option<bool>) -> &'static str {
    match granted {
        Some(true) => "The browser keeps your runs until you delete them.",
        Some(false) => {
            "The browser said no. Many allow it once the page is a bookmark, is installed, or was \
             visited often. Export your runs to be safe."
        }
        None => "This browser can't be asked to keep data. Export your runs to be safe.",
    }
}
