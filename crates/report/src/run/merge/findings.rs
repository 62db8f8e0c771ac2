//! Merges the errors and the violations of all parts: adds their counts, and keeps the first ones
//! of each kind.
//!
//! Times are in µs since 1970 until the run's start is known.

use std::collections::{BTreeMap, BTreeSet};

use super::exact::{milli, since};
use crate::run::view::{ErrorGroup, ErrorSample};
use fwit_quantities::sample::Outcome;
use fwit_run::slowest::SlowRequest;
use fwit_run::verification::{
    AcknowledgedWrite, Contradiction, Counters, FindingFile, OperationFile, ReadsFile, Unchecked,
    Verification,
};
use fwit_run::verification::{KEPT_MAX, Violation};
use fwit_run::wire::Ended;
use fwit_run::wire::RunFile;
use fwit_stats::errors::{GROUPS_MAX, OTHERS, SAMPLES_MAX};
use fwit_stats::slowest::KEPT;

/// Outcome, operation, node, text.
type Key = (Outcome, String, String, String);

/// Time, part, and value.
type Moment<T> = (i64, u32, T);

#[derive(Debug, Default)]
struct Group {
    count: u64,
    first: i64,
    last: i64,
    samples: Vec<Moment<ErrorSample>>,
}

/// The errors and violations so far.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    errors: BTreeMap<Key, Group>,
    slowest: Vec<Moment<SlowRequest>>,
    checks: Option<Verification>,
    reads: BTreeMap<(String, String), (ReadsFile, u64)>,
    found: Vec<Moment<FindingFile>>,
    /// Contradictions, each with the start of its part.
    contradictions: Vec<Moment<Contradiction>>,
    /// Parts whose writes were not checked.
    unchecked: BTreeSet<u32>,
}

impl Findings {
    /// Adds the errors and violations of a part that began at this time.
    pub(super) fn add(&mut self, part: u32, start_us: i64, run: &mut RunFile) {
        let at = |us: u64| start_us.saturating_add_unsigned(us);
        for group in std::mem::take(&mut run.errors) {
            let samples = group.samples.into_iter().map(|s| (at(s.at_us), part, s));
            let (first, last) = (at(group.first_us), at(group.last_us));
            let more = Group { count: group.count, first, last, samples: samples.collect() };
            let key = (group.outcome, group.op, group.node, group.text);
            self.errors.entry(key).or_default().add(more);
        }
        let slowest = std::mem::take(&mut run.slowest);
        self.slowest.extend(slowest.into_iter().map(|slow| (at(slow.at_us), part, slow)));
        match run.verification.take() {
            Some(checks) => {
                // Its writes were not read back, but its reads were checked until it was
                // interrupted.
                if run.ended == Ended::Recovered {
                    self.unchecked.insert(part);
                }
                self.check(part, start_us, checks);
            }
            None => {
                self.unchecked.insert(part);
            }
        }
    }

    /// Adds the results of `verify` of a part or a period.
    pub(crate) fn check(&mut self, part: u32, start_us: i64, mut more: Verification) {
        for reads in std::mem::take(&mut more.reads) {
            let (sum, stale) =
                self.reads.entry((reads.op.clone(), reads.node.clone())).or_default();
            let time = milli(reads.stale_mean_us).saturating_mul(reads.stale);
            *stale = stale.saturating_add(time);
            sum.checked = sum.checked.saturating_add(reads.checked);
            sum.stale = sum.stale.saturating_add(reads.stale);
            sum.broken = sum.broken.saturating_add(reads.broken);
            sum.foreign = sum.foreign.saturating_add(reads.foreign);
            sum.refused = sum.refused.saturating_add(reads.refused);
            sum.stale_foreign = sum.stale_foreign.saturating_add(reads.stale_foreign);
            sum.unjudged = sum.unjudged.saturating_add(reads.unjudged);
            sum.stale_max_us = sum.stale_max_us.max(reads.stale_max_us);
        }
        let found = std::mem::take(&mut more.findings).into_iter();
        self.found.extend(found.map(|f| (start_us.saturating_add_unsigned(f.at_us), part, f)));
        self.found.sort_by(|a, b| (a.0, a.1, &a.2.key).cmp(&(b.0, b.1, &b.2.key)));
        let mut kept: BTreeMap<(Violation, bool), usize> = BTreeMap::new();
        self.found.retain(|(_, _, finding)| {
            let of_kind = kept.entry((finding.what, finding.is_allowed)).or_default();
            *of_kind += 1;
            *of_kind <= KEPT_MAX
        });
        let order = more.linearizable.take();
        let sum = self.checks.get_or_insert_default();
        if let Some(more) = order {
            let kept = more.contradictions.into_iter().map(|c| (start_us, part, c));
            self.contradictions.extend(kept);
            self.contradictions.sort_by(|a, b| (a.1, &a.2.key).cmp(&(b.1, &b.2.key)));
            self.contradictions.truncate(KEPT_MAX);
            let first = sum.linearizable.is_none();
            let all = sum.linearizable.get_or_insert_default();
            // Each browser has its own keys, so the check is valid if at least one browser did it.
            all.not_checked = more.not_checked.filter(|_| first || all.not_checked.is_some());
            for (sum, more) in [
                (&mut all.keys, more.keys),
                (&mut all.operations, more.operations),
                (&mut all.broken, more.broken),
                (&mut all.forgotten, more.forgotten),
            ] {
                *sum = sum.saturating_add(more);
            }
        }
        sum.has_value_location |= more.has_value_location;
        for (sum, more) in [
            (sum.values_compared.get_or_insert_default(), more.values_compared.unwrap_or_default()),
            (&mut sum.compared_across_nodes, more.compared_across_nodes),
            (&mut sum.present, more.present),
            (&mut sum.late, more.late),
            (&mut sum.missing, more.missing),
            (&mut sum.outdated, more.outdated),
            (&mut sum.foreign, more.foreign),
            (&mut sum.refused, more.refused),
            (&mut sum.differs, more.differs),
            (&mut sum.not_compared, more.not_compared),
            (&mut sum.unchecked, more.unchecked),
            (&mut sum.counters.right, more.counters.right),
            (&mut sum.counters.low, more.counters.low),
            (&mut sum.counters.high, more.counters.high),
            (&mut sum.counters.lost, more.counters.lost),
            (&mut sum.counters.extra, more.counters.extra),
        ] {
            *sum = sum.saturating_add(more);
        }
        let Counters { unchecked, .. } = &mut sum.counters;
        reasons(unchecked, more.counters.unchecked);
        reasons(&mut sum.reasons, more.reasons);
    }

    /// Parts whose writes were not checked.
    pub(super) fn unchecked(&self) -> &BTreeSet<u32> {
        &self.unchecked
    }

    /// The slowest requests of each operation. `firsts`: as for [`Findings::finish`].
    pub(super) fn slowest(&mut self, run_us: i64, firsts: &[(u32, u32)]) -> Vec<SlowRequest> {
        let all = std::mem::take(&mut self.slowest).into_iter().map(|(at, part, slow)| {
            let client = slow.client.map(|number| client(firsts, part, number));
            SlowRequest { at_us: since(run_us, at), client, ..slow }
        });
        let mut all: Vec<SlowRequest> = all.collect();
        all.sort_by(|a, b| {
            a.op.cmp(&b.op).then(b.took_us.cmp(&a.took_us)).then(a.at_us.cmp(&b.at_us))
        });
        let mut kept = BTreeMap::<String, usize>::new();
        all.retain(|slow| {
            let kept = kept.entry(slow.op.clone()).or_default();
            *kept += 1;
            *kept <= KEPT
        });
        all
    }

    /// The groups of errors, most frequent first, and the results of the checks. `firsts` has the
    /// number of each part's first client.
    pub(crate) fn finish(
        mut self,
        run_us: i64,
        firsts: &[(u32, u32)],
    ) -> (Vec<ErrorGroup>, Option<Verification>) {
        let client = |part: u32, number: u32| client(firsts, part, number);
        let mut errors: Vec<(Key, Group)> = self.errors.into_iter().collect();
        let order =
            |a: &(Key, Group), b: &(Key, Group)| b.1.count.cmp(&a.1.count).then(a.0.cmp(&b.0));
        errors.sort_by(order);
        if errors.len() > GROUPS_MAX {
            let mut others: BTreeMap<Key, Group> = BTreeMap::new();
            for ((outcome, op, node, _), group) in errors.split_off(GROUPS_MAX) {
                others.entry((outcome, op, node, OTHERS.into())).or_default().add(group);
            }
            errors.extend(others);
            errors.sort_by(order);
        }
        let group = |((outcome, op, node, text), group): (Key, Group)| ErrorGroup {
            outcome,
            op,
            node,
            text,
            count: group.count,
            first_us: since(run_us, group.first),
            last_us: since(run_us, group.last),
            samples: Vec::from_iter(group.samples.into_iter().map(|(at, part, sample)| {
                let (at_us, client) = (since(run_us, at), client(part, sample.client));
                ErrorSample { at_us, client, ..sample }
            })),
        };
        let errors = errors.into_iter().map(group).collect();
        if let Some(checks) = &mut self.checks {
            checks.reads =
                Vec::from_iter(self.reads.into_iter().map(|((op, node), (sum, stale))| {
                    let mean = stale as f64 / 1e3 / sum.stale.max(1) as f64;
                    ReadsFile { op, node, stale_mean_us: fwit_run::hist::short(mean), ..sum }
                }));
            checks.findings =
                Vec::from_iter(self.found.into_iter().map(|(at, part, f)| FindingFile {
                    at_us: since(run_us, at),
                    // Both times move by the start of the part.
                    acknowledged: f.acknowledged.clone().map(|write| AcknowledgedWrite {
                        at_us:
                            since(run_us, at).saturating_sub(f.at_us.saturating_sub(write.at_us)),
                        ..write
                    }),
                    client: f.client.map(|number| client(part, number)),
                    ..f
                }));
            if let Some(order) = &mut checks.linearizable {
                let moved = |(start, part, c): Moment<Contradiction>| {
                    let at = |us: u64| since(run_us, start.saturating_add_unsigned(us));
                    let operations = c.operations.into_iter().map(|op| OperationFile {
                        client: client(part, op.client),
                        began_us: at(op.began_us),
                        ended_us: op.ended_us.map(at),
                        ..op
                    });
                    Contradiction { key: c.key, operations: operations.collect() }
                };
                order.contradictions = self.contradictions.into_iter().map(moved).collect();
            }
            let missing = checks.findings.iter().filter(|f| f.what == Violation::Missing);
            checks.examples = missing.map(|f| f.key.clone()).collect();
            checks.examples.sort_unstable();
        }
        (errors, self.checks)
    }
}

/// Converts the number of a part's client to its number in the merged run.
fn client(firsts: &[(u32, u32)], part: u32, number: u32) -> u32 {
    firsts.get(part as usize).map_or(0, |range| range.0).saturating_add(number)
}

impl Group {
    fn add(&mut self, more: Group) {
        let new = self.count == 0;
        self.first = if new { more.first } else { self.first.min(more.first) };
        self.last = if new { more.last } else { self.last.max(more.last) };
        self.count = self.count.saturating_add(more.count);
        self.samples.extend(more.samples);
        self.samples.sort_by_key(|(at, part, sample)| (*at, *part, sample.client));
        self.samples.truncate(SAMPLES_MAX);
    }
}

/// Adds the counts of unchecked keys, by reason.
fn reasons(sums: &mut Vec<Unchecked>, more: Vec<Unchecked>) {
    more.into_iter().for_each(|unchecked| unchecked.add_to(sums));
    sums.sort_by(|a, b| a.why.cmp(&b.why));
}
