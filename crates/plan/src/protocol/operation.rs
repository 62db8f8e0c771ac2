//! A compiled operation: its request, its rules, and what it captures from responses.

use std::collections::BTreeMap;

use super::capture::{CaptureSource, CapturedValues, ValueExtractor};
use super::encoding::{PlaceholderEncoding, is_unsafe_path_segment};
use super::expectation::Expectation;
use super::file::CaptureSpec;
use super::http_method::HttpMethod;
use super::login_stage::LoginStage;
use super::operation_kind::OperationKind;
use super::placeholder::{
    CLIENT_PLACEHOLDER, DynamicValues, Placeholder, TemplateVariable, is_reserved_name,
};
use super::record_access::RecordAccess;
use super::request::{ProtocolRequest, ProtocolResponse, RequestTemplate};
use super::response_rules::{ResponseBody, ResponseRule};
use super::status_set::HttpStatusSet;
use super::template::{TemplateValues, TextTemplate};

/// How to judge the IDs that an operation returns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CreateTraits {
    /// The protocol states that they are new.
    pub always_creates: bool,
    /// Its requests differ in values that existing records may have, such as cells or numbers. So
    /// different IDs do not rule out an upsert.
    pub has_supplied_values: bool,
    /// The captured values by which a delete addresses its items, if that does not use the key.
    pub id_captures: Vec<String>,
    /// The one of them that is an item's key, if a flow deletes its items.
    pub id_name: Option<String>,
    /// In a flow, the operation that reads one of its records.
    pub read: Option<usize>,
    /// In a flow, the reads that capture values for the delete of its records, in their order.
    pub reads_before_delete: Vec<usize>,
    /// The segments before `${key}` in the paths of its pool.
    pub(super) collections: Vec<String>,
}

/// One operation of a protocol, or a request of its setup or teardown.
#[derive(Clone, Debug, PartialEq)]
pub struct Operation {
    /// Name in plans, files and tables. For setup and teardown, method and path.
    pub name: String,
    /// Read, write or publish.
    pub kind: OperationKind,
    /// Which key it uses.
    pub key: KeySelection,
    /// Whether its request contains a value.
    pub takes_value: bool,
    /// Whether its request or its response contains the key's version.
    pub has_version: bool,
    /// Whether its request contains the key's version.
    pub sends_version: bool,
    /// Whether it reads the newest value at every node. Other reads are only expected to do so at
    /// the leader.
    pub linearizable: bool,
    /// Whether it adds keys to a named pool.
    pub fills_pool: bool,
    /// Whether it addresses a record by a key that fwit generates, and not by an ID from a response.
    pub has_generated_key: bool,
    /// What cleanup can do about the keys that it writes.
    pub cleanup: CleanupRule,
    pub create: CreateTraits,
    pub access: RecordAccess,
    /// Whether a later step of a flow changes a record by one of its captures.
    pub provides_ids: bool,
    /// Whether it belongs to a client's setup or teardown.
    pub is_client_step: bool,
    /// Whether it goes to a node's admin address.
    pub is_sent_to_admin: bool,
    /// The data files whose cells are in its headers or its path. Such a row usually identifies a
    /// user or a tenant.
    pub row_files: Vec<String>,
    /// The values in its request that only an earlier step of a flow can supply.
    pub pass_names: Vec<String>,
    /// Whether a capture with `*` takes a random item, instead of the first.
    pub picks_at_random: bool,
    pub expectation: Option<Expectation>,
    /// The names of the protocol's headers that its request gets, and does not set itself.
    pub shared_header_names: Vec<String>,
    pub sends_password: bool,
    pub only_logs_in: bool,
    /// It is taken for the delete of a flow's records only because of a verb.
    pub is_guessed_delete: bool,
    /// A step of a flow has its own.
    pub login_stage: LoginStage,
    /// The captures that select a record. If one is empty, a request may reach all records.
    pub(super) id_names: Vec<String>,
    pub(super) request: RequestTemplate,
    pub(super) rules: Vec<ResponseRule>,
    /// Statuses whose responses can only be classified or described with their body text.
    pub(super) statuses_needing_body: HttpStatusSet,
    pub(super) value: Option<ValueExtractor>,
    pub(super) version: Option<ValueExtractor>,
    pub(super) key_from: Option<CaptureSpec>,
    pub(super) captures: BTreeMap<String, CaptureSpec>,
    pub(super) find_by: BTreeMap<String, String>,
}

/// What cleanup does about the keys that an operation writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CleanupRule {
    /// The operation creates nothing.
    CreatesNothing,
    /// The operation with this index deletes them.
    DeleteWith(usize),
    /// They are made with `${key|number}`, and may be real records.
    NumberedKeys,
    /// The operation has no key, so fwit does not know what it creates.
    UnknownKeys,
    NoDeleteOperation,
}

impl Operation {
    /// The pool of the keys in which it stores a value. `None` for reads, deletes and counters.
    pub fn written_key_pool(&self) -> Option<KeyPool> {
        match (self.kind, self.key) {
            (
                OperationKind::Write,
                KeySelection::Any(pool) | KeySelection::Known(pool) | KeySelection::Fresh(pool),
            ) => Some(pool),
            _ => None,
        }
    }

    /// The pool of the keys that it reads.
    pub fn read_key_pool(&self) -> Option<KeyPool> {
        match (self.kind, self.key) {
            (OperationKind::Read, KeySelection::Any(pool) | KeySelection::Known(pool))
                if !self.fills_pool =>
            {
                Some(pool)
            }
            _ => None,
        }
    }

    /// The index of its pool, if the protocol names that.
    pub fn named_pool(&self) -> Option<u8> {
        match self.key.pool()? {
            KeyPool::Named(index) => Some(index),
            _ => None,
        }
    }

    /// Whether it adds keys to this named pool, and can be sent outside a flow.
    pub(crate) fn provides_keys_of(&self, pool: u8) -> bool {
        self.fills_pool && self.named_pool() == Some(pool) && self.pass_names.is_empty()
    }

    pub fn is_delete(&self) -> bool {
        self.kind == OperationKind::Write && matches!(self.key, KeySelection::Forget(_))
    }

    /// Whether it writes to a key that need not exist.
    pub(super) fn may_create_key(&self) -> bool {
        self.kind != OperationKind::Read
            && self.request.method != HttpMethod::Delete
            && !matches!(self.key, KeySelection::Known(_) | KeySelection::Forget(_))
    }

    /// `dynamic` is needed if the protocol [is dynamic](super::Protocol::is_dynamic).
    pub fn build_request(
        &self,
        args: &OperationArgs,
        dynamic: Option<&dyn DynamicValues>,
    ) -> ProtocolRequest<'_> {
        let values = TemplateValues {
            key: args.key,
            value: args.value,
            version: args.version,
            dynamic,
            ..TemplateValues::default()
        };
        ProtocolRequest { safe: self.kind == OperationKind::Read, ..self.request.render(&values) }
    }

    /// The request of a setup or a teardown.
    pub fn build_step_request(
        &self,
        api_key: &str,
        dynamic: &dyn DynamicValues,
    ) -> ProtocolRequest<'_> {
        self.request.render(&TemplateValues {
            api_key,
            dynamic: Some(dynamic),
            ..TemplateValues::default()
        })
    }

    /// By identity, because two steps may be equal.
    pub fn is_among<'a>(&self, steps: impl IntoIterator<Item = &'a Operation>) -> bool {
        steps.into_iter().any(|step| std::ptr::eq(step, self))
    }

    pub fn expects_status(&self, status: u16) -> bool {
        self.expectation.as_ref().is_some_and(|expected| expected.names_status(status))
    }

    pub fn expects_location(&self) -> bool {
        self.expectation.as_ref().is_some_and(Expectation::names_location)
    }

    /// Whether it tests or captures where a GET is redirected to. A write captures only from its own
    /// redirect, because a later one may name another record.
    pub fn needs_location_of_read(&self) -> bool {
        if self.request.method.has_body() {
            return self.expects_location() && !self.has_captures();
        }
        self.expects_location()
            || self.captures.values().any(|place| matches!(place, CaptureSpec::Location(_)))
    }

    pub fn captures_cookie(&self) -> bool {
        self.key_from
            .iter()
            .chain(self.captures.values())
            .any(|place| matches!(place, CaptureSpec::Cookie(_)))
    }

    /// Whether one of its rules decides about a response.
    pub fn has_rule_for(&self, response: &ProtocolResponse) -> bool {
        let body = &mut ResponseBody::of_response(response);
        self.rules.iter().any(|rule| rule.classify(response.status, body).is_some())
    }

    /// Where its responses have the key, if they do.
    pub fn key_source(&self) -> Option<&CaptureSpec> {
        self.key_from.as_ref()
    }

    pub fn has_captures(&self) -> bool {
        self.key_from.is_some() || !self.captures.is_empty()
    }

    /// The keys and values of a successful response. `uuid_in` returns the UUID in the pass's value
    /// with a name.
    ///
    /// # Errors
    /// One of them is missing. The message names its place.
    pub fn capture(
        &self,
        text: Option<&str>,
        headers: &[(String, String)],
        random: impl FnOnce() -> u64,
        uuid_in: impl Fn(&str) -> Option<String>,
    ) -> Result<CapturedValues, String> {
        let mut response = CaptureSource::new(text, headers);
        // One number for all captures, so that they are of the same item.
        response.choice = if self.picks_at_random { random() } else { 0 };
        let keys = self
            .key_from
            .as_ref()
            .map(|place| response.capture_keys(place, &self.create.collections))
            .transpose()?;
        let values = self.captures.iter().map(|(name, place)| {
            let purpose = format!("“{name}”");
            let value = match self.find_by.get(name) {
                Some(value) => {
                    response.capture_from_item(place, &purpose, value, uuid_in(value).as_deref())?
                }
                None => response.capture_any_value(place, &purpose)?,
            };
            if is_unsafe_path_segment(&value.text) && self.id_names.contains(name) {
                return Err(format!(
                    "{purpose} is empty or has only dots, but a request needs it as an ID"
                ));
            }
            Ok((name.clone(), value))
        });
        Ok(CapturedValues {
            keys: keys.unwrap_or_default(),
            values: values.collect::<Result<_, String>>()?,
        })
    }

    pub fn addresses_row_of(&self, data_file: &str) -> bool {
        self.row_files.iter().any(|file| file == data_file)
    }

    /// Whether it addresses a record by a key that fwit generates, and that no pool item carries.
    pub fn addresses_generated_key(&self) -> bool {
        self.named_pool().is_none() && self.key != KeySelection::Topic && self.sends_key()
    }

    /// Whether it needs more than a key, a value and a version.
    pub fn is_dynamic(&self) -> bool {
        self.named_pool().is_some()
            || !self.captures.is_empty()
            || !self.request.header_templates.is_empty()
            || !self.request.paths_on_node.is_empty()
            || self.request.body.has_repetition()
            || self.expected_placeholders().next().is_some()
            || self
                .request
                .placeholders()
                .any(|(found, _)| !matches!(found, Placeholder::Variable(_)))
    }

    pub(super) fn expected_placeholders(&self) -> impl Iterator<Item = &Placeholder> {
        let templates = self.expectation.iter().flat_map(Expectation::templates);
        templates.flat_map(TextTemplate::placeholders).map(|(found, _)| found)
    }

    /// The names of the captured and fixed values in its request and its `expect`.
    pub(crate) fn used_names(&self) -> impl Iterator<Item = &String> {
        let sent = self.request.placeholders().map(|(found, _)| found);
        let names = sent.chain(self.expected_placeholders()).filter_map(|found| match found {
            Placeholder::Named(name) => Some(name),
            _ => None,
        });
        names.chain(self.find_by.values())
    }

    /// The name of the value with which its path begins. That value is a URL, or an absolute path.
    pub fn url_name(&self) -> Option<&str> {
        self.request.url_name.as_deref()
    }

    /// Whether a text is a whole path segment or value in the fixed parts of its request.
    pub fn has_literal(&self, text: &str) -> bool {
        let is_boundary = |c: Option<char>| c.is_none_or(|c| "\"'/?=&:,[]{}()<>\\\r\n".contains(c));
        let mut literals = [&self.request.path, &self.request.body]
            .into_iter()
            .flat_map(TextTemplate::literal_segments);
        literals.any(|literal| {
            literal.match_indices(text).any(|(at, _)| {
                is_boundary(literal[..at].chars().rfind(|c| *c != ' '))
                    && is_boundary(literal[at + text.len()..].chars().find(|c| *c != ' '))
            })
        })
    }

    /// See [`TextTemplate::generated_values`](super::template::TextTemplate::generated_values).
    pub fn generated_values_in<'a>(&self, path: &'a str) -> Vec<(String, &'a str)> {
        self.request.path.generated_values(path)
    }

    pub fn method(&self) -> super::HttpMethod {
        self.request.method
    }

    pub fn sends_key(&self) -> bool {
        self.request.uses_variable(TemplateVariable::Key)
    }

    /// Whether its request has a value that only the response to another request supplies.
    pub fn needs_captured_value(&self) -> bool {
        self.request.placeholders().any(|(found, _)| {
            matches!(found, Placeholder::Named(name) if !is_reserved_name(name) && name != CLIENT_PLACEHOLDER)
        })
    }

    /// Before the query, where a key may be only a parameter.
    pub(crate) fn has_key_in_path(&self) -> bool {
        let key = Placeholder::Variable(TemplateVariable::Key);
        self.request.path.placeholders_before_query().any(|found| *found == key)
    }

    pub(super) fn uses_key_number(&self) -> bool {
        let numbered = (&Placeholder::Variable(TemplateVariable::Key), PlaceholderEncoding::Number);
        self.request.placeholders().any(|found| found == numbered)
    }

    /// Where its responses have the value of this name.
    pub fn capture_place(&self, name: &str) -> Option<&CaptureSpec> {
        self.captures.get(name)
    }
}

/// The values that an operation uses.
#[derive(Clone, Copy, Debug, Default)]
pub struct OperationArgs<'a> {
    /// The key, the counter or the topic.
    pub key: &'a str,
    /// The value; for events, their JSON text.
    pub value: &'a str,
    /// The last known version of the key.
    pub version: &'a str,
}

/// Which key an operation uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySelection {
    /// Any key of the key space; added to the pool after a success.
    Any(KeyPool),
    /// A key of the pool, or any key of the key space if the pool is empty.
    Known(KeyPool),
    /// Like `Known`, and removes the key from the pool.
    Forget(KeyPool),
    /// A key that this run has never used; added to the pool after a success.
    Fresh(KeyPool),
    /// A counter's key.
    Counter,
    /// The run's events topic.
    Topic,
}

impl KeySelection {
    /// The pool in which such keys are remembered. `None` for counters and topics.
    pub fn pool(self) -> Option<KeyPool> {
        match self {
            KeySelection::Any(pool)
            | KeySelection::Known(pool)
            | KeySelection::Forget(pool)
            | KeySelection::Fresh(pool) => Some(pool),
            KeySelection::Counter | KeySelection::Topic => None,
        }
    }
}

/// The pool in which a client remembers the keys that it wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyPool {
    /// Keys are not remembered.
    None,
    /// Keys of values.
    Values,
    /// Keys of blobs.
    Blobs,
    /// A pool that the protocol names, by its index. Its keys may come from responses, and have
    /// captured values.
    Named(u8),
}
