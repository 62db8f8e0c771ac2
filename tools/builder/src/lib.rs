//! Builds the page from this repository: compiles it to WebAssembly, adds styles and scripts, and
//! writes a folder that a server can serve. [`write_hosted_page`] turns that folder into one for
//! static hosts. `trunk build` builds the same page for development, from the same `index.html`.
//!
//! This crate is responsible for the layout of the built page and how it starts, not for how the
//! page works. All files of a build are in one folder, named after a hash of their content. An
//! output folder that holds anything other than a page is never changed.
//!
//! `tests/e2e/tests/dist.rs` tests the result in a browser.

mod assets;
mod bindings;
mod build_files;
mod build_name;
mod bundle;
mod folder;
mod hosted;
mod hosting_files;
mod manual;
mod page;
mod wasm_build;

use std::collections::BTreeMap;

pub use self::build_name::read_build_name;
pub use self::hosted::{DEFAULT_PATH_SEGMENT, is_hosted_page, write_hosted_page};
pub use self::hosting_files::CONTENT_SECURITY_POLICY;
pub use self::manual::write_manual_files;
pub use self::page::bundle_compiled_page;
pub use self::wasm_build::{
    PageBuildProfile, WASM_TARGET, compile_bindgen_tool_command, is_wasm_target_installed,
    page_cargo_command,
};

/// A built page's files by their path.
type FileMap = BTreeMap<String, Vec<u8>>;
