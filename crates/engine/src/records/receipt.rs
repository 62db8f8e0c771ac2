//! What the response to one request has shown about the records that its captures name.

use std::cell::RefCell;
use std::iter::successors;

use fwit_plan::protocol::{ProvingWrite, SetupId, TeardownStep};

/// Where a response had a captured ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IdSource {
    /// It is the one ID in a write's own response.
    OwnResponse,
    /// The same, but as the only item of a list.
    OnlyItem,
    /// Its own item has a value that this run has generated.
    ItemWithUniqueValue,
    List,
    /// In the response to a read, or on the page after a redirect.
    OtherResponse,
}

impl IdSource {
    pub fn is_foreign(self) -> bool {
        matches!(self, IdSource::List | IdSource::OtherResponse)
    }
}

/// What a successful request says about its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WriteEffect {
    Created,
    FoundExisting,
    Unstated,
}

impl WriteEffect {
    pub fn from_status(status: u16) -> WriteEffect {
        match status {
            201 => WriteEffect::Created,
            404 => WriteEffect::Unstated,
            // A rule has accepted this refusal, as in “create it unless it exists”.
            400.. => WriteEffect::FoundExisting,
            _ => WriteEffect::Unstated,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Receipt {
    pub is_write: bool,
    pub effect: WriteEffect,
    /// Whether its status was 2xx.
    pub has_found_record: bool,
    /// Whether its path or its body had a value that is new in every run.
    pub has_unique_value: bool,
    /// It had no status 201, and its request may return an existing record despite a unique value.
    pub may_be_existing: bool,
    /// By the names of the captures.
    pub sources: Vec<(String, IdSource)>,
}

impl Receipt {
    pub fn source_of(&self, name: &str) -> IdSource {
        let found = self.sources.iter().find(|(other, _)| other == name);
        found.map_or(IdSource::OtherResponse, |(_, source)| *source)
    }
}

/// One receipt for each request of a setup that has succeeded.
#[derive(Debug, Default)]
pub(crate) struct SetupReceipts {
    steps: Vec<Receipt>,
    /// It is that of a trial's client, which can't be [compared](Self::compare_clients) with others.
    pub is_alone: bool,
}

impl SetupReceipts {
    pub fn add(&mut self, receipt: Receipt) {
        self.steps.push(receipt);
    }

    pub fn count(&self) -> usize {
        self.steps.len()
    }

    pub fn get(&self, step: usize) -> Option<&Receipt> {
        self.steps.get(step)
    }

    pub fn effect_of(&self, step: usize) -> Option<WriteEffect> {
        Some(self.get(step)?.effect)
    }

    pub fn has_created(&self, step: usize) -> bool {
        self.effect_of(step) == Some(WriteEffect::Created)
    }

    pub fn related_effects(&self, step: &TeardownStep) -> impl Iterator<Item = WriteEffect> {
        step.related_steps.iter().filter_map(|index| self.effect_of(*index))
    }

    pub fn may_have_created_any_record(&self) -> bool {
        self.steps.iter().any(|step| step.is_write && step.effect != WriteEffect::FoundExisting)
    }

    pub fn may_have_created_target_of(&self, step: &TeardownStep) -> bool {
        let mut proving_writes = step.required_creates.iter().flatten();
        self.related_effects(step).any(|effect| effect != WriteEffect::FoundExisting)
            || proving_writes.any(|write| self.has_created(write.step))
    }

    /// If the server responds to a step with 201 for some clients, the others have found their
    /// records already there.
    pub fn compare_clients(clients: &[&RefCell<SetupReceipts>], step: usize) {
        if clients
            .iter()
            .all(|client| client.borrow().effect_of(step) != Some(WriteEffect::Created))
        {
            return;
        }
        for client in clients {
            if let Some(receipt) = client.borrow_mut().steps.get_mut(step)
                && receipt.effect == WriteEffect::Unstated
            {
                receipt.effect = WriteEffect::FoundExisting;
            }
        }
    }
}

/// The setups whose captures a request can use.
#[derive(Clone, Copy)]
pub(crate) struct Setups<'a> {
    pub run: &'a SetupReceipts,
    pub client: &'a SetupReceipts,
    /// Whether all requests of one sender take the same row of the data file with this name.
    pub has_fixed_row: &'a dyn Fn(&str) -> bool,
}

impl<'a> Setups<'a> {
    pub fn receipt_for(self, id: &SetupId) -> Option<&'a Receipt> {
        self.setup_of(id).get(id.step)
    }

    /// Whether the request that returned the ID had status 201, or an earlier PUT of its record.
    pub fn has_created(self, id: &SetupId) -> bool {
        let mut steps = id.earlier_put.into_iter().chain([id.step]);
        steps.any(|step| self.setup_of(id).has_created(step))
    }

    fn setup_of(self, id: &SetupId) -> &'a SetupReceipts {
        if id.is_of_client { self.client } else { self.run }
    }

    /// The ID, and then those of the records that the setup has only updated to get it.
    pub fn trace_updates(self, id: &'a SetupId) -> impl Iterator<Item = &'a SetupId> {
        successors(Some(id), move |id| id.updated_id.as_deref().filter(|_| !self.has_created(id)))
    }

    /// Whether a teardown request addresses the rows for which the setup has created records.
    pub fn has_rows_of_creates(self, step: &TeardownStep) -> bool {
        let is_fixed = |file: &String| (self.has_fixed_row)(file);
        let is_proof = |write: &ProvingWrite| {
            self.undone_by(step).has_created(write.step) && write.row_files.iter().all(is_fixed)
        };
        step.row_files.iter().all(is_fixed)
            && step.required_creates.iter().all(|writes| writes.iter().any(is_proof))
    }

    pub fn undone_by(self, step: &TeardownStep) -> &'a SetupReceipts {
        if step.operation.is_client_step { self.client } else { self.run }
    }
}
