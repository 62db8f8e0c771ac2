//! The dimensions in how much load was sent, and by what.

use fwit_run_file::text_format::format_count_with_noun;

use super::stated_by;
use crate::grouping::dimensions::{CLIENTS, Dimension, DimensionKind, TOOL};
use crate::grouping::settings::load_generator_name;
use crate::run::view::RunView;

fn clients(RunView { file, .. }: &RunView) -> Option<String> {
    let count =
        if file.source.is_some() { file.concurrency.clients } else { file.plan.load.clients };
    (count > 0).then(|| count.to_string())
}

fn rate(RunView { file, .. }: &RunView) -> Option<String> {
    let rate = if file.source.is_some() {
        file.concurrency.offered_per_s
    } else {
        file.plan.load.rate_per_s
    };
    rate.filter(|_| file.capacity.is_none()).map(|rate| rate.to_string())
}

/// `500/s` for a fixed rate, or else `8 clients`. Empty if the run states neither.
pub(in crate::grouping) fn describe_load(run: &RunView) -> String {
    let clients = clients(run)
        .map(|count| format_count_with_noun(count.parse().unwrap_or_default(), "client"));
    rate(run).map(|rate| format!("{rate}/s")).or(clients).unwrap_or_default()
}

pub(in crate::grouping::dimensions) fn load_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    vec![
        stated_by(runs, DimensionKind::Load, CLIENTS, &clients).with_phrases(|count| {
            format_count_with_noun(count.parse().unwrap_or_default(), "client")
        }),
        stated_by(runs, DimensionKind::Load, "rate", &rate)
            .with_phrases(|rate| format!("{rate}/s")),
        stated_by(runs, DimensionKind::Setting, TOOL, &|run| Some(load_generator_name(run))),
        stated_by(runs, DimensionKind::Setting, "limit", &|run| {
            Some(run.file.capacity.as_ref()?.limit.clone())
        }),
    ]
}
