//! Tells the user when clients have to share the rows of a data file.

use fwit_plan::plan::RowOrder;
use fwit_run_file::text_format::format_count_with_noun;

use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// A note for each data file that has fewer rows than there are clients.
    pub fn describe_repeated_rows(&self) -> Vec<String> {
        let clients = u64::from(self.identities.owner_count());
        let mut notes = Vec::new();
        for (name, entry) in &self.plan.data {
            let table = self.session.inputs.file(name).and_then(|file| file.table.as_ref());
            let Some(rows) = table.map(|table| table.row_count() as u64) else { continue };
            if entry.order == RowOrder::PerClient && rows < clients {
                notes.push(format!(
                    "The data file “{name}” has {} for {}, so several clients share a row.",
                    format_count_with_noun(rows, "row"),
                    format_count_with_noun(clients, "client")
                ));
            }
        }
        notes
    }
}
