//! Relates each request of a teardown to the request of the setup that it undoes.

use super::effect::names_deletion;
use super::file::{OperationSpec, ProtocolFile, RequestSpec, StepSpec};
use super::http_method::HttpMethod;
use super::login_stage::SessionTracker;
use super::operation::Operation;
use super::path_parts::{segments_with_actions, strip_query};
use super::placeholder::{Placeholder, RUN_PLACEHOLDER};
use super::record_access::RecordAccess;
use super::request::RequestTemplate;
use super::request_effect::RequestEffect;
use super::request_fields::list_fields;
use super::template_text::{mentions_any_placeholder, mentions_exactly};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TeardownOwner {
    Run,
    Client,
}

/// A request of the run's teardown, or of a client's.
#[derive(Debug)]
pub struct TeardownStep {
    pub operation: Operation,
    /// It is sent only if this many requests of its setup have succeeded.
    pub required_steps: usize,
    /// The index of the setup's write that has its path, or that of its collection.
    pub create_by_path: Option<usize>,
    /// The index of the setup's write whose rows of data files it takes first.
    pub row_step: Option<usize>,
    /// Whether its record has `${run}` in its name, so that it did not exist before.
    pub has_name_of_run: bool,
}

impl TeardownStep {
    /// `session` has followed the setup.
    pub(super) fn list(
        owner: TeardownOwner,
        setup: &[Operation],
        teardown: Vec<Operation>,
        session: SessionTracker<'_>,
        file: &ProtocolFile,
    ) -> Vec<TeardownStep> {
        let (written, client_setup) = match owner {
            TeardownOwner::Run => (&file.teardown, &[][..]),
            TeardownOwner::Client => (&file.client_teardown, &file.client_setup[..]),
        };
        let specs = Vec::from_iter(written.iter().map(StepSpec::to_operation));
        let stages = session.follow_teardown(&specs);
        let steps = teardown.into_iter().zip(&specs).zip(stages).enumerate();
        let steps = steps.map(|(index, ((mut operation, spec), stage))| {
            operation.is_client_step = owner == TeardownOwner::Client;
            operation.login_stage = stage;
            operation.access = RecordAccess::new(spec, file, client_setup);
            let repetition = specs[..index].iter().filter(|earlier| *earlier == spec).count();
            TeardownStep::new(setup, operation, repetition, has_name_of_run(spec, file))
        });
        steps.collect()
    }

    /// Equal requests undo the setup's writes in their order. `repetition` counts the earlier ones.
    fn new(
        setup: &[Operation],
        operation: Operation,
        repetition: usize,
        has_name_of_run: bool,
    ) -> TeardownStep {
        let find_write = |matches: fn(&Operation, &Operation) -> bool| {
            let found = writes(setup).filter(|(_, write)| matches(write, &operation));
            found.map(|(index, _)| index).take(repetition + 1).last()
        };
        let create_by_path = find_write(creates_at_path_of);
        let row_step = create_by_path.or_else(|| find_write(shares_data_file));

        // A request such as `DELETE /me` may undo any write.
        let is_named = has_name_of_run || !operation.access.setup_ids.is_empty();
        let last_write = writes(setup).last().map(|(index, _)| index).filter(|_| !is_named);
        let creating_steps = create_by_path.or(last_write).map_or(0, |index| index + 1);
        let required_steps = creating_steps.max(count_capturing_steps(setup, &operation.request));
        TeardownStep { operation, required_steps, create_by_path, row_step, has_name_of_run }
    }

    /// Whether it may undo a write, unlike a read, a login or a logout.
    pub fn may_change_record(&self) -> bool {
        !matches!(self.operation.access.effect, RequestEffect::Read | RequestEffect::Logout)
            && !self.operation.only_logs_in
    }
}

/// `${run}` is in its path, or else in a field in which another write has it too.
fn has_name_of_run(spec: &OperationSpec, file: &ProtocolFile) -> bool {
    let path = strip_query(&spec.request.path);
    if mentions_any_placeholder(path) {
        return mentions_exactly(path, RUN_PLACEHOLDER);
    }
    let fields_with_run = |request: &RequestSpec| {
        let fields = list_fields(request).into_iter();
        let fields =
            fields.filter(|it| !it.is_header && mentions_exactly(&it.value, RUN_PLACEHOLDER));
        Vec::from_iter(fields.map(|field| field.name))
    };
    let own = fields_with_run(&spec.request);
    let creates =
        file.all_as_operations().filter(|it| RequestEffect::of(it) == RequestEffect::Create);
    !own.is_empty()
        && creates.flat_map(|it| fields_with_run(&it.request)).any(|name| own.contains(&name))
}

fn writes(setup: &[Operation]) -> impl Iterator<Item = (usize, &Operation)> {
    // A delete only makes room for the create.
    setup.iter().enumerate().filter(|(_, step)| step.request.method.may_create())
}

/// Whether a write goes to the path of a teardown request or to its collection, and sends or
/// captures the values in that path.
fn creates_at_path_of(write: &Operation, teardown: &Operation) -> bool {
    let mut record = path_segments(teardown);
    record.pop_if(|last| names_deletion(last));
    let Some((name, collection)) = record.split_last() else { return false };
    let written = path_segments(write);
    let is_added = write.request.method == HttpMethod::Post
        && written == collection
        && (mentions_any_placeholder(name) || write.has_literal(name));
    let mut values = teardown.request.path.placeholders().into_iter();
    (is_added || written == record)
        && values.all(|(found, _)| uses(write, found) || captures(write, found))
}

fn shares_data_file(write: &Operation, teardown: &Operation) -> bool {
    let files_of = |step: &Operation| {
        Vec::from_iter(step.request.placeholders().filter_map(|(found, _)| match found {
            Placeholder::Column { file, .. } => Some(file.clone()),
            _ => None,
        }))
    };
    let written = files_of(write);
    files_of(teardown).iter().any(|file| written.contains(file))
}

/// A step's name is its method, its path and its query.
fn path_segments(step: &Operation) -> Vec<&str> {
    segments_with_actions(step.name.split_once(' ').unwrap_or_default().1)
}

pub(super) fn is_write(step: &Operation) -> bool {
    step.request.method.has_body()
}

fn captures(step: &Operation, placeholder: &Placeholder) -> bool {
    matches!(placeholder, Placeholder::Named(name) if step.captures.contains_key(name))
}

/// The number of steps up to the one that captures the last missing value of a request.
pub(super) fn count_capturing_steps(setup: &[Operation], request: &RequestTemplate) -> usize {
    let first_capture = |(found, _)| setup.iter().position(|step| captures(step, found));
    request.placeholders().filter_map(first_capture).max().map_or(0, |index| index + 1)
}

pub(super) fn uses(step: &Operation, placeholder: &Placeholder) -> bool {
    step.request.placeholders().any(|(found, _)| found == placeholder)
}
