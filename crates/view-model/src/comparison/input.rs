//! What the headline and the caveats of a comparison are made from.

use fwit_analysis::judgement::comparison::Comparison;
use fwit_analysis::run::view::{Measure, RunView};

/// The lists have one entry for each run of the table.
#[derive(Clone, Copy, Debug)]
pub struct HeadlineInput<'a> {
    pub table: &'a Comparison<'a>,
    /// The selected parts of `whole_runs`.
    pub runs: &'a [&'a RunView],
    pub whole_runs: &'a [&'a RunView],
    pub names: &'a [String],
    pub measure: Measure,
}
