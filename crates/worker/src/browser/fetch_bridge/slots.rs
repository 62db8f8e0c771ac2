//! The table that takes each response from `fetch.js` to the future that waits for it.

use std::task::{Context, Poll, Waker};

use super::FetchResponse;

#[derive(Debug, Default)]
pub(super) struct RequestSlots {
    list: Vec<RequestSlot>,
    free: Vec<u32>,
}

#[derive(Debug, Default)]
struct RequestSlot {
    /// Number of the slot's current request. It shows which request a response belongs to.
    generation: u32,
    waker: Option<Waker>,
    response: Option<FetchResponse>,
}

/// Identifies a request to `fetch.js`, which returns both numbers with the response.
pub(super) struct SlotClaim {
    pub(super) slot: u32,
    pub(super) generation: u32,
}

impl RequestSlots {
    pub(super) fn allocate_slot(&mut self) -> SlotClaim {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.list.push(RequestSlot::default());
            (self.list.len() - 1) as u32
        });
        let Some(entry) = self.list.get_mut(slot as usize) else {
            return SlotClaim { slot, generation: 0 };
        };
        entry.generation = entry.generation.wrapping_add(1);
        SlotClaim { slot, generation: entry.generation }
    }

    pub(super) fn store_response(
        &mut self,
        slot: u32,
        generation: u32,
        response: FetchResponse,
    ) -> Option<Waker> {
        let entry =
            self.list.get_mut(slot as usize).filter(|entry| entry.generation == generation)?;
        entry.response = Some(response);
        entry.waker.take()
    }

    pub(super) fn poll_response(&mut self, slot: u32, cx: &Context<'_>) -> Poll<FetchResponse> {
        let Some(entry) = self.list.get_mut(slot as usize) else { return Poll::Pending };
        if let Some(response) = entry.response.take() {
            return Poll::Ready(response);
        }
        match &mut entry.waker {
            Some(waker) => waker.clone_from(cx.waker()),
            none => *none = Some(cx.waker().clone()),
        }
        Poll::Pending
    }

    pub(super) fn release_slot(&mut self, slot: u32) {
        if let Some(entry) = self.list.get_mut(slot as usize) {
            // An aborted request may still get a response. The new generation makes it invalid.
            entry.generation = entry.generation.wrapping_add(1);
            entry.waker = None;
            entry.response = None;
        }
        self.free.push(slot);
    }
}
