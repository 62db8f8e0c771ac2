//! Suggests which of the baseline's operations another run's operation could be.

use std::collections::BTreeMap;

use super::OperationAliases;

/// The operations that the baseline lacks, each with the baseline's operations that it could be.
/// `runs` has the operations of each run, the baseline first.
pub fn unmatched_operations<'a>(runs: &[Vec<&'a str>]) -> BTreeMap<&'a str, Vec<&'a str>> {
    let Some((baseline, others)) = runs.split_first() else { return BTreeMap::new() };
    let mut found = BTreeMap::new();
    for ops in others {
        let free: Vec<&str> = baseline.iter().copied().filter(|op| !ops.contains(op)).collect();
        for op in ops.iter().filter(|op| !baseline.contains(op) && !free.is_empty()) {
            found.entry(*op).or_insert_with(|| free.clone());
        }
    }
    found
}

/// Suggests aliases for names that end with the same word, such as `GET /v1/set` and `Set`.
pub fn suggest_aliases(unmatched: &BTreeMap<&str, Vec<&str>>) -> OperationAliases {
    let last_word =
        |name: &str| name.rsplit([' ', '/']).find(|word| !word.is_empty()).map(str::to_lowercase);
    let pair = |(op, partners): (&&str, &Vec<&str>)| {
        let mut alike = partners.iter().filter(|partner| last_word(partner) == last_word(op));
        let only = alike.next().filter(|_| alike.next().is_none())?;
        Some((op.to_string(), only.to_string()))
    };
    unmatched.iter().filter_map(pair).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_similar_name_is_suggested_if_there_is_only_one() {
        let runs = [vec!["Set", "GET /kv", "PUT /kv"], vec!["POST /v1/set/", "kv", "scan"]];
        assert_eq!(
            suggest_aliases(&unmatched_operations(&runs)),
            OperationAliases::from([("POST /v1/set/".into(), "Set".into())])
        );
    }

    #[test]
    fn only_operations_without_a_partner_are_offered() {
        let found = unmatched_operations(&[
            vec!["get", "set"],
            vec!["GET /", "set"],
            vec!["get", "set", "scan"],
        ]);
        assert_eq!(found, BTreeMap::from([("GET /", vec!["get"])]));
    }
}
