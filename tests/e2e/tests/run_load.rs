//! A user sends a load, watches it, and may be interrupted.

mod cluster_picture;
mod engine;
pub mod load;
mod recovery;
mod routing;
mod soak;
mod streams;
mod vitals;
