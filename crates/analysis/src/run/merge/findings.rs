//! Merges the errors and the violations of all parts: adds their counts, and keeps the first ones
//! of each kind.
//!
//! Times are in µs since 1970 until the run's start is known.

mod errors;
mod verification;

use std::collections::{BTreeMap, BTreeSet};

use fwit_run_file::format::{ErrorGroup, RunFile};
use fwit_run_file::slowest::SlowRequest;
use fwit_run_file::timeline::RunEndReason;
use fwit_run_file::verification::VerificationResult;
use fwit_stats::slowest::SLOWEST_PER_OPERATION;

use self::errors::MergedErrors;
use self::verification::MergedVerification;
use super::clients::{ClientRange, merged_client_number};
use super::run_time::micros_since;

/// A value whose times and client numbers are still those of its part.
#[derive(Debug)]
struct FromPart<T> {
    /// Since 1970.
    at_us: i64,
    part: u32,
    value: T,
}

/// The errors and violations so far.
#[derive(Debug, Default)]
pub(super) struct MergedErrorsAndViolations {
    errors: MergedErrors,
    slowest: Vec<FromPart<SlowRequest>>,
    /// `None` until a part has verified something.
    verification: Option<MergedVerification>,
    /// Parts whose writes were not checked.
    unchecked: BTreeSet<u32>,
}

impl MergedErrorsAndViolations {
    /// Adds the errors and violations of a part that began at this time.
    pub(super) fn add_part(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        self.errors.add_part(part, start_us, std::mem::take(&mut run.errors));
        for slow in std::mem::take(&mut run.slowest) {
            let at_us = start_us.saturating_add_unsigned(slow.at_us);
            self.slowest.push(FromPart { at_us, part, value: slow });
        }
        // An interrupted part has checked its reads, but has not read its writes back.
        if run.verification.is_none() || run.ended == RunEndReason::Recovered {
            self.unchecked.insert(part);
        }
        if let Some(result) = run.verification.take() {
            self.verification.get_or_insert_default().add_part(part, start_us, result);
        }
    }

    /// Parts whose writes were not checked.
    pub(super) fn unverified_parts(&self) -> &BTreeSet<u32> {
        &self.unchecked
    }

    /// The slowest requests of each operation.
    pub(super) fn take_slowest_requests(
        &mut self,
        run_start_us: i64,
        clients: &[ClientRange],
    ) -> Vec<SlowRequest> {
        let mut all = Vec::new();
        for FromPart { at_us, part, value: slow } in std::mem::take(&mut self.slowest) {
            let client = slow.client.map(|number| merged_client_number(clients, part, number));
            all.push(SlowRequest { at_us: micros_since(run_start_us, at_us), client, ..slow });
        }
        all.sort_by(|a, b| {
            a.op.cmp(&b.op).then(b.took_us.cmp(&a.took_us)).then(a.at_us.cmp(&b.at_us))
        });
        let mut count_per_op = BTreeMap::<String, usize>::new();
        all.retain(|slow| {
            let count = count_per_op.entry(slow.op.clone()).or_default();
            *count += 1;
            *count <= SLOWEST_PER_OPERATION
        });
        all
    }

    /// The groups of errors, most frequent first, and the verification results.
    pub(super) fn into_errors_and_verification(
        self,
        run_start_us: i64,
        clients: &[ClientRange],
    ) -> (Vec<ErrorGroup>, Option<VerificationResult>) {
        let errors = self.errors.into_groups(run_start_us, clients);
        (errors, self.verification.map(|merged| merged.into_result(run_start_us, clients)))
    }
}
