//! A user explores a result, and compares runs, sweeps and experiments.

mod compare;
pub mod dashboard;
mod experiment_setup;
mod explore;
mod extend;
mod real;
mod requests;
mod result;
mod sweeps;
