//! Remembers the pages to which reads were redirected.

use std::collections::VecDeque;

const MAX_REMEMBERED_PAGES: usize = 64;

/// The other pages on which reads have ended most recently.
#[derive(Debug, Default)]
pub(crate) struct RecentPages(VecDeque<String>);

impl RecentPages {
    pub fn add(&mut self, page: &str) {
        if !self.contains(page) {
            self.0.truncate(MAX_REMEMBERED_PAGES - 1);
            self.0.push_front(page.into());
        }
    }

    pub fn contains(&self, page: &str) -> bool {
        self.0.iter().any(|known| known == page)
    }
}
