//! Runs imports one after another, until the user cancels them.

mod ambiguous;
mod reader;

use std::collections::VecDeque;
use std::rc::Rc;

use futures_util::lock::Mutex;
use fwit_worker_protocol::OpenedItem;
use leptos::prelude::*;

pub use self::ambiguous::AmbiguousImportFile;
use self::reader::FileReader;
use crate::browser::files::InputFile;
use crate::browser::worker_link::WorkerLink;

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
}
