//! A set of HTTP statuses, with one bit for each.

/// A set of HTTP statuses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HttpStatusSet([u64; 10]);

impl HttpStatusSet {
    /// Adds a status, which must be below 640.
    pub fn insert(&mut self, status: u16) {
        if let Some(word) = self.0.get_mut(usize::from(status / 64)) {
            *word |= 1 << (status % 64);
        }
    }

    /// Whether the set contains this status.
    pub fn contains(&self, status: u16) -> bool {
        self.0.get(usize::from(status / 64)).is_some_and(|word| word & (1 << (status % 64)) != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn status_set_contains_inserted_statuses() {
        let mut set = HttpStatusSet::default();
        for status in [200, 599, 9_999] {
            set.insert(status);
        }
        assert_eq!([200, 201, 599, 9_999].map(|s| set.contains(s)), [true, false, true, false]);
    }
}
