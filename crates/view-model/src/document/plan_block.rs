//! The block that shows a plan.

use super::block::{Block, TextStyle};

/// A plan as JSON, without the secrets in its headers.
pub(super) fn plan_json_block(plan: &fwit_plan::plan::serialization::PlanFile) -> Block {
    let json = fwit_plan::json::to_pretty_string(plan);
    Block::Text(TextStyle::Code, fwit_plan::secret::redact_secrets_in_json_text(&json).into_owned())
}
