//! Matches operations that have different names in different runs, such as k6's `GET /kv` and
//! fwit's `get`. A comparison matches operations by name, so an alias renames one of them.

use std::collections::BTreeMap;

use fwit_run_file::format::RunFile;

/// Maps an operation's name in other runs to its name in the baseline.
pub type OperationAliases = BTreeMap<String, String>;

/// The aliases that apply to a run with these operations. Two operations never get the same name.
pub fn applicable_aliases<'a>(
    aliases: &'a OperationAliases,
    ops: &[&str],
) -> Vec<(&'a str, &'a str)> {
    let mut list: Vec<(&str, &str)> = Vec::new();
    for (from, to) in aliases {
        let is_taken = ops.contains(&to.as_str()) || list.iter().any(|(_, taken)| taken == to);
        if ops.contains(&from.as_str()) && !is_taken {
            list.push((from, to));
        }
    }
    list
}

/// The same pairs, named as in a new baseline with these operations.
pub fn aliases_for_baseline(aliases: &OperationAliases, ops: &[&str]) -> OperationAliases {
    let own_names = applicable_aliases(aliases, ops);
    let mut turned = OperationAliases::new();
    for (from, to) in aliases {
        match own_names.iter().find(|(_, common)| common == to) {
            Some((own, _)) if own == from => turned.insert(to.clone(), from.clone()),
            Some((own, _)) => turned.insert(from.clone(), (*own).into()),
            None => turned.insert(from.clone(), to.clone()),
        };
    }
    turned
}

/// Renames the operations in a run's measurements. Its plan stays as it was run.
pub fn rename_operations(file: &mut RunFile, aliases: &OperationAliases) {
    fn move_key<T>(map: &mut BTreeMap<String, T>, from: &str, to: &str) {
        if let Some(value) = map.remove(from) {
            map.insert(to.into(), value);
        }
    }
    let used = file.used_operations().map(|op| op.name.as_str());
    for (from, to) in applicable_aliases(aliases, &Vec::from_iter(used)) {
        // The protocol may have an unused operation of this name.
        file.operations.retain(|op| op.name != to);
        file.counts.retain(|entry| entry.op != to);
        let names = file.operations.iter_mut().map(|op| &mut op.name);
        names
            .chain(file.counts.iter_mut().map(|entry| &mut entry.op))
            .chain(file.latency.iter_mut().map(|entry| &mut entry.op))
            .chain(file.censored.iter_mut().map(|entry| &mut entry.op))
            .chain(
                file.homes.iter_mut().flat_map(|home| &mut home.latency).map(|entry| &mut entry.op),
            )
            .chain(file.parts.iter_mut().map(|entry| &mut entry.op))
            .chain(file.errors.iter_mut().map(|entry| &mut entry.op))
            .chain(file.reported.iter_mut().filter_map(|entry| entry.op.as_mut()))
            .chain(file.explanations.slow.iter_mut().map(|(_, explanation)| &mut explanation.op))
            .chain(file.explanations.failed.iter_mut().map(|explanation| &mut explanation.op))
            .filter(|name| *name == from)
            .for_each(|name| *name = to.into());
        for request in file.sample.requests.iter_mut().filter(|request| *request.op == *from) {
            request.op = to.into();
        }
        move_key(&mut file.totals, from, to);
        move_key(&mut file.warmup_totals, from, to);
        file.series.seconds.iter_mut().for_each(|second| move_key(&mut second.ops, from, to));
        file.clients.iter_mut().for_each(|client| move_key(&mut client.ops, from, to));
    }
}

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
    use fwit_run_file::format::OperationRecord;

    use super::*;
    use crate::run::summary::build_run_view;

    fn aliases_from(list: &[(&str, &str)]) -> OperationAliases {
        list.iter().map(|(from, to)| (from.to_string(), to.to_string())).collect()
    }

    #[test]
    fn a_renamed_operation_keeps_its_numbers() {
        let mut file = fwit_run_file::fixtures::sample_run();
        let before = build_run_view(&file);
        rename_operations(&mut file, &aliases_from(&[("get", "GET /kv")]));
        let after = build_run_view(&file);
        assert_eq!(after.op_names(), ["GET /kv", "set"]);
        assert_eq!(after.by_op[0].cluster, before.by_op[0].cluster);
        assert_eq!((after.by_op[0].issued, &after.total), (1_000, &before.total));
        assert_eq!((after.clients, after.warnings), (before.clients, Vec::new()));
    }

    #[test]
    fn an_operation_may_take_the_name_of_an_unused_one() {
        let mut file = fwit_run_file::fixtures::sample_run();
        file.operations.push(OperationRecord::with_unknown_kind("unused".into()));
        rename_operations(&mut file, &aliases_from(&[("get", "unused")]));
        assert_eq!(build_run_view(&file).op_names(), ["unused", "set"]);
    }

    #[test]
    fn operations_are_never_merged() {
        let ops = ["get", "set"];
        assert_eq!(applicable_aliases(&aliases_from(&[("get", "set"), ("other", "x")]), &ops), []);
        assert_eq!(
            applicable_aliases(&aliases_from(&[("get", "x"), ("set", "x")]), &ops),
            [("get", "x")]
        );
    }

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

    #[test]
    fn pairs_take_the_names_of_a_new_baseline() {
        let aliases = aliases_from(&[("GET /kv", "get"), ("read", "get"), ("PUT /kv", "set")]);
        assert_eq!(aliases_for_baseline(&aliases, &["get", "set"]), aliases);
        assert_eq!(
            aliases_for_baseline(&aliases, &["GET /kv", "set"]),
            aliases_from(&[("get", "GET /kv"), ("read", "GET /kv"), ("PUT /kv", "set")])
        );
    }
}
