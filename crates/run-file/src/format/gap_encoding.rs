//! How serde writes a second's histogram: see docs/reference/format.md, "Sparse histograms".

use fwit_stats::sparse::SparseHistogram;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

pub(super) fn serialize<S: Serializer>(
    sparse: &SparseHistogram,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    sparse.to_delta_encoded().serialize(serializer)
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<SparseHistogram, D::Error> {
    let gaps = Vec::deserialize(deserializer)?;
    let message = "its numbers are not a sparse histogram";
    SparseHistogram::from_delta_encoded(&gaps).ok_or_else(|| de::Error::custom(message))
}
