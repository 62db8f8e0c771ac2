//! Why a sweep of runs or experiments has ended early.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};

/// Ends a sweep, and fails it.
#[derive(Debug)]
pub struct FullStoreError(pub String);

impl std::fmt::Display for FullStoreError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for FullStoreError {}

#[derive(Debug)]
pub struct EarlyEnd<'a> {
    done: usize,
    planned: usize,
    /// `None` if the sweep was stopped.
    error: Option<&'a anyhow::Error>,
}

impl<'a> EarlyEnd<'a> {
    /// `None` for a complete sweep. A full store counts even if the last run has filled it.
    pub fn find(done: usize, planned: usize, error: Option<&'a anyhow::Error>) -> Option<Self> {
        let end = EarlyEnd { done, planned, error };
        (done < planned || end.is_store_full()).then_some(end)
    }

    fn is_store_full(&self) -> bool {
        self.error.is_some_and(anyhow::Error::is::<FullStoreError>)
    }

    /// How far the sweep got, with the error if there is one.
    pub fn describe(&self) -> String {
        let progress = format!("{} of {} done", self.done, self.planned);
        match self.error {
            Some(error) => format!("{progress}: {error:#}"),
            None => progress,
        }
    }

    pub fn to_check(&self) -> Check {
        let status =
            if self.is_store_full() { CheckStatus::Failed } else { CheckStatus::NotChecked };
        let detail = match self.error {
            Some(_) => self.describe(),
            None => format!("{}: stopped", self.describe()),
        };
        Check::new(CheckKind::LoadCompleted, "the sweep ran to its end").with_result(status, detail)
    }
}
