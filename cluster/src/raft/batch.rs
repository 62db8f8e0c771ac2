//! Group commit: commands that arrive while a log entry is being written to disk go together into
//! the next entry.
//!
//! openraft 0.9 waits for the disk after each entry, so one entry per command would mean one fsync
//! per command. With one entry per batch, all waiting commands share an fsync (Gray and Reuter,
//! Transaction Processing, 1992, 9.4: group commit). The order of arrival is kept.

use std::sync::Arc;
use std::time::Duration;

use openraft::error::ClientWriteError;
use openraft::raft::ClientWriteResponse;
use tokio::sync::{Semaphore, mpsc, oneshot};

use super::state::{CommandOutcome, WriteCommand};
use super::{CommandBatch, Raft, TypeConfig};

/// Maximum number of commands in one entry.
const MAX_BATCH_COMMANDS: usize = 256;
/// Maximum size of one entry, unless a single command is larger.
const MAX_BATCH_BYTES: usize = 1 << 20;
/// Entries in progress at a time: one that is being written to the log, and the next one.
const MAX_ENTRIES_IN_FLIGHT: usize = 2;
/// Length of the queue. If it is full, submitters wait.
const QUEUE_CAPACITY: usize = 4096;

/// Why a command was not acknowledged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SubmitError {
    /// This node does not lead, or no longer does. If it led when the write arrived, the new leader
    /// may still apply the write.
    #[error("leadership has moved; the write may still be applied")]
    NotLeader,
    /// The write was not committed in time. It may still be.
    #[error("timed out waiting for a majority to store the write; it may still be applied")]
    TimedOut,
    /// The node is stopping, or its storage failed, after it had accepted the command.
    #[error("the node's consensus has stopped ({0}); the write may still be applied")]
    Stopped(String),
}

type OutcomeSender = oneshot::Sender<Result<CommandOutcome, SubmitError>>;

/// A command, and where its outcome goes.
#[derive(Debug)]
struct Submission {
    command: WriteCommand,
    reply: OutcomeSender,
}

/// Submits commands and returns their outcomes. Clones share the queue.
#[derive(Debug, Clone)]
pub(crate) struct CommandSubmitter {
    queue: mpsc::Sender<Submission>,
    timeout: Duration,
}

impl CommandSubmitter {
    /// Starts the task that makes batches for `raft`.
    pub fn start(raft: Raft, timeout: Duration) -> Self {
        let (queue, inbox) = mpsc::channel(QUEUE_CAPACITY);
        tokio::spawn(run_batching_loop(raft, inbox));
        Self { queue, timeout }
    }

    /// Submits a command and waits until this node has applied it.
    ///
    /// # Errors
    /// See [`SubmitError`]. After each of them, the command may still be applied.
    pub async fn submit(&self, command: WriteCommand) -> Result<CommandOutcome, SubmitError> {
        let (reply, outcome) = oneshot::channel();
        let stopped = || SubmitError::Stopped("the queue is closed".to_owned());
        let wait = async {
            self.queue.send(Submission { command, reply }).await.map_err(|_| stopped())?;
            outcome.await.map_err(|_| stopped())?
        };
        tokio::time::timeout(self.timeout, wait).await.map_err(|_| SubmitError::TimedOut)?
    }
}

async fn run_batching_loop(raft: Raft, mut inbox: mpsc::Receiver<Submission>) {
    let permits = Arc::new(Semaphore::new(MAX_ENTRIES_IN_FLIGHT));
    // A command from the queue that did not fit into the previous batch.
    let mut next = None;
    loop {
        let first = match next.take() {
            Some(first) => first,
            None => match inbox.recv().await {
                Some(first) => first,
                None => return,
            },
        };
        // Commands that arrive during this wait join the batch.
        let Ok(permit) = permits.clone().acquire_owned().await else { return };
        let Batch { commands, replies, left_over } = collect_batch(first, &mut inbox);
        next = left_over;
        // Submit here, to keep the order, but wait in a separate task.
        let receiver = raft.client_write_ff(CommandBatch(commands)).await;
        tokio::spawn(async move {
            let written = match receiver {
                Ok(receiver) => match receiver.await {
                    Ok(result) => outcomes_from_write_result(result),
                    Err(_) => Err(SubmitError::Stopped("no response".to_owned())),
                },
                Err(fatal) => Err(SubmitError::Stopped(fatal.to_string())),
            };
            drop(permit);
            send_outcomes(replies, &written);
        });
    }
}

/// The commands of one log entry, and their replies in the same order.
struct Batch {
    commands: Vec<WriteCommand>,
    replies: Vec<OutcomeSender>,
    /// It was taken from the queue, but did not fit.
    left_over: Option<Submission>,
}

/// Adds the submissions that are already waiting to the first one, up to the limits of an entry.
fn collect_batch(first: Submission, inbox: &mut mpsc::Receiver<Submission>) -> Batch {
    let mut bytes = first.command.approximate_bytes();
    let mut batch =
        Batch { commands: vec![first.command], replies: vec![first.reply], left_over: None };
    while batch.commands.len() < MAX_BATCH_COMMANDS {
        let Ok(submission) = inbox.try_recv() else { break };
        bytes += submission.command.approximate_bytes();
        if bytes > MAX_BATCH_BYTES {
            batch.left_over = Some(submission);
            break;
        }
        batch.commands.push(submission.command);
        batch.replies.push(submission.reply);
    }
    batch
}

fn send_outcomes(replies: Vec<OutcomeSender>, written: &Result<Vec<CommandOutcome>, SubmitError>) {
    let missing_outcome =
        || SubmitError::Stopped("the state machine gave fewer outcomes than commands".to_owned());
    for (position, reply) in replies.into_iter().enumerate() {
        let outcome = match written {
            Ok(outcomes) => outcomes.get(position).copied().ok_or_else(missing_outcome),
            Err(error) => Err(error.clone()),
        };
        // Sending fails if the submitter has given up.
        let _ = reply.send(outcome);
    }
}

fn outcomes_from_write_result(
    written: Result<ClientWriteResponse<TypeConfig>, ClientWriteFailure>,
) -> Result<Vec<CommandOutcome>, SubmitError> {
    match written {
        Ok(response) => Ok(response.data.0),
        Err(ClientWriteError::ForwardToLeader(_)) => Err(SubmitError::NotLeader),
        Err(error) => Err(SubmitError::Stopped(error.to_string())),
    }
}

type ClientWriteFailure = ClientWriteError<super::NodeId, openraft::BasicNode>;
