//! Builds the names of generated keys.

use fwit_plan::protocol::{KeyPool, KeySelection};
use fwit_quantities::units::append_integer;

use super::{GeneratedRequest, RequestGenerator};
use crate::workload::key_owners::{BLOB_KEY_PREFIX, COUNTER_KEY_PREFIX, VALUE_KEY_PREFIX};

impl RequestGenerator {
    /// Writes the name of `out.key_number` to `out.key`. This runs for each request, so it reuses
    /// the buffer and avoids `format!`.
    pub(super) fn write_key_name(
        &self,
        selection: KeySelection,
        topic: &str,
        out: &mut GeneratedRequest,
    ) {
        let number = u64::from(out.key_number);
        let first = u64::from(self.keys.first);
        match selection {
            _ if out.is_shared_blob => out.key = self.shared_blob_key(out.key_number),
            // For a named pool, the caller replaces it with a key of that pool.
            KeySelection::Any(_)
            | KeySelection::Known(KeyPool::Values | KeyPool::None | KeyPool::Named(_))
            | KeySelection::Forget(KeyPool::Values | KeyPool::None | KeyPool::Named(_)) => {
                out.key.push_str(VALUE_KEY_PREFIX);
                append_integer(&mut out.key, first + number);
            }
            KeySelection::Fresh(_)
            | KeySelection::Known(KeyPool::Blobs)
            | KeySelection::Forget(KeyPool::Blobs) => {
                out.key.push_str(BLOB_KEY_PREFIX);
                out.key.push_str(&self.run_id);
                out.key.push('-');
                append_integer(&mut out.key, u64::from(self.client));
                out.key.push('-');
                append_integer(&mut out.key, number);
            }
            KeySelection::Counter => {
                out.key.push_str(COUNTER_KEY_PREFIX);
                append_integer(&mut out.key, first + number);
            }
            KeySelection::Topic => out.key.push_str(topic),
        }
    }

    pub(super) fn shared_blob_key(&self, number: u32) -> String {
        let id = &self.session_id;
        let owner = self.owners.owner_of_number(number);
        match self.owners.are_several() {
            true => format!("{BLOB_KEY_PREFIX}{id}-shared-{owner}-{number}"),
            false => format!("{BLOB_KEY_PREFIX}{id}-{number}"),
        }
    }
}
