//! The card of an experiment.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::series::RunFigures;
use fwit_analysis::run::view::RunEndReason;
use fwit_run_file::membership::TestMembership;

use super::card::{CARD_VERSION, LibraryCard, LibraryCardKind, UNKNOWN_SETTINGS, plan_search_text};
use crate::experiment::experiment_headline;

impl LibraryCard {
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
            routing: String::new(),
            simulated: view.is_simulated(),
            rate_per_s: 0.0,
            p50_us: None,
            p95_us: None,
            p99_us: None,
            intervals: [None; 4],
            errors: 0,
            error_share: 0.0,
            missing_failures: None,
            failed_pass_share: None,
            pass_us: None,
            is_capacity_search: false,
            figures: RunFigures::default(),
            warning_count: 0,
            setting: UNKNOWN_SETTINGS,
            plan: String::new(),
            tool: String::new(),
            host: first.as_ref().map(|first| first.host.clone()).unwrap_or_default(),
            bytes: file_size_bytes,
            test: view.test.clone().unwrap_or_else(|| TestMembership::new(view.id.clone())),
            sweep: None,
            edited: view.edited.clone(),
            labels: view.labels.clone(),
            search_text: plan_search_text(&view.plan),
        };
        match first {
            Some(first) => LibraryCard {
                measured_s: first.measured_s,
                clients: first.clients,
                nodes: first.nodes,
                routing: first.routing,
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
