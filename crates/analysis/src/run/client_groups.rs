//! Groups the clients of a run by their home nodes, and merges the nodes whose latencies are alike.
//! docs/reference/statistics.md describes the method.

mod recorded;
mod sample;

use std::collections::BTreeSet;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::format::{EstimatedValues, HomeRecord, OutcomeCounts, RunFile};
use fwit_run_file::text_format::join_with_and;
use serde::{Deserialize, Serialize};

pub(crate) use self::recorded::{average_homes, homes_in_seconds, recorded_homes};
pub use self::sample::{LatencySample, Median, MissingSpread, Requests, Spread};
pub(super) use self::sample::{has_unlike_operations, list_operations};
use super::outages::find_outages;
use super::selection::RunSelection;
use crate::judgement::Scope;

/// What a link says if only the medians of its home nodes are exact.
pub(super) const OMITTED_TAILS_LABEL: &str = "details of latencies by home node";
/// Medians that differ by less are alike.
const MIN_GROUP_RATIO: f64 = 1.5;
const MAX_NAMED_NODES: usize = 3;
pub(super) const DIVIDING_KINDS: [OperationKind; 2] = [OperationKind::Read, OperationKind::Write];

/// The clients of some home nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientGroup {
    /// Sorted.
    pub homes: Vec<String>,
    /// It follows “on”: `the leader`, `followers`, `n1 and n2`.
    pub place: String,
}

/// The groups by one operation, or by all of a kind if their latencies are alike.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Division {
    kind: OperationKind,
    operation: Option<String>,
    /// At least two, the fastest first.
    groups: Vec<ClientGroup>,
}

impl Division {
    fn requests(&self) -> Requests<'_> {
        self.operation.as_deref().map_or(Requests::Kind(self.kind), Requests::Operation)
    }
}

/// Of one run, or of its repeats together.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClientGroups {
    /// Its empty fields are omitted, which the binary messages between page and worker can't do.
    #[serde(with = "fwit_plan::json::as_json_string")]
    homes: Vec<HomeRecord>,
    /// `None` if it is unknown, or differs between the repeats.
    leader: Option<String>,
    /// Otherwise a median of the whole run says little about a client, and there are no groups.
    is_steady: bool,
    /// The file lacks the homes' own latencies. All clients used one node, so each home has those of all.
    is_assumed: bool,
    has_coarse_tails: bool,
    /// They are from a link that was made for another selection.
    has_coarse_medians: bool,
    /// Seconds are selected, but the file has the homes' latencies only for all its seconds together.
    ignores_seconds: bool,
    /// Whether each client sends its reads to several nodes in turn.
    alternates_reads: bool,
    /// The kinds whose operations have different latencies. They have no median for a group.
    unlike_kinds: Vec<OperationKind>,
    /// Reads come first, and within a kind the operation whose groups differ most.
    divisions: Vec<Division>,
    stated_medians: Vec<StatedMedian>,
}

/// The median of a group as a comparison has it. That of several runs or periods differs a little
/// from the median of all their requests together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct StatedMedian {
    homes: Vec<String>,
    scope: Scope,
    us: f64,
}

impl ClientGroups {
    pub fn from_run(file: &RunFile, is_steady: bool) -> ClientGroups {
        ClientGroups::ungrouped(file, is_steady).with_groups()
    }

    fn ungrouped(file: &RunFile, is_steady: bool) -> ClientGroups {
        let leader = file.nodes.iter().find(|node| node.leads == Some(true));
        ClientGroups {
            is_assumed: file.estimated.contains(&EstimatedValues::Homes),
            homes: file.homes.clone(),
            leader: leader.map(|node| node.name.clone()),
            is_steady,
            has_coarse_tails: file.left_out.iter().any(|label| label == OMITTED_TAILS_LABEL),
            alternates_reads: file.plan.routing().reads().spreads_requests(),
            ..ClientGroups::default()
        }
    }

    /// Of the selected operations in the whole run, whichever seconds are selected. Latencies by home
    /// node are not split by the first hop, so selected nodes have no groups.
    pub(super) fn of_all_seconds(file: &RunFile, selection: &RunSelection) -> ClientGroups {
        if file.homes.is_empty() || !selection.nodes.is_empty() {
            return ClientGroups::default();
        }
        let is_steady =
            has_steady_conditions(file, error_share_of(file)) && find_outages(file).is_empty();
        let mut clients = ClientGroups::ungrouped(file, is_steady);
        for home in &mut clients.homes {
            home.latency.retain(|latency| selection.includes_operation(&latency.op, latency.kind));
        }
        clients.with_groups()
    }

    /// The groups belong to the run, so some of its seconds have the same, however few their
    /// requests are. Only a run without steady conditions has other groups in each `part`.
    pub(super) fn in_seconds(self, part: ClientGroups) -> ClientGroups {
        match (self.is_steady, part.is_known()) {
            (true, true) => ClientGroups {
                homes: part.homes,
                has_coarse_medians: part.has_coarse_medians,
                ..self
            },
            (true, false) => ClientGroups { ignores_seconds: true, ..self },
            (false, _) => part,
        }
    }

    /// A period's outages are not analysed, so any fault counts as one.
    pub fn from_period(file: &RunFile) -> ClientGroups {
        ClientGroups::from_run(
            file,
            file.faults.is_empty() && has_steady_conditions(file, error_share_of(file)),
        )
    }

    pub fn from_repeats(repeats: &[&ClientGroups]) -> ClientGroups {
        if let [only] = repeats {
            return (*only).clone();
        }
        let ungrouped = ClientGroups {
            homes: average_homes(&Vec::from_iter(repeats.iter().map(|run| &run.homes[..]))),
            leader: common_leader(repeats).cloned(),
            is_steady: repeats.iter().all(|run| run.is_steady),
            is_assumed: repeats.iter().any(|run| run.is_assumed),
            ignores_seconds: repeats.iter().any(|run| run.ignores_seconds),
            has_coarse_tails: repeats.iter().any(|run| run.has_coarse_tails),
            has_coarse_medians: repeats.iter().any(|run| run.has_coarse_medians),
            alternates_reads: repeats.iter().all(|run| run.alternates_reads),
            ..ClientGroups::default()
        };
        ungrouped.with_groups()
    }

    fn with_groups(mut self) -> ClientGroups {
        if !self.is_steady || self.is_assumed {
            return self;
        }
        self.unlike_kinds = Vec::from(DIVIDING_KINDS);
        self.unlike_kinds.retain(|kind| has_unlike_operations(&self.homes, *kind));
        for kind in DIVIDING_KINDS {
            let divisions = self.units_of(kind).into_iter().filter_map(|it| self.divide(kind, it));
            let mut divisions = Vec::from_iter(divisions);
            divisions.sort_by(|a, b| self.ratio_within(b).total_cmp(&self.ratio_within(a)));
            self.divisions.extend(divisions);
        }
        self
    }

    /// The requests of a kind that may share a median.
    fn units_of(&self, kind: OperationKind) -> Vec<Requests<'_>> {
        match self.unlike_kinds.contains(&kind) {
            true => list_operations(&self.homes, kind),
            false => vec![Requests::Kind(kind)],
        }
    }

    fn divide(&self, kind: OperationKind, requests: Requests) -> Option<Division> {
        let parts = split_homes(&self.homes, requests);
        let operation = if let Requests::Operation(op) = requests { Some(op.into()) } else { None };
        (parts.len() > 1 && self.peaks_us(requests).is_none()).then(|| Division {
            kind,
            operation,
            groups: name_groups(parts, self.leader.as_ref()),
        })
    }

    /// The median of the slowest group, divided by that of the fastest.
    fn ratio_within(&self, division: &Division) -> f64 {
        let median_of = |group| self.sample_of(group, division.requests()).quantile_us(0.5);
        let medians = division.groups.iter().filter_map(median_of);
        medians.clone().fold(0.0, f64::max) / medians.fold(f64::INFINITY, f64::min)
    }

    /// Whether they have operations of one kind with different latencies.
    pub fn has_no_median(&self, requests: Requests) -> bool {
        matches!(requests, Requests::Kind(kind) if self.unlike_kinds.contains(&kind))
    }

    /// Whether it has the requests of the whole run in place of those of the selected seconds.
    pub fn ignores_seconds(&self) -> bool {
        self.ignores_seconds
    }

    /// Whether some median of all clients is replaced by several.
    pub fn splits_medians(&self) -> bool {
        self.has_groups() || self.peaks_us(Requests::READS).is_some()
    }

    /// Empty unless they were measured, in the selected seconds.
    pub fn homes(&self) -> &[HomeRecord] {
        if self.is_assumed || self.ignores_seconds { &[] } else { &self.homes }
    }

    pub(crate) fn is_steady(&self) -> bool {
        self.is_steady
    }

    pub fn has_groups(&self) -> bool {
        !self.divisions.is_empty()
    }

    /// Whether it can be compared group by group.
    pub fn is_known(&self) -> bool {
        !self.homes.is_empty()
    }

    pub fn is_approximate(&self, quantile: f64) -> bool {
        self.is_assumed || self.has_coarse_medians || self.has_coarse_tails && quantile > 0.5
    }

    pub(super) fn mark_medians_as_coarse(&mut self) {
        self.has_coarse_medians = true;
    }

    /// Like [`format_medians_ms`], with ≈ unless its medians are exact.
    pub fn format_medians_ms(&self, ascending_us: &[f64]) -> String {
        let mark = if self.is_approximate(0.5) { "≈" } else { "" };
        format!("{mark}{}", format_medians_ms(ascending_us))
    }

    /// Reads if they have groups, or else writes.
    pub fn dividing_kind(&self) -> Option<OperationKind> {
        self.divisions.first().map(|division| division.kind)
    }

    /// That kind, or the operation of it whose groups differ most.
    pub fn dividing_requests(&self) -> Option<Requests<'_>> {
        self.divisions.first().map(Division::requests)
    }

    /// The groups that a median of these requests would blend. Empty if there is only one.
    pub fn groups_of(&self, requests: Requests) -> &[ClientGroup] {
        let mut latencies = self.homes.iter().flat_map(|home| &home.latency);
        let kind = match requests {
            Requests::All => self.dividing_kind(),
            Requests::Kind(kind) => Some(kind),
            Requests::Operation(op) => {
                latencies.find(|latency| latency.op == op).map(|latency| latency.kind)
            }
        };
        // Events take the same path as writes.
        let kind =
            kind.map(|kind| if kind == OperationKind::Read { kind } else { OperationKind::Write });
        let applies = |division: &&Division| match (requests, &division.operation) {
            (Requests::Operation(op), Some(own)) => op == own,
            _ => Some(division.kind) == kind,
        };
        self.divisions.iter().find(applies).map_or(&[], |division| &division.groups)
    }

    /// The two typical latencies of reads, if each client sends half of them to slower nodes.
    pub fn peaks_us(&self, requests: Requests) -> Option<[f64; 2]> {
        let latencies = self.homes.iter().flat_map(|home| &home.latency);
        let mut included = latencies.filter(|part| requests.includes(&part.op, part.kind));
        // A fault or a stage also gives the latencies two peaks.
        if !self.is_steady
            || !self.alternates_reads
            || self.has_no_median(requests)
            || included.any(|part| part.kind != OperationKind::Read)
        {
            return None;
        }
        LatencySample::new(self.homes.iter(), requests).peaks_us()
    }

    /// What replaces a median of all clients, ascending: its peaks, or the medians of its groups. With
    /// unlike operations, these are those of each operation.
    pub fn medians_us(&self, requests: Requests) -> Vec<f64> {
        if let Some(peaks) = self.peaks_us(requests) {
            return peaks.into();
        }
        let groups = self.groups_of(requests);
        let units = match requests {
            Requests::Kind(kind) if !groups.is_empty() => self.units_of(kind),
            _ => vec![requests],
        };
        let mut medians = Vec::new();
        for unit in units {
            let own = self.groups_of(unit);
            medians.extend(own.iter().filter_map(|group| self.median_us(group, unit)));
            if own.is_empty() && !groups.is_empty() {
                medians.extend(LatencySample::new(self.homes.iter(), unit).quantile_us(0.5));
            }
        }
        medians.sort_unstable_by(f64::total_cmp);
        medians
    }

    /// Makes headlines and tiles show the median that a table has for the group.
    pub(crate) fn state_median(&mut self, group: &ClientGroup, scope: Scope, us: f64) {
        self.stated_medians.push(StatedMedian { homes: group.homes.clone(), scope, us });
    }

    fn median_us(&self, group: &ClientGroup, requests: Requests) -> Option<f64> {
        let mut stated = self.stated_medians.iter();
        let own = stated.find(|it| it.homes == group.homes && it.scope.requests() == requests);
        own.map(|own| own.us).or_else(|| self.sample_of(group, requests).quantile_us(0.5))
    }

    fn homes_of(&self, group: &ClientGroup) -> impl Iterator<Item = &HomeRecord> + Clone {
        self.homes.iter().filter(|home| group.homes.contains(&home.node))
    }

    /// Empty if the requests have no common median.
    pub fn sample_of(&self, group: &ClientGroup, requests: Requests) -> LatencySample {
        if self.has_no_median(requests) {
            return LatencySample::default();
        }
        let distinct = if self.is_assumed { 1 } else { usize::MAX };
        LatencySample::new(self.homes_of(group).take(distinct), requests)
    }

    pub fn clients_in(&self, group: &ClientGroup) -> u64 {
        self.homes_of(group).map(|home| u64::from(home.clients)).sum()
    }

    pub fn client_count(&self) -> u64 {
        self.homes.iter().map(|home| u64::from(home.clients)).sum()
    }

    /// The fewest groups whose clients fare alike on each side, in reads and in writes. Empty if no
    /// side has groups.
    pub fn common_groups(sides: &[&ClientGroups]) -> Vec<ClientGroup> {
        let divisions =
            Vec::from_iter(sides.iter().flat_map(|side| &side.divisions).map(|it| &it.groups));
        let are_apart = |a: &String, b: &String| {
            divisions.iter().any(|groups| {
                let [a, b] =
                    [a, b].map(|home| groups.iter().position(|group| group.homes.contains(home)));
                a.is_some() && b.is_some() && a != b
            })
        };
        let mut seen = BTreeSet::new();
        let homes = divisions.iter().copied().flatten().flat_map(|group| &group.homes);
        let mut parts = Vec::<Vec<String>>::new();
        for home in homes.filter(|home| seen.insert(*home)) {
            match parts.iter_mut().find(|part| part.iter().all(|other| !are_apart(home, other))) {
                Some(part) => part.push(home.clone()),
                None => parts.push(vec![home.clone()]),
            }
        }
        name_groups(parts, common_leader(sides))
    }
}

/// `45.0 or 95.0`, in milliseconds. More than two medians become a range.
pub fn format_medians_ms(ascending_us: &[f64]) -> String {
    let ms = |us: &f64| format_three_significant_digits(us / 1e3);
    match ascending_us {
        [] => String::new(),
        [only] => ms(only),
        [low, high] => format!("{} or {}", ms(low), ms(high)),
        [low, .., high] => format!("{} to {}", ms(low), ms(high)),
    }
}

fn error_share_of(file: &RunFile) -> f64 {
    file.counts.iter().map(|record| &record.counts).sum::<OutcomeCounts>().error_share()
}

/// Whether a run had one load, one leader and few errors.
pub(super) fn has_steady_conditions(file: &RunFile, error_share: f64) -> bool {
    /// From this share of errors on, the successful requests are not representative.
    const MAX_ERROR_SHARE: f64 = 0.01;
    error_share < MAX_ERROR_SHARE
        && file.capacity.is_none()
        && file.plan.load.stages.is_empty()
        && file.leadership.iter().all(|history| history.elections().is_empty())
}

fn common_leader<'a>(runs: &[&'a ClientGroups]) -> Option<&'a String> {
    let mut leaders = runs.iter().filter(|run| run.is_known()).map(|run| run.leader.as_ref());
    let first = leaders.next()?;
    first.filter(|_| leaders.all(|other| other == first))
}

fn name_groups(parts: Vec<Vec<String>>, leader: Option<&String>) -> Vec<ClientGroup> {
    let is_leader = |homes: &Vec<String>| homes.iter().eq(leader);
    let is_by_role = parts.len() == 2 && parts.iter().any(is_leader);
    let name = |mut homes: Vec<String>| {
        homes.sort_unstable();
        let place = match homes.len() {
            _ if is_leader(&homes) => "the leader".into(),
            _ if is_by_role => "followers".into(),
            ..=MAX_NAMED_NODES => join_with_and(&homes),
            count => format!("{} and {} more nodes", homes[0], count - 1),
        };
        ClientGroup { homes, place }
    };
    parts.into_iter().map(name).collect()
}

/// The nodes of each group, the fastest first. A node with too few requests for a median is in none.
fn split_homes(homes: &[HomeRecord], requests: Requests) -> Vec<Vec<String>> {
    let median_of = |part: &[&HomeRecord]| {
        LatencySample::new(part.iter().copied(), requests).median_among(homes.len())
    };
    let mut sorted = Vec::<&HomeRecord>::new();
    let mut medians = Vec::<Median>::new();
    for home in homes {
        let Some(median) = median_of(&[home]) else { continue };
        let index = medians.partition_point(|other| other.us <= median.us);
        sorted.insert(index, home);
        medians.insert(index, median);
    }

    let gap_before = |index: &usize| medians[*index].us / medians[index - 1].us;
    let mut parts = Vec::new();
    let mut pending = vec![(0, sorted.len())];
    while let Some((from, to)) = pending.pop() {
        // Nodes with few requests may differ clearly only together.
        let separates = |cut: &usize| {
            medians[from..*cut]
                .iter()
                .any(|fast| medians[*cut..to].iter().any(|slow| fast.is_clearly_below(slow)))
                || median_of(&sorted[from..*cut])
                    .zip(median_of(&sorted[*cut..to]))
                    .is_some_and(|(fast, slow)| fast.is_clearly_below(&slow))
        };
        match (from + 1..to)
            .filter(separates)
            .max_by(|a, b| gap_before(a).total_cmp(&gap_before(b)))
        {
            Some(cut) => pending.extend([(cut, to), (from, cut)]),
            None => parts.push(sorted[from..to].iter().map(|home| home.node.clone()).collect()),
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use fwit_run_file::format::HomeLatency;

    use super::*;

    #[test]
    fn reads_with_different_latencies_have_their_own_groups_whatever_their_shares() {
        for local_counts in [[90, 110, 90], [110, 90, 110], [110, 110, 90]] {
            let mut file = RunFile::default();
            let nodes = [("n1", 60_000), ("n2", 10_000), ("n3", 10_000)];
            for ((node, local_us), local_count) in nodes.into_iter().zip(local_counts) {
                let home = HomeRecord::find_or_add(&mut file.homes, node);
                for (op, us, count) in [("local", local_us, local_count), ("quorum", 200_000, 100)]
                {
                    let (kind, hist) = (OperationKind::Read, Default::default());
                    let mut latency = HomeLatency { hist, ..HomeLatency::new(op.into(), kind) };
                    (0..count).for_each(|_| latency.hist.record(us));
                    home.add_latency(&latency);
                }
            }
            let clients = ClientGroups::from_run(&file, true);
            let groups = clients.groups_of(Requests::READS);
            let places = Vec::from_iter(groups.iter().map(|group| group.place.as_str()));
            assert_eq!(places, ["n2 and n3", "n1"]);
            assert_eq!(clients.dividing_requests(), Some(Requests::Operation("local")));
            assert_eq!(clients.groups_of(Requests::Operation("quorum")), []);
            assert_eq!(clients.sample_of(&groups[0], Requests::READS).count(), 0);
            assert_eq!(clients.medians_us(Requests::READS).len(), 3);
            let message = postcard::to_stdvec(&clients).unwrap();
            assert_eq!(postcard::from_bytes::<ClientGroups>(&message).unwrap(), clients);
            assert_eq!(Spread::find(&file.homes, Requests::READS).unwrap().ratio.round(), 6.0);
        }
    }

    #[test]
    fn a_period_with_many_errors_is_not_steady() {
        for (timeout, is_steady) in [(1, true), (50, false)] {
            let counts =
                OutcomeCounts { issued: 1_000 + timeout, ok: 1_000, timeout, ..Default::default() };
            let mut file = RunFile::new(Default::default());
            file.counts.push(fwit_run_file::format::NodeCountsRecord {
                op: "get".into(),
                node: "n1".into(),
                redirected: 0,
                preflights: 0,
                completed: None,
                bytes: None,
                last_hop: None,
                counts,
            });
            assert_eq!(ClientGroups::from_period(&file).is_steady, is_steady);
        }
    }
}
