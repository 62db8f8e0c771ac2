//! Keeps the libraries of the browser's tabs in step.

use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::tab_channel::TabChannel;

impl RunLibrary {
    /// Starts listening for changes made by other tabs.
    pub fn listen_to_other_tabs(self) {
        let channel = TabChannel::open("fwit-library", move |id| {
            self.inner.update_value(|inner| inner.cache.retain(|item| item.id() != id));
            leptos::task::spawn_local(self.refresh_cards());
        });
        self.inner.update_value(|inner| inner.channel = channel);
    }

    /// Notifies the other tabs that an item has changed.
    pub(super) fn broadcast_change(self, item_id: &str) {
        self.inner.with_value(|inner| {
            if let Some(channel) = &inner.channel {
                channel.post(item_id);
            }
        });
    }
}
