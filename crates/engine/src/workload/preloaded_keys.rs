//! What a session knows about the keys that it has preloaded.

use std::cell::{Cell, Ref, RefCell};
use std::collections::HashMap;

use fwit_plan::plan::KeyValueConfig;

#[derive(Default)]
pub(crate) struct PreloadedKeys {
    /// Those of the last complete preload. Variants may differ in their key space and value size.
    last: Cell<Option<KeyValueConfig>>,
    /// The last known version of each blob, by its key. All clients share these blobs.
    blob_versions: RefCell<HashMap<String, String>>,
}

impl PreloadedKeys {
    /// Whether the last preload has written all of these keys, with values of the same size.
    pub fn covers(&self, keys: &KeyValueConfig) -> bool {
        self.last.get().is_some_and(|done| {
            done.first == keys.first
                && done.value_bytes == keys.value_bytes
                && done.space >= keys.space
        })
    }

    pub fn record_complete(&self, keys: &KeyValueConfig) {
        self.last.set(Some(*keys));
    }

    pub fn record_blob_version(&self, key: String, version: String) {
        self.blob_versions.borrow_mut().insert(key, version);
    }

    pub fn blob_version(&self, key: &str) -> Option<Ref<'_, String>> {
        Ref::filter_map(self.blob_versions.borrow(), |versions| versions.get(key)).ok()
    }
}
