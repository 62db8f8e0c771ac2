//! The dimensions in the settings of other tools.

use super::stated_by;
use crate::grouping::dimensions::{Dimension, DimensionKind, PATH, URL};
use crate::grouping::settings::{TEST_SETTING, tool_setting, tool_setting_names};
use crate::run::view::RunView;

/// Fewer runs that each have their own URL probably compare different servers.
const MIN_RUNS_TO_IGNORE_PORTS: usize = 4;

pub(in crate::grouping::dimensions) fn import_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let mut dimensions = vec![url_dimension(runs)];
    if runs.iter().all(|run| imported_path(run).is_some()) {
        dimensions.push(stated_by(runs, DimensionKind::Setting, PATH, &imported_path));
    }
    for name in tool_setting_names() {
        let setting = stated_by(runs, DimensionKind::Setting, name, &|run| tool_setting(run, name));
        dimensions.push(setting.with_phrases(|value| {
            if name == TEST_SETTING { value.into() } else { format!("{name} {value}") }
        }));
    }
    dimensions
}

fn url_dimension(runs: &[&RunView]) -> Dimension {
    let urls = stated_by(runs, DimensionKind::Setting, URL, &imported_urls);
    if urls.level_count() != runs.len() || runs.len() < MIN_RUNS_TO_IGNORE_PORTS {
        return urls;
    }
    let values = urls.values.iter().map(|url| without_ephemeral_port(url)).collect();
    Dimension::new(urls.kind, URL, values)
}

fn imported_urls(run: &RunView) -> Option<String> {
    let nodes = run.file.plan.cluster.nodes.iter();
    let mut urls = Vec::from_iter(nodes.map(|node| node.url.trim_start_matches("http://")));
    urls.sort_unstable();
    run.file.source.is_some().then(|| urls.join(" "))
}

/// The operation of a tool that loads one URL is named after its path.
fn imported_path(run: &RunView) -> Option<String> {
    match &run.ops[..] {
        [(name, _)] if run.file.source.is_some() && name.starts_with('/') => Some(name.clone()),
        _ => None,
    }
}

/// A server that is started for each run often gets a new port from the system.
fn without_ephemeral_port(url: &str) -> String {
    const FIRST_EPHEMERAL_PORT: u16 = 10_000;
    let mut masked = String::new();
    for part in url.split_inclusive([':', '/', ' ']) {
        let number = part.trim_end_matches(['/', ' ']);
        let is_ephemeral = masked.ends_with(':')
            && number.parse().is_ok_and(|port: u16| port >= FIRST_EPHEMERAL_PORT);
        if is_ephemeral {
            masked.push_str(&part.replacen(number, "*", 1));
        } else {
            masked.push_str(part);
        }
    }
    masked
}

#[cfg(test)]
#[test]
fn only_ephemeral_ports_are_ignored() {
    assert_eq!(without_ephemeral_port("a:41234/40000 b:8080"), "a:*/40000 b:8080");
}
