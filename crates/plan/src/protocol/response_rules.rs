//! The rules that give responses their outcome.

use fwit_quantities::sample::RequestOutcome;

use super::body_condition::BodyCondition;
use super::exchange::ProtocolResponse;
use super::file::{CaptureSpec, ResponseRuleSpec};
use super::response_body::ResponseBody;
use super::status_ranges::HttpStatusRanges;

/// Assigns an outcome to the responses that match it.
#[derive(Clone, Debug, PartialEq)]
pub struct ResponseRule {
    statuses: HttpStatusRanges,
    when: Option<BodyCondition>,
    class: RequestOutcome,
    /// The rule as JSON, for messages.
    text: String,
}

/// The outcomes that a rule may assign.
pub const RULE_OUTCOMES: [RequestOutcome; 7] = [
    RequestOutcome::Ok,
    RequestOutcome::NotFound,
    RequestOutcome::Conflict,
    RequestOutcome::NotLeader,
    RequestOutcome::RateLimited,
    RequestOutcome::Rejected,
    RequestOutcome::Unavailable,
];

impl ResponseRule {
    /// Compiles a rule. An error has the name of the invalid field and a message.
    pub fn compile(spec: &ResponseRuleSpec) -> Result<ResponseRule, (&'static str, String)> {
        let statuses =
            HttpStatusRanges::parse(spec.status.as_deref()).map_err(|e| ("status", e))?;
        let when = spec
            .when
            .as_ref()
            .map(BodyCondition::compile_for_rule)
            .transpose()
            .map_err(|e| ("when", e))?;
        let class =
            RULE_OUTCOMES.into_iter().find(|c| c.name() == spec.class).ok_or_else(|| {
                let known: Vec<&str> = RULE_OUTCOMES.iter().map(|c| c.name()).collect();
                ("class", format!("“{}” is not a class: choose {}", spec.class, known.join(", ")))
            })?;
        Ok(ResponseRule { statuses, when, class, text: crate::json::to_compact_string(spec) })
    }

    /// Whether the rule needs the body text for responses with this status.
    pub fn needs_body_text(&self, status: u16) -> bool {
        self.statuses.contains(status) && self.when.as_ref().is_some_and(BodyCondition::needs_text)
    }

    /// The header that it tests, as a capture, so that the transport returns it.
    pub(super) fn tested_header(&self) -> Option<CaptureSpec> {
        Some(CaptureSpec::Header(self.when.as_ref()?.tested_header()?.into()))
    }

    pub fn names_statuses(&self) -> bool {
        !self.statuses.is_unrestricted()
    }

    /// The rule's outcome, if the response matches.
    pub fn classify(&self, status: u16, body: &mut ResponseBody) -> Option<RequestOutcome> {
        (self.statuses.contains(status) && self.when.as_ref().is_none_or(|when| when.matches(body)))
            .then_some(self.class)
    }

    /// Like [`ResponseRule::classify`]. The status 0 is a redirect that a browser hides, and stands
    /// for any of 301 to 303.
    pub(super) fn classify_possible_redirect(
        &self,
        status: u16,
        body: &mut ResponseBody,
    ) -> Option<RequestOutcome> {
        let mut statuses = if status == 0 { 301..=303 } else { status..=status };
        statuses.find_map(|status| self.classify(status, body))
    }
}

/// The text of the rule that makes an error of a response whose status shows none.
pub(super) fn find_failing_rule<'a>(
    rules: &'a [ResponseRule],
    response: &ProtocolResponse,
) -> Option<&'a str> {
    if response.status >= 400 {
        return None;
    }
    let body = &mut ResponseBody::of_response(response);
    let rule = rules
        .iter()
        .find(|rule| rule.classify_possible_redirect(response.status, body).is_some())?;
    rule.class.is_error().then_some(&rule.text)
}
