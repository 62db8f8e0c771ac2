//! Carries the page's messages to a worker, or to the socket of the native engine.

use std::cell::RefCell;

use futures_channel::mpsc;
use fwit_worker_protocol::ToWorker;
use fwit_worker_protocol::native::MAX_MESSAGE_BYTES;
use js_sys::{Array, Uint8Array};
use web_sys::{Blob, Worker};

use super::error::WorkerLinkError;

thread_local! {
    /// All workers, so that a panic in the page can stop a running load.
    static LIVE_WORKERS: RefCell<Vec<Worker>> = const { RefCell::new(Vec::new()) };
}

pub(super) enum Channel {
    Worker(Worker),
    Socket(mpsc::UnboundedSender<Vec<u8>>),
}

impl Channel {
    /// The worker is registered for [`terminate_all_workers`] until the channel is closed.
    pub(super) fn for_worker(worker: &Worker) -> Channel {
        LIVE_WORKERS.with(|alive| alive.borrow_mut().push(worker.clone()));
        Channel::Worker(worker.clone())
    }

    /// Only a worker gets the file.
    pub(super) fn post(
        &self,
        message: ToWorker,
        file: Option<&Blob>,
    ) -> Result<(), WorkerLinkError> {
        match self {
            Channel::Worker(worker) => post_to_worker(worker, &message, file),
            Channel::Socket(sender) => message.into_chunks().into_iter().try_for_each(|part| {
                let bytes = fwit_worker_protocol::encode_message(&part)?;
                if bytes.len() > MAX_MESSAGE_BYTES {
                    return Err(WorkerLinkError::TooLarge);
                }
                sender.unbounded_send(bytes).map_err(|_| WorkerLinkError::Disconnected)
            }),
        }
    }

    pub(super) fn close(&self) {
        match self {
            Channel::Worker(worker) => {
                LIVE_WORKERS.with(|alive| alive.borrow_mut().retain(|other| other != worker));
                worker.terminate();
            }
            Channel::Socket(sender) => sender.close_channel(),
        }
    }
}

fn post_to_worker(
    worker: &Worker,
    message: &ToWorker,
    file: Option<&Blob>,
) -> Result<(), WorkerLinkError> {
    let buffer =
        Uint8Array::from(fwit_worker_protocol::encode_message(message)?.as_slice()).buffer();
    let transferred = Array::of1(&buffer);
    let sent = match file {
        Some(file) => worker.post_message_with_transfer(&Array::of2(&buffer, file), &transferred),
        None => worker.post_message_with_transfer(&buffer, &transferred),
    };
    sent.map_err(|_| WorkerLinkError::Transfer)
}

/// Terminates every worker. Called after a panic in the page.
pub fn terminate_all_workers() {
    LIVE_WORKERS.with(|alive| {
        if let Ok(alive) = alive.try_borrow() {
            alive.iter().for_each(Worker::terminate);
        }
    });
}
