//! Opens files in a separate worker, one after another. So the import can be cancelled at once, and
//! the browser frees its memory afterwards.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use futures_channel::mpsc::{Receiver, channel};
use futures_util::StreamExt;
use futures_util::lock::Mutex;
use leptos::prelude::*;

use super::analysis::{FIRST_BYTES_MAX, open_first};
use crate::browser::files::Picked;
use crate::browser::worker_link::{LinkError, WorkerLink};
use crate::browser::worker_program;
use fwit_messages::{FromWorker, OpenedItem, ToWorker};

/// The progress of the import.
#[derive(Clone, Debug, PartialEq)]
pub struct Progress {
    /// Name of the file that is being read.
    pub name: String,
    /// Bytes of the file that were read.
    pub read: u64,
    /// Size of the file, bytes.
    pub size: u64,
    /// The file's position in the list, from 1, and the number of files.
    pub place: [usize; 2],
}

/// An item that was found: the position of its file in the list (from 0), the name of the file or
/// of the file in the archive, and the item or why it can't be opened.
pub type Found = (usize, String, Result<OpenedItem, String>);

/// Capacity of the channel of messages. It is larger than the number of items in a file
/// (`fwit_import::ITEMS_MAX`), so that none is dropped.
const WAITING: usize = fwit_import::ITEMS_MAX + 100;

#[derive(Clone, Copy)]
pub struct Imports {
    /// The progress; `None` if no files are being opened.
    pub under_way: RwSignal<Option<Progress>>,
    inner: StoredValue<Inner, LocalStorage>,
}

#[derive(Default)]
struct Inner {
    /// How often the user has cancelled an import.
    cancelled: u32,
    link: Option<WorkerLink>,
    /// Locked while files are being opened. Later imports wait for it.
    turn: Rc<Mutex<()>>,
    /// Files that can be read with other settings, the latest last.
    open: VecDeque<Ambiguous>,
}

/// Maximum number of these files.
const AMBIGUOUS_MAX: usize = 50;

/// A file that can be read with other settings, and its runs.
#[derive(Clone, Debug)]
pub struct Ambiguous {
    pub file: Picked,
    /// The settings that the user has chosen.
    pub readings: Vec<String>,
    /// Ids of its runs.
    pub ids: Vec<String>,
}

impl Imports {
    pub fn new() -> Imports {
        Imports { under_way: RwSignal::new(None), inner: StoredValue::new_local(Inner::default()) }
    }

    /// Cancels all imports, including those that wait.
    pub fn cancel(self) {
        self.under_way.set(None);
        self.inner.update_value(|inner| {
            inner.cancelled += 1;
            // This also closes the channel of messages.
            inner.link = None;
        });
    }

    /// Remembers a file that can be read with other settings.
    pub fn remember(self, file: Ambiguous) {
        self.inner.update_value(|inner| {
            inner.open.push_back(file);
            if inner.open.len() > AMBIGUOUS_MAX {
                inner.open.pop_front();
            }
        });
    }

    /// The file of a run, if it was opened since the page was loaded.
    pub fn file_of(self, id: &str) -> Option<Ambiguous> {
        self.inner.with_value(|inner| {
            inner.open.iter().rev().find(|file| file.ids.iter().any(|run| run == id)).cloned()
        })
    }

    /// How often the user has cancelled an import.
    fn cancelled(self) -> u32 {
        self.inner.with_value(|inner| inner.cancelled)
    }

    /// Reads files, and calls `found` with each item. Waits until earlier imports have ended.
    /// `readings` say how to read what a file leaves open. Returns whether the import was
    /// cancelled.
    pub async fn read(
        self,
        files: Vec<Picked>,
        readings: &[String],
        mut found: impl AsyncFnMut(Found),
    ) -> bool {
        let before = self.cancelled();
        let turn = self.inner.with_value(|inner| inner.turn.clone());
        let _turn = turn.lock().await;
        let count = files.len();
        for (i, file) in files.into_iter().enumerate() {
            if self.cancelled() != before {
                return true;
            }
            if file.size == 0 {
                found((i, file.name, Err("It is empty.".into()))).await;
                continue;
            }
            self.under_way.set(Some(Progress {
                name: file.name.clone(),
                read: 0,
                size: file.size,
                place: [i + 1, count],
            }));
            if let Err(error) = self.open_file((i, &file), readings, before, &mut found).await {
                found((i, file.name, Err(error))).await;
            }
        }
        self.under_way.set(None);
        self.cancelled() != before
    }

    async fn open_file(
        self,
        (place, file): (usize, &Picked),
        readings: &[String],
        before: u32,
        found: &mut impl AsyncFnMut(Found),
    ) -> Result<(), String> {
        if !worker_program::is_loaded()
            && file.size <= FIRST_BYTES_MAX as u64
            && let Ok(bytes) = file.read().await
            && let Some(run) = open_first(&bytes)
        {
            found((place, file.name.clone(), Ok(run))).await;
            return Ok(());
        }
        let mut messages = self.start(file, readings).map_err(|error| error.to_string())?;
        loop {
            let message = messages.next().await;
            // After a cancellation, the remaining items are dropped.
            if self.cancelled() != before {
                return Ok(());
            }
            let Some(message) = message else {
                return Err("Its worker stopped before the end. Open it once more.".into());
            };
            match message {
                Ok(FromWorker::Imported { name, item }) => found((place, name, item)).await,
                Ok(FromWorker::ImportOver) => break,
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
    fn start(
        self,
        file: &Picked,
        readings: &[String],
    ) -> Result<Receiver<Result<FromWorker, LinkError>>, LinkError> {
        let (send, receive) = channel(WAITING);
        let send = Rc::new(RefCell::new(send));
        let link = WorkerLink::spawn("fwit import", move |message| {
            if let Ok(FromWorker::Importing { read }) = message {
                self.under_way.update(|progress| {
                    if let Some(progress) = progress {
                        progress.read = read.min(progress.size);
                    }
                });
                return;
            }
            // Fails if nothing receives the messages any more.
            let _ = send.borrow_mut().try_send(message);
        })?;
        let message = ToWorker::Import { name: file.name.clone(), readings: readings.to_vec() };
        link.send_with(message, Some(file.file()))?;
        self.inner.update_value(|inner| inner.link = Some(link));
        Ok(receive)
    }
}
