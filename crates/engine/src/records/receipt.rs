//! What the response to one request has shown about the records that its captures name.

use fwit_plan::protocol::{SetupId, TeardownStep};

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
    /// Whether its path or its body had a value that is new in every run.
    pub has_unique_value: bool,
    /// By the names of the captures.
    pub sources: Vec<(String, IdSource)>,
}

impl Receipt {
    pub fn source_of(&self, name: &str) -> IdSource {
        let found = self.sources.iter().find(|(other, _)| other == name);
        found.map_or(IdSource::OtherResponse, |(_, source)| *source)
    }

    /// Whether a capture is from a list or a read. The page after a write's redirect is neither.
    pub fn has_listed(&self, name: &str) -> bool {
        let source = self.source_of(name);
        source == IdSource::List || source == IdSource::OtherResponse && !self.is_write
    }
}

/// One receipt for each request of a setup that has succeeded.
#[derive(Debug, Default)]
pub(crate) struct SetupReceipts {
    steps: Vec<Receipt>,
    /// For each of them, the data files and rows that it has drawn, in order.
    rows: Vec<Vec<(String, usize)>>,
    has_failed_write: bool,
}

impl SetupReceipts {
    pub fn add(&mut self, receipt: Receipt, rows: Vec<(String, usize)>) {
        self.steps.push(receipt);
        self.rows.push(rows);
    }

    pub fn record_failed_write(&mut self) {
        self.has_failed_write = true;
    }

    pub fn count(&self) -> usize {
        self.steps.len()
    }

    pub fn get(&self, step: usize) -> Option<&Receipt> {
        self.steps.get(step)
    }

    pub fn has_created(&self, step: usize) -> bool {
        self.get(step).is_some_and(|receipt| receipt.effect == WriteEffect::Created)
    }

    /// Also if a rule has accepted the refusal.
    pub fn has_refused_write(&self) -> bool {
        self.has_failed_write
            || self.steps.iter().any(|it| it.is_write && it.effect == WriteEffect::FoundExisting)
    }

    pub fn may_have_created_any_record(&self) -> bool {
        self.steps.iter().any(|step| step.is_write && step.effect != WriteEffect::FoundExisting)
    }

    /// The rows of the request with the index `first`, and then those of all requests.
    pub fn rows_from(&self, first: Option<usize>) -> Vec<(String, usize)> {
        let first = first.and_then(|step| self.rows.get(step));
        first.into_iter().chain(&self.rows).flatten().cloned().collect()
    }
}

/// The setups whose captures a request can use.
#[derive(Clone, Copy)]
pub(crate) struct Setups<'a> {
    pub run: &'a SetupReceipts,
    pub client: &'a SetupReceipts,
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

    pub fn undone_by(self, step: &TeardownStep) -> &'a SetupReceipts {
        if step.operation.is_client_step { self.client } else { self.run }
    }
}
