//! Follows the values of a flow, to find where the IDs that each step changes come from.
//!
//! A write whose record a later step changes gets a pool. So the engine collects the same evidence
//! as without a flow, and cleanup knows what an unfinished pass created.

use std::collections::{BTreeMap, BTreeSet};

use super::OperationKind;
use super::effect::{is_certain_delete, is_overwrite};
use super::file::{CaptureSpec, FlowStepSpec, KeySelectionSpec, OperationSpec, ProtocolFile};
use super::placeholder::{CLIENT_PLACEHOLDER, Placeholder, RUN_PLACEHOLDER, parse_dynamic};
use super::record_access::{RecordGuard, SetupId, list_setup_captures};
use super::record_target::{KnownName, RecordTarget, addresses_whole_record};
use super::request_effect::RequestEffect;
use super::step_state::StepState;
use super::template_text::{mentions_exactly, mentions_new_value, placeholder_names};
use crate::json::to_compact_string;

/// Begins the name of a pool that a flow implies. The name of the write follows.
const IMPLIED_POOL_PREFIX: &str = "the records of ";

/// What a step does to records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepRecords {
    /// The operation of an earlier step whose item it addresses.
    pub item_of: Option<usize>,
    /// The captured IDs of what it changes. Each needs a proof or the plan's consent.
    pub changed_ids: Vec<CapturedId>,
    /// The operation that supplies such an ID, if no response can show that its record is new.
    pub foreign_id_of: Option<usize>,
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
    /// An operation, or a cleanup request, which is numbered after the operations. `None` if steps
    /// only update them.
    pub delete: Option<usize>,
    /// A step that reads such a record, and needs no other value of the pass.
    pub read: Option<usize>,
    /// The reads after the write that capture values for the delete, in their order.
    pub reads_before_delete: Vec<usize>,
}

#[derive(Debug, Default)]
pub(super) struct FlowRecords {
    /// The operations, with the pools that the flows imply.
    pub specs: Vec<OperationSpec>,
    /// By the index of the write.
    pub creates: BTreeMap<usize, CreatedRecords>,
    /// For each step of each flow.
    pub steps: Vec<Vec<StepRecords>>,
    /// By the index of the write, why its `cleanup` can't delete its records.
    pub cleanup_problems: BTreeMap<usize, String>,
}

/// What the steps of a flow have done so far.
struct Pass<'a> {
    known: KnownValues<'a>,
    /// By named pool, the operation whose item the pass holds.
    pool_fillers: BTreeMap<String, usize>,
    /// The reads that have values of the pass only in their path, with the names of those.
    reads: Vec<(usize, Vec<String>)>,
    /// The operations of all steps so far.
    sent: Vec<usize>,
}

impl Pass<'_> {
    /// The first read that has exactly these values in its path.
    fn find_read_by(&self, names: &[String]) -> Option<usize> {
        self.reads.iter().find(|(_, in_path)| in_path.as_slice() == names).map(|(op, _)| *op)
    }

    /// The reads since `create` whose captures a delete needs, directly or through each other.
    fn list_reads_for(&self, delete: usize, create: usize, address: &[String]) -> Vec<usize> {
        let operations = &self.known.file.operations;
        let inputs_of = |op: usize| {
            let text = to_compact_string(&operations[op].request);
            Vec::from_iter(placeholder_names(&text).map(String::from))
        };
        let mut needed = BTreeSet::from_iter(inputs_of(delete));
        let mut reads = Vec::new();
        for &op in self.sent.iter().rev().take_while(|op| **op != create) {
            let OperationSpec { kind, capture, .. } = &operations[op];
            // Another value of the address would name another record.
            if *kind == OperationKind::Read
                && capture.keys().any(|name| needed.contains(name))
                && address.iter().all(|name| !capture.contains_key(name))
            {
                needed.retain(|name| !capture.contains_key(name));
                needed.extend(inputs_of(op));
                reads.insert(0, op);
            }
        }
        reads
    }
}

fn is_unique(template: &str) -> bool {
    placeholder_names(template).any(|name| {
        matches!(parse_dynamic(name), Some(Ok(Placeholder::Generated(value))) if value.is_unique())
    })
}

fn has_own_key(spec: &OperationSpec) -> bool {
    spec.has_named_pool() || spec.request.mentions_key() || is_certain_delete(spec)
}

impl FlowRecords {
    pub fn new(file: &ProtocolFile) -> FlowRecords {
        let mut records = FlowRecords { specs: file.operations.clone(), ..FlowRecords::default() };
        for (name, steps) in &file.flows {
            let steps = records.follow_flow(file, Some(name), steps);
            records.steps.push(steps);
        }
        records
    }

    fn follow_flow(
        &mut self,
        file: &ProtocolFile,
        name: Option<&str>,
        steps: &[FlowStepSpec],
    ) -> Vec<StepRecords> {
        let written = &file.operations[..];
        let mut pass = Pass {
            known: KnownValues::after_setup(file, name),
            pool_fillers: BTreeMap::new(),
            reads: Vec::new(),
            sent: Vec::new(),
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
            let is_deleted_later = |name: &str| {
                let later = steps.iter().zip(&states).skip(index + 1).filter(|(_, it)| it.is_on());
                later.filter_map(|(step, _)| file.find_operation(step.operation())).any(|spec| {
                    RequestEffect::on_record(spec) == RequestEffect::Delete
                        && addresses_whole_record(&spec.request)
                        && pass.known.target_of(spec).address().last().is_some_and(|id| id == name)
                        && spec.kind == OperationKind::Write
                })
            };
            let spec = &written[op];
            // A verb such as `remove` may concern only a part, and a GET may only ask to confirm.
            let ends_record = is_certain_delete(spec)
                || RequestEffect::on_record(spec) == RequestEffect::Delete
                    && spec.kind == OperationKind::Write
                    && pass
                        .known
                        .target_of(spec)
                        .address()
                        .last()
                        .is_some_and(|id| !is_deleted_later(id));
            found.push(self.follow_step(op, &mut pass, ends_record));
            pass.sent.push(op);
            pass.known.learn_from_operation(op, spec);
            if file.is_step_with_cleanup(spec)
                && let Err(problem) = self.link_cleanup(op, &pass.known)
            {
                self.cleanup_problems.insert(op, problem);
            }
        }
        for op in pass.sent.iter().filter(|op| written[**op].cleanup.is_some()) {
            if let Some(created) = self.creates.get_mut(op) {
                created.read = created.read.or(pass.find_read_by(&created.identifying_names));
            }
        }
        found
    }

    /// Makes a step's `cleanup` the delete of its records. `known` has the step's own values.
    fn link_cleanup(&mut self, create: usize, known: &KnownValues<'_>) -> Result<(), String> {
        let written = &known.file.operations;
        let Some(delete) = written[create].cleanup_operation() else { return Ok(()) };
        let as_written = OperationSpec::without_key(String::new(), delete.request.clone());
        if RequestEffect::of(&as_written) == RequestEffect::Read {
            return Err("only reads: write the request that deletes, such as {delete: PATH}".into());
        }
        let request = to_compact_string(&delete.request);
        let is_missing = |name: &&str| {
            matches!(Placeholder::from_name(name), Placeholder::Named(_))
                && ![RUN_PLACEHOLDER, CLIENT_PLACEHOLDER].contains(name)
                && known.find(name).is_none()
        };
        if let Some(name) = placeholder_names(&request).find(is_missing) {
            return Err(format!(
                "needs ${{{name}}}, which neither this step nor an earlier one captures or sets"
            ));
        }
        let address = known.target_of(&delete).address();
        let is_new_id = |name: &&String| {
            !has_own_key(&written[create]) && known.creator_of(name) == Some(create)
        };
        let id_name = address.last().filter(is_new_id).ok_or(
            "must name a record that this step creates: by a value of “set” with ${uuid}, or by an \
             ID that it captures, from a list with “find_by”. For a fixed path, use “teardown”",
        )?;
        let earlier_requests = written[..create].iter().filter(|spec| spec.cleanup.is_some());
        let index = written.len() + earlier_requests.count();
        self.creates.insert(create, CreatedRecords::new(&address, id_name, Some(index)));
        self.add_pool(create);
        Ok(())
    }

    fn follow_step(&mut self, op: usize, pass: &mut Pass<'_>, ends_record: bool) -> StepRecords {
        let known = &pass.known;
        let spec = &known.file.operations[op];
        let target = known.target_of(spec);
        let address = target.address();
        let changed = target.changed_ids(RequestEffect::on_record(spec));
        let mut records = StepRecords {
            item_of: None,
            changed_ids: changed.iter().filter_map(|name| known.captured_id(name)).collect(),
            foreign_id_of: changed.iter().find_map(|name| match known.origin_of(name)? {
                Origin::Listed(op) => Some(*op),
                _ => None,
            }),
        };

        if spec.fills_named_pool() {
            pass.pool_fillers.insert(spec.pool.clone(), op);
        } else if spec.has_named_pool() {
            records.item_of = pass.pool_fillers.get(&spec.pool).copied();
            if spec.key == KeySelectionSpec::Forget {
                pass.pool_fillers.remove(&spec.pool);
            }
        } else if ends_record && !spec.request.mentions_key() {
            self.link_delete(op, &address, pass, &mut records);
        } else if spec.kind == OperationKind::Read && target.is_only_in_path() {
            pass.reads.push((op, address.clone()));
        }
        if let Some(id_name) = changed.last().filter(|_| records.item_of.is_none()) {
            records.item_of = self.link_update(op, id_name, &address, &pass.known);
        }
        records
    }

    fn link_delete(
        &mut self,
        delete: usize,
        address: &[String],
        pass: &Pass<'_>,
        records: &mut StepRecords,
    ) {
        let written = &pass.known.file.operations;
        let Some(id_name) = address.last() else { return };
        let Some(create) = pass.known.creator_of(id_name) else { return };
        let is_generated = pass.known.writer_of(id_name).is_some();
        let spec = &written[delete];
        if spec.effect != Some(RequestEffect::Delete) && !addresses_whole_record(&spec.request) {
            return;
        }
        let linked = self.creates.get(&create).filter(|created| created.delete.is_some());
        if has_own_key(&written[create])
            || linked.is_some_and(|created| created.id_name != *id_name)
        {
            // Nothing would show that the record with this further ID is new.
            if !is_generated && RequestEffect::of(spec) == RequestEffect::Delete {
                records.foreign_id_of = Some(create);
            }
            return;
        }
        // A cleanup request is the user's own choice.
        let is_surer = |other: usize| {
            is_certain_delete(spec) && written.get(other).is_some_and(|it| !is_certain_delete(it))
        };
        if linked.and_then(|created| created.delete).is_none_or(is_surer) {
            let created = CreatedRecords {
                reads_before_delete: pass.list_reads_for(delete, create, address),
                ..CreatedRecords::new(address, id_name, Some(delete))
            };
            self.creates.insert(create, created);
        }
        if let Some(created) = self.creates.get_mut(&create) {
            created.read = created.read.or(pass.find_read_by(&created.identifying_names));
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
        if has_own_key(&written[create]) || RecordGuard::of(spec) != RecordGuard::OwnRecord {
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
        CreatedRecords {
            id_name: id_name.into(),
            identifying_names,
            delete,
            read: None,
            reads_before_delete: Vec::new(),
        }
    }
}

/// For each step of a flow, whether it updates or deletes by an ID from a read, a list or a setup,
/// without `changes_listed_records`.
pub fn find_steps_with_foreign_ids(file: &ProtocolFile, steps: &[FlowStepSpec]) -> Vec<bool> {
    let mut records = FlowRecords { specs: file.operations.clone(), ..FlowRecords::default() };
    let is_foreign = |(step, records): (&FlowStepSpec, StepRecords)| {
        let is_of_setup = records.changed_ids.iter().any(|id| matches!(id, CapturedId::Setup(_)));
        let guard = file.find_operation(step.operation()).map(RecordGuard::of);
        (is_of_setup || records.foreign_id_of.is_some()) && guard != Some(RecordGuard::AnyId)
    };
    steps.iter().zip(records.follow_flow(file, None, steps)).map(is_foreign).collect()
}

/// Whether a flow implies this pool, which a file does not name.
pub(super) fn is_implied_pool(name: &str) -> bool {
    name.starts_with(IMPLIED_POOL_PREFIX)
}

#[derive(Clone, Debug)]
enum Origin {
    Setup(SetupId),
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
    fn after_setup(file: &'a ProtocolFile, flow: Option<&str>) -> KnownValues<'a> {
        let mut known = KnownValues { file, values: Vec::new() };
        for (id, place) in list_setup_captures(file, file.client_setup_of(flow)) {
            known.learn(&id.name.clone(), Origin::Setup(id), Some(place));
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

    /// The write whose record has this ID, which it has returned or was given.
    fn creator_of(&self, name: &str) -> Option<usize> {
        match self.origin_of(name)? {
            Origin::Write(create) => Some(*create),
            Origin::Fixed { template, writer } if is_unique(template) => *writer,
            _ => None,
        }
    }

    fn target_of(&self, spec: &OperationSpec) -> RecordTarget {
        let known = self.values.iter().map(|KnownValue { name, origin, place }| KnownName {
            name,
            place: *place,
            is_written: matches!(origin, Origin::Write(_) | Origin::Fixed { writer: Some(_), .. }),
        });
        RecordTarget::new(spec, self.file, &Vec::from_iter(known))
    }

    /// `None` if the engine has nothing to decide about the value.
    fn captured_id(&self, name: &str) -> Option<CapturedId> {
        match self.origin_of(name)? {
            Origin::Listed(op) | Origin::Search(op) | Origin::Write(op) => {
                Some(CapturedId::Step { name: name.into(), op: *op })
            }
            Origin::Setup(id) => Some(CapturedId::Setup(id.clone())),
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
            Some(KnownValue { origin: origin @ Origin::Setup(_), place, .. }) if !is_new => {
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
                if is_write && RequestEffect::on_record(spec) != RequestEffect::Delete {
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
