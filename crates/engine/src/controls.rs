//! The user's actions during a run: notes, changes of the load, and faults.

use futures_channel::mpsc::Receiver;
use futures_util::StreamExt;
use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use fwit_model::plan::{Model, chaos};
use serde::{Deserialize, Serialize};

use super::environment::{Clock, Transport, next_or_never};
use super::shared::Shared;
use fwit_run::timeline::EventKind;

/// One action of the user during a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Control {
    /// Sets the number of clients of a closed load, or the requests per second of an open one.
    Level(f64),
    /// Adds a note.
    Note(String),
    /// Causes a fault. The text has the form of a plan's line: `pause leader for 5s`.
    Act(String),
    /// The user has done what they were asked. The index of that request.
    Done(u32),
}

/// Highest rate that the user can set, requests per second.
const RATE_MAX: f64 = 100_000.0;

impl<T: Transport, C: Clock> Shared<T, C> {
    /// Most clients of a run, including those that the user may add to a closed load.
    pub fn capacity(&self) -> u32 {
        let clients = self.plan.load.clients;
        let may_grow =
            matches!(self.plan.load.model, Model::Closed { .. }) && self.plan.cluster.sim.is_none();
        if may_grow { clients.saturating_mul(4).clamp(100, 10_000).max(clients) } else { clients }
    }

    /// Executes the user's actions as they arrive. Returns when the channel is closed and all
    /// actions are done.
    pub async fn obey(&self, mut controls: Receiver<Control>) {
        let mut acts = FuturesUnordered::new();
        let mut open = true;
        while open || !acts.is_empty() {
            let act = next_or_never(&mut acts);
            let control = async {
                if !open {
                    std::future::pending::<()>().await;
                }
                controls.next().await
            };
            let control = match select(std::pin::pin!(control), std::pin::pin!(act)).await {
                Either::Left((control, _)) => control,
                Either::Right(_) => continue,
            };
            match control {
                None => open = false,
                Some(Control::Level(level)) => self.set_level(level),
                Some(Control::Note(words)) => self.note(EventKind::Note, &words),
                Some(Control::Done(place)) => self.was_done(place as usize),
                Some(Control::Act(text)) => {
                    let names: Vec<String> =
                        self.plan.cluster.nodes.iter().map(|n| n.name.clone()).collect();
                    match chaos::parse_action(&text, &self.protocol, &names) {
                        Ok(action) => acts.push(async move {
                            self.carry_out(&text, &action, &mut self.by_hand()).await;
                        }),
                        Err(error) => self.note(EventKind::Fault, &format!("{text}: {error}")),
                    }
                }
            }
        }
    }

    /// Adds an event to the timeline.
    pub fn note(&self, kind: EventKind, words: &str) {
        if !words.trim().is_empty() {
            self.timeline.borrow_mut().add(kind, words, self.clock.now());
        }
    }

    /// Changes the load.
    fn set_level(&self, level: f64) {
        if !level.is_finite() || level < 0.0 {
            return;
        }
        let (level, words) = match self.plan.load.model {
            Model::Closed { .. } => {
                let level = level.round().min(f64::from(self.capacity()));
                (level, format!("{level} clients"))
            }
            Model::Open { .. } => {
                let level = level.clamp(0.01, RATE_MAX);
                (level, format!("{level} requests/s"))
            }
        };
        self.level.set(Some(level));
        self.removed.set(0);
        self.want_clients();
        self.note(EventKind::Level, &words);
    }

    /// The current load that the plan or the user wants: clients, or requests per second.
    pub fn wanted(&self) -> f64 {
        let (start, _, _) = self.windows.get();
        let planned = || self.plan.load.target(self.clock.now().since(start));
        self.level.get().unwrap_or_else(planned)
    }
}
