//! The runs whose files the worker has cached. Page and worker both keep this list, so that a file
//! is sent once and the page knows what the worker has.

use crate::RunKey;

/// Maximum size of the cached files together, bytes. The last file is always kept.
const MAX_CACHE_BYTES: usize = 24 * 1024 * 1024;

/// A least-recently-used cache of runs. The last entry was used most recently.
#[derive(Debug)]
pub struct RunCache<T> {
    entries: Vec<CachedRun<T>>,
}

#[derive(Debug)]
struct CachedRun<T> {
    key: RunKey,
    file_bytes: usize,
    value: T,
}

impl<T> Default for RunCache<T> {
    fn default() -> Self {
        RunCache { entries: Vec::new() }
    }
}

impl<T> RunCache<T> {
    /// Caches the value of a run whose file has `file_bytes` bytes. Evicts the least recently used
    /// runs if the cache is full.
    pub fn insert(&mut self, key: RunKey, file_bytes: usize, value: T) {
        self.remove(&key);
        self.entries.push(CachedRun { key, file_bytes, value });
        while self.entries.len() > 1 && self.total_file_bytes() > MAX_CACHE_BYTES {
            self.entries.remove(0);
        }
    }

    fn total_file_bytes(&self) -> usize {
        self.entries.iter().map(|entry| entry.file_bytes).sum()
    }

    /// Returns the value of a run, which becomes the most recently used one.
    pub fn get(&mut self, key: &RunKey) -> Option<&T> {
        let index = self.entries.iter().position(|entry| entry.key == *key)?;
        let used = self.entries.remove(index);
        self.entries.push(used);
        self.entries.last().map(|entry| &entry.value)
    }

    pub fn remove(&mut self, key: &RunKey) {
        self.entries.retain(|entry| entry.key != *key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn evicts_least_recently_used_run() {
        let key = |id: &str| RunKey { id: id.into(), content_hash: 0 };
        let mut cache = RunCache::default();
        cache.insert(key("a"), MAX_CACHE_BYTES / 2, 'a');
        cache.insert(key("b"), MAX_CACHE_BYTES / 2, 'b');
        assert_eq!(cache.get(&key("a")), Some(&'a'));
        cache.insert(key("c"), 1, 'c');
        assert_eq!(
            ["a", "b", "c"].map(|id| cache.get(&key(id)).copied()),
            [Some('a'), None, Some('c')]
        );
        cache.insert(key("large"), 2 * MAX_CACHE_BYTES, 'l');
        assert_eq!(cache.get(&key("large")), Some(&'l'));
        assert_eq!(cache.entries.len(), 1);
        cache.remove(&key("large"));
        assert_eq!(cache.get(&key("large")), None);
    }
}
