//! Opens a link in the user's own browser.

use crate::terminal;

/// Opens an address in the browser, or reports that none could be opened.
pub fn open_in_browser(link: &str) {
    if let Err(error) = open::that_detached(link) {
        terminal::print_stderr_line(&format!(
            "No browser could be opened ({error}): open the page by its URL."
        ));
    }
}
