//! How an operation chooses its key.

/// Which key an operation uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySelection {
    /// Any key of the key space; added to the pool after a success.
    Any(KeyPool),
    /// A key of the pool, or any key of the key space if the pool is empty.
    Known(KeyPool),
    /// Like `Known`, and removes the key from the pool.
    Forget(KeyPool),
    /// A key that this run has never used; added to the pool after a success.
    Fresh(KeyPool),
    /// A counter's key.
    Counter,
    /// The run's events topic.
    Topic,
}

impl KeySelection {
    /// The pool in which such keys are remembered. `None` for counters and topics.
    pub fn pool(self) -> Option<KeyPool> {
        match self {
            KeySelection::Any(pool)
            | KeySelection::Known(pool)
            | KeySelection::Forget(pool)
            | KeySelection::Fresh(pool) => Some(pool),
            KeySelection::Counter | KeySelection::Topic => None,
        }
    }
}

/// The pool in which a client remembers the keys that it wrote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum KeyPool {
    /// Keys are not remembered.
    None,
    /// Keys of values.
    Values,
    /// Keys of blobs.
    Blobs,
    /// A pool that the protocol names, by its index. Its keys may come from responses, and have
    /// captured values.
    Named(u8),
}
