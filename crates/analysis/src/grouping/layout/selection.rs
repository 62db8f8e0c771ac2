//! Picks the compared runs from the given ones.

use super::Grouping;

impl Grouping {
    /// The compared ones of a list with one entry per given run.
    pub fn select<T: Clone>(&self, all: &[T]) -> Vec<T> {
        self.selected.iter().filter_map(|run| all.get(*run).cloned()).collect()
    }

    /// Like [`Grouping::select`]. The result then counts as the given runs.
    pub fn keep_selected<T>(&mut self, all: Vec<T>) -> Vec<T> {
        let all =
            all.into_iter().enumerate().filter(|(run, _)| self.selected.binary_search(run).is_ok());
        let kept = Vec::from_iter(all.map(|(_, item)| item));
        self.selected = (0..kept.len()).collect();
        kept
    }
}
