//! Adds up the groups of errors of all parts, and keeps the earliest samples of each.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::format::ErrorGroup;
use fwit_stats::error_groups::{
    ErrorSample, MAX_ERROR_GROUPS, MAX_SAMPLES_PER_GROUP, OVERFLOW_GROUP_MESSAGE,
};

use super::FromPart;
use crate::run::merge::clients::{ClientRange, merged_client_number};
use crate::run::merge::run_time::micros_since;

/// Its order is that of equally frequent groups.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey {
    outcome: RequestOutcome,
    op: String,
    node: String,
    last_node: Option<String>,
    text: String,
}

/// Times are since 1970.
#[derive(Debug, Default)]
struct GroupSums {
    count: u64,
    first_us: i64,
    last_us: i64,
    samples: Vec<FromPart<ErrorSample>>,
}

impl GroupSums {
    fn merge(&mut self, more: GroupSums) {
        let is_empty = self.count == 0;
        self.first_us = if is_empty { more.first_us } else { self.first_us.min(more.first_us) };
        self.last_us = if is_empty { more.last_us } else { self.last_us.max(more.last_us) };
        self.count = self.count.saturating_add(more.count);
        self.samples.extend(more.samples);
        self.samples.sort_by_key(|sample| (sample.at_us, sample.part, sample.value.client));
        self.samples.truncate(MAX_SAMPLES_PER_GROUP);
    }
}

#[derive(Debug, Default)]
pub(super) struct MergedErrors {
    groups: BTreeMap<GroupKey, GroupSums>,
}

impl MergedErrors {
    pub fn add_part(&mut self, part: u32, start_us: i64, errors: Vec<ErrorGroup>) {
        let since_1970 = |us: u64| start_us.saturating_add_unsigned(us);
        for group in errors {
            let ErrorGroup {
                outcome,
                op,
                node,
                last_node,
                text,
                count,
                first_us,
                last_us,
                samples,
            } = group;
            let with_origin = |sample: ErrorSample| FromPart {
                at_us: since_1970(sample.at_us),
                part,
                value: sample,
            };
            let more = GroupSums {
                count,
                first_us: since_1970(first_us),
                last_us: since_1970(last_us),
                samples: samples.into_iter().map(with_origin).collect(),
            };
            let key = GroupKey { outcome, op, node, last_node, text };
            self.groups.entry(key).or_default().merge(more);
        }
    }

    /// The most frequent comes first. Beyond [`MAX_ERROR_GROUPS`], groups lose their own messages.
    pub fn into_groups(self, run_start_us: i64, clients: &[ClientRange]) -> Vec<ErrorGroup> {
        let mut groups = Vec::from_iter(self.groups);
        sort_by_frequency(&mut groups);
        if groups.len() > MAX_ERROR_GROUPS {
            let mut overflow = BTreeMap::<GroupKey, GroupSums>::new();
            for (key, sums) in groups.split_off(MAX_ERROR_GROUPS) {
                let key = GroupKey { text: OVERFLOW_GROUP_MESSAGE.into(), ..key };
                overflow.entry(key).or_default().merge(sums);
            }
            groups.extend(overflow);
            sort_by_frequency(&mut groups);
        }
        groups
            .into_iter()
            .map(|(key, sums)| to_error_group(key, sums, run_start_us, clients))
            .collect()
    }
}

fn sort_by_frequency(groups: &mut [(GroupKey, GroupSums)]) {
    groups.sort_by(|(a_key, a), (b_key, b)| b.count.cmp(&a.count).then(a_key.cmp(b_key)));
}

fn to_error_group(
    key: GroupKey,
    sums: GroupSums,
    run_start_us: i64,
    clients: &[ClientRange],
) -> ErrorGroup {
    let GroupKey { outcome, op, node, last_node, text } = key;
    let samples = sums.samples.into_iter().map(|FromPart { at_us, part, value }| ErrorSample {
        at_us: micros_since(run_start_us, at_us),
        client: merged_client_number(clients, part, value.client),
        ..value
    });
    ErrorGroup {
        outcome,
        op,
        node,
        last_node,
        text,
        count: sums.count,
        first_us: micros_since(run_start_us, sums.first_us),
        last_us: micros_since(run_start_us, sums.last_us),
        samples: samples.collect(),
    }
}
