//! Numbers the clients of all parts consecutively.

use std::collections::BTreeMap;

use fwit_run_file::format::ClientRecord;

/// Prefix of a client's name, before its number.
const CLIENT_NAME_PREFIX: &str = "entity-";
/// A name's number may exceed the count of its part's clients by less than this. That keeps the
/// numbers of a damaged file from overflowing.
const MAX_NUMBER_GAP: u32 = 10_000;

/// The numbers of a part's clients in the merged run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClientRange {
    pub first: u32,
    pub count: u32,
}

/// Converts the number of a part's client to its number in the merged run. A part without a range
/// keeps its numbers.
pub(super) fn merged_client_number(ranges: &[ClientRange], part: u32, number: u32) -> u32 {
    ranges.get(part as usize).map_or(0, |range| range.first).saturating_add(number)
}

/// The clients of each part, with their numbers in that part.
#[derive(Debug, Default)]
pub(super) struct MergedClients {
    by_part: BTreeMap<u32, Vec<(u32, ClientRecord)>>,
}

impl MergedClients {
    pub fn add_part(&mut self, part: u32, list: Vec<ClientRecord>) {
        let number_limit = list.len() as u32 + MAX_NUMBER_GAP;
        let with_number = |(index, client): (u32, ClientRecord)| {
            let parsed = client.name.strip_prefix(CLIENT_NAME_PREFIX).and_then(|n| n.parse().ok());
            (parsed.filter(|n| *n < number_limit).unwrap_or(index), client)
        };
        self.by_part.insert(part, (0..).zip(list).map(with_number).collect());
    }

    /// One for each part. It includes the clients that the user added during the run.
    pub fn client_number_ranges(
        &self,
        planned_counts: impl Iterator<Item = u32>,
    ) -> Vec<ClientRange> {
        let mut ranges = Vec::new();
        let mut first = 0;
        for (part, planned) in (0_u32..).zip(planned_counts) {
            let clients = self.by_part.get(&part).into_iter().flatten();
            let count = clients.map(|(number, _)| number + 1).fold(planned, u32::max);
            ranges.push(ClientRange { first, count });
            first += count;
        }
        ranges
    }

    /// All clients, with their new numbers from these ranges.
    pub fn into_renumbered(self, ranges: &[ClientRange]) -> Vec<ClientRecord> {
        let mut all = Vec::new();
        for (part, list) in self.by_part {
            for (number, client) in list {
                let number = merged_client_number(ranges, part, number);
                all.push(ClientRecord { name: format!("{CLIENT_NAME_PREFIX}{number}"), ..client });
            }
        }
        all
    }
}
