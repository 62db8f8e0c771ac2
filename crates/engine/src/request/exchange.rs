//! An operation's request, and the result of its way through the nodes.

use std::borrow::Cow;

use fwit_plan::protocol::{
    BASIC_SCHEME, CapturedValues, DynamicValues as _, LoginStage, Operation, OperationArgs,
    Protocol, ProtocolRequest, is_login_path,
};
use fwit_plan::secret::{ForeignHeaders, ForeignText, quotable_parts};
use fwit_plan::url_parts::split_origin_and_path;
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::traffic::RedirectChain;
use fwit_stats::error_groups::DataLine;

use super::captured_url::UrlTarget;
use super::redirect_rules::{ReachedPage, redirect_target_label};
use crate::environment::HeaderDemand;
use crate::environment::{PartialResponse, TimingAvailability, TransportError, TransportResponse};
use crate::identity::cookies::SharedJar;
use crate::identity::state::Identity;
use crate::load::permits::ConnectionPermit;
use crate::records::SharedPoolItem;
use crate::workload::pass_cursor::{Readiness, TryEnd};
use crate::workload::request_values::RequestValues;

/// Maximum number of hops after a request's first one. Each follows a redirect or a rejection.
pub(crate) const MAX_REDIRECTS: u32 = 5;

/// The request that follows an ordinary redirect.
#[derive(Debug)]
pub(crate) struct MovedRequest {
    pub node: u16,
    pub origin: String,
    /// Whether it goes without credentials, because it has left the nodes and their leader.
    pub is_anonymous: bool,
    pub http: ProtocolRequest<'static>,
    /// The captured headers of the redirect. Its `Location` often has a new item's ID.
    pub headers: ForeignHeaders,
}

/// The transmission of a request to one node.
#[derive(Debug)]
pub(crate) struct Hop {
    pub node: u16,
    pub permit: ConnectionPermit,
    pub sent: Micros,
}

/// What differs between measured and unmeasured requests on their way through the nodes.
pub(crate) trait HopObserver {
    fn header_demand(&self) -> HeaderDemand {
        HeaderDemand::NONE
    }

    fn record_hop(&mut self, _request: &ProtocolRequest<'_>, _reply: Option<&TransportResponse>) {}

    /// The node has not executed the request, and the search for the next node begins.
    fn record_redirect(&mut self, _timing: TimingAvailability) {}

    /// Waits for a connection to the next node. `None` abandons the request.
    async fn begin_next_hop(&mut self, node: u16) -> Option<Hop>;
}

/// The result of a request's last hop.
#[derive(Debug)]
pub(crate) struct Exchange {
    pub outcome: RequestOutcome,
    /// `Ok(None)` is a timeout.
    pub response: Result<Option<TransportResponse>, TransportError>,
    /// Only without a complete response.
    pub partial: Option<PartialResponse>,
    pub node: u16,
    pub sent: Micros,
    /// The reason for an error, if the response does not state it.
    pub problem: Option<String>,
    /// The error names the value that a successful response lacks.
    pub captured: Result<CapturedValues, String>,
    /// Whether the node asked for a new login.
    pub is_token_rejected: bool,
    /// Whether an earlier attempt may also have taken effect.
    pub has_pending_attempt: bool,
    /// Whether the first node named another one, instead of only rejecting the request.
    pub was_redirected: bool,
    pub(super) followed: Option<Box<FollowedRedirects>>,
    /// Whether its response is from another page, and so no evidence about the requested record. A
    /// write may redirect to its result, unless reads end on that page too, or it is an
    /// interstitial.
    pub is_unproven: bool,
    /// Whether the response is that of a GET to which a write has redirected.
    pub is_page_after_write: bool,
    /// Whether it refuses the credentials of a client that a fault has revoked.
    pub is_expected_refusal: bool,
    /// Whether the server has responded to a password with its form again.
    pub is_refused_login: bool,
    /// “Not found” or a conflict, which stay true of the record whatever the operation expects.
    pub(super) record_outcome: Option<RequestOutcome>,
    pub readiness: Readiness,
}

#[derive(Debug)]
pub(super) struct FollowedRedirects {
    /// 0 if the browser hides it.
    first_status: u16,
    /// Where the last one led.
    target: ForeignText,
    page: ReachedPage,
}

impl Exchange {
    /// A request that has no response yet.
    pub fn new(node: u16, sent: Micros) -> Exchange {
        Exchange {
            outcome: RequestOutcome::Timeout,
            response: Ok(None),
            partial: None,
            node,
            sent,
            problem: None,
            captured: Ok(CapturedValues::default()),
            is_token_rejected: false,
            has_pending_attempt: false,
            was_redirected: false,
            followed: None,
            is_unproven: false,
            is_page_after_write: false,
            is_expected_refusal: false,
            is_refused_login: false,
            record_outcome: None,
            readiness: Readiness::Final,
        }
    }

    /// A request that must not be sent.
    pub(super) fn withheld(node: u16, now: Micros, problem: String) -> Exchange {
        Exchange {
            outcome: RequestOutcome::Rejected,
            problem: Some(problem),
            ..Exchange::new(node, now)
        }
    }

    /// Whether it has succeeded with an expected redirect, whose target got no request.
    pub fn has_ended_with_redirect(&self) -> bool {
        self.outcome == RequestOutcome::Ok && self.reply().is_some_and(|it| it.location.is_some())
    }

    /// Its end, for its pass.
    pub fn to_try_end(&self, due: Micros, done: Micros) -> TryEnd {
        let Exchange { outcome, readiness, node, .. } = *self;
        TryEnd { outcome, readiness, status: self.status(), node, due, done }
    }

    /// Whether the response is one with which servers refuse a duplicate.
    pub fn is_refusal(&self) -> bool {
        let is_invalid = [400, 422].contains(&self.status()) && !self.is_token_rejected;
        self.record_outcome.unwrap_or(self.outcome) == RequestOutcome::Conflict || is_invalid
    }

    /// Call it while the redirect is the latest response.
    pub(super) fn record_followed_redirect(&mut self, target: ForeignText, page: ReachedPage) {
        let first_status = self.first_status();
        self.followed = Some(Box::new(FollowedRedirects { first_status, target, page }));
    }

    /// A browser reveals only the URL at which its redirects have ended.
    pub(super) fn record_redirect_followed_by_browser(&mut self, requested_path: &str, base: &str) {
        let final_url =
            self.reply().and_then(|reply| reply.final_url.as_ref().map(ForeignText::unmasked));
        self.followed = final_url.map(|url| {
            let path = split_origin_and_path(url).map_or("", |(_, path)| path);
            Box::new(FollowedRedirects {
                first_status: 0,
                target: redirect_target_label(url, base).into(),
                page: ReachedPage::classify(requested_path, path),
            })
        });
    }

    /// The page that a successful response is from, unless that is the requested one.
    pub fn other_page(&self) -> Option<&ForeignText> {
        let followed = self.followed.as_deref()?;
        let is_other = followed.page != ReachedPage::Requested;
        (is_other && self.outcome.is_success()).then_some(&followed.target)
    }

    /// Where its last redirect led, without the query.
    pub fn redirect_target(&self) -> Option<&ForeignText> {
        Some(&self.followed.as_deref()?.target)
    }

    /// The status of the request's own response, before any redirect. 0 if the browser hides it.
    pub(super) fn first_status(&self) -> u16 {
        self.followed.as_ref().map_or(self.status(), |followed| followed.first_status)
    }

    /// Whether it was sent to a page that comes before the requested one, such as a login form.
    pub fn has_reached_interstitial(&self) -> bool {
        self.followed.as_ref().is_some_and(|followed| followed.page == ReachedPage::Interstitial)
    }

    /// Whether a request for `path` has ended on another page whose path names a login.
    pub fn has_reached_login_path(&self, path: &str) -> bool {
        self.other_page().is_some_and(|page| is_login_path(page.unmasked())) && !is_login_path(path)
    }

    /// The outcome in the run's counts and log. With `needs_record`, as for a step of a flow, “not
    /// found” and a conflict are errors.
    pub fn counted_outcome(&self, needs_record: bool) -> RequestOutcome {
        match self.outcome {
            // The refusal of a revoked client is neither a success nor an error.
            _ if self.is_expected_refusal => RequestOutcome::Aborted,
            // Nothing is known of how long the job would have taken.
            _ if self.readiness == Readiness::TooLate => RequestOutcome::Timeout,
            RequestOutcome::NotFound | RequestOutcome::Conflict if needs_record => {
                RequestOutcome::Rejected
            }
            RequestOutcome::Ok if self.captured.is_err() => RequestOutcome::WrongAnswer,
            outcome => outcome,
        }
    }

    /// The outcome for the requested record, for the verification and the cleanup.
    pub fn proven_outcome(&self) -> RequestOutcome {
        if self.is_unproven {
            RequestOutcome::WrongAnswer
        } else {
            self.record_outcome.unwrap_or(self.outcome)
        }
    }

    /// The same for a write. An earlier attempt without a response may still overwrite a later
    /// value.
    pub fn write_outcome(&self) -> RequestOutcome {
        if self.has_pending_attempt { RequestOutcome::Timeout } else { self.proven_outcome() }
    }

    /// `label` removes secrets and keys from the target.
    pub fn redirect_chain(&self, label: impl Fn(&ForeignText) -> String) -> Option<RedirectChain> {
        let FollowedRedirects { first_status, target, .. } = self.followed.as_deref()?;
        Some(RedirectChain {
            first_status: *first_status,
            target: label(target),
            last_status: self.received_status(),
            count: 1,
        })
    }

    pub fn reply(&self) -> Option<&TransportResponse> {
        self.response.as_ref().ok()?.as_ref()
    }

    /// The HTTP status, or 0 without one.
    pub fn status(&self) -> u16 {
        self.reply().map_or(0, |reply| reply.status)
    }

    /// Like [`Exchange::status`], also if the body did not arrive completely.
    pub fn received_status(&self) -> u16 {
        self.partial.map_or(self.status(), |partial| partial.status)
    }

    pub fn retry_after(&self) -> Option<Micros> {
        self.reply()?.retry_after
    }

    /// The text of a response with the outcome `Ok`, for a parser.
    pub fn unmasked_success_text(&self) -> Option<&str> {
        self.reply()?.unmasked_text().filter(|_| self.outcome == RequestOutcome::Ok)
    }

    /// An error keeps its class. A missing capture is only a consequence, so it is not reported.
    pub(super) fn reject_unexpected_response(&mut self, problem: String) {
        if self.outcome.is_success() {
            self.outcome = RequestOutcome::WrongAnswer;
        }
        self.problem = Some(problem);
        self.captured = Ok(CapturedValues::default());
    }

    /// Turns “not found” or “conflict” into an error. It stays true of the record.
    pub fn reject_miss(&mut self) {
        self.record_outcome = Some(self.outcome);
        self.outcome = RequestOutcome::Rejected;
    }

    /// Turns a success into an error, because its response lacks something.
    pub fn reject_response(&mut self, problem: String) {
        self.outcome = RequestOutcome::WrongAnswer;
        self.problem = Some(problem);
    }
}

/// The request of an operation, with its placeholders filled.
#[derive(Debug)]
pub(crate) struct OperationRequest<'a> {
    pub operation: &'a Operation,
    pub identity: &'a Identity,
    pub http: ProtocolRequest<'a>,
    /// The load omits them if the protocol is not dynamic.
    pub values: Option<Box<RequestValues<'a>>>,
    /// Whether the response's text is read even if classifying and capturing don't need it.
    pub needs_text: bool,
    /// The item whose create it repeats, to detect an upsert.
    pub repeats: Option<SharedPoolItem>,
    /// Whether it is a second create, or the delete of that one's record.
    pub is_for_upsert_check: bool,
    /// Until then, a response that misses `expect` is no error.
    pub retry_until: Option<Micros>,
    /// Only if its path begins with a captured URL.
    pub url_target: Option<Box<UrlTarget>>,
}

impl<'a> OperationRequest<'a> {
    pub fn new(
        operation: &'a Operation,
        identity: &'a Identity,
        args: &OperationArgs,
        values: Option<Box<RequestValues<'a>>>,
    ) -> Self {
        values.iter().for_each(|values| values.select_rows_of_key(operation, args.key));
        let http = operation.build_request(args, values.as_deref().map(|values| values as _));
        OperationRequest::from_rendered(operation, identity, http, values)
    }

    pub fn from_rendered(
        operation: &'a Operation,
        identity: &'a Identity,
        mut http: ProtocolRequest<'a>,
        values: Option<Box<RequestValues<'a>>>,
    ) -> Self {
        let url_target = values.as_ref().filter(|_| operation.url_name().is_some()).map(|values| {
            Box::new(UrlTarget::take_from(&mut http, operation, &**values, values.cluster()))
        });
        OperationRequest {
            operation,
            identity,
            http,
            values,
            needs_text: false,
            repeats: None,
            is_for_upsert_check: false,
            retry_until: None,
            url_target,
        }
    }

    /// Whether a captured URL has chosen its server.
    pub fn has_fixed_server(&self) -> bool {
        self.url_target.as_ref().is_some_and(|target| target.names_server())
    }

    /// Whether its result says nothing about a node, because a captured URL leads elsewhere.
    pub fn leaves_cluster(&self) -> bool {
        self.url_target.as_ref().is_some_and(|target| !target.is_node())
    }

    pub fn cookies(&self) -> &SharedJar {
        self.values
            .as_ref()
            .and_then(|values| values.cookies.as_ref())
            .unwrap_or(&self.identity.cookies)
    }

    /// Whether it is sent with a jar: that of its pass, its item or its client.
    pub fn keeps_cookies(&self, protocol: &Protocol) -> bool {
        protocol.keeps_cookies()
            || self.values.as_ref().is_some_and(|values| values.cookies.is_some())
    }

    pub fn data_lines(&self) -> Vec<DataLine> {
        self.values.as_ref().map(|values| values.data_lines()).unwrap_or_default()
    }

    pub fn is_step_of_flow(&self) -> bool {
        self.values.as_ref().is_some_and(|values| values.is_in_pass())
    }

    pub fn login_stage(&self) -> LoginStage {
        self.values
            .as_ref()
            .and_then(|values| values.login_stage())
            .unwrap_or(self.operation.login_stage)
    }

    /// The parts of Basic credentials that were encoded from its values, which no longer match them.
    pub fn encoded_credentials(&self) -> Vec<String> {
        let Cow::Owned(headers) = &self.http.headers else { return Vec::new() };
        let credentials = headers.get("authorization").filter(|it| it.starts_with(BASIC_SCHEME));
        credentials.map(quotable_parts).unwrap_or_default()
    }

    /// Makes the transport return another header of the response.
    pub fn capture_header(&mut self, name: &str) {
        let headers = self.http.headers.to_mut();
        headers.index = None;
        headers.captured.push(name.into());
    }

    /// A value that only an earlier step of a flow could have supplied.
    pub fn missing_pass_value(&self) -> Option<&str> {
        let is_missing = |name: &&String| {
            self.values.as_ref().is_none_or(|values| values.named_value(name).is_none())
        };
        self.operation.pass_names.iter().find(is_missing).map(String::as_str)
    }

    /// The item of a named pool that it addresses.
    pub fn item(&self) -> Option<&SharedPoolItem> {
        self.values.as_ref()?.item.as_ref()
    }
}
