//! Runs an importer, and checks what holds for every format.

use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::importer::Importer;
use crate::input::ImportInput;
use crate::overrides::ValueInterpretation;

/// Runs an importer. A file without any run is an error.
pub(super) fn run_importer(
    importer: &Importer,
    input: &mut ImportInput<'_>,
) -> Result<Vec<RunDraft>, ImportError> {
    let mut drafts = (importer.read)(input)?;
    if drafts.is_empty() {
        let format = format!("{} {}", importer.tool, importer.format);
        return Err(ImportError::no_requests(&format, "it ends before the first"));
    }
    for draft in &mut drafts {
        let used =
            |reading: &ValueInterpretation| matches!(reading, ValueInterpretation::TimeUnit(_));
        if input.overrides().time_unit().is_some() && !draft.alternatives.iter().any(used) {
            draft.warn("The unit that you chose has no effect: the file shows its own.");
        }
    }
    Ok(drafts)
}
