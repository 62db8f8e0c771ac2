//! Reads what the user puts into the start screen's form. The page would have to download the parsers.

use fwit_page_forms::target::Target;
use fwit_plan::data::{RunInputs, SuppliedFile, SuppliedInputs};
use fwit_plan::protocol::{CUSTOM_PROTOCOL, parse_protocol};
use fwit_request_import::RequestOrder;
use fwit_worker_protocol::ApplyText;

pub(super) fn apply_text_to_target(
    ApplyText { target_json, text, only, is_native, is_in_order }: &ApplyText,
) -> Result<String, String> {
    let mut target: Target =
        fwit_plan::json::parse_json(target_json.as_bytes()).map_err(|error| error.to_string())?;
    target.draft.native = is_native.then(Default::default);
    let order = if *is_in_order { RequestOrder::Kept } else { RequestOrder::Ignored };
    let applied = target.apply_text(text, only, order)?;
    Ok(fwit_plan::json::to_compact_string(&(target, applied)))
}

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
