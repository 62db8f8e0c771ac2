//! A run's weighted sample of its requests.

mod columns;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use fwit_quantities::sample::RequestOutcome;
use fwit_stats::priority_sample::{PrioritySample, RequestImportance};
use fwit_stats::random::RandomStream;
use serde::{Deserialize, Serialize};

/// A run with at most so many measured requests keeps them all, unless their texts are long.
pub const MAX_SAMPLED_REQUESTS: usize = 2_500;
/// What a sample adds to a compressed file at most, bytes.
pub const MAX_SAMPLE_BYTES: usize = 150_000;
/// A header or a part of the URL with more values is no label.
pub const MAX_LABEL_VALUES: usize = 20;
/// Takes the place of a value that only one user has received.
pub const OWN_VALUE: &str = "…";
/// Takes the place of all values of a header that has too many, if some responses lack it.
const ANY_VALUE: &str = "(any)";
/// Of labels, and of server timings.
const MAX_NAMES: usize = 60;

/// Many requests share it.
pub type Text = Arc<str>;

/// Its texts are masked. An empty one is unknown or absent.
#[derive(Clone, Debug, PartialEq)]
pub struct SampledRequest {
    /// When it was sent, µs since the start of the run.
    pub at_us: u64,
    /// The latency at the cluster; without a response, how long the client waited.
    pub took_us: u64,
    /// How many requests it stands for, at least 1.
    pub weight: f64,
    pub op: Text,
    pub outcome: RequestOutcome,
    /// 0 without a response.
    pub status: u16,
    pub client: u32,
    /// The node of the first hop.
    pub node: Text,
    pub responding_node: Text,
    /// Whether the responding node was the leader at the time.
    pub is_at_leader: Option<bool>,
    pub is_redirected: bool,
    pub opened_connection: Option<bool>,
    /// As in [`crate::slowest::SlowRequest::parts_us`].
    pub parts_us: [u64; 5],
    pub first_byte_us: Option<u64>,
    pub sent_bytes: u64,
    pub received_bytes: Option<u64>,
    pub id: Text,
    /// Only if fwit has generated it.
    pub key: Text,
    /// `users:17`, for each of its data files.
    pub data_lines: Text,
    /// The names in `Server-Timing`, ascending, each with its µs.
    pub server_us: Vec<(Text, u64)>,
    /// Whether `labels` has the headers of its response.
    pub has_headers: bool,
    /// Names, ascending, and values. See [`LabelSource`].
    pub labels: Vec<(Text, Text)>,
}

impl SampledRequest {
    pub fn new(op: Text, at_us: u64, took_us: u64) -> SampledRequest {
        SampledRequest {
            at_us,
            took_us,
            weight: 1.0,
            op,
            outcome: RequestOutcome::Ok,
            status: 0,
            client: 0,
            node: Text::default(),
            responding_node: Text::default(),
            is_at_leader: None,
            is_redirected: false,
            opened_connection: None,
            parts_us: [0; 5],
            first_byte_us: None,
            sent_bytes: 0,
            received_bytes: None,
            id: Text::default(),
            key: Text::default(),
            data_lines: Text::default(),
            server_us: Vec::new(),
            has_headers: false,
            labels: Vec::new(),
        }
    }

    pub fn end_us(&self) -> u64 {
        self.at_us.saturating_add(self.took_us)
    }

    /// Empty if it is absent, and `None` if it is unknown.
    pub fn label(&self, name: &str) -> Option<&str> {
        let found = self.labels.iter().find(|(own, _)| **own == *name).map(|(_, value)| &**value);
        found.or_else(|| {
            (self.has_headers || LabelSource::from_name(name) != LabelSource::Header).then_some("")
        })
    }

    /// An upper bound for what it adds to a compressed file, bytes.
    fn estimated_bytes(&self) -> usize {
        const OF_NUMBERS: usize = 46;
        let texts = self.id.len() + self.key.len() + self.data_lines.len();
        OF_NUMBERS + texts * 7 / 8 + 4 * self.server_us.len() + self.labels.len()
    }
}

/// A label's name says where it is from. No header begins with `?` or `/`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LabelSource<'a> {
    /// Its name is in lower case.
    Header,
    /// `?size`.
    QueryParameter(&'a str),
    /// `/2` is the second segment.
    PathSegment(&'a str),
}

impl LabelSource<'_> {
    pub fn from_name(name: &str) -> LabelSource<'_> {
        let parameter = name.strip_prefix('?').map(LabelSource::QueryParameter);
        parameter
            .or(name.strip_prefix('/').map(LabelSource::PathSegment))
            .unwrap_or(LabelSource::Header)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "columns::Columns", into = "columns::Columns")]
pub struct SampledRequests {
    /// In the order in which they were sent. Only those of the measured window that have ended.
    pub requests: Vec<SampledRequest>,
    /// The headers that are the same in all responses, by name. The requests lack them.
    pub constant_labels: BTreeMap<String, String>,
}

impl SampledRequests {
    /// Keeps the labels that take few values, and as many requests as fit into `max_bytes`.
    pub fn new(mut requests: Vec<SampledRequest>, max_bytes: usize) -> SampledRequests {
        requests.sort_by_key(|request| (request.at_us, request.client));
        let constant_labels = select_labels(&mut requests);
        SampledRequests { requests, constant_labels }.thinned(max_bytes)
    }

    pub fn is_empty(&self) -> bool {
        self.requests.is_empty()
    }

    /// Whether it has every request.
    pub fn is_complete(&self) -> bool {
        self.requests.iter().all(|request| request.weight == 1.0)
    }

    /// Its requests with all their labels, to be merged with others by [`SampledRequests::new`].
    pub fn into_requests(mut self) -> Vec<SampledRequest> {
        let constant = self
            .constant_labels
            .iter()
            .map(|(name, value)| (Text::from(&**name), Text::from(&**value)));
        let constant = Vec::from_iter(constant);
        for request in self.requests.iter_mut().filter(|request| request.has_headers) {
            request.labels.extend_from_slice(&constant);
            request.labels.sort();
        }
        self.requests
    }

    /// A sample of the sample, if it would add more than `max_bytes` to a compressed file.
    #[must_use]
    pub fn thinned(self, max_bytes: usize) -> SampledRequests {
        let labels = BTreeSet::from_iter(self.requests.iter().flat_map(|request| &request.labels));
        let texts = labels.iter().map(|(_, value)| value.len());
        let texts =
            texts.chain(self.constant_labels.iter().map(|(name, value)| name.len() + value.len()));
        let room = max_bytes.saturating_sub(texts.sum());
        let bytes: usize = self.requests.iter().map(SampledRequest::estimated_bytes).sum();
        let capacity = (self.requests.len() as f64 * room as f64 / bytes as f64) as usize;
        match capacity.min(MAX_SAMPLED_REQUESTS) {
            capacity if capacity >= self.requests.len() => self,
            capacity => {
                SampledRequests { requests: draw_requests(&self.requests, capacity), ..self }
            }
        }
    }
}

/// The same requests always give the same ones.
fn draw_requests(requests: &[SampledRequest], capacity: usize) -> Vec<SampledRequest> {
    let ops = Vec::from_iter(BTreeSet::from_iter(requests.iter().map(|request| &request.op)));
    let op_of = |request: &SampledRequest| ops.partition_point(|op| **op < request.op);
    let mut importance = RequestImportance::default();
    for request in requests {
        importance.add(op_of(request), request.took_us, request.outcome.is_error(), request.weight);
    }
    let seed = requests.iter().fold(0, |seed: u64, request| seed.wrapping_add(request.took_us));
    let mut random = RandomStream::new(seed, "sample", 0);
    let mut sample = PrioritySample::new(capacity);
    for (index, request) in requests.iter().enumerate() {
        let own = importance
            .scale_of(op_of(request))
            .importance(request.took_us, request.outcome.is_error());
        sample.offer(own * request.weight, 1.0 - random.uniform_unit(), || index);
    }
    let weights = BTreeMap::from_iter(sample.iter().map(|(weight, index)| (*index, weight)));
    let reweigh = |(index, weight): (usize, f64)| SampledRequest {
        weight: round_weight(requests[index].weight * weight),
        ..requests[index].clone()
    };
    weights.into_iter().map(reweigh).collect()
}

/// To about three digits, which keeps files small.
pub fn round_weight(weight: f64) -> f64 {
    if weight < 100.0 { (weight * 100.0).round() / 100.0 } else { weight.round() }
}

/// Removes the values of the labels that have too many, and takes out the headers that have only one.
fn select_labels(requests: &mut [SampledRequest]) -> BTreeMap<String, String> {
    let mut by_name = BTreeMap::<Text, (usize, BTreeSet<Text>)>::new();
    for (name, value) in requests.iter().flat_map(|request| &request.labels) {
        let (count, values) = by_name.entry(name.clone()).or_default();
        *count += 1;
        if values.len() <= MAX_LABEL_VALUES {
            values.insert(value.clone());
        }
    }
    let responses = requests.iter().filter(|request| request.has_headers).count();
    let (mut constant, mut varying) = (BTreeMap::new(), BTreeSet::new());
    let mut without_values = BTreeSet::new();
    for (name, (count, values)) in by_name {
        let is_header = LabelSource::from_name(&name) == LabelSource::Header;
        let (is_in_all, has_many) =
            (is_header && count == responses, values.len() > MAX_LABEL_VALUES);
        match values.first().filter(|_| is_in_all && values.len() == 1) {
            _ if constant.len() + varying.len() == MAX_NAMES => break,
            Some(value) => drop(constant.insert(name.to_string(), value.to_string())),
            None if has_many && (is_in_all || !is_header) => {}
            None => {
                without_values.extend(has_many.then(|| name.clone()));
                varying.insert(name);
            }
        }
    }
    let any_value = Text::from(ANY_VALUE);
    let timings = BTreeSet::from_iter(
        requests.iter().flat_map(|it| &it.server_us).map(|(name, _)| name.clone()),
    );
    let last_timing = timings.into_iter().take(MAX_NAMES).next_back().unwrap_or_default();
    for request in requests {
        request.labels.retain(|(name, _)| varying.contains(name));
        for (_, value) in
            request.labels.iter_mut().filter(|(name, _)| without_values.contains(name))
        {
            value.clone_from(&any_value);
        }
        request.server_us.retain(|(name, _)| *name <= last_timing);
    }
    constant
}

#[cfg(test)]
mod tests;
