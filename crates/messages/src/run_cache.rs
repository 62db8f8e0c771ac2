//! The runs whose files the worker has cached. Page and worker both keep this list, so that a file
//! is sent once and the page knows what the worker has.

use crate::RunKey;

/// Maximum size of the cached files together, bytes. The last file is always kept.
const ROOM: usize = 24 * 1024 * 1024;

/// A list of runs. The last one was used most recently.
#[derive(Debug)]
pub struct RunCache<T> {
    list: Vec<(RunKey, usize, T)>,
}

impl<T> Default for RunCache<T> {
    fn default() -> Self {
        RunCache { list: Vec::new() }
    }
}

impl<T> RunCache<T> {
    /// Caches the value of a run whose file has `size` bytes. The runs that were not used for the
    /// longest time are removed if there is no room.
    pub fn keep(&mut self, key: RunKey, size: usize, value: T) {
        self.forget(&key);
        self.list.push((key, size, value));
        while self.list.len() > 1 && self.list.iter().map(|(_, size, _)| size).sum::<usize>() > ROOM
        {
            self.list.remove(0);
        }
    }

    /// Returns the value of a run, which becomes the most recently used one.
    pub fn get(&mut self, key: &RunKey) -> Option<&T> {
        let place = self.list.iter().position(|(known, ..)| known == key)?;
        let used = self.list.remove(place);
        self.list.push(used);
        self.list.last().map(|(.., value)| value)
    }

    pub fn forget(&mut self, key: &RunKey) {
        self.list.retain(|(known, ..)| known != key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_used_least_lately_makes_room() {
        let key = |id: &str| RunKey { id: id.into(), content: 0 };
        let mut list = RunCache::default();
        list.keep(key("a"), ROOM / 2, 'a');
        list.keep(key("b"), ROOM / 2, 'b');
        assert_eq!(list.get(&key("a")), Some(&'a'));
        list.keep(key("c"), 1, 'c');
        assert_eq!(
            ["a", "b", "c"].map(|id| list.get(&key(id)).copied()),
            [Some('a'), None, Some('c')]
        );
        list.keep(key("large"), 2 * ROOM, 'l');
        assert_eq!(list.get(&key("large")), Some(&'l'));
        assert_eq!(list.list.len(), 1);
        list.forget(&key("large"));
        assert_eq!(list.get(&key("large")), None);
    }
}
