//! Reads files in separate workers, so that an import can be cancelled immediately and the browser
//! frees its memory afterwards.

use std::cell::RefCell;
use std::rc::Rc;

use futures_channel::mpsc::{Receiver, channel};
use futures_util::StreamExt;
use fwit_worker_protocol::{FromWorker, OpenedItem, ToWorker};
use leptos::prelude::*;

use super::{FileImportProgress, ImportItemResult, ImportQueue, WORKER_COUNT};
use crate::browser::files::InputFile;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};
use crate::browser::worker_module;
use crate::page::state::without_worker::{
    MAX_MAIN_THREAD_FILE_BYTES, open_first_run_without_worker,
};

/// Larger than the number of items and unrelated files in an archive, so that no message is dropped.
const CHANNEL_CAPACITY: usize =
    fwit_import::MAX_IMPORTED_ITEMS + fwit_import::MAX_SCANNED_FILES + 100;

/// The browser frees the memory for a file only when its worker ends. So a larger file is read
/// alone, by a worker that ends after it.
const MAX_SHARED_FILE_BYTES: u64 = 8_000_000;

type WorkerMessages = Receiver<Result<FromWorker, WorkerLinkError>>;

/// A worker that is running.
struct WorkerTurn {
    messages: WorkerMessages,
    /// The last file that it was given.
    file_index: usize,
}

/// Reads the files of one import. The file at index `i` goes to worker `i % WORKER_COUNT`, whose
/// link the queue holds so that it can end it.
pub(super) struct FileReader<'a> {
    queue: ImportQueue,
    files: &'a [InputFile],
    import_options: &'a [String],
    turns: [Option<WorkerTurn>; WORKER_COUNT],
}

impl<'a> FileReader<'a> {
    pub fn new(queue: ImportQueue, files: &'a [InputFile], import_options: &'a [String]) -> Self {
        FileReader { queue, files, import_options, turns: Default::default() }
    }

    /// Must be called for the files in their order, because it may send the next one in advance.
    pub async fn read_file(
        &mut self,
        file_index: usize,
        is_cancelled: &dyn Fn() -> bool,
        on_item: &mut impl AsyncFnMut(ImportItemResult),
    ) {
        let files = self.files;
        let file = &files[file_index];
        let result = |item| ImportItemResult { file_index, name: file.name.clone(), item };
        if file.size == 0 {
            on_item(result(Err(fwit_import::ImportError::empty_file().to_string()))).await;
            return;
        }
        self.queue.progress.set(Some(FileImportProgress {
            name: file.name.clone(),
            bytes_read: 0,
            size: file.size,
            file_index,
            file_count: files.len(),
        }));
        if self.turns[file_index % WORKER_COUNT].is_none()
            && let Some(run) = open_without_worker(file).await
        {
            on_item(result(Ok(run))).await;
            return;
        }
        if let Err(error) = self.read_in_worker(file_index, is_cancelled, on_item).await {
            on_item(result(Err(error))).await;
        }
    }

    async fn read_in_worker(
        &mut self,
        file_index: usize,
        is_cancelled: &dyn Fn() -> bool,
        on_item: &mut impl AsyncFnMut(ImportItemResult),
    ) -> Result<(), String> {
        let worker = file_index % WORKER_COUNT;
        let mut outcome = self.send_file(file_index);
        if self.is_small(file_index) && self.is_small(file_index + 1) {
            // A failure shows again when it is that file's turn.
            let _ = self.send_file(file_index + 1);
        }
        if let (Ok(()), Some(turn)) = (&outcome, &mut self.turns[worker]) {
            outcome = receive_items(&mut turn.messages, file_index, is_cancelled, on_item).await;
        }
        if outcome.is_err() || !self.is_small(file_index) {
            self.turns[worker] = None;
            self.queue.inner.update_value(|inner| inner.links[worker] = None);
        }
        outcome
    }

    fn is_small(&self, file_index: usize) -> bool {
        self.files
            .get(file_index)
            .is_some_and(|file| (1..=MAX_SHARED_FILE_BYTES).contains(&file.size))
    }

    /// Gives a file to the worker whose turn it is, unless it already has it.
    fn send_file(&mut self, file_index: usize) -> Result<(), String> {
        let worker = file_index % WORKER_COUNT;
        let turn = &mut self.turns[worker];
        if turn.as_ref().is_some_and(|turn| turn.file_index == file_index) {
            return Ok(());
        }
        let messages = match turn.take() {
            Some(turn) => turn.messages,
            None => self.queue.spawn_worker(worker).map_err(|error| error.to_string())?,
        };
        let file = &self.files[file_index];
        let message =
            ToWorker::Import { name: file.name.clone(), readings: self.import_options.to_vec() };
        let sent = self.queue.inner.with_value(|inner| {
            inner.links[worker]
                .as_ref()
                .map(|link| link.send_with_file(message, Some(file.to_blob())))
        });
        sent.transpose().map_err(|error| error.to_string())?;
        *turn = Some(WorkerTurn { messages, file_index });
        Ok(())
    }
}

impl ImportQueue {
    /// Returns the channel of the worker's messages, which closes when the worker ends.
    fn spawn_worker(self, worker: usize) -> Result<WorkerMessages, WorkerLinkError> {
        let (sender, receiver) = channel(CHANNEL_CAPACITY);
        let sender = Rc::new(RefCell::new(sender));
        let link = WorkerLink::spawn("fwit import", move |message| {
            if let Ok(FromWorker::ImportProgress { bytes_read: read }) = message {
                self.progress.update(|progress| {
                    let is_current = |progress: &&mut FileImportProgress| {
                        progress.file_index % WORKER_COUNT == worker
                    };
                    if let Some(progress) = progress.as_mut().filter(is_current) {
                        progress.bytes_read = read.min(progress.size);
                    }
                });
                return;
            }
            // Fails if nothing receives the messages any more.
            let _ = sender.borrow_mut().try_send(message);
        })?;
        self.inner.update_value(|inner| inner.links[worker] = Some(link));
        Ok(receiver)
    }
}

/// The first small run need not wait for the workers' module.
async fn open_without_worker(file: &InputFile) -> Option<OpenedItem> {
    if worker_module::is_loaded() || file.size > MAX_MAIN_THREAD_FILE_BYTES as u64 {
        return None;
    }
    open_first_run_without_worker(&file.read_bytes().await.ok()?)
}

/// Passes on the items of one file.
async fn receive_items(
    messages: &mut WorkerMessages,
    file_index: usize,
    is_cancelled: &dyn Fn() -> bool,
    on_item: &mut impl AsyncFnMut(ImportItemResult),
) -> Result<(), String> {
    loop {
        let message = messages.next().await;
        // After a cancellation, the remaining items are dropped.
        if is_cancelled() {
            return Ok(());
        }
        match message.ok_or("Its worker stopped before the end. Open it once more.")? {
            Ok(FromWorker::Imported { name, item }) => {
                on_item(ImportItemResult { file_index, name, item }).await;
            }
            Ok(FromWorker::ImportFinished) => return Ok(()),
            Ok(FromWorker::Failed(failure)) => return Err(failure.messages.join(" ")),
            Ok(_) => {}
            Err(error) => {
                return Err(format!(
                    "{error} The file may need more memory than the browser gives a page."
                ));
            }
        }
    }
}
