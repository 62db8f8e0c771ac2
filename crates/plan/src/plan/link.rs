//! A plan as text for a URL: its JSON, compressed.

use super::{Plan, ValidationProblem, serialization};
use crate::link_compression::{compress_for_url, decompress_from_url};

/// Largest size of a link's plan after decompression, bytes.
const MAX_DECOMPRESSED_BYTES: usize = 4 * 1024 * 1024;

/// The value of a `plan=` parameter. Secrets in a plan's own protocol are removed.
pub fn encode_plan_link(plan: &Plan) -> String {
    compress_for_url(&plan.to_json_without_secrets())
}

/// Reads a plan from the value of a `plan=` parameter.
///
/// # Errors
/// What is wrong with the link, or all problems of the plan in it.
pub fn decode_plan_link(text: &str) -> Result<Plan, Vec<ValidationProblem>> {
    let json = decompress_from_url(text, MAX_DECOMPRESSED_BYTES).map_err(|error| {
        vec![ValidationProblem::new("", format!("The plan in this link can't be read: {error}."))]
    })?;
    serialization::parse_plan(&json)
}

#[cfg(test)]
mod tests {
    use super::super::preset_plan;
    use super::*;

    #[test]
    fn plan_round_trips_through_link() {
        let plan = preset_plan("quick").unwrap();
        let link = encode_plan_link(&plan);
        assert!(
            link.len() < 1_000
                && link.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
        );
        assert_eq!(
            decode_plan_link(&format!("{}\r\n{}).", &link[..70], &link[70..])),
            Ok(plan.clone())
        );
        assert_eq!(decode_plan_link(&link), Ok(plan));
    }

    #[test]
    fn broken_links_are_errors() {
        let link = encode_plan_link(&preset_plan("quick").unwrap());
        for cut in 0..link.len() {
            assert!(decode_plan_link(&link[..cut]).is_err(), "cut at {cut}");
        }
        assert!(decode_plan_link("%%%").is_err());
    }
}
