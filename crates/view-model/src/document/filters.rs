//! The filters that a run's document is built with.

use fwit_analysis::run::select::SelectionView;
use fwit_analysis::run::view::{Measure, Percentile};

use super::BuiltTabs;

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
}
