//! What has been fetched of a job in progress, so that it survives the loss of its browser.

#[derive(Debug)]
pub(crate) enum Checkpoint {
    Nothing,
    /// See `fwit_analysis::run::recovery`.
    Run {
        /// The run without its seconds.
        head: String,
        /// Its seconds, in the order in which they were saved.
        parts: Vec<String>,
    },
    Experiment {
        /// Its file, with the pairs so far.
        file: String,
        finished_periods: u64,
    },
}

impl Checkpoint {
    /// How many parts of a run, or periods of an experiment, need not be fetched again.
    pub(super) fn fetched_count(&self) -> u64 {
        match self {
            Checkpoint::Nothing => 0,
            Checkpoint::Run { parts, .. } => parts.len() as u64,
            Checkpoint::Experiment { finished_periods, .. } => *finished_periods,
        }
    }

    /// Adds what the page has saved since this was fetched.
    pub(super) fn extend(&mut self, newer: Checkpoint) {
        match (self, newer) {
            // An experiment's file says more than one of its runs.
            (_, Checkpoint::Nothing) | (Checkpoint::Experiment { .. }, Checkpoint::Run { .. }) => {}
            (Checkpoint::Run { head, parts }, Checkpoint::Run { head: newer, parts: more }) => {
                *head = newer;
                parts.extend(more);
            }
            (older, newer) => *older = newer,
        }
    }
}
