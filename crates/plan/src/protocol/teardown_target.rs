//! Finds the records of data files that a teardown request may change, and the setup's writes that
//! may have created them.
//!
//! A request may change the record that its cells name, and its sender's account. Only a sign that
//! it addresses another record of the setup exempts it. A value that it merely sends is no such sign.

use std::collections::BTreeSet;

use super::account_logins::{Account, AccountLogins};
use super::file::{OperationSpec, ProtocolFile, RequestSpec, StepSpec};
use super::http_method::HttpMethod;
use super::login_requests::may_log_in;
use super::operation::Operation;
use super::path_parts::{last_segment, segments_with_actions, strip_query};
use super::placeholder::RUN_PLACEHOLDER;
use super::record_access::{RecordAccess, list_setup_captures};
use super::record_target::is_id_field;
use super::request_cells::{Cells, cells_in, find_first_sender, list_files, list_naming_cells};
use super::request_fields::list_fields;
use super::request_verbs::{is_overwrite, may_be_id};
use super::resource::Resource;
use super::template_text::{
    PLACEHOLDER_START, mentions_any_placeholder, mentions_exactly, placeholder_names,
};
use super::update_target::may_find_record;
use super::user_name::is_sign_up;
use crate::json::to_compact_string;

/// A write of the setup whose status 201 shows that a record is new.
#[derive(Debug)]
pub struct ProvingWrite {
    /// Its index in the setup.
    pub step: usize,
    /// It shows that only if all of the sender's requests take the same row of these data files.
    pub row_files: BTreeSet<String>,
}

impl ProvingWrite {
    fn new(step: usize) -> ProvingWrite {
        ProvingWrite { step, row_files: BTreeSet::new() }
    }

    /// The write must have had the account that the teardown request has.
    fn for_account(step: usize, account: &Account) -> ProvingWrite {
        if account.login_step.is_some_and(|login| login <= step) {
            return ProvingWrite::new(step);
        }
        ProvingWrite { step, row_files: list_files(&account.cells) }
    }
}

pub(super) struct TeardownTarget<'a> {
    file: &'a ProtocolFile,
    is_of_client: bool,
    request: &'a RequestSpec,
    access: &'a RecordAccess,
    resource: Resource,
    /// Without the query.
    path: &'a str,
}

impl<'a> TeardownTarget<'a> {
    pub fn new(
        file: &'a ProtocolFile,
        spec: &'a OperationSpec,
        operation: &'a Operation,
    ) -> TeardownTarget<'a> {
        TeardownTarget {
            file,
            is_of_client: operation.is_client_step,
            request: &spec.request,
            access: &operation.access,
            resource: Resource::changed_by(spec),
            path: strip_query(&spec.request.path),
        }
    }

    /// For each record, the writes of which one must show that it is new.
    pub fn list_required_creates(
        &self,
        logins: &AccountLogins<'_>,
        create_by_path: Option<usize>,
    ) -> Vec<Vec<ProvingWrite>> {
        if self.is_named_by_run() || self.is_named_by_capture() {
            return Vec::new();
        }
        let create = create_by_path.or_else(|| self.find_create());
        let presumed = self.find_presumed_account(logins, create);
        let of_accounts = logins.accounts.iter().chain(&presumed).map(|account| {
            let other_record = create.filter(|index| self.differs_from(account, *index));
            let writes = account.sign_up.into_iter().chain(other_record);
            Vec::from_iter(writes.map(|step| ProvingWrite::for_account(step, account)))
        });
        let mut required = Vec::from_iter(of_accounts);

        let cells = self.naming_cells();
        if !cells.is_empty() {
            let sender =
                find_first_sender(self.setup(), &cells).filter(|index| !self.is_other_kind(*index));
            required.push(Vec::from_iter(create.or(sender).map(ProvingWrite::new)));
        }
        required
    }

    /// The data files whose row selects the record, or the parent of a captured ID.
    pub fn list_row_files(&self) -> BTreeSet<String> {
        if self.is_named_by_run() {
            BTreeSet::new()
        } else if self.is_named_by_capture() {
            list_files(&cells_in(self.path))
        } else {
            list_files(&self.naming_cells())
        }
    }

    /// A presumed login may as well be a create, so any target of its own exempts the request.
    fn find_presumed_account(
        &self,
        logins: &AccountLogins<'_>,
        create: Option<usize>,
    ) -> Option<Account> {
        let presumed = logins.list_presumed_logins();
        let first = *presumed.first().filter(|_| self.is_of_client)?;
        let has_own_target =
            self.id_in_path().is_some() || create.is_some_and(|index| !presumed.contains(&index));
        if has_own_target && !self.resource.is_account() {
            return None;
        }
        let cells = list_naming_cells(&self.setup()[first].request);
        // The status 201 of `POST /visit` says nothing about an account that a later write enters.
        let is_of_account = presumed.len() == 1 || is_sign_up(&self.setup()[first], None);
        let sign_up = (is_of_account && !self.is_other_kind(first)).then_some(first);
        Some(Account { login_path: None, cells, sign_up, login_step: presumed.last().copied() })
    }

    fn setup(&self) -> &'a [StepSpec] {
        if self.is_of_client { &self.file.client_setup } else { &self.file.setup }
    }

    /// Earlier values name parents.
    fn id_in_path(&self) -> Option<&'a str> {
        placeholder_names(self.path).last()
    }

    fn naming_cells(&self) -> Cells {
        let in_path = cells_in(self.path);
        if in_path.is_empty() { list_naming_cells(self.request) } else { in_path }
    }

    /// `DELETE /users` deletes the sender's account in some frameworks, whatever its fields are.
    fn is_selected_by_fields(&self) -> bool {
        self.resource.is_collection() && !self.resource.is_account() && self.id_in_path().is_none()
    }

    fn is_named_by_run(&self) -> bool {
        if mentions_exactly(self.path, RUN_PLACEHOLDER) {
            return true;
        }
        let fields = list_fields_with(self.request, RUN_PLACEHOLDER);
        let has_same_name = |write: &RequestSpec| {
            write.method.may_create()
                && Resource::from_path(&write.path) == self.resource
                && list_fields_with(write, RUN_PLACEHOLDER).iter().any(|name| fields.contains(name))
        };
        let of_setups =
            self.file.setup.iter().chain(&self.file.client_setup).map(|step| &step.request);
        let mut requests = of_setups.chain(self.file.operations.iter().map(|spec| &spec.request));
        self.is_selected_by_fields() && !self.has_cell_in_field() && requests.any(has_same_name)
    }

    /// That cell may name the record, while the other fields only label the request.
    fn has_cell_in_field(&self) -> bool {
        list_naming_cells(self.request)
            .iter()
            .any(|cell| !list_fields_with(self.request, cell).is_empty())
    }

    /// The ledger has its own rules for a captured ID.
    fn is_named_by_capture(&self) -> bool {
        let client_setup = if self.is_of_client { self.setup() } else { &[] };
        let captures = list_setup_captures(self.file, client_setup);
        let changed_ids = self.access.setup_ids.iter().map(|id| id.name.as_str());
        let names = self.id_in_path().map_or_else(|| changed_ids.collect(), |name| vec![name]);
        names.into_iter().any(|name| {
            let Some((id, source, _)) = captures.iter().rfind(|(id, ..)| id.name == name) else {
                return false;
            };
            let is_from_create =
                source.request.method.may_create() && !may_find_record(&source.to_operation());
            let may_be_new = is_from_create || self.access.setup_ids.contains(id);
            may_be_new && self.selects_record_of(source, name)
        })
    }

    fn selects_record_of(&self, source: &StepSpec, name: &str) -> bool {
        let path = &source.request.path;
        let has_same_resource = Resource::from_path(path) == self.resource;
        let is_search =
            !source.request.method.has_body() && mentions_exactly(path, RUN_PLACEHOLDER);
        if is_search && has_same_resource {
            return true;
        }
        let is_from_collection = has_same_resource
            && self.resource.is_collection()
            && !is_overwrite(&source.request)
            && !mentions_any_placeholder(last_segment(path));
        let is_in_path = self.id_in_path() == Some(name);
        let is_id = is_in_path
            || list_fields_with(self.request, name).iter().any(|field| is_id_field(field));
        // Any other response may have the ID of the sender's account.
        if self.resource.is_account() {
            return is_id && is_from_collection;
        }
        if !is_in_path && !has_same_resource && self.has_cell_in_field() {
            return false;
        }
        let revokes_token = !is_in_path && last_segment(self.path) == "revoke";
        let is_from_login = may_log_in(&source.to_operation());
        is_from_collection || revokes_token || !is_from_login && (is_id || has_same_resource)
    }

    /// The first write of the same kind of record that sends or captures the request's selectors.
    fn find_create(&self) -> Option<usize> {
        let selectors = match self.id_in_path() {
            Some(id) => cells_in(self.path).into_iter().chain([id.into()]).collect(),
            None if self.is_selected_by_fields() => self.naming_cells(),
            None => Cells::new(),
        };
        let creates_target = |step: &StepSpec| {
            let path = strip_query(&step.request.path);
            if selectors.is_empty() {
                return self.path.strip_prefix(path) == Some("/current");
            }
            let text = to_compact_string(&step.request);
            Resource::from_path(path).creates(&self.resource)
                && self.has_parents_of(path)
                && selectors
                    .iter()
                    .all(|name| mentions_exactly(&text, name) || step.capture.contains_key(name))
        };
        self.setup()
            .iter()
            .position(|step| step.request.method.may_create() && creates_target(step))
    }

    /// Whether the target can't be the account, if the write `create` had status 201.
    fn differs_from(&self, account: &Account, create: usize) -> bool {
        let write = &self.setup()[create].request;
        if !self.resource.is_account()
            || write.method == HttpMethod::Put && strip_query(&write.path) == self.path
        {
            return true;
        }
        // In `/teams/${id}/me`, the ID is a parent's.
        let (before_id, _) = self.path.rsplit_once(PLACEHOLDER_START).unwrap_or_default();
        let (collection, _) = before_id.rsplit_once('/').unwrap_or_default();
        Resource::from_path(collection) == self.resource
            && self.id_in_path().is_some_and(|id| !account.cells.contains(id))
    }

    /// `POST /notes` creates no user, even if it sends a user's name. `POST /enrol` may do so.
    fn is_other_kind(&self, index: usize) -> bool {
        let write = &self.setup()[index].request;
        let written = Resource::from_path(&write.path);
        let names_kind =
            written.is_collection() || mentions_any_placeholder(strip_query(&write.path));
        let has_known_kind = self.resource.is_collection()
            || self.resource.is_account()
            || self.id_in_path().is_some();
        let has_same_kind = self.has_parents_of(&write.path)
            && Resource::list(self.path).iter().any(|own| written.creates(own));
        names_kind && has_known_kind && !has_same_kind
    }

    /// `POST /groups/7/users` may only add an existing user to a group, so its record has that parent.
    fn has_parents_of(&self, path: &str) -> bool {
        let own = segments_with_actions(self.path);
        let mut parents = segments_with_actions(path).into_iter().rev().skip(1);
        parents.all(|segment| !may_be_id(segment) || own.contains(&segment))
    }
}

/// The names of the fields in the query and the body that have a placeholder.
fn list_fields_with(request: &RequestSpec, placeholder: &str) -> Vec<String> {
    let mut fields = list_fields(request);
    fields.retain(|field| !field.is_header && mentions_exactly(&field.value, placeholder));
    fields.into_iter().map(|field| field.name).collect()
}
