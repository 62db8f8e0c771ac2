//! A user injects faults, and checks what the cluster has lost.

mod chaos;
pub mod correctness;
mod faults;
mod order;
