//! The sample as a file has it: one list for each attribute, which compresses well.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use serde::{Deserialize, Serialize};

use super::{MAX_NAMES, MAX_SAMPLED_REQUESTS, SampledRequest, SampledRequests, Text};

/// Ten years. Sums of such times and sizes don't overflow.
const MAX_NUMBER: u64 = 315_576_000_000_000;
/// JavaScript can't represent all counts above it.
const MAX_WEIGHT: f64 = 9e15;

/// One for each request, or a single one for all. `None` is unknown, and 1 is true.
type Numbers = Vec<Option<u64>>;

#[derive(Default, Serialize, Deserialize)]
struct Texts {
    values: Vec<String>,
    /// Indexes into `values`.
    of: Numbers,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Columns {
    weight: Vec<f64>,
    numbers: BTreeMap<String, Numbers>,
    texts: BTreeMap<String, Texts>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    server_us: BTreeMap<String, Numbers>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    labels: BTreeMap<String, Texts>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    constant_labels: BTreeMap<String, String>,
}

type NumberField = (&'static str, fn(&SampledRequest) -> Option<u64>, fn(&mut SampledRequest, u64));

const NUMBER_FIELDS: [NumberField; 16] = [
    ("at_us", |it| Some(it.at_us), |it, us| it.at_us = us),
    ("took_us", |it| Some(it.took_us), |it, us| it.took_us = us),
    ("status", |it| Some(it.status.into()), |it, status| it.status = status as u16),
    ("client", |it| Some(it.client.into()), |it, client| it.client = client as u32),
    ("at_leader", |it| it.is_at_leader.map(u64::from), |it, flag| it.is_at_leader = Some(flag > 0)),
    ("redirected", |it| Some(it.is_redirected.into()), |it, flag| it.is_redirected = flag > 0),
    (
        "new_connection",
        |it| it.opened_connection.map(u64::from),
        |it, flag| it.opened_connection = Some(flag > 0),
    ),
    ("wait_us", |it| Some(it.parts_us[0]), |it, us| it.parts_us[0] = us),
    ("redirect_us", |it| Some(it.parts_us[1]), |it, us| it.parts_us[1] = us),
    ("browser_us", |it| Some(it.parts_us[2]), |it, us| it.parts_us[2] = us),
    ("service_us", |it| Some(it.parts_us[3]), |it, us| it.parts_us[3] = us),
    ("page_us", |it| Some(it.parts_us[4]), |it, us| it.parts_us[4] = us),
    ("first_byte_us", |it| it.first_byte_us, |it, us| it.first_byte_us = Some(us)),
    ("sent_bytes", |it| Some(it.sent_bytes), |it, bytes| it.sent_bytes = bytes),
    ("received_bytes", |it| it.received_bytes, |it, bytes| it.received_bytes = Some(bytes)),
    ("has_headers", |it| Some(it.has_headers.into()), |it, flag| it.has_headers = flag > 0),
];

type TextField = (&'static str, fn(&SampledRequest) -> &str, fn(&mut SampledRequest, Text));

const TEXT_FIELDS: [TextField; 7] = [
    ("op", |it| &it.op, |it, text| it.op = text),
    ("outcome", |it| it.outcome.name(), |it, name| it.outcome = outcome_named(&name)),
    ("node", |it| &it.node, |it, text| it.node = text),
    ("responding_node", |it| &it.responding_node, |it, text| it.responding_node = text),
    ("id", |it| &it.id, |it, text| it.id = text),
    ("key", |it| &it.key, |it, text| it.key = text),
    ("data_lines", |it| &it.data_lines, |it, text| it.data_lines = text),
];

/// An unknown one says nothing about the cluster.
fn outcome_named(name: &str) -> RequestOutcome {
    let known = RequestOutcome::ALL.into_iter().find(|outcome| outcome.name() == name);
    known.unwrap_or(RequestOutcome::Aborted)
}

fn to_numbers(mut numbers: Numbers) -> Numbers {
    if numbers.windows(2).all(|pair| pair[0] == pair[1]) {
        numbers.truncate(1);
    }
    numbers
}

fn to_texts<'a>(
    requests: &'a [SampledRequest],
    text_of: &dyn Fn(&'a SampledRequest) -> &'a str,
) -> Texts {
    let (mut indexes, mut values) = (BTreeMap::new(), Vec::new());
    let index_of = |request| {
        let text = Some(text_of(request)).filter(|text| !text.is_empty())?;
        Some(*indexes.entry(text).or_insert_with(|| {
            values.push(text.to_owned());
            values.len() as u64 - 1
        }))
    };
    let of = to_numbers(requests.iter().map(index_of).collect());
    Texts { values, of }
}

impl From<SampledRequests> for Columns {
    fn from(SampledRequests { requests, constant_labels }: SampledRequests) -> Columns {
        let weight = requests.iter().map(|request| request.weight).collect();
        let mut columns = Columns { weight, constant_labels, ..Columns::default() };
        for (name, number_of, _) in NUMBER_FIELDS {
            columns
                .numbers
                .insert(name.into(), to_numbers(requests.iter().map(number_of).collect()));
        }
        for (name, text_of, _) in TEXT_FIELDS {
            columns.texts.insert(name.into(), to_texts(&requests, &text_of));
        }
        for request in &requests {
            for (name, _) in &request.labels {
                if !columns.labels.contains_key(&**name) {
                    let texts = to_texts(&requests, &|it| it.label(name).unwrap_or_default());
                    columns.labels.insert(name.to_string(), texts);
                }
            }
            for (name, _) in &request.server_us {
                if !columns.server_us.contains_key(&**name) {
                    let us_of = |it: &SampledRequest| {
                        Some(it.server_us.iter().find(|own| own.0 == *name)?.1)
                    };
                    columns
                        .server_us
                        .insert(name.to_string(), to_numbers(requests.iter().map(us_of).collect()));
                }
            }
        }
        columns
    }
}

fn read_numbers(
    requests: &mut [SampledRequest],
    name: &str,
    numbers: &Numbers,
    set: &dyn Fn(&mut SampledRequest, u64),
) -> Result<(), String> {
    if ![1, requests.len()].contains(&numbers.len()) {
        return Err(format!("“{name}” of the sample does not have one value for each weight"));
    }
    for (request, number) in requests.iter_mut().zip(numbers.iter().cycle()) {
        match number {
            Some(number @ ..=MAX_NUMBER) => set(request, *number),
            Some(number) => return Err(format!("“{name}” of the sample can't be {number}")),
            None => {}
        }
    }
    Ok(())
}

fn read_texts(
    requests: &mut [SampledRequest],
    name: &str,
    Texts { values, of }: &Texts,
    set: &dyn Fn(&mut SampledRequest, Text),
) -> Result<(), String> {
    if of.iter().flatten().any(|index| *index >= values.len() as u64) {
        return Err(format!("“{name}” of the sample refers to a value that it does not list"));
    }
    let values = Vec::from_iter(values.iter().map(|value| Text::from(&**value)));
    read_numbers(requests, name, of, &|request, index| set(request, values[index as usize].clone()))
}

impl TryFrom<Columns> for SampledRequests {
    type Error = String;

    fn try_from(columns: Columns) -> Result<SampledRequests, String> {
        let Columns { weight, numbers, texts, server_us, labels, constant_labels } = columns;
        if weight.len() > MAX_SAMPLED_REQUESTS || labels.len().max(server_us.len()) > MAX_NAMES {
            return Err("the sample is larger than any that fwit writes".into());
        }
        if let Some(weight) = weight.iter().find(|it| !(1.0..=MAX_WEIGHT).contains(*it)) {
            return Err(format!("a weight of the sample can't be {weight}"));
        }
        let empty = SampledRequest::new(Text::default(), 0, 0);
        let mut requests = Vec::from_iter(
            weight.into_iter().map(|weight| SampledRequest { weight, ..empty.clone() }),
        );
        for (name, _, set) in NUMBER_FIELDS {
            numbers.get(name).map_or(Ok(()), |it| read_numbers(&mut requests, name, it, &set))?;
        }
        for (name, _, set) in TEXT_FIELDS {
            texts.get(name).map_or(Ok(()), |it| read_texts(&mut requests, name, it, &set))?;
        }
        for (name, numbers) in &server_us {
            let shared = Text::from(&**name);
            read_numbers(&mut requests, name, numbers, &|it, us| {
                it.server_us.push((shared.clone(), us));
            })?;
        }
        for (name, texts) in &labels {
            let shared = Text::from(&**name);
            read_texts(&mut requests, name, texts, &|it, value| {
                it.labels.push((shared.clone(), value));
            })?;
        }
        if !requests.is_sorted_by_key(|request| request.at_us) {
            return Err("“at_us” of the sample is not ascending".into());
        }
        Ok(SampledRequests { requests, constant_labels })
    }
}
