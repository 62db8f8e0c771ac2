//! Applies the text that the user puts into the start screen's box. That is done here, so that the
//! page need not download the parsers.

use fwit_page_forms::target::Target;
use fwit_request_import::RequestOrder;
use fwit_worker_protocol::ApplyText;

/// Returns the new target and what was applied, as JSON, because the crate of the messages does not
/// depend on the form's types.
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
