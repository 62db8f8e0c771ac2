//! Asks the ledger about the requests that change what a setup has created or found: those of both
//! teardowns, and the operations that have a setup's ID.

use fwit_plan::plan::{Plan, Population};
use fwit_plan::protocol::{CapturedId, Operation, Protocol, SetupId, TeardownStep};
use fwit_run_file::text_format::format_count_with_noun;

use super::session::WorkloadSession;
use crate::identity::state::{Identities, Identity};
use crate::records::ledger::{Authorization, Change, Refusal};
use crate::records::receipt::Setups;
use crate::run_state::SharedRunState;

const CONSENT_ADVICE: &str = "To send it anyway, add “changes_listed_records: true” to it";

/// A teardown request that may be sent.
#[derive(Debug)]
pub(crate) struct DueStep<'a> {
    pub index: usize,
    pub operation: &'a Operation,
    _authorization: Authorization,
}

#[derive(Debug)]
pub(crate) struct SetupRecords<'a> {
    plan: &'a Plan,
    protocol: &'a Protocol,
    session: &'a WorkloadSession,
    identities: &'a Identities,
}

impl<'a> SetupRecords<'a> {
    pub fn new<T, C>(run: &'a SharedRunState<T, C>) -> Self {
        SetupRecords {
            plan: &run.plan,
            protocol: &run.protocol,
            session: &run.session,
            identities: &run.identities,
        }
    }

    /// Fails if the load would change a record that no setup has created. Such an ID is the same in
    /// every pass, so withholding the requests would leave another load than the planned one.
    pub(crate) fn check_operations(&self) -> Result<(), String> {
        for (operation, decision) in self.decide_operations() {
            if let Err(refusal) = decision {
                return Err(format!(
                    "The load was not started: “{}” would change a record of the setup, but {}. {CONSENT_ADVICE}.",
                    operation.name,
                    describe_refusal(refusal)
                ));
            }
        }
        Ok(())
    }

    /// Those of `steps` that an identity may send, and has not sent yet.
    pub(crate) fn due_steps(
        &self,
        steps: &'a [TeardownStep],
        identity: &Identity,
    ) -> Vec<DueStep<'a>> {
        let due = steps.iter().enumerate().filter_map(|(index, step)| {
            let is_sent =
                step.operation.is_client_step && identity.setup.has_finished_teardown_step(index);
            let authorization = self.decide_teardown(step, identity)?.ok().filter(|_| !is_sent)?;
            Some(DueStep { index, operation: &step.operation, _authorization: authorization })
        });
        due.collect()
    }

    /// A clause for each request of the run's teardown that the guard withholds.
    pub(crate) fn describe_remains_of_run(&self) -> Vec<String> {
        self.describe_remains(self.protocol.teardown_requests())
    }

    /// The same for the clients, and for what their unfinished setups may have created.
    pub(crate) fn describe_remains_of_clients(&self) -> Vec<String> {
        let steps = &self.protocol.client_steps().teardown;
        let unconfirmed = self
            .identities
            .clients
            .iter()
            .filter(|client| client.setup.has_unconfirmed_step())
            .count();
        let mut remains = Vec::new();
        if unconfirmed > 0 && !steps.is_empty() {
            remains.push(format!(
                "a setup request of {} had no usable response, so what it created may remain",
                format_count_with_noun(unconfirmed as u64, "client")
            ));
        }
        remains.extend(self.describe_remains(steps));
        remains
    }

    fn describe_remains(&self, steps: &[TeardownStep]) -> Vec<String> {
        let remains = steps.iter().filter_map(|step| {
            let reasons = self.senders_of(step).filter_map(|it| self.find_obstacle(step, it));
            let reasons = Vec::from_iter(reasons);
            let clients = for_clients(step, reasons.len());
            Some(format!(
                "{} was not sent{clients}, because {}",
                step.operation.name,
                reasons.first()?
            ))
        });
        remains.collect()
    }

    /// Why an identity does not send a teardown request, if that may leave something behind.
    fn find_obstacle(&self, step: &TeardownStep, identity: &Identity) -> Option<String> {
        match self.decide_teardown(step, identity) {
            Some(decision) => {
                Some(format!("{}. {CONSENT_ADVICE}", describe_refusal(decision.err()?)))
            }
            None => {
                let may_remain = step.may_change_record()
                    && identity.setup.receipts.borrow().may_have_created_any_record();
                may_remain.then(|| "the setup did not finish. What it created may remain".into())
            }
        }
    }

    /// One decision for each setup's ID in the load, and each identity that is set up.
    fn decide_operations(&self) -> Vec<(&'a Operation, Result<Authorization, Refusal>)> {
        let ledger = self.session.ledger.borrow();
        let mut decisions = Vec::new();
        for population in self.plan.populations() {
            let is_sender = |identity: &&Identity| {
                let is_member = |client| self.plan.population_of(client).flow == population.flow;
                identity.is_usable() && identity.client.is_none_or(is_member)
            };
            for (operation, id) in self.list_setup_ids(&population) {
                for identity in self.owners(id.is_of_client).filter(is_sender) {
                    let decision = self.with_setups(identity, |setups| {
                        ledger.authorize(Change::SetupCapture {
                            access: &operation.access,
                            id,
                            setups,
                        })
                    });
                    decisions.push((operation, decision));
                }
            }
        }
        decisions
    }

    /// The IDs of setups by which these clients change records, with the operations that do.
    fn list_setup_ids(&self, population: &Population) -> Vec<(&'a Operation, &'a SetupId)> {
        let operations = self.protocol.operations();
        let mut ids = Vec::new();
        for (operation, _) in operations
            .iter()
            .zip(self.plan.weights_of(population))
            .filter(|(_, weight)| *weight > 0)
        {
            ids.extend(operation.access.setup_ids.iter().map(|id| (operation, id)));
        }
        let flows = self.plan.flows_of(population).map(|(index, _)| &self.protocol.flows()[index]);
        for step in flows.flat_map(|flow| &flow.steps) {
            for id in &step.records.changed_ids {
                if let CapturedId::Setup(id) = id {
                    ids.push((&operations[step.op], id));
                }
            }
        }
        ids
    }

    /// `None` if the setup has not come far enough.
    fn decide_teardown(
        &self,
        step: &TeardownStep,
        identity: &Identity,
    ) -> Option<Result<Authorization, Refusal>> {
        let is_reached = if step.operation.is_client_step {
            identity.setup.has_reached(step)
        } else {
            self.session.setup.is_complete() || self.undoes_record_of_run(step, identity)
        };
        let ledger = self.session.ledger.borrow();
        is_reached.then(|| {
            self.with_setups(identity, |setups| ledger.authorize(Change::Teardown { step, setups }))
        })
    }

    /// Whether a request of the run's teardown is safe after an incomplete setup, which may have failed
    /// because real data has the same name.
    fn undoes_record_of_run(&self, step: &TeardownStep, identity: &Identity) -> bool {
        self.with_setups(identity, |setups| {
            let ids = &step.operation.access.setup_ids;
            let has_new_ids = !ids.is_empty() && ids.iter().all(|id| setups.has_created(id));
            let is_created = step.create_by_path.is_some_and(|it| setups.run.has_created(it));
            step.required_steps.max(1) <= setups.run.count()
                && (step.has_name_of_run || has_new_ids || is_created)
        })
    }

    fn with_setups<R>(&self, identity: &Identity, read: impl FnOnce(Setups<'_>) -> R) -> R {
        read(Setups {
            run: &self.session.setup.receipts.borrow(),
            client: &identity.setup.receipts.borrow(),
        })
    }

    /// The rows of data files that a teardown request takes: those of its own setup come first.
    pub(super) fn rows_for(
        &self,
        step: &TeardownStep,
        identity: &Identity,
    ) -> Vec<(String, usize)> {
        self.with_setups(identity, |setups| {
            [setups.undone_by(step).rows_from(step.row_step), setups.run.rows_from(None)].concat()
        })
    }

    fn senders_of(&self, step: &TeardownStep) -> impl Iterator<Item = &'a Identity> {
        self.owners(step.operation.is_client_step)
    }

    fn owners(&self, are_clients: bool) -> impl Iterator<Item = &'a Identity> {
        let Identities { run, clients } = self.identities;
        let owners = if are_clients { clients.as_slice() } else { std::slice::from_ref(run) };
        owners.iter().map(|identity| &**identity)
    }
}

fn for_clients(step: &TeardownStep, count: usize) -> String {
    if !step.operation.is_client_step {
        return String::new();
    }
    format!(" for {}", format_count_with_noun(count as u64, "client"))
}

fn describe_refusal(refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::Foreign => {
            "its ID is from a list, a read or the page after a redirect, so it may be an existing record"
        }
        Refusal::ExistedBefore => "the setup found an existing record",
        Refusal::NamedByUser => "its ID is from an update that got no status 201",
        Refusal::SetupRefused => {
            "a write of the setup was refused, so the record may have existed before"
        }
        Refusal::Undecided | Refusal::NotProvenNew | Refusal::MayBeReused => {
            "the setup request that returned its ID got no status 201, and had no unique value such as ${run}"
        }
    }
}
