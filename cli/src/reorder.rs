//! Reorders items without copying them.

/// The items at these indexes. An index that is repeated or out of range is skipped.
pub fn take_in_order<T>(items: Vec<T>, order: &[usize]) -> Vec<T> {
    let mut items = Vec::from_iter(items.into_iter().map(Some));
    order.iter().filter_map(|index| items.get_mut(*index)?.take()).collect()
}
