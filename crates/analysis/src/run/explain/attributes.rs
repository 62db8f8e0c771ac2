//! The attributes of sampled requests, and the conditions on them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use fwit_quantities::units::parse_decimal;
use fwit_run_file::explanation::{Attribute, Term, Test};
use fwit_run_file::sampled_requests::{LabelSource, OWN_VALUE, SampledRequest};
use fwit_stats::condition_search::{
    AttributeValues, ConditionSearch, FoundTerm, Observation, Shares, ValueTest,
};

/// The values of an attribute that is true or false.
pub const YES: &str = "yes";
pub const NO: &str = "no";
pub const LEADER: &str = "leader";
pub const FOLLOWER: &str = "follower";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value<'a> {
    /// Empty for absence.
    Text(Cow<'a, str>),
    Bytes(u64),
}

/// `None` if it is unknown.
pub fn value_of<'a>(request: &'a SampledRequest, attribute: &Attribute) -> Option<Value<'a>> {
    let flag = |is_set: bool| if is_set { YES } else { NO };
    let text = match attribute {
        Attribute::SentBytes => return Some(Value::Bytes(request.sent_bytes)),
        Attribute::ReceivedBytes => return request.received_bytes.map(Value::Bytes),
        Attribute::Client => return Some(Value::Text(request.client.to_string().into())),
        Attribute::Status => {
            return (request.status > 0).then(|| Value::Text(request.status.to_string().into()));
        }
        Attribute::Operation => &request.op,
        Attribute::Outcome => request.outcome.label(),
        Attribute::Node => &request.node,
        Attribute::RespondingNode => Some(&*request.responding_node).filter(|it| !it.is_empty())?,
        Attribute::Role => {
            request.is_at_leader.map(|is_leader| if is_leader { LEADER } else { FOLLOWER })?
        }
        Attribute::Redirected => flag(request.is_redirected),
        Attribute::NewConnection => flag(request.opened_connection?),
        Attribute::Key => &request.key,
        Attribute::DataLines => &request.data_lines,
        Attribute::Label(name) => request.label(name).filter(|value| *value != OWN_VALUE)?,
    };
    Some(Value::Text(text.into()))
}

pub fn meets(request: &SampledRequest, condition: &[Term]) -> bool {
    condition.iter().all(|Term { attribute, test }| match (value_of(request, attribute), test) {
        (Some(Value::Text(text)), Test::OneOf(values)) => values.iter().any(|value| *value == text),
        (Some(Value::Bytes(bytes)), Test::AtLeast(limit)) => bytes >= *limit,
        (Some(Value::Bytes(bytes)), Test::Below(limit)) => bytes < *limit,
        _ => false,
    })
}

pub(super) fn is_known_for(request: &SampledRequest, condition: &[Term]) -> bool {
    condition.iter().all(|term| value_of(request, &term.attribute).is_some())
}

/// Those that differ among these requests, and can explain something.
pub fn list_attributes(requests: &[&SampledRequest]) -> Vec<Attribute> {
    use Attribute::{
        Client, DataLines, Key, NewConnection, Node, Operation, ReceivedBytes, Redirected,
        RespondingNode, Role, SentBytes, Status,
    };
    let names =
        BTreeSet::from_iter(requests.iter().flat_map(|it| &it.labels).map(|(name, _)| &**name));
    let labels = names.into_iter().filter(|name| {
        LabelSource::from_name(name) != LabelSource::Header
            || !(follows_time(requests, name) || repeats_measurement(requests, name))
    });
    let has_other_responder =
        requests.iter().any(|it| !it.responding_node.is_empty() && it.responding_node != it.node);
    let mut all = vec![Operation, Node];
    all.extend(has_other_responder.then_some(RespondingNode));
    all.extend([Role, Redirected]);
    all.extend(labels.map(|name| Attribute::Label(name.into())));
    all.extend([Status, Key, DataLines, SentBytes, ReceivedBytes, NewConnection, Client]);
    all.retain(|attribute| {
        let mut values = requests.iter().filter_map(|request| value_of(request, attribute));
        values.next().is_some_and(|first| values.any(|value| value != first))
    });
    all
}

/// Whether its values come one after the other, like those of `Date`.
fn follows_time(requests: &[&SampledRequest], name: &str) -> bool {
    /// Responses around a change may arrive out of order.
    const MAX_CHANGES_PER_VALUE: usize = 3;
    let mut values =
        Vec::from_iter(requests.iter().filter_map(|it| Some((it.end_us(), it.label(name)?))));
    values.sort_unstable();
    let changes = values.windows(2).filter(|pair| pair[0].1 != pair[1].1).count();
    changes
        < MAX_CHANGES_PER_VALUE * BTreeSet::from_iter(values.iter().map(|(_, value)| value)).len()
}

/// Whether its number is the size of the response, or its latency in s, ms or µs.
fn repeats_measurement(requests: &[&SampledRequest], name: &str) -> bool {
    /// A cache may repeat the header of another response.
    const MIN_SHARE: f64 = 0.9;
    // The values that round to its largest number, which may have a unit. `app-2` has no number.
    let range_in = |text: &str| {
        let numbers = text.split([' ', '=', ';', ',', '/']).filter_map(|word| {
            let digits = word.trim_end_matches(char::is_alphabetic);
            let decimals = digits.split_once('.').map_or(0, |(_, decimals)| decimals.len());
            Some((parse_decimal(digits)?, 0.5 / libm::exp10(decimals as f64)))
        });
        let (number, error) = numbers.max_by(|a, b| a.0.total_cmp(&b.0))?;
        Some([number - error, number + error])
    };
    let numbered =
        Vec::from_iter(requests.iter().filter_map(|it| Some((*it, range_in(it.label(name)?)?))));
    // A 0 is within any latency.
    let holds = |test: &dyn Fn(&SampledRequest, [f64; 2]) -> bool| {
        let positive = || numbered.iter().filter(|(_, [low, _])| *low > 0.0);
        positive().filter(|(it, range)| test(it, *range)).count() as f64
            > MIN_SHARE * positive().count() as f64
    };
    let is_latency = |unit_us: f64| {
        let sums = numbered.iter().fold([0.0; 2], |sums, (it, [_, high])| {
            [sums[0] + high * unit_us, sums[1] + it.took_us as f64]
        });
        sums[0] >= sums[1] / 2.0 && holds(&|it, [low, _]| low * unit_us <= it.took_us as f64)
    };
    holds(&|it, [_, high]| it.received_bytes == Some(high as u64))
        || [1e6, 1e3, 1.0].into_iter().any(is_latency)
}

/// Of attributes that explain about as much, the lowest is named: what the request asks for, then
/// what the server says, and last what may only go along with those.
fn rank_of(attribute: &Attribute, may_be_absent: bool) -> u8 {
    match attribute {
        Attribute::Operation | Attribute::Node => 0,
        Attribute::Label(name) if LabelSource::from_name(name) != LabelSource::Header => 0,
        Attribute::Label(_) => 1 + u8::from(may_be_absent),
        Attribute::RespondingNode
        | Attribute::Role
        | Attribute::Redirected
        | Attribute::Key
        | Attribute::DataLines => 1,
        Attribute::Outcome | Attribute::Status => 2,
        Attribute::SentBytes
        | Attribute::ReceivedBytes
        | Attribute::NewConnection
        | Attribute::Client => 3,
    }
}

/// Requests with their attributes as numbers, for the search.
#[derive(Debug)]
pub struct AttributeTable<'a> {
    observations: Vec<Observation>,
    columns: Vec<AttributeValues>,
    /// For each column: its attribute, and the text of each number.
    names: Vec<(Attribute, Vec<Cow<'a, str>>)>,
}

impl<'a> AttributeTable<'a> {
    /// The requests are in the order of their times.
    pub fn new(
        requests: &[&'a SampledRequest],
        attributes: Vec<Attribute>,
        is_marked: &dyn Fn(&SampledRequest) -> bool,
    ) -> AttributeTable<'a> {
        let encode = |attribute: Attribute| {
            let (mut numbers, mut texts) = (BTreeMap::new(), Vec::new());
            let mut number_of = |value: Value<'a>| match value {
                Value::Bytes(bytes) => bytes,
                Value::Text(text) => *numbers.entry(text).or_insert_with_key(|text| {
                    texts.push(text.clone());
                    texts.len() as u64 - 1
                }),
            };
            let values =
                requests.iter().map(|it| value_of(it, &attribute).map(&mut number_of)).collect();
            let rank = rank_of(&attribute, numbers.contains_key(""));
            (AttributeValues { values, is_ordered: texts.is_empty(), rank }, (attribute, texts))
        };
        let (columns, names) = attributes.into_iter().map(encode).unzip();
        let observe = |request: &&SampledRequest| Observation {
            weight: request.weight,
            is_marked: is_marked(request),
        };
        AttributeTable { observations: requests.iter().map(observe).collect(), columns, names }
    }

    /// Empty unless other requests than those that suggest it confirm it.
    pub(super) fn find_condition(&self) -> Vec<Term> {
        self.search().find_condition().into_iter().map(|term| self.decode(term)).collect()
    }

    /// What the marked requests have clearly more often than the others, the clearest first.
    pub fn rank_terms(&self) -> Vec<(Term, Shares)> {
        self.search()
            .rank_terms()
            .into_iter()
            .map(|(term, shares)| (self.decode(term), shares))
            .collect()
    }

    fn search(&self) -> ConditionSearch<'_> {
        ConditionSearch { observations: &self.observations, attributes: &self.columns }
    }

    fn decode(&self, (column, test): FoundTerm) -> Term {
        let (attribute, texts) = &self.names[column];
        let test = match test {
            ValueTest::OneOf(numbers) => {
                let values =
                    BTreeSet::from_iter(numbers.iter().map(|it| texts[*it as usize].to_string()));
                Test::OneOf(values.into_iter().collect())
            }
            ValueTest::AtLeast(bytes) => Test::AtLeast(bytes),
            ValueTest::Below(bytes) => Test::Below(bytes),
        };
        Term { attribute: attribute.clone(), test }
    }
}
