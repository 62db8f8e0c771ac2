//! Describes an arrangement in a few words.

use super::user_choice::{BY_ALL, BY_RUN, NO_DIMENSION};
use super::{Grouping, PooledOrigin};

impl Grouping {
    /// `by folder, across clients, 3 repeats each, from different days`. `None` for single runs.
    pub fn describe(&self) -> Option<String> {
        let sizes = Vec::from_iter(
            self.rows.iter().flat_map(|row| &row.runs).map(Vec::len).filter(|size| *size > 0),
        );
        let repeats = match (*sizes.iter().min()?, *sizes.iter().max()?) {
            (_, 1) => None,
            (fewest, most) if fewest == most => Some(format!("{most} repeats each")),
            (fewest, most) => Some(format!("{fewest} to {most} repeats")),
        };
        let mut phrases = Vec::new();
        if ![NO_DIMENSION, BY_RUN, BY_ALL].contains(&self.by.as_str()) {
            phrases.push(format!("by {}", self.by));
            phrases.extend(self.across.as_ref().map(|across| format!("across {across}")));
        }
        phrases.extend(repeats);
        phrases.extend(self.pooled.map(|origin| match origin {
            PooledOrigin::Days => "from different days".to_owned(),
            PooledOrigin::Sweeps => "from different sweeps".to_owned(),
        }));
        if self.is_by_single_run || phrases.is_empty() { None } else { Some(phrases.join(", ")) }
    }
}
