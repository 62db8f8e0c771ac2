//! Imports a text with curl commands, or with one URL in each line.

mod arguments;
mod globs;
mod host;
mod invocation;
mod login;
mod option_syntax;
mod options;
mod outputs;
mod postman;
mod script;
#[cfg(test)]
mod tests;
mod variable_placeholders;
mod variables;

use self::script::collect_curl_requests;
use crate::RequestOrder;
use crate::imported_request::RequestsAndNotes;
use crate::typed_url::is_url;

/// Reads all curl commands of a text.
pub(crate) fn import_curl_commands(
    text: &str,
    order: RequestOrder,
) -> Result<RequestsAndNotes, String> {
    // A line with only a URL is a GET. It is not for a shell, so `&` needs no quotes.
    let as_command = |line: &str| match line.trim() {
        url if is_url(url) && !url.contains([' ', '\'', '"']) => Some(format!("curl -g '{url}'\n")),
        "" => Some(String::new()),
        _ => None,
    };
    let commands: Option<String> = text.lines().map(as_command).collect();
    if let Some(found) = collect_curl_requests(commands.as_deref().unwrap_or(text), order)? {
        return Ok(found);
    }
    // The root prompt `#` looks like the start of a comment.
    if let Some(found) = collect_curl_requests(&text.replace("# curl ", "curl "), order)? {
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
