//! Decides whether an imported request is off until the user allows it, in flows and in mixes.
//!
//! Each reason completes the sentence “It …”.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::json::text_of_value;
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::{OperationSpec, RequestSpec};
use fwit_plan::protocol::{
    ExistingRecords, HttpMethod, LOGOUT_WORDS, OperationKind, RequestEffect,
    existing_records_addressed_by, has_reading_verb, placeholder_names,
};
use fwit_plan::secret::{letters_in_lower_case, mentions_password};

use crate::evidence::{Certainty, Evidence, RequestSource};
use crate::fields::list_query_and_body_fields;
use crate::id_names::{is_absent_id, is_fixed_id, list_segments};
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;
use crate::placeholders::Placeholders;
use crate::urls::last_path_segment;

/// The placeholders with values of existing records, and the request that each is from.
pub(crate) type ForeignValues = BTreeMap<String, String>;

/// Further IDs are only counted in a reason.
const MAX_NAMED_IDS: usize = 3;

pub(crate) fn find_risk(
    spec: &OperationSpec,
    evidence: &Evidence,
    foreign: &ForeignValues,
) -> Option<String> {
    let fields = list_fields(&spec.request);
    let is_own_item = spec.has_named_pool() && !spec.fills_named_pool();
    let to_account = find_password_risk(spec, &fields).or(find_account_risk(
        spec.request.method,
        &spec.request.path,
    )
    .filter(|_| !is_own_item));
    if let Some(risk) = evidence.risk.or(to_account) {
        return Some(risk.into());
    }

    let write = as_write(spec, evidence)?;

    let to_records = find_record_risk(
        &write,
        &SentIds::new(&spec.request.path, &fields, evidence, foreign),
        evidence,
    );
    let missing = evidence.missing_part.as_ref().map(|part| format!("lacks {part}"));
    to_records.into_iter().chain(missing).reduce(|first, second| format!("{first}, and {second}"))
}

pub(crate) fn describe_unresolved(variable: &str) -> String {
    format!("needs a value of yours in place of “{variable}”")
}

/// Names the reads that are on, although they may be writes.
pub(crate) fn note_possible_writes<'a>(
    sent: impl Iterator<Item = (&'a OperationSpec, &'a Evidence)>,
    notes: &mut Notes,
) {
    for (spec, evidence) in sent.filter(|(spec, _)| spec.kind == OperationKind::Read) {
        if as_write(spec, evidence).is_some() {
            notes.push(format!("{} may be a write, and is switched on.", spec.request.label()));
        }
    }
}

/// `None` if nothing suggests that the request writes.
fn as_write(spec: &OperationSpec, evidence: &Evidence) -> Option<OperationSpec> {
    let write = OperationSpec { kind: OperationKind::Write, ..spec.clone() };
    // A link may name its record by a word, which fwit does not recognize as an ID.
    let has_removing_verb = evidence.source == RequestSource::Recording
        && RequestEffect::from_spec(&write) == RequestEffect::Delete;
    let has_id = !evidence.sent_ids.is_empty() || spec.request.path.has_placeholder();
    let is_writing_link = !spec.request.method.has_body()
        && (evidence.has_csrf_token || has_removing_verb || evidence.is_redirected && has_id);
    (is_writing_link || RequestEffect::from_spec(spec) != RequestEffect::Read).then_some(write)
}

/// Whether a write is no update or delete, and its response has a new ID.
pub(crate) fn only_creates(write: &OperationSpec, evidence: &Evidence) -> bool {
    // Only a recorded response can show that an action such as `/notes/5/copy` creates a record.
    let highest_effect = if evidence.source == RequestSource::Recording {
        RequestEffect::Action
    } else {
        RequestEffect::Write
    };
    RequestEffect::from_spec(write) <= highest_effect && evidence.returns_new_id
}

/// A login has no switch. So a request to an existing record is none, even if it yields a token.
pub(crate) fn can_be_login(request: &ImportedRequest) -> bool {
    let has_id =
        list_segments(&request.path).any(|(collection, segment)| is_fixed_id(collection, segment));
    !has_id || is_login_endpoint(request)
}

/// The IDs in a request to such an endpoint are those of tenants and applications.
pub(crate) fn is_login_endpoint(request: &ImportedRequest) -> bool {
    let endpoint =
        letters_in_lower_case(last_path_segment(strip_query(&request.path).trim_end_matches('/')));
    matches!(request.method_or_default(), HttpMethod::Get | HttpMethod::Post)
        && (LOGIN_WORDS.iter().any(|word| endpoint.contains(word))
            || ["auth", "authorize"].contains(&endpoint.as_str()))
}

fn find_record_risk(write: &OperationSpec, ids: &SentIds, evidence: &Evidence) -> Option<String> {
    let effect = RequestEffect::from_spec(write);
    let only_creates = only_creates(write, evidence);
    let is_search_command = evidence.source == RequestSource::Command
        && effect == RequestEffect::Write
        && has_reading_verb(&write.request.path)
        && !write.request.contains("mutation");
    if !only_creates
        && !is_search_command
        && let Some(records) = ids.describe_existing()
    {
        let verb = if effect == RequestEffect::Delete { "delete" } else { "change" };
        return Some(format!("may {verb} {records}"));
    }
    let reason = match existing_records_addressed_by(write)? {
        ExistingRecords::Fixed if only_creates => return None,
        ExistingRecords::Fixed => {
            "updates or deletes by a fixed ID or path, which may be a real record"
        }
        ExistingRecords::Selected => CHANGES_SELECTED_RECORDS,
        _ if evidence.source == RequestSource::ApiDescription => {
            "writes to guessed IDs, which may be real records"
        }
        // The user has written the placeholder.
        _ => return None,
    };
    Some(reason.into())
}

/// Those of the query and the body.
fn list_fields(request: &RequestSpec) -> Vec<(String, String)> {
    let mut body = request.body.clone();
    // The `id` of JSON-RPC is that of the request.
    if let Some(call) = body
        .as_mut()
        .and_then(|body| body.as_object_mut())
        .filter(|call| call.contains_key("jsonrpc"))
    {
        call.remove("id");
    }
    let body = body.map(|body| text_of_value(&body).0.into_owned());
    list_query_and_body_fields(&ImportedRequest {
        path: request.path.clone(),
        body,
        ..ImportedRequest::default()
    })
}

/// The IDs in a request.
#[derive(Default)]
struct SentIds {
    /// Whether one is of a record that the run creates.
    has_own: bool,
    existing: Vec<ExistingId>,
}

struct ExistingId {
    description: String,
    /// Whether it is a parent or content of the request's own record, if that has one.
    may_describe_own: bool,
}

impl SentIds {
    fn new(
        path: &str,
        fields: &[(String, String)],
        evidence: &Evidence,
        foreign: &ForeignValues,
    ) -> SentIds {
        let mut ids = SentIds::default();
        if evidence.source == RequestSource::ApiDescription {
            return ids;
        }
        for (collection, segment) in list_segments(path) {
            if !segment.has_placeholder() && !is_fixed_id(collection, segment) {
                continue;
            }
            let description = describe_existing_id(&format!("{collection}/"), segment, foreign);
            if description.is_none() {
                // The IDs before the run's own are its parents.
                ids.existing.clear();
            }
            ids.add(description, evidence.repeated_ids.contains(collection));
        }
        let own_fields =
            fields.iter().filter(|(_, value)| describe_existing_id("", value, foreign).is_none());
        let own_fields = BTreeSet::from_iter(own_fields.map(|(name, _)| name));
        for (name, value) in fields.iter().filter(|(_, value)| !is_absent_id(value)) {
            let Some(certainty) = evidence.id_fields.get(name) else { continue };
            // A list of IDs may have both kinds.
            let is_also_own = own_fields.contains(name);
            let is_content =
                *certainty == Certainty::Possible || evidence.repeated_ids.contains(name);
            ids.add(
                describe_existing_id(&format!("{name} = "), value, foreign),
                is_content && !is_also_own,
            );
        }
        ids
    }

    /// Without a description, the ID is the run's own.
    fn add(&mut self, description: Option<String>, may_describe_own: bool) {
        match description {
            Some(description) => self.existing.push(ExistingId { description, may_describe_own }),
            None => self.has_own = true,
        }
    }

    fn describe_existing(&self) -> Option<String> {
        let at_risk = self.existing.iter().filter(|id| !(self.has_own && id.may_describe_own));
        let mut descriptions = Vec::from_iter(at_risk.map(|id| id.description.clone()));
        descriptions.dedup();
        let more = descriptions.split_off(descriptions.len().min(MAX_NAMED_IDS)).len();
        descriptions.extend((more > 0).then(|| format!("{more} more")));
        (!descriptions.is_empty()).then(|| descriptions.join(" and "))
    }
}

/// `None` if the run supplies the ID. `label` precedes it.
fn describe_existing_id(label: &str, id: &str, foreign: &ForeignValues) -> Option<String> {
    if !id.has_placeholder() {
        return Some(format!("the existing record {label}{id}"));
    }
    let source = placeholder_names(id).find_map(|name| foreign.get(name))?;
    Some(format!("any existing record that {source} returns"))
}

fn find_password_risk(spec: &OperationSpec, fields: &[(String, String)]) -> Option<&'static str> {
    let fields = || fields.iter().map(|(name, value)| (letters_in_lower_case(name), value));
    if fields()
        .any(|(name, _)| ["newpassword", "oldpassword", "currentpassword"].contains(&name.as_str()))
    {
        return Some("changes a password");
    }
    let path = letters_in_lower_case(&spec.request.path);
    let has_empty_password =
        fields().any(|(name, value)| value.is_empty() && mentions_password(&name));
    (has_empty_password && LOGIN_WORDS.iter().any(|word| path.contains(word)))
        .then_some(LOGS_IN_WITHOUT_PASSWORD)
}

pub(crate) const LOGS_IN_WITHOUT_PASSWORD: &str =
    "logs in without the password, which may lock the account";

pub(crate) const LOGIN_WORDS: [&str; 6] =
    ["authenticate", "login", "logon", "session", "signin", "token"];

pub(crate) const CHANGES_SELECTED_RECORDS: &str =
    "changes the records that a query, a filter or a list of IDs selects";

/// How a request harms the account that sends the load, judging by its path.
pub(crate) fn find_account_risk(method: HttpMethod, path: &str) -> Option<&'static str> {
    let path = letters_in_lower_case(strip_query(path));
    let last = path.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let is_password = |segment: &str| {
        ["password", "passwd", "pwd"].iter().any(|word| segment.contains(word))
            && !segment.ends_with('s')
    };
    if LOGOUT_WORDS.iter().any(|word| path.contains(word))
        || method == HttpMethod::Delete && last == "session"
    {
        Some("logs out")
    } else if method.has_body() && path.split('/').any(is_password) {
        Some("changes a password")
    } else {
        None
    }
}
