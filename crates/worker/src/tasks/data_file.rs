//! Checks a data file that the user adds to the start screen's form. That is done here, so that the
//! page need not download the parsers.

use fwit_plan::data::{RunInputs, SuppliedFile, SuppliedInputs};
use fwit_plan::protocol::{CUSTOM_PROTOCOL, parse_protocol};

/// Returns the file's entry in a plan, as JSON.
pub(super) fn describe_data_file(
    protocol_json: &str,
    file: SuppliedFile,
) -> Result<String, String> {
    let protocol = parse_protocol(CUSTOM_PROTOCOL, protocol_json)
        .map_err(|_| "Correct the requests first.")?;
    let name = file.name.clone();
    let inputs = RunInputs::load(
        &[&protocol],
        SuppliedInputs { files: vec![file], ..SuppliedInputs::default() },
    )?;
    Ok(fwit_plan::json::to_compact_string(&inputs.file(&name).map(|file| &file.entry)))
}
