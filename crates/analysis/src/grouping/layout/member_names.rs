//! Names each run after its place in the arrangement.

use super::Grouping;
use super::user_choice::BY_RUN;
use crate::grouping::dimensions::{Dimension, DimensionKind, FILE, join_phrases};
use crate::grouping::numbering::are_numbered;
use crate::grouping::run_names::distinguishing_names;
use crate::run::view::RunView;

impl Grouping {
    /// One distinct name per given run, such as `v2, 8 clients #3`.
    pub fn run_names(&self, runs: &[&RunView]) -> Vec<String> {
        if self.is_by_single_run {
            return self.single_run_names(runs);
        }
        let mut names = vec!["left out".to_string(); runs.len()];
        for row in &self.rows {
            for (group, name) in row.runs.iter().zip(&self.names) {
                let label = if self.names.len() > 1 {
                    join_phrases([name, &row.label].into_iter())
                } else {
                    row.label.clone()
                };
                for (repeat, run) in group.iter().enumerate() {
                    names[self.selected[*run]] = if group.len() > 1 {
                        format!("{label} #{}", repeat + 1)
                    } else {
                        label.clone()
                    };
                }
            }
        }
        names
    }

    /// The names of the groups if the user has chosen them, as tags, folders or files, or if the
    /// runs' own names don't tell them apart. Otherwise the runs' own names.
    fn single_run_names(&self, runs: &[&RunView]) -> Vec<String> {
        let own_names = distinguishing_names(runs);
        let are_own_names_numbered = are_numbered(&own_names);
        let are_all_imported = runs.iter().all(|run| run.is_imported());
        let has_better_names = |dimension: &Dimension| {
            let is_chosen_by_user = match dimension.kind {
                DimensionKind::Tag | DimensionKind::Folder => true,
                // Imported runs are named after their files.
                DimensionKind::Name => are_all_imported,
                DimensionKind::Setting | DimensionKind::Load => false,
            };
            are_own_names_numbered
                || is_chosen_by_user
                || dimension.coupled.iter().any(Dimension::is_label)
                || dimension.name == FILE
        };
        let mut compared = self.dimensions.iter().filter(|known| known.name == self.by);
        let uses_group_names = self.by == BY_RUN || compared.any(has_better_names);
        if uses_group_names { self.names.clone() } else { own_names }
    }
}
