//! Opens fwit's page in a browser.

use serde_json::Value;

use crate::command_error::BrowserCommandError;
use crate::session::{BrowserSession, COMMAND_TIMEOUT};

/// Waits for the page to load. Returns an error message, or null if the page is ready. It gives up
/// before [`COMMAND_TIMEOUT`], so that its own message is reported.
const WAIT_FOR_PAGE_SCRIPT: &str = "const until = Date.now() + 50000;
    while (!document.documentElement.dataset.fwit) {
        const said = document.querySelector('[role=alert]')?.innerText;
        if (said || Date.now() > until) return said || 'this is no page of fwit.';
        await new Promise((later) => setTimeout(later, 50));
    }
    return typeof fwit.live === 'function' ? null : `it is fwit ${fwit.version}, which is too old.`;";

/// Returns when the page can be driven.
pub(super) async fn open_page(
    session: &BrowserSession,
    page: &str,
) -> Result<(), BrowserCommandError> {
    // Opens the list of runs: the form would search for nodes.
    let runs_url = if page.contains('#') { page.to_string() } else { format!("{page}#/runs") };
    session.load_page(&runs_url).await?;
    match session.execute_script(WAIT_FOR_PAGE_SCRIPT, Value::Null, COMMAND_TIMEOUT).await? {
        Value::Null => Ok(()),
        reason => {
            Err(BrowserCommandError::Unresponsive(reason.as_str().unwrap_or_default().to_string()))
        }
    }
}
