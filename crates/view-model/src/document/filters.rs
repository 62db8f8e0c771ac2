//! The filters that a run's document is built with.

use fwit_analysis::run::select::{RunSelection, SelectionView};
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use super::{BuiltTabs, Document};
use crate::headline::add_remark;
use crate::page::request_filters::RequestFilters;
use crate::run::endpoints::EndpointLabels;
use crate::run::selection::selection_label;
use crate::run::time_origin::time_origin_s;

/// What the reader has selected in the page.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunFilters<'a> {
    /// `None` outside the page: the document then has tables of all latencies.
    pub measure: Option<Measure>,
    pub selection: Option<&'a SelectionView>,
    /// `None` for p50.
    pub percentile: Option<Percentile>,
    /// The address of a trace viewer, with `{trace_id}`.
    pub trace_viewer: &'a str,
    pub tabs: BuiltTabs,
    /// The index of the fault whose phases are shown; `None` for the worst.
    pub fault: Option<usize>,
    /// `None` outside the page.
    pub requests: Option<&'a RequestFilters>,
}

/// Empty for whole runs.
pub fn label_of_selection(selection: &RunSelection, whole_runs: &[&RunView]) -> String {
    let labels = EndpointLabels::new(whole_runs);
    let ops = selection.ops.iter().map(|op| labels.short_label_of(op)).collect();
    selection_label(&RunSelection { ops, ..selection.clone() }, time_origin_s(whole_runs))
}

/// People quote headlines, so they name the filter.
pub(super) fn name_filter(
    sentence: &mut String,
    selection: &RunSelection,
    whole_runs: &[&RunView],
) {
    if !selection.is_whole_run() {
        *sentence = add_remark(sentence, &label_of_selection(selection, whole_runs));
    }
}

impl Document {
    /// The facts name the filter unless it `is_in_headline`.
    pub(super) fn with_selection(
        mut self,
        selection: &RunSelection,
        whole_runs: &[&RunView],
        is_in_headline: bool,
    ) -> Document {
        let label = label_of_selection(selection, whole_runs);
        if !selection.is_whole_run() && !is_in_headline {
            self.facts.push(format!("showing {label}"));
        }
        Document {
            is_filtered: !selection.is_whole_run(),
            time_range: selection.seconds.map(|(from, to)| [from, to].map(f64::from)),
            ..self
        }
    }
}
