//! Turns `--body` into the template of a request.

use std::path::Path;

use anyhow::{Result, anyhow, ensure};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::json;
use fwit_plan::protocol::is_request_placeholder;
use fwit_request_import::escape_unknown_placeholders;
use serde::de::IgnoredAny;

use crate::{inputs, terminal};

/// A larger or binary body becomes the data file `body`, which the plan does not contain.
const MAX_INLINE_BODY_BYTES: usize = 16 * 1024;

pub struct BodyTemplate {
    pub template: String,
    /// `None` if the content does not show it.
    pub content_type: Option<&'static str>,
}

/// A file is sent unchanged, and a text may have placeholders.
pub fn body_template(body: &str, supplied: &mut SuppliedInputs) -> Result<BodyTemplate> {
    let Some(path) = body.strip_prefix('@') else {
        ensure!(
            !Path::new(body).is_file(),
            "“{body}” is a file. To send its content, write @{body}"
        );
        return Ok(BodyTemplate {
            template: escape_unknown_placeholders(body),
            content_type: json_content_type(body.as_bytes()),
        });
    };
    let file = inputs::read_data_file("body", path).map_err(|error| anyhow!("{error:#}"))?;
    let content_type = json_content_type(&file.bytes);
    let text = std::str::from_utf8(&file.bytes).ok();
    if text.is_some_and(has_request_placeholder) {
        terminal::print_stderr_line(&format!(
            "{path} is sent unchanged, with its placeholders. To fill them, write --body \"$(cat {path})\"."
        ));
    }
    if let Some(text) = text.filter(|text| text.len() <= MAX_INLINE_BODY_BYTES) {
        // Escape every placeholder.
        return Ok(BodyTemplate { template: text.replace("${", "${$}{"), content_type });
    }
    let content_type = content_type.or(text.is_none().then_some("application/octet-stream"));
    supplied.files.push(file);
    Ok(BodyTemplate { template: "${file(body)}".into(), content_type })
}

fn has_request_placeholder(text: &str) -> bool {
    text.split("${")
        .skip(1)
        .filter_map(|rest| rest.split_once('}'))
        .any(|(name, _)| is_request_placeholder(name))
}

/// The content type of a JSON object or array. Placeholders may make an object invalid JSON, so
/// its beginning is enough.
fn json_content_type(body: &[u8]) -> Option<&'static str> {
    let is_json = match body.trim_ascii_start() {
        [b'{', b'"', ..] => true,
        [b'{' | b'[', ..] => json::parse_json::<IgnoredAny>(body).is_ok(),
        _ => false,
    };
    is_json.then_some("application/json")
}
