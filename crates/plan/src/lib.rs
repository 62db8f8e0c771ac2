//! Describes what to run: the plan, and the protocols that turn its operations into requests.
//!
//! - [`plan`]: the validated `Plan`, its file format, form draft, presets and link encoding.
//! - [`protocol`]: builds requests from operations, and classifies responses.
//! - [`data`]: reads the data files that the user supplies for a run.
//! - [`json`]: reads and writes all of fwit's files.
//! - [`link_compression`]: compresses text for links.
//!
//! Running a plan, clocks, statistics and browsers are out of scope. Of fwit's crates, this one
//! depends only on `fwit-quantities`.

pub mod data;
pub mod digest;
pub mod html_inputs;
mod id_forms;
pub mod json;
pub mod link_compression;
pub mod plan;
pub mod protocol;
pub mod secret;
pub mod text_encoding;
pub mod url_parts;
pub mod yaml;
