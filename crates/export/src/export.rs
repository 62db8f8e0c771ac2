//! Exports a run in any format.

use fwit_present::document::run;
use fwit_present::library::file_name;
use fwit_report::run::view::RunView;
use fwit_run::wire::RunFile;

use crate::error::ExportError;
use crate::form::{Choice, Exported, Form};
use crate::{hgrm, hlog, html, markdown, metrics, seconds, summary};

/// Exports a run in a format.
///
/// # Errors
/// The run lacks what the format needs ([`Form::why_not`]), or has nothing for the chosen operation
/// and measure, or its file contradicts itself.
pub fn export(
    form: Form,
    file: &RunFile,
    view: &RunView,
    choice: &Choice,
) -> Result<Exported, ExportError> {
    if let Some(why) = form.why_not(view) {
        return Err(ExportError::Without(why));
    }
    let document = || run::document(view, run::Filters::default());
    let text = match form {
        Form::Report => html::with_run(&html::report(&document()), file),
        Form::Markdown => markdown::markdown(&document()),
        Form::Seconds => seconds::csv(file, view)?,
        Form::Summary => summary::csv(view)?,
        Form::Percentiles => hgrm::text(file, choice)?,
        Form::Log => hlog::text(file, choice.measure)?,
        Form::Metrics => metrics::text(file),
    };
    let name = file_name(&view.name, &view.id);
    let name = name.strip_suffix(".fwit.json").unwrap_or(&name);
    // The name is made from the run's name and ID, which may contain anything in a hostile file.
    let safe = |c: char| if c.is_alphanumeric() || "-_.".contains(c) { c } else { '-' };
    let name: String = name.chars().map(safe).take(120).collect();
    Ok(Exported { name: name + form.ending(), mime: form.mime(), text: visible(&text) })
}

/// Replaces control characters, which a terminal would execute, with their symbols: `␛` for ESC.
fn visible(text: &str) -> String {
    const CONTROL_PICTURES: u32 = 0x2400;
    let symbol = |c: char| match c {
        '\t' | '\n' | '\r' => c,
        '\0'..='\u{1f}' => char::from_u32(CONTROL_PICTURES + u32::from(c)).unwrap_or(c),
        _ if c.is_control() => char::REPLACEMENT_CHARACTER,
        _ => c,
    };
    text.chars().map(symbol).collect()
}
