//! A set of HTTP statuses that can be copied to another thread.

use std::ops::BitOr;

/// A lower status is never that of a final response, and counts as this one.
const MIN_STATUS: u16 = 200;
/// A higher status is not standard, and counts as this one.
const MAX_STATUS: u16 = 599;
const WORD_COUNT: usize = (MAX_STATUS - MIN_STATUS) as usize / 64 + 1;

/// One bit for each status, from the lowest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HttpStatusSet([u64; WORD_COUNT]);

impl HttpStatusSet {
    pub const EMPTY: HttpStatusSet = HttpStatusSet([0; WORD_COUNT]);
    pub const ALL: HttpStatusSet = HttpStatusSet::from_range(MIN_STATUS, MAX_STATUS);
    pub(super) const SUCCESSES: HttpStatusSet = HttpStatusSet::from_range(200, 299);

    const fn from_range(first: u16, last: u16) -> HttpStatusSet {
        let mut set = HttpStatusSet::EMPTY;
        let mut status = first;
        while status <= last {
            set.insert(status);
            status += 1;
        }
        set
    }

    pub fn from_predicate(is_member: impl Fn(u16) -> bool) -> HttpStatusSet {
        let mut set = HttpStatusSet::EMPTY;
        (MIN_STATUS..=MAX_STATUS).filter(|status| is_member(*status)).for_each(|it| set.insert(it));
        set
    }

    /// `status` must be from [`MIN_STATUS`] to [`MAX_STATUS`].
    const fn insert(&mut self, status: u16) {
        let bit = (status - MIN_STATUS) as usize;
        self.0[bit / 64] |= 1 << (bit % 64);
    }

    pub fn contains(&self, status: u16) -> bool {
        let bit = usize::from(status.clamp(MIN_STATUS, MAX_STATUS) - MIN_STATUS);
        self.0[bit / 64] & (1 << (bit % 64)) != 0
    }

    pub fn lowest(&self) -> Option<u16> {
        let (index, word) = self.0.iter().enumerate().find(|(_, word)| **word != 0)?;
        Some(MIN_STATUS + 64 * index as u16 + word.trailing_zeros() as u16)
    }
}

impl BitOr for HttpStatusSet {
    type Output = HttpStatusSet;

    fn bitor(self, other: HttpStatusSet) -> HttpStatusSet {
        HttpStatusSet(std::array::from_fn(|index| self.0[index] | other.0[index]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_status_is_a_member_of_its_own() {
        for member in 200..600 {
            let set = HttpStatusSet::from_predicate(|status| status == member);
            assert_eq!(Vec::from_iter((200..600).filter(|status| set.contains(*status))), [member]);
            assert_eq!(set.lowest(), Some(member));
            let union = set | HttpStatusSet::SUCCESSES;
            assert!((200..600).all(|it| union.contains(it) == (it < 300 || it == member)));
        }
        assert_eq!(HttpStatusSet::EMPTY.lowest(), None);
    }

    #[test]
    fn other_statuses_count_as_the_nearest() {
        let errors = HttpStatusSet::from_predicate(|status| status >= 400);
        assert_eq!([0, 101, 999].map(|status| errors.contains(status)), [false, false, true]);
        assert!((0..1000).all(|status| HttpStatusSet::ALL.contains(status)));
    }
}
