//! Supplies the values for the placeholders of one request.

mod masking;

use std::cell::{Cell, RefCell};
use std::fmt;
use std::sync::Arc;

use fwit_plan::plan::{Plan, RowOrder};
use fwit_plan::protocol::{
    CLIENT_PLACEHOLDER, DataCell, DynamicValues, GeneratedValue, Operation, RUN_PLACEHOLDER,
};
use fwit_stats::random::RandomStream;

use super::pass_state::Pass;
use super::pool_item::{ColumnSet, SharedPoolItem};
use super::session::WorkloadSession;
use crate::consistency::register::hash_value;
use crate::identity::state::Identity;

/// Further unique values of a request are treated like literals.
const MAX_UNIQUE_VALUES: usize = 1_000;
/// Only the beginning of a longer cell or file is masked, bytes.
const MAX_MASKED_VALUE_BYTES: usize = 4_096;
/// How data files write a cell without a value.
const EMPTY_CELLS: [&str; 3] = ["", "null", "NULL"];

pub(crate) struct RequestValues<'a> {
    plan: &'a Plan,
    session: &'a WorkloadSession,
    pub identity: &'a Identity,
    rng: &'a RefCell<RandomStream>,
    unix_time_ms: i64,
    pub item: Option<SharedPoolItem>,
    pass: Option<&'a Pass>,
    /// For a login, the names and values of the key's parts.
    pub credentials: Vec<(&'static str, &'a str)>,
    /// The data files that the request has used, and their rows.
    pub rows: RefCell<Vec<(String, usize)>>,
    /// The UUIDs and long random texts that it has generated.
    pub unique_values: RefCell<Vec<String>>,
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
            item,
            pass: None,
            rows,
            filled_columns: Cell::default(),
            cells: RefCell::default(),
            unique_values: RefCell::default(),
            files: RefCell::default(),
        }
    }

    /// The values of a step of this pass.
    pub fn in_pass(self, pass: Option<&'a Pass>) -> RequestValues<'a> {
        self.rows.borrow_mut().extend(pass.iter().flat_map(|pass| pass.rows().to_vec()));
        RequestValues { pass, ..self }
    }

    /// Names and values. Empty outside a flow.
    pub fn pass_values(&self) -> Vec<(String, String)> {
        self.pass.map(|pass| pass.values().to_vec()).unwrap_or_default()
    }

    pub fn is_in_pass(&self) -> bool {
        self.pass.is_some()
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

    /// Whether the request had this text from a data file.
    pub fn has_cell(&self, text: &str) -> bool {
        self.cells.borrow().contains(&text)
    }

    fn mark_filled(&self, file: &str, column: &str) {
        let index = self.session.data_usage.column_number(file, column);
        self.filled_columns.update(|filled| filled | ColumnSet::rotate_left(1, index as u32));
    }

    fn next_row(&self, file: &str, row_count: usize) -> usize {
        match self.plan.row_order(file) {
            RowOrder::Random => self.rng.borrow_mut().uniform_below(row_count as u32) as usize,
            RowOrder::Zipfian => {
                self.rng.borrow_mut().zipf_below(row_count as u32, self.plan.keys.exponent) as usize
            }
            RowOrder::PerClient => self.identity.index() as usize % row_count,
            RowOrder::Sequential => self.session.data_usage.take_next_row(file, row_count),
        }
    }
}

impl DynamicValues for RequestValues<'_> {
    fn generate(&self, value: &GeneratedValue) -> String {
        let salt = if *value == GeneratedValue::Uuid { self.session.uuid_salt() } else { 0 };
        let text = value.generate(&|| self.rng.borrow_mut().next_u64() ^ salt, self.unix_time_ms);
        let mut unique_values = self.unique_values.borrow_mut();
        if value.is_unique()
            && unique_values.len() < MAX_UNIQUE_VALUES
            && text.len() <= MAX_MASKED_VALUE_BYTES
        {
            unique_values.push(text.clone());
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

    fn named_value(&self, name: &str) -> Option<String> {
        if let Some((_, part)) = self.credentials.iter().find(|(other, _)| *other == name) {
            return Some((*part).into());
        }
        let find = |values: &[(String, String)]| {
            values.iter().rev().find(|(other, _)| other == name).map(|(_, value)| value.clone())
        };
        let of_pass = || {
            let pass = self.pass?;
            find(&pass.values()).inspect(|value| self.adopt_unique_values(pass, value))
        };
        match name {
            RUN_PLACEHOLDER => Some(self.session.id.clone()),
            _ => self
                .item
                .as_ref()
                .and_then(|item| find(&item.borrow().captured))
                .or_else(of_pass)
                .or_else(|| self.identity.values().latest(name))
                .or_else(|| self.session.setup.values().latest(name))
                .or_else(|| {
                    let client = self.session.inputs.client_in_whole_run(self.identity.index());
                    (name == CLIENT_PLACEHOLDER).then(|| client.to_string())
                }),
        }
    }

    fn with_new_rows(&self, render: &mut dyn FnMut()) {
        let outer = self.rows.take();
        render();
        self.rows.replace(outer);
    }
}
