//! Keeps track of which parts of a run have been reported.

use fwit_run_file::browsers::BrowserResult;

use super::clients::ClientRange;
use super::error::MergeError;
use super::run_time::seconds_since;
use crate::run::view::SubscriberStats;

#[derive(Debug)]
struct ReportedPart {
    result: BrowserResult,
    /// When it began, µs since 1970, by the clock of the merging program. `None` if it was lost.
    start_us: Option<i64>,
    subscribers: Vec<SubscriberStats>,
}

/// One slot per part, in the order of the parts. A slot is filled once, at an index from
/// [`PartSlots::pending_index`].
#[derive(Debug)]
pub(super) struct PartSlots(Vec<Option<ReportedPart>>);

/// Both lists are in the order of the parts.
#[derive(Default)]
pub(super) struct PartResults {
    pub browsers: Vec<BrowserResult>,
    pub subscribers: Vec<SubscriberStats>,
}

impl PartSlots {
    pub(super) fn new(count: u32) -> PartSlots {
        PartSlots((0..count).map(|_| None).collect())
    }

    pub(super) fn count(&self) -> u32 {
        self.0.len() as u32
    }

    /// The parts that were added, each with its start.
    pub(super) fn added(&self) -> impl Iterator<Item = (&BrowserResult, i64)> {
        self.0.iter().flatten().filter_map(|part| Some((&part.result, part.start_us?)))
    }

    pub(super) fn starts_us(&self) -> impl Iterator<Item = i64> {
        self.added().map(|(_, start_us)| start_us)
    }

    /// The indexes of the parts that were neither added nor reported as lost.
    pub(super) fn pending(&self) -> Vec<u32> {
        (0..).zip(&self.0).filter(|(_, slot)| slot.is_none()).map(|(index, _)| index).collect()
    }

    /// The index of a part that has not been reported yet.
    pub(super) fn pending_index(&self, part_number: u32) -> Result<usize, MergeError> {
        let unexpected = |reason| MergeError::UnexpectedPart {
            number: part_number.saturating_add(1),
            part_count: self.count(),
            reason,
        };
        match self.0.get(part_number as usize) {
            None => Err(unexpected("there is no such part")),
            Some(Some(_)) => Err(unexpected("it was there before")),
            Some(None) => Ok(part_number as usize),
        }
    }

    pub(super) fn set_lost(&mut self, index: usize, result: BrowserResult) {
        self.0[index] = Some(ReportedPart { result, start_us: None, subscribers: Vec::new() });
    }

    pub(super) fn set_added(
        &mut self,
        index: usize,
        result: BrowserResult,
        start_us: i64,
        subscribers: Vec<SubscriberStats>,
    ) {
        self.0[index] = Some(ReportedPart { result, start_us: Some(start_us), subscribers });
    }

    /// No part may be pending. `ranges` has one entry per part.
    pub(super) fn into_results(self, run_start_us: i64, ranges: &[ClientRange]) -> PartResults {
        let mut results = PartResults::default();
        for (part, range) in self.0.into_iter().flatten().zip(ranges) {
            results.browsers.push(BrowserResult {
                started_s: part.start_us.map_or(0.0, |start| seconds_since(run_start_us, start)),
                first_client: range.first,
                clients: range.count,
                ..part.result
            });
            results.subscribers.extend(part.subscribers);
        }
        results
    }
}
