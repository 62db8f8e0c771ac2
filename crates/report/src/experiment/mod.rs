//! Experiments: variants that differ in some fields of a plan, run in alternating periods and
//! compared pair by pair.
//!
//! May not enter: browser types, real clocks, drawing, statistical formulas (`fwit-stats` has
//! them).
//! Invariant: the unit of replication is the pair of periods, never the request. The file has every
//! period that ran to its end, and all of them count. Both variants of a pair have
//! the same seed and warm connections.
//! Tests: next to the code; whole experiments on virtual time in crates/runner/tests/experiment/.

mod analyze;
mod answer;
mod apply;
mod assemble;
pub mod benchmark;
mod changes;
mod check;
mod checks;
mod compare;
mod draft;
mod extend;
mod fields;
mod lighter;
pub(crate) mod merge;
mod metrics;
mod model;
mod name;
mod own_delay;
mod picks;
mod planned;
mod read;
#[cfg(any(test, feature = "sample"))]
pub mod sample;
mod sequence;
mod stand_out;
pub mod view;
pub mod wire;

pub use analyze::analyze;
pub use assemble::{About, Which, finish, of_run};
pub use compare::{Compared, compare};
pub use draft::{ExperimentDraft, Template, VariantDraft};
pub use extend::{combine, extend};
pub use fwit_stats::verdict::more;
pub use lighter::lighter;
pub use metrics::PRIMARY_NAMES;
pub use model::{
    Experiment, STICKINESS, VARIANTS_MAX, Variant, claim_pairs, defaults, pairs_for_claim,
    sticky_or_not,
};
pub use planned::{Earlier, Planned};
pub use read::{ExperimentError, open, read};
pub use sequence::{Begin, Carried, Event, in_order};
