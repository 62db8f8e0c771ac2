//! Imports files one at a time in a separate worker, so that an import can be cancelled immediately
//! and the browser frees its memory afterwards.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use futures_channel::mpsc::{Receiver, channel};
use futures_util::StreamExt;
use futures_util::lock::Mutex;
use leptos::prelude::*;

use super::analysis::{MAX_MAIN_THREAD_FILE_BYTES, open_first_run_without_worker};
use crate::browser::files::InputFile;
use crate::browser::worker_link::{WorkerLink, WorkerLinkError};
use crate::browser::worker_module;
use fwit_worker_protocol::{FromWorker, OpenedItem, ToWorker};

/// The progress of the import.
#[derive(Clone, Debug, PartialEq)]
pub struct FileImportProgress {
    /// Name of the file that is being read.
    pub name: String,
    pub bytes_read: u64,
    /// File size in bytes.
    pub size: u64,
    /// The file's 1-based position in the list, and the number of files.
    pub position: [usize; 2],
}

/// One item of an import, or the reason why a file could not be read.
pub struct ImportItemResult {
    /// The index of its file in the list.
    pub file_index: usize,
    /// The name of the file or archive entry.
    pub name: String,
    pub item: Result<OpenedItem, String>,
}

/// Larger than the maximum number of items in a file (`fwit_import::MAX_IMPORTED_ITEMS`), so that
/// no message is dropped.
const CHANNEL_CAPACITY: usize = fwit_import::MAX_IMPORTED_ITEMS + 100;

#[derive(Clone, Copy)]
pub struct ImportQueue {
    /// The progress; `None` if no files are being opened.
    pub progress: RwSignal<Option<FileImportProgress>>,
    inner: StoredValue<ImportQueueInner, LocalStorage>,
}

#[derive(Default)]
struct ImportQueueInner {
    cancel_count: u32,
    link: Option<WorkerLink>,
    /// Locked while files are being opened. Later imports wait for it.
    import_lock: Rc<Mutex<()>>,
    /// Files that can be imported with other options, oldest first.
    ambiguous_files: VecDeque<AmbiguousImportFile>,
}

const MAX_AMBIGUOUS_FILES: usize = 50;

/// A file that can be imported with other options, and the runs that it produced.
#[derive(Clone, Debug)]
pub struct AmbiguousImportFile {
    pub file: InputFile,
    /// The import options that the user has chosen.
    pub import_options: Vec<String>,
    /// Ids of its runs.
    pub ids: Vec<String>,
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
            // This also closes the channel of messages.
            inner.link = None;
        });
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
        let count = files.len();
        for (i, file) in files.into_iter().enumerate() {
            if self.cancel_count() != initial_cancel_count {
                return true;
            }
            if file.size == 0 {
                on_item(ImportItemResult {
                    file_index: i,
                    name: file.name,
                    item: Err("It is empty.".into()),
                })
                .await;
                continue;
            }
            self.progress.set(Some(FileImportProgress {
                name: file.name.clone(),
                bytes_read: 0,
                size: file.size,
                position: [i + 1, count],
            }));
            if let Err(error) =
                self.read_file((i, &file), import_options, initial_cancel_count, &mut on_item).await
            {
                on_item(ImportItemResult { file_index: i, name: file.name, item: Err(error) })
                    .await;
            }
        }
        self.progress.set(None);
        self.cancel_count() != initial_cancel_count
    }

    async fn read_file(
        self,
        (file_index, file): (usize, &InputFile),
        import_options: &[String],
        initial_cancel_count: u32,
        on_item: &mut impl AsyncFnMut(ImportItemResult),
    ) -> Result<(), String> {
        if !worker_module::is_loaded()
            && file.size <= MAX_MAIN_THREAD_FILE_BYTES as u64
            && let Ok(bytes) = file.read_bytes().await
            && let Some(run) = open_first_run_without_worker(&bytes)
        {
            on_item(ImportItemResult { file_index, name: file.name.clone(), item: Ok(run) }).await;
            return Ok(());
        }
        let mut messages =
            self.spawn_import_worker(file, import_options).map_err(|error| error.to_string())?;
        loop {
            let message = messages.next().await;
            // After a cancellation, the remaining items are dropped.
            if self.cancel_count() != initial_cancel_count {
                return Ok(());
            }
            let Some(message) = message else {
                return Err("Its worker stopped before the end. Open it once more.".into());
            };
            match message {
                Ok(FromWorker::Imported { name, item }) => {
                    on_item(ImportItemResult { file_index, name, item }).await;
                }
                Ok(FromWorker::ImportFinished) => break,
                Ok(FromWorker::Failed(failure)) => return Err(failure.messages.join(" ")),
                Ok(_) => {}
                Err(error) => {
                    self.inner.update_value(|inner| inner.link = None);
                    return Err(format!(
                        "{error} The file may need more memory than the browser gives a page."
                    ));
                }
            }
        }
        // The browser frees the memory for the file only when the worker ends.
        self.inner.update_value(|inner| inner.link = None);
        Ok(())
    }

    /// Starts a worker with the file. Returns the channel of its messages, which closes when the
    /// worker ends.
    fn spawn_import_worker(
        self,
        file: &InputFile,
        import_options: &[String],
    ) -> Result<Receiver<Result<FromWorker, WorkerLinkError>>, WorkerLinkError> {
        let (sender, receiver) = channel(CHANNEL_CAPACITY);
        let sender = Rc::new(RefCell::new(sender));
        let link = WorkerLink::spawn("fwit import", move |message| {
            if let Ok(FromWorker::ImportProgress { bytes_read: read }) = message {
                self.progress.update(|progress| {
                    if let Some(progress) = progress {
                        progress.bytes_read = read.min(progress.size);
                    }
                });
                return;
            }
            // Fails if nothing receives the messages any more.
            let _ = sender.borrow_mut().try_send(message);
        })?;
        let message =
            ToWorker::Import { name: file.name.clone(), readings: import_options.to_vec() };
        link.send_with_file(message, Some(file.to_blob()))?;
        self.inner.update_value(|inner| inner.link = Some(link));
        Ok(receiver)
    }
}
