//! Describes a run's keys, their owners and its withheld requests for the result, without secrets.

use std::collections::BTreeSet;

use fwit_plan::plan::BaseUrl;
use fwit_run_file::text_format::format_count_with_noun;

use crate::cluster::topology::TopologyNode;
use crate::environment::{Clock, Transport};
use crate::records::{PoolItem, SharedPoolItem, WithheldOperation};
use crate::run_state::SharedRunState;

#[derive(Debug)]
pub struct ResultLabels<'a, T, C> {
    run: &'a SharedRunState<T, C>,
}

impl<'a, T: Transport, C: Clock> ResultLabels<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        ResultLabels { run }
    }

    /// A verified key as results show it.
    pub fn label_for_key(&self, key: &str) -> String {
        let item = self.find_written_item(key);
        item.map_or_else(|| key.into(), |item| self.label_for_item(&item.borrow()))
    }

    /// Whose record a verified key is: `client 3`, or `row 2 of “users”`. `None` if all clients
    /// share their records. `op` is an operation that reads it.
    pub fn label_for_owner(&self, key: &str, op: u8) -> Option<String> {
        let item = self.find_written_item(key);
        let inputs = &self.run.session.inputs;
        let owner = self.run.owner_of(key, item.as_ref());
        if self.run.key_owners().are_several() {
            return Some(format!("client {}", inputs.client_in_whole_run(owner.index())));
        }
        let rows = match item {
            Some(item) => item.borrow().id.rows.clone(),
            None => {
                let values = self.run.unmeasured_values(owner, None);
                values
                    .select_rows_of_key(self.run.protocol.operations().get(usize::from(op))?, key);
                values.rows.take()
            }
        };
        let (file, row) = rows.first()?;
        let row = inputs.file(file)?.table.as_ref()?.row_in_file(*row);
        Some(format!("row {} of “{file}”", row + 1))
    }

    fn find_written_item(&self, key: &str) -> Option<SharedPoolItem> {
        let items = self.run.workload.written_items.borrow();
        self.run.protocol.key_pools().find_map(|pool| items.get(&(pool, key.into()))).cloned()
    }

    /// An item's key as results show it.
    pub(crate) fn label_for_item(&self, item: &PoolItem) -> String {
        if item.is_private { "…".into() } else { self.run.session.redactor().redact(&item.key) }
    }

    /// A node's URL for results. That of a discovered node is text from a server.
    pub fn label_for_url(&self, node: &TopologyNode, url: &BaseUrl) -> String {
        if node.discovered {
            self.run.session.redactor().redact(&url.to_string().into())
        } else {
            url.to_string()
        }
    }

    /// A warning for each operation whose requests the load has withheld.
    pub fn describe_withheld_requests(&self) -> Vec<String> {
        let mut texts = self.run.session.withheld.describe_each(|withheld, count| {
            format!(
                "fwit withheld {} of “{}”: {}.",
                format_count_with_noun(count, "request"),
                self.run.protocol.operations()[withheld.op].name,
                self.explain_withheld(withheld)
            )
        });
        texts.extend(self.run.plan.describe_operations_without_ids());
        texts
    }

    /// The operations for which those warnings suggest `always_creates`.
    pub fn list_unproven_creates(&self) -> Vec<String> {
        let withheld = self.run.session.withheld.operations().into_iter();
        let names = withheld.filter_map(|it| self.unproven_create(it));
        BTreeSet::from_iter(names).into_iter().map(String::from).collect()
    }

    /// The name of the operation that provides its keys, if `always_creates` may be true of that
    /// operation, and would allow the request.
    pub(crate) fn unproven_create(&self, withheld: WithheldOperation) -> Option<&'a str> {
        let provider = &self.run.protocol.operations()[withheld.provider];
        let is_upsert = self.run.session.ledger.borrow().has_seen_upsert(withheld.provider);
        (!withheld.is_foreign && !provider.create.always_creates && !is_upsert)
            .then_some(&provider.name)
    }

    /// Why the guard withholds a request, and the line that allows it.
    pub(crate) fn explain_withheld(&self, withheld: WithheldOperation) -> String {
        let [op, provider] =
            [withheld.op, withheld.provider].map(|op| &self.run.protocol.operations()[op]);
        let consent = format!("add “changes_listed_records: true” to “{}”", op.name);
        let source = &provider.name;
        if withheld.is_foreign {
            format!(
                "“{source}” had its ID in a list or a read, in an item without a unique value of \
                 the run. To allow it, {consent}"
            )
        } else if self.unproven_create(withheld).is_none() {
            format!(
                "“{source}” has also returned records that existed. To change those too, {consent}"
            )
        } else {
            format!(
                "“{source}” may return the IDs of existing records. If it never does, add \
                 “always_creates: true” to it. Otherwise, {consent}"
            )
        }
    }

    /// A note for each data file whose rows were used more than once, or by several clients.
    pub fn describe_repeated_rows(&self) -> Vec<String> {
        let mut notes = Vec::new();
        let inputs = &self.run.session.inputs;
        for name in self.run.plan.cluster.protocol.data_file_names() {
            let Some(file) = inputs.file(name) else { continue };
            let Some(table) = &file.table else { continue };
            let is_divided = (table.row_count() as u64) < file.entry.rows;
            let owner = if is_divided { "A part's share of the file" } else { "The file" };
            let rows = format_count_with_noun(table.row_count() as u64, "row");
            let clients = self.run.identities.clients.iter();
            let used = Vec::from_iter(clients.filter_map(|client| client.used_row(name)));
            if self.run.session.data_usage.has_reused_row(name) {
                notes.push(format!(
                    "Rows of “{name}” were used more than once. {owner} has {rows}."
                ));
            } else if BTreeSet::from_iter(&used).len() < used.len() {
                notes.push(format!(
                    "Several clients share a row of “{name}”. {owner} has {rows} for {}.",
                    format_count_with_noun(used.len() as u64, "client")
                ));
            }
        }
        notes
    }
}
