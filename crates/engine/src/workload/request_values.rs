//! Supplies the values for the placeholders of one request.

use std::cell::{Cell, Ref, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use fwit_plan::plan::{ClusterConfig, Plan, RowOrder};
use fwit_plan::protocol::{
    CLIENT_PLACEHOLDER, DataCell, DynamicValues, GeneratedValue, LoginStage, Operation, Protocol,
    RUN_PLACEHOLDER, ValueText,
};
use fwit_plan::secret::Redactor;
use fwit_stats::error_groups::DataLine;
use fwit_stats::random::RandomStream;

use super::session::WorkloadSession;
use crate::consistency::register::hash_value;
use crate::identity::cookies::SharedJar;
use crate::identity::state::{Identity, JarLoan};
use crate::records::receipt::Receipt;
use crate::records::{ColumnSet, SharedPoolItem};

/// Further unique values of a request are treated like literals.
const MAX_UNIQUE_VALUES: usize = 1_000;
/// Only the beginning of a longer cell or file is masked, bytes.
const MAX_MASKED_VALUE_BYTES: usize = 4_096;
/// How data files write a cell without a value.
const EMPTY_CELLS: [&str; 3] = ["", "null", "NULL"];

pub(crate) struct RequestValues<'a> {
    plan: &'a Plan,
    session: &'a WorkloadSession,
    identity: &'a Identity,
    rng: &'a RefCell<RandomStream>,
    unix_time_ms: i64,
    pub item: Option<SharedPoolItem>,
    pass: Option<&'a Pass>,
    /// The jar of its pass or its item, which replaces the identity's.
    pub cookies: Option<SharedJar>,
    /// For a login, the names and values of the key's parts.
    pub credentials: Vec<(&'static str, &'a str)>,
    /// The data files that the request has used, and their rows.
    pub rows: RefCell<Vec<(String, usize)>>,
    /// For a request of a setup, all rows that it has drawn, also those of repetitions.
    pub drawn_rows: Option<RefCell<Vec<(String, usize)>>>,
    /// For a request of a teardown, the rows that it takes in their order, before it draws any.
    pub rows_of_setup: RefCell<Vec<(String, usize)>>,
    /// The UUIDs and long random texts that it has generated.
    pub unique_values: RefCell<Vec<String>>,
    /// Those of them that are new in every run.
    uuids: RefCell<Vec<String>>,
    /// The unique values that repetitions have replaced, and their replacements, in order.
    renewed: RefCell<Vec<(String, String)>>,
    pub filled_columns: Cell<ColumnSet>,
    cells: RefCell<Vec<&'a str>>,
    files: RefCell<Vec<&'a [u8]>>,
}

impl fmt::Debug for RequestValues<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RequestValues").finish_non_exhaustive()
    }
}

impl<'a> RequestValues<'a> {
    pub fn new(
        plan: &'a Plan,
        session: &'a WorkloadSession,
        identity: &'a Identity,
        rng: &'a RefCell<RandomStream>,
        unix_time_ms: i64,
        item: Option<SharedPoolItem>,
    ) -> RequestValues<'a> {
        let rows =
            RefCell::new(item.as_ref().map(|item| item.borrow().rows.clone()).unwrap_or_default());
        RequestValues {
            plan,
            session,
            identity,
            rng,
            credentials: Vec::new(),
            unix_time_ms,
            cookies: item.as_ref().and_then(|item| item.borrow().cookies.clone()),
            item,
            pass: None,
            rows,
            drawn_rows: None,
            rows_of_setup: RefCell::default(),
            renewed: RefCell::default(),
            filled_columns: Cell::default(),
            uuids: RefCell::default(),
            cells: RefCell::default(),
            unique_values: RefCell::default(),
            files: RefCell::default(),
        }
    }

    /// The values of a step of this pass.
    pub fn in_pass(self, pass: Option<&'a Pass>) -> RequestValues<'a> {
        self.rows.borrow_mut().extend(pass.iter().flat_map(|pass| pass.rows().to_vec()));
        RequestValues { pass, cookies: pass.and_then(|pass| pass.cookies.clone()), ..self }
    }

    /// Names and values. Empty outside a flow.
    pub fn pass_values(&self) -> Vec<(String, ValueText)> {
        self.pass.map(|pass| pass.values().to_vec()).unwrap_or_default()
    }

    /// `None` outside a flow.
    pub fn login_stage(&self) -> Option<LoginStage> {
        Some(self.pass?.login_stage.get())
    }

    pub fn is_in_pass(&self) -> bool {
        self.pass.is_some()
    }

    pub fn cluster(&self) -> &'a ClusterConfig {
        &self.plan.cluster
    }

    pub fn random_number(&self) -> u64 {
        self.rng.borrow_mut().next_u64()
    }

    /// The first write that sends a fixed UUID treats it like one of its own.
    fn adopt_unique_values(&self, pass: &Pass, text: &str) {
        let mut own = self.unique_values.borrow_mut();
        for value in pass.unsent_unique_values().iter() {
            if text.contains(value.as_str()) && !own.contains(value) {
                own.push(value.clone());
            }
        }
    }

    /// Gives a generated key the same row in every request, if that row selects a user.
    pub fn select_rows_of_key(&self, operation: &Operation, key: &str) {
        for file in operation.row_files.iter().filter(|_| operation.addresses_generated_key()) {
            let table = self.session.inputs.file(file).and_then(|file| file.table.as_ref());
            if let Some(table) = table.filter(|_| self.plan.row_order(file) != RowOrder::PerClient)
            {
                let row = hash_value(key) % table.row_count() as u64;
                self.rows.borrow_mut().insert(0, (file.clone(), row as usize));
            }
        }
    }

    /// Where the rows of the request, of its pass and of its item are in their files.
    pub fn data_lines(&self) -> Vec<DataLine> {
        let mut lines = Vec::<DataLine>::new();
        for (file, row) in self.rows.borrow().iter() {
            let table = self.session.inputs.file(file).and_then(|file| file.table.as_ref());
            // The first row of a file is the one that is sent.
            if lines.iter().all(|known| known.file != *file)
                && let Some(line) = table.and_then(|table| table.line_of(*row))
            {
                lines.push(DataLine { file: file.clone(), line });
            }
        }
        lines
    }

    /// Whether the request had this text from a data file.
    pub fn has_cell(&self, text: &str) -> bool {
        self.cells.borrow().contains(&text)
    }

    fn mark_filled(&self, file: &str, column: &str) {
        let index = self.session.data_usage.column_number(file, column);
        self.filled_columns.update(|filled| filled | ColumnSet::rotate_left(1, index as u32));
    }

    fn next_row(&self, file: &str, row_count: usize) -> usize {
        let mut of_setup = self.rows_of_setup.borrow_mut();
        if let Some(index) = of_setup.iter().position(|(name, _)| name == file) {
            return of_setup.remove(index).1;
        }
        let row = match self.plan.row_order(file) {
            RowOrder::Random => self.rng.borrow_mut().uniform_below(row_count as u32) as usize,
            RowOrder::Zipfian => {
                self.rng.borrow_mut().zipf_below(row_count as u32, self.plan.keys.exponent) as usize
            }
            RowOrder::PerClient => return self.identity.use_own_row(file, row_count),
            RowOrder::Sequential => self.session.data_usage.take_next_row(file, row_count),
        };
        self.session.data_usage.record_row(file, row, row_count);
        if let Some(drawn) = &self.drawn_rows {
            drawn.borrow_mut().push((file.into(), row));
        }
        row
    }

    /// Replaces each unique value, for a repetition of the request.
    pub fn renew_unique_values(&self, mut renew: impl FnMut(&str) -> String) {
        for value in self.unique_values.borrow_mut().iter_mut() {
            let new = renew(value);
            self.renewed.borrow_mut().push((std::mem::replace(value, new.clone()), new));
        }
    }

    /// The UUID in a fixed value of the pass, or the one that a repetition sends in its place.
    pub fn uuid_in(&self, name: &str) -> Option<String> {
        let pass = self.pass?;
        let (values, uuids, renewed) = (pass.values(), pass.uuids.borrow(), self.renewed.borrow());
        let (_, value) = values.iter().find(|(other, _)| other == name)?;
        let first = uuids.iter().find(|uuid| value.text.contains(*uuid))?;
        Some(
            renewed
                .iter()
                .fold(first, |uuid, (old, new)| if old == uuid { new } else { uuid })
                .clone(),
        )
    }

    /// The UUIDs of the request and of its pass that are new in every run.
    pub fn new_uuids(&self) -> Vec<String> {
        let of_pass = self.pass.map(|pass| pass.uuids.borrow().clone()).unwrap_or_default();
        [of_pass, self.uuids.borrow().clone()].concat()
    }
}

impl DynamicValues for RequestValues<'_> {
    fn generate(&self, value: &GeneratedValue) -> String {
        let salt = if value.is_new_in_each_run() { self.session.uuid_salt() } else { 0 };
        let text = value.generate(&|| self.rng.borrow_mut().next_u64() ^ salt, self.unix_time_ms);
        let mut unique_values = self.unique_values.borrow_mut();
        if value.is_unique()
            && unique_values.len() < MAX_UNIQUE_VALUES
            && text.len() <= MAX_MASKED_VALUE_BYTES
        {
            unique_values.push(text.clone());
            if value.is_new_in_each_run() {
                self.uuids.borrow_mut().push(text.clone());
            }
        }
        text
    }

    fn cell(&self, file: &str, column: &str) -> Option<DataCell<'_>> {
        let table = self.session.inputs.file(file)?.table.as_ref()?;
        let known = self.rows.borrow().iter().find(|(name, _)| name == file).map(|(_, row)| *row);
        let row = known.unwrap_or_else(|| {
            let row = self.next_row(file, table.row_count());
            self.rows.borrow_mut().push((file.into(), row));
            row
        });
        let cell = table.cell(row, column)?;
        self.cells.borrow_mut().push(cell.text);
        if !EMPTY_CELLS.contains(&cell.text.trim()) {
            self.mark_filled(file, column);
        }
        Some(cell)
    }

    fn file_content(&self, file: &str) -> Option<&Arc<[u8]>> {
        let content = self.session.inputs.file(file)?.content.as_ref()?;
        self.files.borrow_mut().push(content);
        Some(content)
    }

    fn named_value(&self, name: &str) -> Option<ValueText> {
        if let Some((_, part)) = self.credentials.iter().find(|(other, _)| *other == name) {
            return Some(part.to_string().into());
        }
        let find = |values: &[(String, ValueText)]| {
            values.iter().rev().find(|(other, _)| other == name).map(|(_, value)| value.clone())
        };
        let of_pass = || {
            let pass = self.pass?;
            find(&pass.values()).inspect(|value| self.adopt_unique_values(pass, &value.text))
        };
        match name {
            RUN_PLACEHOLDER => Some(self.session.id.clone().into()),
            _ => self
                .item
                .as_ref()
                .and_then(|item| find(&item.borrow().captured))
                .or_else(of_pass)
                .or_else(|| self.identity.values().latest(name))
                .or_else(|| self.session.setup.values().latest(name))
                .or_else(|| {
                    let client = self.session.inputs.client_in_whole_run(self.identity.index());
                    (name == CLIENT_PLACEHOLDER).then(|| client.to_string().into())
                }),
        }
    }

    fn with_new_rows(&self, render: &mut dyn FnMut()) {
        let outer = self.rows.take();
        render();
        self.rows.replace(outer);
    }
}

/// What one pass through a flow owns.
///
/// Invariant: a pass holds an item only while it still has the values that identify it.
#[derive(Default)]
pub(crate) struct Pass {
    cookies: Option<SharedJar>,
    /// That of its current step.
    pub(super) login_stage: Cell<LoginStage>,
    values: RefCell<Vec<(String, ValueText)>>,
    unsent_unique_values: RefCell<Vec<String>>,
    rows: RefCell<Vec<(String, usize)>>,
    items: RefCell<Vec<PassItem>>,
    /// Those in its fixed values that are new in every run.
    uuids: RefCell<Vec<String>>,
    /// By the operations whose captures a later step changes.
    receipts: RefCell<BTreeMap<usize, Receipt>>,
}

struct PassItem {
    /// The operation that has returned it.
    op: usize,
    item: SharedPoolItem,
    /// Whether it was created only to detect an upsert.
    is_additional: bool,
}

impl Pass {
    pub fn new(protocol: &Protocol, loan: &JarLoan) -> Pass {
        let cookies = protocol.source_file().keeps_cookies_in_passes().then(|| loan.jar.clone());
        Pass { cookies, ..Pass::default() }
    }

    /// Names and values, captured or fixed.
    fn values(&self) -> Ref<'_, Vec<(String, ValueText)>> {
        self.values.borrow()
    }

    /// Replaces values with the same names, and drops the items that those have identified.
    pub(super) fn add_values(&self, operations: &[Operation], new: &[(String, ValueText)]) {
        let is_replaced = |name: &String| new.iter().any(|(other, _)| other == name);
        let mut items = self.items.borrow_mut();
        items.retain(|held| !operations[held.op].create.id_captures.iter().any(is_replaced));
        let update = |values: &mut Vec<(String, ValueText)>| {
            values.retain(|(name, _)| !is_replaced(name));
            values.extend_from_slice(new);
        };
        update(&mut self.values.borrow_mut());
        // The cleanup may have to delete the items without the pass.
        for held in items.iter() {
            let item = &mut *held.item.borrow_mut();
            update(&mut item.captured);
            item.rows.clone_from(&self.rows.borrow());
        }
    }

    /// The UUIDs and long random texts in fixed values, until a write has sent them.
    fn unsent_unique_values(&self) -> Ref<'_, Vec<String>> {
        self.unsent_unique_values.borrow()
    }

    pub(super) fn add_unique_values(&self, generated: &RequestValues<'_>) {
        self.unsent_unique_values.borrow_mut().extend(generated.unique_values.take());
        self.uuids.borrow_mut().extend(generated.uuids.take());
    }

    pub(super) fn set_receipt(&self, op: usize, receipt: Receipt) {
        self.receipts.borrow_mut().insert(op, receipt);
    }

    pub(super) fn receipt_of(&self, op: usize) -> Option<Ref<'_, Receipt>> {
        Ref::filter_map(self.receipts.borrow(), |receipts| receipts.get(&op)).ok()
    }

    pub(super) fn forget_unique_values(&self, sent: &[String]) {
        self.unsent_unique_values.borrow_mut().retain(|value| !sent.contains(value));
    }

    /// The data files that it has used, and their rows.
    fn rows(&self) -> Ref<'_, Vec<(String, usize)>> {
        self.rows.borrow()
    }

    /// The first row that it uses of a file stays its row.
    pub(super) fn keep_row(&self, file: &str, row: usize) {
        let mut rows = self.rows.borrow_mut();
        if rows.iter().all(|(known, _)| known != file) {
            rows.push((file.into(), row));
        }
    }

    /// The item that later steps address, of those that an operation has returned.
    pub(super) fn item_of(&self, op: usize) -> Option<SharedPoolItem> {
        let items = self.items.borrow();
        items.iter().find(|held| held.op == op && !held.is_additional).map(|held| held.item.clone())
    }

    /// Drops all earlier items of the operation, also the additional ones.
    pub(super) fn replace_items(&self, op: usize, item: Option<SharedPoolItem>) {
        let mut items = self.items.borrow_mut();
        items.retain(|held| held.op != op);
        items.extend(item.map(|item| PassItem { op, item, is_additional: false }));
    }

    /// Keeps items that were created only to detect an upsert.
    pub fn add_additional_items(&self, op: usize, items: Vec<SharedPoolItem>) {
        self.items.borrow_mut().extend(items.into_iter().map(|item| PassItem {
            op,
            item,
            is_additional: true,
        }));
    }

    pub(super) fn take_additional_items(&self, op: usize) -> Vec<SharedPoolItem> {
        let mut items = self.items.borrow_mut();
        let additional = items.extract_if(.., |held| held.op == op && held.is_additional);
        additional.map(|held| held.item).collect()
    }
}

/// Maximum number of a request's cells that are masked in its error. Those of its headers and its
/// path come first.
const MAX_MASKED_CELLS: usize = 256;

impl RequestValues<'_> {
    /// Masks the cells of a client's login or setup in all later responses too.
    pub fn keep_cells_secret(&self) {
        let cells = self.cells.borrow();
        for cell in cells.iter().take(MAX_MASKED_CELLS).filter(|_| self.identity.client.is_some()) {
            let cell = &cell[..cell.floor_char_boundary(MAX_MASKED_VALUE_BYTES)];
            self.session.add_secret(self.identity, &format!("cell {cell}"), cell);
        }
    }

    /// The request's cells, files and captured values. Any of them may be a secret.
    pub fn private_texts(&self) -> Vec<String> {
        let item = self.item.as_ref().map(|item| item.borrow());
        let setup = self.session.setup.values();
        let of_client = self.identity.values();
        let of_pass = self.pass_values();
        let captured = item
            .iter()
            .flat_map(|item| &item.captured)
            .map(|(_, value)| value.text.as_str())
            .chain(setup.all())
            .chain(of_client.all())
            .chain(of_pass.iter().map(|(_, value)| value.text.as_str()));
        let cells = self.cells.borrow();
        let files = self.files.borrow();
        let files = files.iter().filter_map(|bytes| {
            Some(bytes.get(..MAX_MASKED_VALUE_BYTES).unwrap_or(bytes).utf8_chunks().next()?.valid())
        });
        let data = cells.iter().copied().chain(files.clone()).chain(files.flat_map(str::lines));
        let data = data
            .take(MAX_MASKED_CELLS)
            .map(|value| &value[..value.floor_char_boundary(MAX_MASKED_VALUE_BYTES)]);
        // The session masks only the latest cookies of an identity, which may have many passes.
        let cookies = self.cookies.as_ref().map(|jar| jar.borrow().list()).unwrap_or_default();
        let cookie_values =
            cookies.iter().filter_map(|cookie| Some(cookie.split_once('=')?.1.trim_matches('"')));
        data.chain(captured).map(String::from).chain(cookie_values.map(String::from)).collect()
    }

    /// For a text of the plan, which a cell or a captured value can equal only by chance.
    pub fn session_redactor(&self) -> Redactor {
        self.session.redactor()
    }

    /// It has the session's secrets and the request's private texts.
    pub fn redactor(&self) -> Redactor {
        self.session.redactor().with_secrets(&self.private_texts())
    }
}
