//! Runs imports one after another, until the user cancels them.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use futures_channel::mpsc::{Receiver, channel};
use futures_util::StreamExt;
use futures_util::lock::Mutex;
use fwit_worker_protocol::{FromWorker, OpenedItem, ToWorker};
use leptos::prelude::*;

use super::without_worker::{MAX_MAIN_THREAD_FILE_BYTES, open_first_run_without_worker};
use crate::browser::files::InputFile;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};
use crate::browser::worker_module;

const MAX_AMBIGUOUS_FILES: usize = 50;

/// Larger than the number of items and unrelated files in an archive, so that no message is dropped.
const CHANNEL_CAPACITY: usize =
    fwit_import::MAX_IMPORTED_ITEMS + fwit_import::MAX_SCANNED_FILES + 100;

/// The browser frees the memory for a file only when its worker ends. So a larger file is read
/// alone, by a worker that ends after it.
const MAX_SHARED_FILE_BYTES: u64 = 8_000_000;

/// The progress of the import.
#[derive(Clone, Debug, PartialEq)]
pub struct FileImportProgress {
    /// Name of the file that is being read.
    pub name: String,
    pub bytes_read: u64,
    /// File size in bytes.
    pub size: u64,
    /// Its index in the list of files.
    pub file_index: usize,
    pub file_count: usize,
}

/// One item of an import, or the reason why a file could not be read.
pub struct ImportItemResult {
    /// The index of its file in the list.
    pub file_index: usize,
    /// The name of the file or archive entry.
    pub name: String,
    pub item: Result<OpenedItem, String>,
}

/// The workers take turns, so that one reads the next file while the page saves a run.
const WORKER_COUNT: usize = 2;

#[derive(Clone, Copy)]
pub struct ImportQueue {
    /// The progress; `None` if no files are being opened.
    pub progress: RwSignal<Option<FileImportProgress>>,
    inner: StoredValue<ImportQueueInner, LocalStorage>,
}

#[derive(Default)]
struct ImportQueueInner {
    cancel_count: u32,
    links: [Option<WorkerLink>; WORKER_COUNT],
    /// Locked while files are being opened. Later imports wait for it.
    import_lock: Rc<Mutex<()>>,
    /// Files that can be imported with other options, oldest first.
    ambiguous_files: VecDeque<AmbiguousImportFile>,
}

impl ImportQueue {
    pub fn new() -> ImportQueue {
        ImportQueue {
            progress: RwSignal::new(None),
            inner: StoredValue::new_local(ImportQueueInner::default()),
        }
    }

    /// Cancels all imports, including those that wait.
    pub fn cancel(self) {
        self.progress.set(None);
        self.inner.update_value(|inner| {
            inner.cancel_count += 1;
            // This also closes the channels of messages.
            inner.links = Default::default();
        });
    }

    fn cancel_count(self) -> u32 {
        self.inner.with_value(|inner| inner.cancel_count)
    }

    /// Reads files and calls `on_item` with each item, after earlier imports have finished.
    /// `import_options` resolve what is ambiguous in a file. Returns whether the import was
    /// cancelled.
    pub async fn read_files_and_report_cancellation(
        self,
        files: Vec<InputFile>,
        import_options: &[String],
        mut on_item: impl AsyncFnMut(ImportItemResult),
    ) -> bool {
        let initial_cancel_count = self.cancel_count();
        let import_lock = self.inner.with_value(|inner| inner.import_lock.clone());
        let _guard = import_lock.lock().await;
        let is_cancelled = || self.cancel_count() != initial_cancel_count;
        let mut reader = FileReader::new(self, &files, import_options);
        for file_index in (0..files.len()).take_while(|_| !is_cancelled()) {
            reader.read_file(file_index, &is_cancelled, &mut on_item).await;
        }
        self.inner.update_value(|inner| inner.links = Default::default());
        self.progress.set(None);
        is_cancelled()
    }

    pub fn remember_ambiguous_file(self, file: AmbiguousImportFile) {
        self.inner.update_value(|inner| {
            inner.ambiguous_files.push_back(file);
            if inner.ambiguous_files.len() > MAX_AMBIGUOUS_FILES {
                inner.ambiguous_files.pop_front();
            }
        });
    }

    /// Returns the ambiguous file that a run came from, if it was imported since the page was
    /// loaded.
    pub fn ambiguous_source_file(self, run_id: &str) -> Option<AmbiguousImportFile> {
        self.inner.with_value(|inner| {
            inner
                .ambiguous_files
                .iter()
                .rev()
                .find(|file| file.ids.iter().any(|run| run == run_id))
                .cloned()
        })
    }

    // Reads files in separate workers, so that an import can be cancelled immediately and the browser
    // frees its memory afterwards.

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

/// A file that can be imported with other options, and the runs that it produced.
#[derive(Clone, Debug)]
pub struct AmbiguousImportFile {
    pub file: InputFile,
    /// The import options that the user has chosen.
    pub import_options: Vec<String>,
    /// Ids of its runs.
    pub ids: Vec<String>,
}

type WorkerMessages = Receiver<Result<FromWorker, WorkerLinkError>>;

/// A worker that is running.
struct WorkerTurn {
    messages: WorkerMessages,
    /// The last file that it was given.
    file_index: usize,
}

/// Reads the files of one import. The file at index `i` goes to worker `i % WORKER_COUNT`, whose
/// link the queue holds so that it can end it.
struct FileReader<'a> {
    queue: ImportQueue,
    files: &'a [InputFile],
    import_options: &'a [String],
    turns: [Option<WorkerTurn>; WORKER_COUNT],
}

impl<'a> FileReader<'a> {
    fn new(queue: ImportQueue, files: &'a [InputFile], import_options: &'a [String]) -> Self {
        FileReader { queue, files, import_options, turns: Default::default() }
    }

    /// Must be called for the files in their order, because it may send the next one in advance.
    async fn read_file(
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
