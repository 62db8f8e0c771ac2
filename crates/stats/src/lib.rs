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

pub mod bounds;
pub mod buckets;
pub mod capacity;
pub mod condition_search;
pub mod correlation;
pub mod descriptive;
pub mod design;
pub mod distributions;
pub mod drift;
pub mod e_process;
pub mod error;
pub mod error_groups;
pub mod gauge;
pub mod histogram;
pub mod latency_groups;
pub mod metric_family;
pub mod moments;
pub mod multiplicity;
pub mod paired;
pub mod power;
pub mod priority_sample;
pub mod random;
pub mod randomization;
#[cfg(test)]
pub(crate) mod reference_values;
pub mod repeats;
pub mod sections;
pub mod sequential;
pub mod series;
pub mod shift;
pub mod slow_group;
pub mod slowest;
pub mod sparse;
pub mod steps;
pub mod survival;
pub mod version_search;
pub mod warmup;
