//! Statistics: histograms, counters and gauges; quantiles, hypothesis tests and confidence
//! intervals; and latency groups of clients and requests.
//!
//! Clocks, browser types, file formats and unseeded randomness are out of scope. The only crate of
//! fwit that this one depends on is `fwit-quantities`.
//!
//! Invariant: every function is pure. The same input and seed give the same bits natively and on
//! wasm, because transcendental functions come from the `libm` crate, never from the platform. Sums
//! do not depend on the order of their terms.
//!
//! Published reference values for the tests are in tests/fixtures/vectors.json.

pub mod correlation;
pub mod descriptive;
pub mod distributions;
pub mod error;
pub mod error_groups;
pub mod gauge;
pub mod histogram;
pub mod moments;
pub mod random;
pub mod slowest;
pub mod sparse;

pub mod buckets;
pub mod multiplicity;

pub mod e_process;
pub mod metric_family;
pub mod paired;
pub mod power;
pub mod randomization;
pub mod shift;
pub mod signed_rank;
pub mod survival;

pub mod capacity;
pub mod design;
pub mod version_search;

pub mod drift;
pub mod latency_groups;
pub mod repeats;
pub mod sections;
pub mod sequential;
pub mod series;
pub mod steps;
pub mod warmup;

#[cfg(test)]
pub(crate) mod reference_values;
