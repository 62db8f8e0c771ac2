//! The form's plan as YAML, and back.

use fwit_plan::json::to_pretty_string;
use fwit_plan::plan::PlanDraft;
use fwit_plan::plan::serialization::{parse_plan, plan_to_json};
use fwit_plan::plan::source::{WrittenKind, detect_written_kind, to_plain_json};
use fwit_plan::plan::written_yaml::{invalid_draft_to_yaml, plan_to_short_yaml, plan_to_yaml};
use fwit_plan::protocol::file::{AuthSpec, ProtocolFile};
use fwit_plan::secret::SECRET_MASK;

use crate::request_list::parse_draft_protocol;

/// In the short form, if that loses nothing.
pub fn draft_to_yaml(draft: &PlanDraft) -> String {
    let Ok(plan) = draft.to_plan() else { return invalid_draft_to_yaml(draft) };
    // The short form's writer has compared the requests.
    let without_requests = |mut draft: PlanDraft| {
        draft.custom.clear();
        draft.mix.sort();
        draft.native = None;
        draft
    };
    let complete = PlanDraft::from_plan(&plan);
    let is_complete = |yaml: &String| {
        read_edited_yaml(&complete, yaml).map(without_requests)
            == Ok(without_requests(complete.clone()))
    };
    let short = plan_to_short_yaml(&plan).filter(is_complete);
    short.or_else(|| plan_to_yaml(&plan).ok()).unwrap_or_else(|| plan_to_json(&plan))
}

/// The text is YAML or JSON. The error has a line for each problem.
pub(crate) fn read_plan_text(text: &str) -> Result<PlanDraft, String> {
    // After a reload, the editor has masks in the place of secrets.
    if let Some(index) = text.lines().position(|line| line.contains(SECRET_MASK)) {
        let line = index + 1;
        return Err(format!(
            "line {line}: replace {SECRET_MASK} by the secret, which was not kept."
        ));
    }
    let json = to_plain_json(text.as_bytes())?;
    let plan = parse_plan(&String::from_utf8_lossy(&json))
        .map_err(|problems| Vec::from_iter(problems.iter().map(ToString::to_string)).join("\n"))?;
    Ok(PlanDraft::from_plan(&plan))
}

/// What the short form has no field for is taken from `before`.
pub(crate) fn read_edited_yaml(before: &PlanDraft, text: &str) -> Result<PlanDraft, String> {
    let mut draft = read_plan_text(text)?;
    draft.native.clone_from(&before.native);
    if detect_written_kind(text.as_bytes()) != Some(WrittenKind::ShortPlan) {
        return Ok(draft);
    }
    if draft.nodes.iter().map(|node| &node.url).eq(before.nodes.iter().map(|node| &node.url)) {
        draft.nodes.clone_from(&before.nodes);
    }
    if let (Some(mut file), Some(earlier)) =
        (parse_draft_protocol(&draft), parse_draft_protocol(before))
    {
        let had_no_key = earlier.auth.is_none() && file.login.is_none();
        file.auth.take_if(|auth| {
            had_no_key
                && *auth == AuthSpec::bearer()
                && !text.lines().any(|line| line.starts_with("auth:"))
        });
        draft.custom = to_pretty_string(&ProtocolFile {
            title: earlier.title,
            no_status_requests: earlier.no_status_requests,
            ..file
        });
    }
    Ok(draft)
}
