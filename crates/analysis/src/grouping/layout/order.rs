//! Orders groups for a ranking.

use super::Grouping;
use crate::grouping::names::order_of_names;

impl Grouping {
    /// Single runs keep the order in which they were given. This is the order that groups with
    /// their names would have.
    pub fn order_by_names(&self) -> Option<Vec<usize>> {
        if !self.is_by_single_run {
            return None;
        }
        let mut order = order_of_names(&self.names);
        let is_failed =
            Vec::from_iter(order.iter().map(|group| self.failed_groups.get(*group) == Some(&true)));
        move_successful_group_first(&mut order, &is_failed);
        Some(order)
    }
}

/// In a ranking, nothing can be compared with a baseline that has failed.
pub(in crate::grouping) fn move_successful_group_first(order: &mut [usize], is_failed: &[bool]) {
    if let Some(first) =
        is_failed.iter().position(|is_failed| !is_failed).filter(|_| order.len() > 2)
    {
        order[..=first].rotate_right(1);
    }
}
