//! Splits sampled requests into groups, and computes the figures of each.

use std::collections::BTreeMap;

use fwit_run_file::explanation::{Attribute, RequestGroup, Term, Test};
use fwit_run_file::sampled_requests::SampledRequest;

use super::attributes::{Value, meets, value_of};

/// Further groups are together as “other”.
const MAX_GROUPS: usize = 4;

pub fn weight_of<'a>(requests: impl IntoIterator<Item = &'a SampledRequest>) -> f64 {
    requests.into_iter().map(|request| request.weight).sum()
}

fn time_of(requests: &[&SampledRequest]) -> f64 {
    requests.iter().map(|request| request.weight * request.took_us as f64).sum()
}

/// 0 without requests.
pub(super) fn weighted_quantile(
    requests: &[&SampledRequest],
    number_of: &dyn Fn(&SampledRequest) -> u64,
    p: f64,
) -> u64 {
    let mut numbers = Vec::from_iter(requests.iter().map(|it| (number_of(it), it.weight)));
    numbers.sort_unstable_by_key(|(number, _)| *number);
    let mut left = p * weight_of(requests.iter().copied());
    let found = numbers.iter().find(|(_, weight)| {
        left -= weight;
        left <= 0.0
    });
    found.or(numbers.last()).map_or(0, |(number, _)| *number)
}

/// By the values of one attribute. Sizes are split at their median.
pub fn split_by_attribute(
    requests: &[&SampledRequest],
    attribute: &Attribute,
) -> Vec<RequestGroup> {
    let bytes_of = |it: &SampledRequest| {
        if let Some(Value::Bytes(bytes)) = value_of(it, attribute) { bytes } else { 0 }
    };
    let median = weighted_quantile(requests, &bytes_of, 0.5);
    let above = requests.iter().map(|it| bytes_of(it)).filter(|bytes| *bytes > median).min();
    let test =
        above.or((median > 0).then_some(median)).map_or(Test::OneOf(Vec::new()), Test::AtLeast);
    split_into_groups(requests, &[Term { attribute: attribute.clone(), test }])
}

/// By the values of the attributes in `condition`, of which those that it names count as one. The group
/// that meets it comes first, and then those that take the most time.
/// Empty without a condition.
pub fn split_into_groups(requests: &[&SampledRequest], condition: &[Term]) -> Vec<RequestGroup> {
    let own_test = |request: &SampledRequest, term: &Term| match (
        value_of(request, &term.attribute)?,
        &term.test,
    ) {
        (Value::Text(text), Test::OneOf(values)) if values.iter().any(|value| *value == text) => {
            Some(term.test.clone())
        }
        (Value::Text(text), _) => Some(Test::OneOf(vec![text.into_owned()])),
        (Value::Bytes(bytes), Test::AtLeast(limit) | Test::Below(limit)) => {
            Some(if bytes >= *limit { Test::AtLeast(*limit) } else { Test::Below(*limit) })
        }
        (Value::Bytes(_), Test::OneOf(_)) => None,
    };
    let mut by_tests = BTreeMap::<Vec<Test>, Vec<&SampledRequest>>::new();
    for request in requests.iter().filter(|_| !condition.is_empty()) {
        if let Some(tests) = condition.iter().map(|term| own_test(request, term)).collect() {
            by_tests.entry(tests).or_default().push(request);
        }
    }
    let rank = |(tests, members): (Vec<Test>, Vec<&SampledRequest>)| {
        (meets(members[0], condition), time_of(&members), tests)
    };
    let mut ranked = Vec::from_iter(by_tests.into_iter().map(rank));
    ranked.sort_by(|a, b| b.0.cmp(&a.0).then(b.1.total_cmp(&a.1)));
    // Of many keys or clients, only those of the condition stand out.
    if ranked.len() > 2 * MAX_GROUPS && ranked[0].0 {
        ranked.retain(|(is_named, ..)| *is_named);
    }
    let to_condition = |(.., tests): (bool, f64, Vec<Test>)| {
        Vec::from_iter(
            condition
                .iter()
                .zip(tests)
                .map(|(term, test)| Term { attribute: term.attribute.clone(), test }),
        )
    };
    let conditions = Vec::from_iter(ranked.into_iter().take(MAX_GROUPS).map(to_condition));
    let mut groups = measure_groups(requests, &conditions);
    groups.retain(|group| group.sampled > 0 && !conditions.is_empty());
    groups
}

/// The index of the first condition that a request meets, or else their number.
pub fn group_index(request: &SampledRequest, conditions: &[Vec<Term>]) -> usize {
    conditions.iter().position(|condition| meets(request, condition)).unwrap_or(conditions.len())
}

/// One group for each condition, and a last one for the other requests.
pub(super) fn measure_groups(
    requests: &[&SampledRequest],
    conditions: &[Vec<Term>],
) -> Vec<RequestGroup> {
    let mut members = vec![Vec::new(); conditions.len() + 1];
    for request in requests {
        members[group_index(request, conditions)].push(*request);
    }
    let (weight, time) = (weight_of(requests.iter().copied()).max(1.0), time_of(requests).max(1.0));
    let measure = |(index, members): (usize, &Vec<&SampledRequest>)| RequestGroup {
        condition: conditions.get(index).cloned().unwrap_or_default(),
        sampled: members.len() as u32,
        share: weight_of(members.iter().copied()) / weight,
        p50_us: weighted_quantile(members, &|it| it.took_us, 0.5),
        p99_us: weighted_quantile(members, &|it| it.took_us, 0.99),
        share_of_time: time_of(members) / time,
    };
    members.iter().enumerate().map(measure).collect()
}
