//! Sends messages to the other tabs of this page, through a `BroadcastChannel`.

use wasm_bindgen::JsCast;
use web_sys::{BroadcastChannel, MessageEvent};

use super::listener::EventListener;

/// An open channel. Dropping it closes it.
#[derive(Debug)]
pub struct TabChannel {
    channel: BroadcastChannel,
    _listener: EventListener,
}

impl TabChannel {
    /// Opens the channel called `name`. `on_text` is called with each message that another tab
    /// posts. Returns `None` if the browser does not support broadcast channels.
    pub fn open(name: &str, on_text: impl Fn(String) + 'static) -> Option<TabChannel> {
        let channel = BroadcastChannel::new(name).ok()?;
        let listener = EventListener::new(&channel, "message", move |event| {
            let message = event.dyn_ref::<MessageEvent>().map(MessageEvent::data);
            if let Some(text) = message.and_then(|data| data.as_string()) {
                on_text(text);
            }
        });
        Some(TabChannel { channel, _listener: listener })
    }

    /// Posts a message to the other tabs.
    pub fn post(&self, text: &str) {
        // Fails only if the channel is closed, in which case there is no receiver.
        let _ = self.channel.post_message(&text.into());
    }
}

impl Drop for TabChannel {
    fn drop(&mut self) {
        self.channel.close();
    }
}
