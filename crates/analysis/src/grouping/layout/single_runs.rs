//! The arrangement in which each run is compared with the first.

use super::user_choice::BY_RUN;
use super::{GroupRow, Grouping};

impl Grouping {
    /// Compares each of the runs with these names with the first.
    pub fn of_single_runs(names: Vec<String>) -> Grouping {
        let runs = (0..names.len()).map(|run| vec![run]).collect();
        Grouping {
            by: BY_RUN.into(),
            selected: (0..names.len()).collect(),
            names,
            rows: vec![GroupRow { runs, ..GroupRow::default() }],
            is_by_single_run: true,
            may_be_series: true,
            ..Grouping::default()
        }
    }

    /// The same single runs under other names.
    #[must_use]
    pub fn with_run_names(&self, names: Vec<String>) -> Grouping {
        let Grouping { may_be_series, copies, .. } = *self;
        Grouping {
            may_be_series,
            copies,
            note: self.note.clone(),
            left_out: self.left_out.clone(),
            apart: self.apart.clone(),
            ..Grouping::of_single_runs(names)
        }
    }
}
