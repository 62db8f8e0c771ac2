//! Creates the IDs of runs.

use anyhow::Result;
use fwit_run_file::run_id::{SuffixBytes, format_run_id};

pub fn new_run_id() -> Result<String> {
    let mut random = SuffixBytes::default();
    getrandom::fill(&mut random)?;
    Ok(format_run_id(&jiff::Timestamp::now().to_string(), random))
}
