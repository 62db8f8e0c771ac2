//! Delivers a load's messages to the page that follows it, even if that page connects later.

use std::mem::discriminant;

use fwit_worker_protocol::FromWorker;

use super::socket::PageConnection;

pub struct EndedRun {
    pub last_message: FromWorker,
    /// Why its file is not in the output folder.
    pub save_error: Option<String>,
}

/// The page that gets the messages of one run.
struct Follower {
    page: PageConnection,
    run_index: usize,
}

#[derive(Default)]
pub struct Delivery {
    /// The run after these is the current one.
    results: Vec<EndedRun>,
    /// The current run's latest message of each kind that a page needs to catch up.
    progress: Vec<FromWorker>,
    follower: Option<Follower>,
    /// The number of results up to the last one that a page has got.
    delivered: usize,
}

impl Delivery {
    /// The page follows the first run.
    pub fn to_page(page: PageConnection) -> Delivery {
        Delivery { follower: Some(Follower { page, run_index: 0 }), ..Delivery::default() }
    }

    pub fn ended_count(&self) -> usize {
        self.results.len()
    }

    pub fn has_undelivered_result(&self) -> bool {
        self.delivered < self.results.len()
    }

    pub fn has_open_page(&self) -> bool {
        self.follower.as_ref().is_some_and(|follower| follower.page.is_open())
    }

    pub fn is_followed_by(&self, page: &PageConnection) -> bool {
        self.follower.as_ref().is_some_and(|follower| follower.page == *page)
    }

    /// Returns the previous follower, if it is another page.
    pub fn replace_follower(
        &mut self,
        page: &PageConnection,
        run_index: usize,
    ) -> Option<PageConnection> {
        let previous = self.follower.replace(Follower { page: page.clone(), run_index })?;
        (previous.page != *page).then_some(previous.page)
    }

    /// Sends the follower the result of its run, or else the progress so far.
    pub fn catch_up(&mut self) {
        let Some(Follower { page, run_index }) = &self.follower else { return };
        let Some(result) = self.results.get(*run_index) else {
            return self.progress.iter().for_each(|message| page.send(message));
        };
        self.delivered = run_index + 1;
        if let Some(error) = &result.save_error {
            page.send(&FromWorker::SaveFailed(error.clone()));
        }
        page.send(&result.last_message);
    }

    /// Sends a message of the current run. Returns whether a page follows that run.
    pub fn send(&self, message: &FromWorker) -> bool {
        match &self.follower {
            Some(Follower { page, run_index })
                if page.is_open() && *run_index == self.results.len() =>
            {
                page.send(message);
                true
            }
            _ => false,
        }
    }

    /// Keeps a message of the current run, if a page needs it to catch up.
    pub fn keep_progress(&mut self, message: FromWorker) {
        if !matches!(message, FromWorker::Snapshot(_) | FromWorker::RunCheckpoint(_)) {
            self.progress.retain(|older| discriminant(older) != discriminant(&message));
            self.progress.push(message);
        }
    }

    /// Sends the result to the page, and keeps it for a page that asks later.
    pub fn end_current_run(&mut self, ended: EndedRun) {
        if let Some(error) = &ended.save_error {
            self.send(&FromWorker::SaveFailed(error.clone()));
        }
        let was_delivered = self.send(&ended.last_message);
        self.results.push(ended);
        if was_delivered {
            self.delivered = self.results.len();
        }
        self.progress.clear();
    }
}
