//! Links each step of a flow to the earlier write whose record it changes.
//!
//! If a step deletes or overwrites what an earlier write has returned, the two get a pool. So the
//! same evidence protects existing records as without a flow, and cleanup knows what an unfinished
//! pass created.

use std::collections::BTreeMap;

use super::existing_records::ExistingRecords;
use super::file::{FlowStepSpec, KeySelectionSpec, OperationSpec, ProtocolFile, RequestSpec};
use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::pass_values::{KnownValues, Origin};
use super::path_parts::strip_query;
use super::placeholder::{Placeholder, parse_dynamic};
use super::request_verbs::{REMOVING_ENDPOINTS, is_delete_request};
use super::step_existing_records::existing_records_of;
use super::step_target::Target;
use super::template_text::placeholder_names;

/// Begins the name of a pool that a flow implies. The name of the write follows.
const IMPLIED_POOL_PREFIX: &str = "the records of ";

/// What a step does to records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepRecords {
    /// The operation of an earlier step whose item it addresses.
    pub item_of: Option<usize>,
    pub existing: Option<ExistingRecords>,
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
#[derive(Default)]
struct Pass {
    known: KnownValues,
    /// By named pool, the operation whose item the pass holds.
    pool_fillers: BTreeMap<String, usize>,
    /// The reads that have values of the pass only in their path, with the names of those.
    reads: Vec<(usize, Vec<String>)>,
}

impl Pass {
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
    spec.has_named_pool() || spec.request.mentions_key() || is_delete_request(spec)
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
        let mut pass = Pass { known: KnownValues::read_in_setup(file), ..Pass::default() };
        let mut found = Vec::new();
        for step in steps {
            let Some(op) = written.iter().position(|spec| spec.name == step.operation()) else {
                found.push(StepRecords::default());
                continue;
            };
            for (name, template) in step.fixed_values() {
                pass.known.learn(name, Origin::Fixed { template: template.clone(), writer: None });
            }
            found.push(self.follow_step(written, op, &mut pass));
            pass.known.learn_from_operation(op, &written[op]);
        }
        found
    }

    /// `written` are the operations as the file has them, without implied pools.
    fn follow_step(
        &mut self,
        written: &[OperationSpec],
        op: usize,
        pass: &mut Pass,
    ) -> StepRecords {
        let spec = &written[op];
        let mut records =
            StepRecords { item_of: None, existing: existing_records_of(spec, &pass.known) };
        if spec.fills_named_pool() {
            pass.pool_fillers.insert(spec.pool.clone(), op);
        } else if spec.has_named_pool() {
            records.item_of = pass.pool_fillers.get(&spec.pool).copied();
            if spec.key == KeySelectionSpec::Forget {
                pass.pool_fillers.remove(&spec.pool);
            }
        } else if is_delete_request(spec) && !spec.request.mentions_key() {
            self.link_delete(written, op, &pass.known, &mut records);
            if let Some(created) = records.item_of.and_then(|op| self.creates.get_mut(&op)) {
                created.read = created.read.or(pass.find_read_by(&created.identifying_names));
            }
        } else if spec.kind == OperationKind::Read {
            let Target { in_path, elsewhere } = Target::of(&spec.request, &pass.known);
            if elsewhere.is_empty() {
                pass.reads.push((op, in_path));
            }
        } else if matches!(spec.request.method, HttpMethod::Put | HttpMethod::Patch) {
            records.item_of = self.link_update(written, op, &pass.known);
        }
        records
    }

    fn link_delete(
        &mut self,
        written: &[OperationSpec],
        delete: usize,
        known: &KnownValues,
        records: &mut StepRecords,
    ) {
        let target = Target::of(&written[delete].request, known);
        let Some(id_name) = target.identifying_names().last() else { return };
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
            if !is_generated {
                records.existing = Some(ExistingRecords::Listed);
            }
            return;
        }
        if deleted.is_none() {
            self.creates.insert(create, CreatedRecords::new(&target, id_name, Some(delete)));
        }
        self.specs[delete].kind = OperationKind::Write;
        self.share_pool(create, delete, KeySelectionSpec::Forget);
        records.item_of = Some(create);
    }

    /// Returns the write whose record it overwrites.
    fn link_update(
        &mut self,
        written: &[OperationSpec],
        update: usize,
        known: &KnownValues,
    ) -> Option<usize> {
        let target = Target::of(&written[update].request, known);
        let id_name = target.in_path.last()?;
        let &Origin::Write(create) = known.origin_of(id_name)? else { return None };
        let is_plain = |op: usize| !has_own_key(&written[op]);
        let provides_ids =
            self.creates.contains_key(&update) || !written[update].capture.is_empty();
        if !is_plain(create)
            || !is_plain(update)
            || provides_ids
            || written[update].changes_listed_records
        {
            return None;
        }
        let created = self
            .creates
            .entry(create)
            .or_insert_with(|| CreatedRecords::new(&target, id_name, None));
        if created.id_name != *id_name {
            return None;
        }
        self.share_pool(create, update, KeySelectionSpec::Known);
        Some(create)
    }

    fn share_pool(&mut self, create: usize, user: usize, key: KeySelectionSpec) {
        let pool = format!("{IMPLIED_POOL_PREFIX}{}", self.specs[create].name);
        self.specs[create].key = KeySelectionSpec::Fresh;
        self.specs[create].pool.clone_from(&pool);
        self.specs[user].key = key;
        self.specs[user].pool = pool;
    }
}

impl CreatedRecords {
    fn new(target: &Target, id_name: &str, delete: Option<usize>) -> CreatedRecords {
        let identifying_names = target.identifying_names().to_vec();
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
