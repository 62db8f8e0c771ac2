//! The records that a run knows. Its [`ledger`] decides which of them it may change.

pub(crate) mod deleted;
pub(crate) mod keys;
pub(crate) mod ledger;
pub(crate) mod receipt;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_plan::protocol::ValueText;
use fwit_plan::secret::ForeignText;

use self::ledger::Refusal;
use crate::identity::cookies::SharedJar;

/// A key of a named pool, with everything that later requests for it need.
#[derive(Debug)]
pub(crate) struct PoolItem {
    pub key: ForeignText,
    /// Its name in the history, if that is not `key`.
    pub tracked_key: Option<String>,
    pub id: ItemId,
    pub origin: ItemOrigin,
    /// Whether two creates have returned its ID while it existed.
    pub is_duplicate: bool,
    /// Whether the key is a cell of a data file or a token, which no result may contain.
    pub is_private: bool,
    pub version: String,
    /// Names and values.
    pub captured: Vec<(String, ValueText)>,
    /// The data files and rows for its later requests.
    pub rows: Vec<(String, usize)>,
    /// Those of the pass that has created it.
    pub cookies: Option<SharedJar>,
}

impl PoolItem {
    pub fn history_key(&self) -> &str {
        self.tracked_key.as_deref().unwrap_or(self.key.unmasked())
    }

    /// A server that counts may give a deleted record's number to somebody else's record.
    pub fn has_reusable_id(&self) -> bool {
        self.origin != ItemOrigin::Generated && self.id.text.parse::<u64>().is_ok()
    }
}

pub(crate) type SharedPoolItem = Rc<RefCell<PoolItem>>;

/// One bit for each column of the data files. Beyond 64, columns share their bits.
pub(crate) type ColumnSet = u64;

/// What distinguishes a record from all others.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ItemId {
    pub pool: Option<u8>,
    /// The index of the identity that has created or listed it.
    pub owner: u32,
    /// The key, or the captured values by which a delete addresses the record.
    pub text: String,
    /// The other values of a pass by which a delete addresses it, such as a parent's ID.
    pub parents: Vec<String>,
    /// The data files and rows that were in the path or the headers when it was created.
    pub rows: Vec<(String, usize)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ItemOrigin {
    /// A read has returned it. The plan asks for what the load does with it.
    Listed,
    /// A write has returned it in a list, or on the page after a redirect.
    Foreign,
    /// Its ID has a name or a UUID that fwit generated.
    Generated,
    Returned {
        op: usize,
        has_status_201: bool,
        /// An upsert may match by a column that other rows leave empty.
        filled_columns: ColumnSet,
        is_literal_or_cell: bool,
    },
}

/// Maximum number of keys that are remembered: about 200 MB if all have captured values.
const MAX_CREATED_KEYS: usize = 1_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WithheldOperation {
    pub op: usize,
    /// The operation that provides its keys.
    pub provider: usize,
    /// Whether their IDs were from a list, a read or the page after a redirect.
    pub is_foreign: bool,
}

impl WithheldOperation {
    pub fn new(op: usize, provider: usize, refusal: Refusal) -> WithheldOperation {
        WithheldOperation { op, provider, is_foreign: refusal == Refusal::Foreign }
    }
}

/// Counts the current load's requests that were not sent, because their items may not be new.
#[derive(Debug, Default)]
pub(crate) struct WithheldCounts(RefCell<BTreeMap<WithheldOperation, u64>>);

impl WithheldCounts {
    pub fn count(&self, withheld: WithheldOperation) {
        *self.0.borrow_mut().entry(withheld).or_default() += 1;
    }

    pub fn clear(&self) {
        self.0.borrow_mut().clear();
    }

    pub fn operations(&self) -> Vec<WithheldOperation> {
        self.0.borrow().keys().copied().collect()
    }

    /// One text for each count, in the order of the operations.
    pub fn describe_each(
        &self,
        describe: impl Fn(WithheldOperation, u64) -> String,
    ) -> Vec<String> {
        self.0.borrow().iter().map(|(withheld, count)| describe(*withheld, *count)).collect()
    }
}
