//! The data inside an HTML report with which fwit can open it again.

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_plan::secret::redact_secrets_in_json_text;
use fwit_view_model::page::view_state::ResultViewState;
use maud::html;

/// Packs a run or experiment file for [`embed_files_in_report`]. Secrets in the plan's headers are
/// removed.
pub fn pack_file_for_report(json: &str) -> String {
    let mut packed = GzEncoder::new(Vec::new(), Compression::best());
    // Writing to memory does not fail.
    let packed = packed
        .write_all(redact_secrets_in_json_text(json).as_bytes())
        .and_then(|()| packed.finish());
    BASE64.encode(packed.unwrap_or_default())
}

const VIEW_TAG_START: &str = "<meta name=\"fwit-view\" content=\"";

/// Stores the filter of a report's view near its beginning, for [`view_state_of_report`].
pub fn embed_view_state_in_report(report: &str, state: &ResultViewState) -> String {
    // A query is percent-encoded, so `&` is the only character to escape.
    let tag = format!(
        "{VIEW_TAG_START}{}\">\n<title>",
        state.apply_to_fragment("").replace('&', "&amp;")
    );
    report.replacen("<title>", &tag, 1)
}

/// Reads the filter from the beginning of a report.
pub fn view_state_of_report(head: &str) -> Option<ResultViewState> {
    let (query, _) = head.split_once(VIEW_TAG_START)?.1.split_once('"')?;
    Some(ResultViewState::from_fragment(&query.replace("&amp;", "&")))
}

/// Embeds packed files in a report, so that fwit can import the report.
pub fn embed_files_in_report(report: &str, packed_files: &[String]) -> String {
    let templates = html! {
        @for (index, data) in packed_files.iter().enumerate() {
            template id={ "fwit-run" @if index > 0 { "-" (index + 1) } } { (data) } "\n"
        }
    };
    report.replacen("</body>", &format!("{}</body>", templates.into_string()), 1)
}
