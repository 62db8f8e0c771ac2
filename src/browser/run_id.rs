//! Creates the IDs of new runs.

use fwit_run_file::run_id::{SuffixBytes, format_run_id};
use js_sys::Date;

pub fn new_run_id() -> String {
    let mut random = SuffixBytes::default();
    if let Some(crypto) = web_sys::window().and_then(|window| window.crypto().ok()) {
        // This fails only for a buffer of more than 64 KiB.
        let _ = crypto.get_random_values_with_u8_array(&mut random);
    }
    format_run_id(&String::from(Date::new_0().to_iso_string()), random)
}
