//! Collects the exact figures of the sender's view, which coarse histograms can't give.

use fwit_run_file::format::RunFile;
use fwit_run_file::shared_view::{RequestScope, SharedView};

use super::options::LinkOptions;
use crate::judgement::Scope;
use crate::run::intervals::PerSecondLatencies;
use crate::run::select::extract_selection;
use crate::run::shared_scope::{resolve_selection, scope_of_operation, visit_latencies};
use crate::run::summary;
use crate::run::view::Measure;

pub(super) fn collect_shared_view(file: &RunFile, options: &LinkOptions) -> Option<SharedView> {
    let LinkOptions { selection, measure, .. } = options;
    // A run from a link has no exact figures but those that it came with.
    if !file.left_out.is_empty() {
        return file.shared_view.clone();
    }
    let mut part = extract_selection(file, selection);
    let mut shared = SharedView {
        part: resolve_selection(file, selection),
        measure: *measure,
        latencies: Vec::new(),
        seconds: 0,
        estimates: Vec::new(),
    };
    if options.is_for_comparison && selection.nodes.is_empty() && !options.is_summary {
        let seconds = PerSecondLatencies::from_run(&part, *measure);
        shared.seconds = seconds.len();
        for scope in seconds.scopes() {
            let stored = match &scope {
                Scope::Kind(kind) => RequestScope::Kind(*kind),
                Scope::Operation(flow) if file.flows.iter().any(|known| known.name == *flow) => {
                    continue;
                }
                Scope::Operation(op) => scope_of_operation(file, Some(op)),
                Scope::All => RequestScope::All,
            };
            shared.estimates.extend(seconds.estimates(&scope).map(|found| (stored, found)));
        }
    }
    if !selection.is_whole_run() {
        part.series.seconds.clear();
        visit_latencies(
            &part,
            &mut summary::build_run_view(&part),
            &mut |scope, found, summary| {
                if [Measure::Cluster, *measure].contains(&found) {
                    shared.latencies.push((scope, found, *summary));
                }
            },
        );
    }
    (shared.seconds + shared.latencies.len() > 0).then_some(shared)
}
