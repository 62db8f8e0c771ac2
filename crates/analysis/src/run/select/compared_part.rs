//! Selects the same part of each of several compared runs.

use std::borrow::Cow;

use fwit_run_file::format::RunFile;
use serde::{Deserialize, Serialize};

use super::extract_selection_with_view;
use crate::run::operation_aliases::{OperationAliases, applicable_aliases, rename_operations};
use crate::run::selection::RunSelection;
use crate::run::summary;
use crate::run::time_axis::CommonTimeAxis;
use crate::run::time_buckets::BucketGrid;
use crate::run::view::RunView;

/// What a comparison shows of each run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedPart {
    /// Its seconds are on `axis`, and its operations have the baseline's names.
    pub selection: RunSelection,
    pub axis: CommonTimeAxis,
    pub aliases: OperationAliases,
    /// Its seconds are on `axis`.
    pub grid: BucketGrid,
}

impl ComparedPart {
    pub fn new<'a>(
        files: impl Iterator<Item = &'a RunFile> + Clone,
        selection: RunSelection,
        aliases: OperationAliases,
    ) -> ComparedPart {
        let axis = CommonTimeAxis::new(files.clone());
        let grid = BucketGrid::for_comparison(files, &axis, &selection);
        ComparedPart { selection, axis, aliases, grid }
    }

    /// Whether the view of a whole run already is this part of it.
    pub fn is_whole(&self, run: &RunView) -> bool {
        self.selection.is_whole_run()
            && run.buckets.grid == self.grid.shifted_by(self.axis.origin_s(&run.file))
            && applicable_aliases(&self.aliases, &run.op_names()).is_empty()
    }

    /// Returns the part as a run, and its view.
    pub fn extract_from(&self, file: &RunFile) -> (RunFile, RunView) {
        let mut file = Cow::Borrowed(file);
        if !self.aliases.is_empty() {
            rename_operations(file.to_mut(), &self.aliases);
        }
        extract_selection_with_view(
            &file,
            &self.selection.shifted_by(self.axis.origin_s(&file)),
            self.grid.shifted_by(self.axis.origin_s(&file)),
            summary::build_compared_view,
        )
    }
}
