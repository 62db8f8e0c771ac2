//! Gives one part of a split run its share of the inputs.

use super::RunInputs;
use crate::plan::split::PartIndex;
use crate::plan::{Plan, RowOrder};

impl RunInputs {
    /// Keeps only the rows of one part of the plan, except in the files with the names in `shared`.
    ///
    /// # Errors
    /// A file has fewer rows than there are parts. The error is a full sentence.
    pub fn restrict_to_part(
        &mut self,
        plan: &Plan,
        part: PartIndex,
        shared: &[String],
    ) -> Result<(), String> {
        let clients = plan.load.clients;
        self.first_client = Some(part.range_of(clients).start);
        for (name, file) in self.files.iter_mut().filter(|(name, _)| !shared.contains(name)) {
            let Some(table) = &mut file.table else { continue };
            let rows = u32::try_from(table.row_count()).unwrap_or(u32::MAX);
            if rows < part.count {
                return Err(format!(
                    "{} parts can't share the data file “{name}”: each needs rows of its own, and it has {rows}. Add rows, or use fewer parts.",
                    part.count
                ));
            }
            let is_by_client = plan.row_order(name) == RowOrder::PerClient;
            let own = part.range_of(if is_by_client { rows.min(clients) } else { rows });
            table.restrict_to_rows(own.start as usize..own.end as usize);
        }
        Ok(())
    }

    pub fn is_of_part(&self) -> bool {
        self.first_client.is_some()
    }

    /// The number that a client has among those of all parts.
    pub fn client_in_whole_run(&self, client: u32) -> u32 {
        self.first_client.unwrap_or_default().saturating_add(client)
    }
}
