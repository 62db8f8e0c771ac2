//! Fills a library card from a result.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::series::RunFigures;
use fwit_analysis::run::intervals::{IntervalEstimate, interval_quantile_index, settings_hash};
use fwit_analysis::run::view::{Measure, Percentile, RunEndReason, RunView};
use fwit_plan::plan::serialization::PlanFile;

use super::{CARD_VERSION, LibraryCard, LibraryCardKind, UNKNOWN_SETTINGS};
use crate::document::run::run_headline;
use crate::experiment::experiment_headline;
use crate::run::capacity::step_near_capacity;

impl LibraryCard {
    /// `file_size_bytes` is the size of the run's file.
    pub fn from_run(view: &RunView, file_size_bytes: u64) -> LibraryCard {
        let cluster = &view.total.cluster;
        let problems =
            view.file.checks.iter().filter(|check| check.is_failed_or_unchecked()).count();
        let first_node =
            view.file.nodes.first().filter(|_| view.file.source.is_none() && !view.is_simulated());
        let card = LibraryCard {
            kind: LibraryCardKind::Run,
            about: String::new(),
            headline: run_headline(view),
            version: CARD_VERSION,
            id: view.file.id.clone(),
            name: view.file.name.clone(),
            started_at: view.file.started_at.clone(),
            ended: view.file.ended,
            measured_s: view.file.window.measured_s,
            clients: view.file.concurrency.clients,
            nodes: u32::try_from(view.file.nodes.len()).unwrap_or(u32::MAX),
            sticky: view.is_sticky(),
            is_leaderless: !view.file.plan.has_leader(),
            simulated: view.is_simulated(),
            rate_per_s: view.total.rate_per_s,
            p50_us: cluster.percentile_us_if_enough_samples(Percentile::P50),
            p95_us: cluster.percentile_us_if_enough_samples(Percentile::P95),
            p99_us: cluster.percentile_us_if_enough_samples(Percentile::P99),
            intervals: card_confidence_intervals(view),
            errors: view.total.errors(),
            error_share: view.total.error_share(),
            figures: RunFigures::new(view, Measure::Cluster),
            warning_count: u32::try_from(
                view.file.health.timing_warnings.len() + view.headlines.len().max(problems),
            )
            .unwrap_or(u32::MAX),
            has_failed_check: view
                .file
                .checks
                .iter()
                .any(|check| check.status == CheckStatus::Failed),
            bytes: file_size_bytes,
            tool: view.file.source.as_ref().map(|s| s.tool.clone()).unwrap_or_default(),
            host: first_node.and_then(|node| host_and_port(&node.url)).unwrap_or_default().into(),
            setting: settings_hash(&view.file.plan),
            plan: fwit_plan::json::to_compact_string(&view.file.plan.with_defaults()),
            expires_at: String::new(),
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

    /// `file_size_bytes` is the size of the experiment's file. The metrics are those of the first
    /// variant.
    pub fn from_experiment(view: &ExperimentView, file_size_bytes: u64) -> LibraryCard {
        let variants: Vec<&str> = view.variants.iter().map(|a| a.name.as_str()).collect();
        let about = format!(
            "{}: {} of {} pairs valid. Numbers: {}",
            variants.join(" / "),
            view.pairs_used,
            view.pairs,
            variants.first().unwrap_or(&"none")
        );
        let first = view
            .variants
            .first()
            .and_then(|a| a.run.as_ref())
            .map(|run| LibraryCard::from_run(run, file_size_bytes));
        let card = LibraryCard {
            kind: LibraryCardKind::Experiment,
            about,
            headline: experiment_headline(view).text,
            version: CARD_VERSION,
            id: view.id.clone(),
            name: view.name.clone(),
            started_at: view.started_at.clone(),
            ended: view.ended.unwrap_or(RunEndReason::Stopped),
            has_failed_check: view.checks.iter().any(|check| check.status == CheckStatus::Failed),
            measured_s: 0.0,
            clients: 0,
            nodes: 0,
            sticky: false,
            is_leaderless: false,
            simulated: view.is_simulated(),
            rate_per_s: 0.0,
            p50_us: None,
            p95_us: None,
            p99_us: None,
            intervals: [None; 4],
            errors: 0,
            error_share: 0.0,
            figures: RunFigures::default(),
            warning_count: 0,
            setting: UNKNOWN_SETTINGS,
            plan: String::new(),
            tool: String::new(),
            host: first.as_ref().map(|first| first.host.clone()).unwrap_or_default(),
            bytes: file_size_bytes,
            expires_at: String::new(),
            labels: view.labels.clone(),
            search_text: plan_search_text(&view.plan),
        };
        match first {
            Some(first) => LibraryCard {
                measured_s: first.measured_s,
                clients: first.clients,
                nodes: first.nodes,
                sticky: first.sticky,
                is_leaderless: first.is_leaderless,
                rate_per_s: first.rate_per_s,
                p50_us: first.p50_us,
                p95_us: first.p95_us,
                p99_us: first.p99_us,
                intervals: first.intervals,
                errors: first.errors,
                error_share: first.error_share,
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

fn plan_search_text(plan: &PlanFile) -> String {
    let mut terms = vec![plan.name.as_str(), &plan.cluster.protocol];
    terms.extend(plan.cluster.nodes.iter().flat_map(|node| [node.name.as_str(), &node.url]));
    terms.retain(|term| !term.is_empty());
    terms.join("\n")
}

/// The `host:port` of `scheme://host:port/path`, exactly as the file has it.
fn host_and_port(url: &str) -> Option<&str> {
    url.split('/').nth(2)
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn card_omits_percentiles_with_too_few_samples() {
        let mut view = sample_run_view("a", 1.0);
        view.total.cluster.count = 10;
        let card = LibraryCard::from_run(&view, 0);
        assert!(card.p50_us.is_some() && card.p99_us.is_none());
    }

    #[test]
    fn a_capacity_search_is_listed_with_its_numbers_at_capacity() {
        use fwit_run_file::capacity::{CapacityResult, CapacityStep};
        let step =
            |rate_per_s, p99_us| CapacityStep { rate_per_s, p99_us, ..CapacityStep::default() };
        let steps = vec![step(95.0, 7), step(200.0, 900)];
        let mut run = sample_run_view("r", 1.0);
        run.file.capacity =
            Some(CapacityResult { per_s: 100.0, steps, ..CapacityResult::default() });
        assert_eq!(LibraryCard::from_run(&run, 1).p99_us, Some(7));
    }
}
