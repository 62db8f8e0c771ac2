//! Reads the counts of outcomes, of which an older fwit knew fewer.

use std::fmt;

use fwit_quantities::sample::RequestOutcome;
use serde::Deserializer;
use serde::de::{SeqAccess, Visitor};

/// Reads counts in the order of [`RequestOutcome::ALL`]. Lists from an older fwit are shorter.
pub(super) fn deserialize_outcome_counts<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<[u64; RequestOutcome::COUNT], D::Error> {
    struct OutcomeCountsVisitor;
    impl<'de> Visitor<'de> for OutcomeCountsVisitor {
        type Value = [u64; RequestOutcome::COUNT];

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "up to {} counts", RequestOutcome::COUNT)
        }

        fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
            let mut counts = [0; RequestOutcome::COUNT];
            for count in &mut counts {
                let Some(next) = list.next_element()? else { break };
                *count = next;
            }
            Ok(counts)
        }
    }
    deserializer.deserialize_tuple(RequestOutcome::COUNT, OutcomeCountsVisitor)
}
