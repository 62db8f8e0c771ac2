//! Makes the counterpart of a plan for a comparison of leader stickiness.

use super::{is_default_name, is_stickiness_label, stickiness_label};
use crate::plan::Plan;

/// A name of this length gets no further part.
const MAX_EXTENDED_NAME_CHARS: usize = 80;

impl Plan {
    /// The plan with leader stickiness switched off, or on, and a name that says so.
    #[must_use]
    pub fn with_stickiness_toggled(mut self) -> Plan {
        self.disable_leader_stickiness = !self.disable_leader_stickiness;
        self.send_to_leader &= !self.disable_leader_stickiness;
        let label = stickiness_label(!self.disable_leader_stickiness);
        let mut parts: Vec<&str> = self.name.split(", ").collect();
        match parts.iter_mut().find(|part| is_stickiness_label(part)) {
            Some(part) => *part = label,
            None if self.name.chars().count() < MAX_EXTENDED_NAME_CHARS
                && !is_default_name(&self.name) =>
            {
                parts.push(label);
            }
            None => {}
        }
        self.name = parts.join(", ");
        self
    }
}
