//! The passwords of a recording, which its pages mark with `type="password"`.

use std::collections::BTreeSet;
use std::fmt;

/// A shorter password, such as `admin`, is also the value of other fields.
const MIN_DISTINCTIVE_BYTES: usize = 8;

#[derive(Default)]
pub(crate) struct RecordedPasswords {
    fields: BTreeSet<String>,
    values: BTreeSet<String>,
}

impl fmt::Debug for RecordedPasswords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecordedPasswords").finish_non_exhaustive()
    }
}

impl RecordedPasswords {
    pub fn add_page(&mut self, html: &str) {
        let inputs =
            fwit_plan::html_inputs::list_inputs(html).filter(|input| input.kind == "password");
        let names = inputs.map(|input| if input.name.is_empty() { input.id } else { input.name });
        self.fields.extend(names.filter(|name| !name.is_empty()));
    }

    /// Call it after all pages were added.
    pub fn add_sent_field(&mut self, name: &str, value: String) {
        if self.has_field(name) && value.len() >= MIN_DISTINCTIVE_BYTES {
            self.values.insert(value);
        }
    }

    pub fn has_field(&self, name: &str) -> bool {
        self.fields.contains(name)
    }

    pub fn is_in_body_field(&self, name: &str, value: &str) -> bool {
        self.has_field(name) || self.values.contains(value)
    }

    /// `?p=2` is a page, even if the login calls its password `p`.
    pub fn is_in_parameter(&self, name: &str, value: &str) -> bool {
        self.is_in_body_field(name, value) && value.parse::<u8>().is_err()
    }
}
