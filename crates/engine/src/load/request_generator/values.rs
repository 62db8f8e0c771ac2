//! Generates the values that a client writes.

use fwit_quantities::units::{Micros, append_integer};

use super::{GeneratedRequest, RequestGenerator};

impl RequestGenerator {
    /// Makes the client's next event the request's value, as JSON.
    pub(super) fn write_event(&mut self, now: Micros, out: &mut GeneratedRequest) {
        self.published_count += 1;
        out.event = Some(self.published_count);
        out.value.push_str(r#"{"run":""#);
        out.value.push_str(&self.run_id);
        out.value.push_str(r#"","publisher":"#);
        append_integer(&mut out.value, u64::from(self.client));
        out.value.push_str(r#","seq":"#);
        append_integer(&mut out.value, self.published_count);
        out.value.push_str(r#","sent_us":"#);
        append_integer(&mut out.value, now.0);
        out.value.push('}');
    }

    /// Appends random letters and digits. Every value is different, because writing the stored
    /// value again may be cheaper for a node.
    pub(super) fn append_random_value(&mut self, out: &mut String) {
        const VALUE_ALPHABET: &[u8; 64] =
            b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-x";
        // Each random number gives ten letters of six bits.
        let length = self.keys.value_bytes as usize;
        let mut letters = vec![[0_u8; 10]; length.div_ceil(10)];
        for group in &mut letters {
            let bits = self.value_rng.next_u64();
            *group = std::array::from_fn(|i| VALUE_ALPHABET[(bits >> (6 * i) & 63) as usize]);
        }
        out.push_str(str::from_utf8(&letters.as_flattened()[..length]).unwrap_or_default());
    }
}
