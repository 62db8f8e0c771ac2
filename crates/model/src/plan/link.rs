//! A plan as text for a URL: its JSON, compressed.

use super::{Plan, Problem, wire};
use crate::packed::{pack, unpack};
use crate::secret::without_secrets;

/// Largest size of a link's plan after decompression, bytes.
const LINK_MAX: usize = 256 * 1024;

/// The value of a `plan=` parameter. Secrets in the headers of a plan's own protocol are removed.
pub fn to_link(plan: &Plan) -> String {
    pack(&without_secrets(&crate::json::write(&wire::to_file(plan))))
}

/// Reads a plan from the value of a `plan=` parameter.
///
/// # Errors
/// What is wrong with the link, or all problems of the plan in it.
pub fn from_link(text: &str) -> Result<Plan, Vec<Problem>> {
    let json = unpack(text, LINK_MAX).map_err(|why| {
        vec![Problem::new("", format!("The plan in this link can't be read: {why}."))]
    })?;
    wire::read(&json)
}

#[cfg(test)]
mod tests {
    use super::super::preset;
    use super::*;

    #[test]
    fn a_link_gives_the_same_plan() {
        let plan = preset("quick").unwrap();
        let link = to_link(&plan);
        assert!(
            link.len() < 1_000
                && link.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
        );
        assert_eq!(from_link(&format!("{}\r\n{}).", &link[..70], &link[70..])), Ok(plan.clone()));
        assert_eq!(from_link(&link), Ok(plan));
    }

    #[test]
    fn broken_links_are_errors() {
        let link = to_link(&preset("quick").unwrap());
        for cut in 0..link.len() {
            assert!(from_link(&link[..cut]).is_err(), "cut at {cut}");
        }
        assert!(from_link("%%%").is_err());
    }
}
