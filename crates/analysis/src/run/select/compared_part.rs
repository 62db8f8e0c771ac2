//! Selects the same part of each of several compared runs.

use std::borrow::Cow;

use fwit_run_file::format::RunFile;
use serde::{Deserialize, Serialize};

use super::extract_selection_with_view;
use crate::run::operation_aliases::{OperationAliases, applicable_aliases, rename_operations};
use crate::run::selection::RunSelection;
use crate::run::summary;
use crate::run::time_axis::CommonTimeAxis;
use crate::run::time_buckets::bucket_width_s;
use crate::run::view::RunView;

/// What a comparison shows of each run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedPart {
    /// Its seconds are on `axis`, and its operations have the baseline's names.
    pub selection: RunSelection,
    pub axis: CommonTimeAxis,
    pub aliases: OperationAliases,
    /// The same for all runs.
    pub bucket_width_s: u32,
}

impl ComparedPart {
    pub fn new<'a>(
        files: impl Iterator<Item = &'a RunFile> + Clone,
        selection: RunSelection,
        aliases: OperationAliases,
    ) -> ComparedPart {
        let axis = CommonTimeAxis::new(files.clone());
        let widths = files
            .map(|file| bucket_width_s(file, selection.shifted_by(axis.origin_s(file)).seconds));
        ComparedPart { bucket_width_s: widths.max().unwrap_or(1), selection, axis, aliases }
    }

    /// Whether the view of a whole run already is this part of it.
    pub fn is_whole(&self, run: &RunView) -> bool {
        self.selection.is_whole_run()
            && run.buckets.width_s == self.bucket_width_s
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
            self.bucket_width_s,
            summary::build_compared_view,
        )
    }
}
