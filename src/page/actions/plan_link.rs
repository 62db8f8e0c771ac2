//! Shares a plan as a link.

use fwit_plan::plan::{Plan, encode_plan_link};

use super::PageActions;
use crate::browser::{clipboard, location};

impl PageActions {
    /// Copies a link to a plan to the clipboard.
    pub fn copy_plan_link(self, plan: &Plan) {
        let link = format!("{}#/?plan={}", location::url_without_hash(), encode_plan_link(plan));
        leptos::task::spawn_local(async move {
            if self.notices.ok_or_show_error(clipboard::copy_text(&link).await).is_some() {
                self.notices
                    .show_success("The plan's link is on the clipboard. It contains no API key.");
            }
        });
    }
}
