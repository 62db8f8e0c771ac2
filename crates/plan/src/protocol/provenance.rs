//! Follows the values of a flow, to find where the IDs that each step changes come from.
//!
//! A write whose record a later step changes gets a pool. So the engine collects the same evidence
//! as without a flow, and cleanup knows what an unfinished pass created.

use std::collections::BTreeMap;

use super::OperationKind;
use super::existing_records::{ExistingRecords, existing_records_addressed_by, is_delete_or_call};
use super::file::{
    CaptureSpec, FlowStepSpec, KeySelectionSpec, OperationSpec, ProtocolFile, RequestSpec,
};
use super::path_parts::strip_query;
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, parse_dynamic};
use super::record_access::{SetupId, list_setup_captures};
use super::record_target::RecordTarget;
use super::request_verbs::{REMOVING_ENDPOINTS, RequestEffect, is_overwrite, is_plain_delete};
use super::step_state::StepState;
use super::template_text::{
    mentions_exactly, mentions_new_value, placeholder_names, replace_placeholders,
};
use crate::json::{parse_json, to_compact_string};

/// Begins the name of a pool that a flow implies. The name of the write follows.
const IMPLIED_POOL_PREFIX: &str = "the records of ";

/// What a step does to records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepRecords {
    /// The operation of an earlier step whose item it addresses.
    pub item_of: Option<usize>,
    /// The captured IDs of what it changes. Each needs a proof or the plan's consent.
    pub changed_ids: Vec<CapturedId>,
    pub existing: Option<ExistingRecords>,
}

impl StepRecords {
    /// The operations of the earlier steps whose records it addresses.
    pub fn providers(&self) -> impl Iterator<Item = usize> {
        let of_ids = self.changed_ids.iter().filter_map(|id| match id {
            CapturedId::Step { op, .. } => Some(*op),
            CapturedId::Setup(_) => None,
        });
        self.item_of.into_iter().chain(of_ids)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CapturedId {
    Setup(SetupId),
    /// The operation with this index captures it in the same pass.
    Step {
        name: String,
        op: usize,
    },
}

/// How the records of a write are identified and deleted.
#[derive(Clone, Debug)]
pub(super) struct CreatedRecords {
    /// The value that is their ID.
    pub id_name: String,
    /// It, and the other values that the delete addresses them by, such as a parent's ID.
    pub identifying_names: Vec<String>,
    /// `None` if steps only update them.
    pub delete: Option<usize>,
    /// A step that reads such a record, and needs no other value of the pass.
    pub read: Option<usize>,
}

#[derive(Debug)]
pub(super) struct FlowRecords {
    /// The operations, with the pools that the flows imply.
    pub specs: Vec<OperationSpec>,
    /// By the index of the write.
    pub creates: BTreeMap<usize, CreatedRecords>,
    /// For each step of each flow.
    pub steps: Vec<Vec<StepRecords>>,
}

/// What the steps of a flow have done so far.
struct Pass<'a> {
    known: KnownValues<'a>,
    /// By named pool, the operation whose item the pass holds.
    pool_fillers: BTreeMap<String, usize>,
    /// The reads that have values of the pass only in their path, with the names of those.
    reads: Vec<(usize, Vec<String>)>,
}

impl Pass<'_> {
    /// The first read that has exactly these values in its path.
    fn find_read_by(&self, names: &[String]) -> Option<usize> {
        self.reads.iter().find(|(_, in_path)| in_path.as_slice() == names).map(|(op, _)| *op)
    }
}

fn is_unique(template: &str) -> bool {
    placeholder_names(template).any(|name| {
        matches!(parse_dynamic(name), Some(Ok(Placeholder::Generated(value))) if value.is_unique())
    })
}

/// Whether the request deletes the record of its last value, and not only a part of it.
fn deletes_whole_record(request: &RequestSpec) -> bool {
    let Some((_, tail)) = strip_query(&request.path).rsplit_once('}') else { return true };
    match Vec::from_iter(tail.split(['/', ':']).skip(1).filter(|segment| !segment.is_empty()))[..] {
        [] => true,
        [action] => REMOVING_ENDPOINTS.contains(&action.trim_start_matches('_')),
        _ => false,
    }
}

fn has_own_key(spec: &OperationSpec) -> bool {
    spec.has_named_pool() || spec.request.mentions_key() || is_plain_delete(spec)
}

impl FlowRecords {
    pub fn new(file: &ProtocolFile) -> FlowRecords {
        let mut records = FlowRecords {
            specs: file.operations.clone(),
            creates: BTreeMap::new(),
            steps: Vec::new(),
        };
        for steps in file.flows.values() {
            let steps = records.follow_flow(file, steps);
            records.steps.push(steps);
        }
        records
    }

    fn follow_flow(&mut self, file: &ProtocolFile, steps: &[FlowStepSpec]) -> Vec<StepRecords> {
        let written = &file.operations[..];
        let mut pass = Pass {
            known: KnownValues::after_setup(file),
            pool_fillers: BTreeMap::new(),
            reads: Vec::new(),
        };
        let mut found = Vec::new();
        let states = StepState::list(file, steps);
        for (index, step) in steps.iter().enumerate() {
            let op = written.iter().position(|spec| spec.name == step.operation());
            let Some(op) = op.filter(|_| states[index].is_on()) else {
                found.push(StepRecords::default());
                continue;
            };
            for (name, template) in step.fixed_values() {
                pass.known.learn_fixed(name, template);
            }
            let is_used_later = |name: &str| {
                let is_later = |spec: &&OperationSpec| {
                    steps[index + 1..].iter().any(|step| step.operation() == spec.name)
                };
                written.iter().filter(is_later).any(|spec| spec.request.mentions(name))
            };
            found.push(self.follow_step(op, &mut pass, &is_used_later));
            pass.known.learn_from_operation(op, &written[op]);
        }
        found
    }

    fn follow_step(
        &mut self,
        op: usize,
        pass: &mut Pass<'_>,
        is_used_later: &dyn Fn(&str) -> bool,
    ) -> StepRecords {
        let known = &pass.known;
        let spec = &known.file.operations[op];
        let effect = RequestEffect::from_spec(spec);
        let target = known.target_of(spec);
        let address = target.address();
        let changed = target.changed_ids(effect);
        let mut records = StepRecords {
            item_of: None,
            changed_ids: changed
                .iter()
                .filter_map(|name| known.captured_id(name, effect))
                .collect(),
            existing: existing_records_of(spec, known),
        };
        // A call such as `removeTag` may leave the record, and a GET may only ask for confirmation.
        let ends_record = is_plain_delete(spec)
            || effect == RequestEffect::Delete
                && spec.kind == OperationKind::Write
                && address.last().is_some_and(|id| !is_used_later(id));
        if spec.fills_named_pool() {
            pass.pool_fillers.insert(spec.pool.clone(), op);
        } else if spec.has_named_pool() {
            records.item_of = pass.pool_fillers.get(&spec.pool).copied();
            if spec.key == KeySelectionSpec::Forget {
                pass.pool_fillers.remove(&spec.pool);
            }
        } else if ends_record && !spec.request.mentions_key() {
            self.link_delete(op, &address, known, &mut records);
            if let Some(created) = records.item_of.and_then(|op| self.creates.get_mut(&op)) {
                created.read = created.read.or(pass.find_read_by(&created.identifying_names));
            }
        } else if spec.kind == OperationKind::Read && target.is_only_in_path() {
            pass.reads.push((op, address.clone()));
        }
        if let Some(id_name) = changed.last().filter(|_| effect >= RequestEffect::Update)
            && records.item_of.is_none()
        {
            records.item_of = self.link_update(op, id_name, &address, known);
        }
        records
    }

    fn link_delete(
        &mut self,
        delete: usize,
        address: &[String],
        known: &KnownValues<'_>,
        records: &mut StepRecords,
    ) {
        let written = &known.file.operations;
        let Some(id_name) = address.last() else { return };
        let (create, is_generated) = match known.origin_of(id_name) {
            Some(Origin::Write(create)) => (*create, false),
            Some(Origin::Fixed { template, writer: Some(create) }) if is_unique(template) => {
                (*create, true)
            }
            _ => return,
        };
        if !deletes_whole_record(&written[delete].request) {
            return;
        }
        let deleted = self.creates.get(&create).filter(|created| created.delete.is_some());
        if has_own_key(&written[create])
            || deleted.is_some_and(|created| created.id_name != *id_name)
        {
            // Nothing would show that the record with this further ID is new.
            if !is_generated && is_plain_delete(&written[delete]) {
                records.existing = Some(ExistingRecords::Listed);
            }
            return;
        }
        if deleted.is_none() {
            self.creates.insert(create, CreatedRecords::new(address, id_name, Some(delete)));
        }
        self.specs[delete].kind = OperationKind::Write;
        self.share_pool(create, delete, KeySelectionSpec::Forget);
        records.item_of = Some(create);
    }

    /// Has the engine collect evidence about the write whose record a step changes. Returns that
    /// write, if the step overwrites its item.
    fn link_update(
        &mut self,
        update: usize,
        id_name: &str,
        address: &[String],
        known: &KnownValues<'_>,
    ) -> Option<usize> {
        let written = &known.file.operations;
        let spec = &written[update];
        let &Origin::Write(create) = known.origin_of(id_name)? else { return None };
        if has_own_key(&written[create]) || spec.changes_listed_records {
            return None;
        }
        self.add_pool(create);
        let provides_ids = self.creates.contains_key(&update) || !spec.capture.is_empty();
        let created = self
            .creates
            .entry(create)
            .or_insert_with(|| CreatedRecords::new(address, id_name, None));
        if created.id_name != id_name
            || provides_ids
            || has_own_key(spec)
            || !is_overwrite(&spec.request)
        {
            return None;
        }
        self.share_pool(create, update, KeySelectionSpec::Known);
        Some(create)
    }

    /// Returns the name of the pool.
    fn add_pool(&mut self, create: usize) -> String {
        let spec = &mut self.specs[create];
        spec.key = KeySelectionSpec::Fresh;
        spec.pool = format!("{IMPLIED_POOL_PREFIX}{}", spec.name);
        spec.pool.clone()
    }

    fn share_pool(&mut self, create: usize, user: usize, key: KeySelectionSpec) {
        let pool = self.add_pool(create);
        self.specs[user].key = key;
        self.specs[user].pool = pool;
    }
}

impl CreatedRecords {
    fn new(address: &[String], id_name: &str, delete: Option<usize>) -> CreatedRecords {
        let identifying_names = address.to_vec();
        CreatedRecords { id_name: id_name.into(), identifying_names, delete, read: None }
    }
}

/// What each step of a flow may do to records that existed before the run.
pub fn existing_records_of_steps(
    file: &ProtocolFile,
    steps: &[FlowStepSpec],
) -> Vec<Option<ExistingRecords>> {
    let mut records =
        FlowRecords { specs: file.operations.clone(), creates: BTreeMap::new(), steps: Vec::new() };
    records.follow_flow(file, steps).iter().map(|step| step.existing).collect()
}

/// Whether a flow implies this pool, which a file does not name.
pub(super) fn is_implied_pool(name: &str) -> bool {
    name.starts_with(IMPLIED_POOL_PREFIX)
}

#[derive(Clone, Debug)]
enum Origin {
    Setup {
        id: SetupId,
        is_read: bool,
    },
    /// From a read, or from a list in the response to a write.
    Listed(usize),
    /// The same, but the request or its `find_by` looks for a UUID that the pass has written. So the
    /// response may show that the record is the pass's own.
    Search(usize),
    Write(usize),
    /// From `set`. `writer` is the first write that sends it.
    Fixed {
        template: String,
        writer: Option<usize>,
    },
}

struct KnownValue<'a> {
    name: String,
    origin: Origin,
    /// `None` unless it is captured.
    place: Option<&'a CaptureSpec>,
}

/// Each name appears once. The latest is last.
struct KnownValues<'a> {
    file: &'a ProtocolFile,
    values: Vec<KnownValue<'a>>,
}

impl<'a> KnownValues<'a> {
    fn after_setup(file: &'a ProtocolFile) -> KnownValues<'a> {
        let mut known = KnownValues { file, values: Vec::new() };
        for (id, step, place) in list_setup_captures(file, &file.client_setup) {
            let is_read = !step.request.method.has_body();
            known.learn(&id.name.clone(), Origin::Setup { id, is_read }, Some(place));
        }
        known
    }

    fn find(&self, name: &str) -> Option<&KnownValue<'a>> {
        self.values.iter().find(|value| value.name == name)
    }

    fn origin_of(&self, name: &str) -> Option<&Origin> {
        Some(&self.find(name)?.origin)
    }

    /// The first write that has sent a value of `set`.
    fn writer_of(&self, name: &str) -> Option<usize> {
        match self.origin_of(name)? {
            Origin::Fixed { writer, .. } => *writer,
            _ => None,
        }
    }

    fn target_of(&self, spec: &OperationSpec) -> RecordTarget {
        let known =
            Vec::from_iter(self.values.iter().map(|value| (value.name.as_str(), value.place)));
        RecordTarget::new(spec, self.file, &known)
    }

    /// `None` if the engine has nothing to decide about the value.
    fn captured_id(&self, name: &str, effect: RequestEffect) -> Option<CapturedId> {
        match self.origin_of(name)? {
            // Such an action is refused with the plan, unless it only relates records.
            Origin::Listed(_) if effect == RequestEffect::Action => None,
            Origin::Listed(op) | Origin::Search(op) | Origin::Write(op) => {
                Some(CapturedId::Step { name: name.into(), op: *op })
            }
            Origin::Setup { id, .. } => Some(CapturedId::Setup(id.clone())),
            Origin::Fixed { .. } => None,
        }
    }

    fn learn(&mut self, name: &str, origin: Origin, place: Option<&'a CaptureSpec>) {
        self.values.retain(|value| value.name != name);
        self.values.push(KnownValue { name: name.into(), origin, place });
    }

    /// A value of `set` that only renames one of the setup keeps its origin.
    fn learn_fixed(&mut self, name: &str, template: &str) {
        let is_new = is_unique(template) || mentions_exactly(template, RUN_PLACEHOLDER);
        match placeholder_names(template).find_map(|used| self.find(used)) {
            Some(KnownValue { origin: origin @ Origin::Setup { .. }, place, .. }) if !is_new => {
                self.learn(name, origin.clone(), *place);
            }
            _ => self.learn(name, Origin::Fixed { template: template.into(), writer: None }, None),
        }
    }

    /// Notes the values that an operation captures, and the fixed values that it writes first.
    fn learn_from_operation(&mut self, op: usize, spec: &'a OperationSpec) {
        let is_write = spec.kind == OperationKind::Write;
        let text = to_compact_string(&spec.request);
        let mut sends_written_uuid = false;
        for KnownValue { name, origin, .. } in &mut self.values {
            if let Origin::Fixed { template, writer } = origin
                && placeholder_names(&text).any(|used| used == name)
            {
                if is_write && !is_plain_delete(spec) {
                    writer.get_or_insert(op);
                }
                sends_written_uuid |= writer.is_some() && mentions_new_value(template);
            }
        }
        for (name, place) in &spec.capture {
            // A write may return a list with older records. Two picks from it differ by chance, so
            // they are no evidence for a new ID.
            let is_from_list =
                matches!(place, CaptureSpec::Pointer(pointer) if pointer.contains("/*"));
            let writer_of_item = spec.find_by.get(name).and_then(|value| self.writer_of(value));
            let is_of_other_write = writer_of_item.is_some_and(|writer| writer != op);
            let is_one_record = spec.always_creates || !is_from_list || writer_of_item.is_some();
            let origin = if is_write && is_one_record && !is_of_other_write {
                Origin::Write(op)
            } else if sends_written_uuid || is_of_other_write {
                Origin::Search(op)
            } else {
                Origin::Listed(op)
            };
            self.learn(name, origin, Some(place));
        }
    }
}

/// Any placeholder that may be the ID of an existing record.
const FOREIGN_ID: &str = "${int(1,9)}";

/// What an operation outside a flow may do to records whose IDs a read of the setup has captured.
pub(crate) fn existing_records_from_setup(
    file: &ProtocolFile,
    spec: &OperationSpec,
) -> Option<ExistingRecords> {
    // Beside a key, such an ID is only that of a parent.
    if spec.has_named_pool() || spec.request.mentions_key() {
        return None;
    }
    existing_records_of(spec, &KnownValues::after_setup(file))
}

fn existing_records_of(spec: &OperationSpec, known: &KnownValues<'_>) -> Option<ExistingRecords> {
    let target = known.target_of(spec);
    let checked_ids = target.changed_ids(RequestEffect::from_spec(spec));
    let is_foreign = |name: &String| match known.origin_of(name) {
        Some(Origin::Listed(_) | Origin::Setup { is_read: true, .. }) => true,
        // Only the engine can tell, and it does not look if the plan consents.
        Some(Origin::Search(_)) => spec.changes_listed_records || !checked_ids.contains(&name),
        _ => false,
    };
    let has_foreign_id = target.possible_ids().any(is_foreign);
    if has_foreign_id && is_delete_or_call(spec) {
        return Some(ExistingRecords::Listed);
    }
    let fixed_template = |name: &str| match known.origin_of(name)? {
        Origin::Fixed { template, .. } => Some(template.as_str()),
        _ => None,
    };
    if let Some(existing) = existing_records_with(spec, fixed_template) {
        return Some(existing);
    }
    let address = target.address();
    let foreign_ids =
        Vec::from_iter(target.possible_ids().chain(&address).filter(|name| is_foreign(name)));
    let with_foreign_ids = |name: &str| {
        if foreign_ids.iter().any(|id| *id == name) {
            Some(FOREIGN_ID)
        } else {
            fixed_template(name)
        }
    };
    if existing_records_with(spec, with_foreign_ids).is_some() {
        return Some(ExistingRecords::Listed);
    }
    let may_change_them = spec.kind == OperationKind::Write && !spec.always_creates;
    (has_foreign_id && may_change_them).then_some(ExistingRecords::Referenced)
}

/// What the request addresses if the placeholders that `replace` returns a text for are replaced.
fn existing_records_with<'a>(
    spec: &OperationSpec,
    replace: impl Fn(&str) -> Option<&'a str>,
) -> Option<ExistingRecords> {
    let escaped =
        |name: &str| Some(to_compact_string(&replace(name)?).trim_matches('"').to_owned());
    let replaced = replace_placeholders(&to_compact_string(&spec.request), escaped);
    let request = parse_json(replaced.as_bytes()).unwrap_or_else(|_| spec.request.clone());
    existing_records_addressed_by(&OperationSpec { request, ..spec.clone() })
}
