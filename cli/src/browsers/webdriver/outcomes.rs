//! Reports how the browsers of a run ended.

use fwit_webdriver::{BrowserCompletion, BrowserSessionResult};

use crate::terminal::{TerminalTextBuilder, TerminalTone};

/// How each browser of a run ended. Empty for a run without browsers.
#[derive(Debug, Default)]
pub struct BrowserOutcomes(pub(super) Vec<BrowserSessionResult>);

/// Reports how the browsers ended, if there were several or one did not run to the end.
pub fn write_browser_outcomes(sheet: &mut TerminalTextBuilder, outcomes: &BrowserOutcomes) {
    let BrowserOutcomes(browsers) = outcomes;
    if browsers.len() > 1 {
        let completed = browsers
            .iter()
            .filter(|browser| browser.completion == BrowserCompletion::Complete)
            .count();
        sheet.add_blank_line();
        let text = format!("{} browsers, {completed} of them finished.", browsers.len());
        sheet.add_paragraph(TerminalTone::Strong, &text);
    }
    for browser in browsers {
        let name = format!("{} ({})", browser.name, browser.description);
        match &browser.completion {
            BrowserCompletion::Complete => {}
            BrowserCompletion::Recovered { reason, until } => {
                let text = format!(
                    "{name} disconnected: {reason}. Its results are included up to {until}."
                );
                sheet.add_list_item("!", TerminalTone::Warn, &text);
            }
            BrowserCompletion::Lost(reason) => {
                sheet.add_list_item(
                    "!",
                    TerminalTone::Bad,
                    &format!("{name} disconnected: {reason}. None of its results were saved."),
                );
            }
        }
    }
}
