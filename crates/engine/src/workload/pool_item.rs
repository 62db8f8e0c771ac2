//! An item of a named pool: a record that a response has returned.

use std::cell::RefCell;
use std::rc::Rc;

/// A key of a named pool, with everything that later requests for it need.
#[derive(Debug)]
pub(crate) struct PoolItem {
    pub key: String,
    /// Its name in the history, if that is not `key`.
    pub tracked_key: Option<String>,
    pub id: ItemId,
    pub origin: ItemOrigin,
    /// Whether two creates have returned its ID while it existed.
    pub is_duplicate: bool,
    /// Whether the key came from a data file, whose cells no result may contain.
    pub is_cell: bool,
    pub version: String,
    /// Names and values.
    pub captured: Vec<(String, String)>,
    /// The data files and rows for its later requests.
    pub rows: Vec<(String, usize)>,
}

impl PoolItem {
    pub fn history_key(&self) -> &str {
        self.tracked_key.as_deref().unwrap_or(&self.key)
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
    /// Its ID has a name or a UUID that fwit generated.
    Generated,
    Returned {
        op: usize,
        has_status_201: bool,
        /// An upsert may match by a column that other rows leave empty.
        filled_columns: ColumnSet,
        /// The request has chosen the ID, with a cell or a number.
        is_supplied: bool,
        is_literal_or_cell: bool,
    },
}
