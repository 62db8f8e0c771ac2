//! The part of a comparison that its headline names, and that its tiles and charts show.

use fwit_analysis::judgement::JudgedMetric;
use fwit_analysis::judgement::standings::Standings;

/// What the verdict of a comparison is about.
#[derive(Clone, Debug, Default)]
pub struct Focus {
    /// The judged figures that it names.
    pub figures: Vec<JudgedMetric>,
    /// Whether they are those of a step in a series.
    pub is_of_step: bool,
    /// Its cell of the table.
    pub row: usize,
    pub group: usize,
    /// One for each row. Empty unless more than two groups are ranked.
    pub standings: Vec<Standings>,
}
