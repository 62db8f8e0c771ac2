//! Builds the card of a run.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::judgement::series::RunFigures;
use fwit_analysis::run::flows::{has_only_flows, leading_flow};
use fwit_analysis::run::intervals::{IntervalEstimate, interval_quantile_index};
use fwit_analysis::run::view::{Measure, Percentile, RunView};

use super::card::{
    CARD_VERSION, LibraryCard, LibraryCardKind, describe_hosts, plan_search_text, test_of_run,
};
use crate::answer::run_headline;
use crate::findings::HeadlinePlace;
use crate::run::capacity::step_near_capacity;

impl LibraryCard {
    /// `file_size_bytes` is the size of the run's file.
    pub fn from_run(view: &RunView, file_size_bytes: u64) -> LibraryCard {
        let cluster = &view.total.cluster;
        let problems =
            view.file.checks.iter().filter(|check| check.is_failed_or_unchecked()).count();
        let passes = leading_flow(&view.file)
            .filter(|_| has_only_flows(view))
            .and_then(|index| view.flows.get(index));
        let card = LibraryCard {
            kind: LibraryCardKind::Run,
            about: String::new(),
            headline: run_headline(view, HeadlinePlace::List).text,
            version: CARD_VERSION,
            id: view.file.id.clone(),
            name: view.file.name.clone(),
            started_at: view.file.started_at.clone(),
            ended: view.file.ended,
            measured_s: view.file.window.measured_s,
            clients: view.file.concurrency.clients,
            nodes: u32::try_from(view.file.nodes.len()).unwrap_or(u32::MAX),
            routing: match view.file.plan.has_routing() && !view.lacks_leader_to_stick_to() {
                true => view.routing_label(),
                false => String::new(),
            },
            simulated: view.is_simulated(),
            rate_per_s: view.total.rate_per_s,
            p50_us: cluster.percentile_us_if_enough_samples(Percentile::P50),
            p95_us: cluster.percentile_us_if_enough_samples(Percentile::P95),
            p99_us: cluster.percentile_us_if_enough_samples(Percentile::P99),
            intervals: card_confidence_intervals(view),
            errors: view.total.errors(),
            error_share: view.total.error_share(),
            missing_failures: view.total.missing_failures,
            figures: RunFigures::new(view, Measure::Cluster),
            warning_count: u32::try_from(
                view.file.health.timing_warnings().len() + view.problems.len().max(problems),
            )
            .unwrap_or(u32::MAX),
            has_failed_check: view
                .file
                .checks
                .iter()
                .any(|check| check.status == CheckStatus::Failed),
            bytes: file_size_bytes,
            tool: view.file.source.as_ref().map(|s| s.tool.clone()).unwrap_or_default(),
            host: if view.file.source.is_none() {
                describe_hosts(&view.file.plan)
            } else {
                String::new()
            },
            failed_pass_share: passes.map(|passes| passes.error_share()),
            pass_us: passes.and_then(|passes| {
                passes.response.percentile_us_if_enough_samples(Percentile::P50)
            }),
            is_capacity_search: view.file.capacity.is_some(),
            setting: view.settings().hash(),
            plan: view.settings().json().into(),
            test: test_of_run(&view.file),
            sweep: view.file.sweep.clone(),
            edited: view.file.edited.clone(),
            labels: view.file.labels.clone(),
            search_text: plan_search_text(&view.file.plan),
        };
        match view.file.capacity.as_ref().and_then(step_near_capacity) {
            Some(step) => LibraryCard {
                rate_per_s: step.delivered_per_s(),
                p50_us: Some(step.p50_us),
                p95_us: None,
                p99_us: Some(step.p99_us),
                intervals: [None; 4],
                ..card
            },
            None => card,
        }
    }
}

/// Confidence intervals of the rate, p50, p95 and p99.
fn card_confidence_intervals(view: &RunView) -> [Option<[f64; 2]>; 4] {
    let Some(spread) = &view.intervals else { return [None; 4] };
    let spread_at = |p: f64| {
        interval_quantile_index(p).and_then(|index| spread.at.get(index).copied().flatten())
    };
    let ends =
        |interval: Option<IntervalEstimate>| interval.map(|interval| [interval.low, interval.high]);
    [ends(spread.rate), ends(spread_at(0.5)), ends(spread_at(0.95)), ends(spread_at(0.99))]
}
