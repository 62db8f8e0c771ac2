//! The operations that the simulated cluster offers.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SimOperation {
    Set,
    Get,
    Delete,
    CacheSet,
    Publish,
    Bump,
    BlobSet,
    BlobGet,
    BlobDelete,
}

impl SimOperation {
    /// Each is at its [index](SimOperation::index).
    pub const ALL: [SimOperation; 9] = [
        SimOperation::Set,
        SimOperation::Get,
        SimOperation::Delete,
        SimOperation::CacheSet,
        SimOperation::Publish,
        SimOperation::Bump,
        SimOperation::BlobSet,
        SimOperation::BlobGet,
        SimOperation::BlobDelete,
    ];

    pub fn index(self) -> usize {
        self as usize
    }

    /// Its name in plans.
    pub fn name(self) -> &'static str {
        match self {
            SimOperation::Set => "set",
            SimOperation::Get => "get",
            SimOperation::Delete => "delete",
            SimOperation::CacheSet => "cache_set",
            SimOperation::Publish => "publish",
            SimOperation::Bump => "bump",
            SimOperation::BlobSet => "blob_set",
            SimOperation::BlobGet => "blob_get",
            SimOperation::BlobDelete => "blob_delete",
        }
    }
}
