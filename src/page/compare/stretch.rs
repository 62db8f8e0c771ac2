//! What is compared of each run: the time range that the charts over time show, with the baseline's
//! names for paired operations.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::intervals::Runs;
use crate::page::state::{CurrentRoute, Library};
use fwit_present::selection::seconds_of;
use fwit_report::run::pairs::{Pairs, applying};
use fwit_report::run::select::Selection;

/// The compared time range.
#[derive(Clone, Copy)]
pub(super) struct SameStretch {
    /// The time range of the charts, s since the start of each run's measured time; `None` for all.
    pub stretch: RwSignal<Option<[f64; 2]>>,
    /// The whole runs, or this time range of each.
    pub runs: RwSignal<Runs>,
    /// The seconds of each run in `runs`, if they are parts.
    pub seconds: RwSignal<Option<(u32, u32)>>,
    /// Why the time range can't be compared.
    pub wrong: RwSignal<Option<String>>,
}

impl SameStretch {
    /// Compares the whole runs until the user selects a time range.
    pub fn new(whole: Runs) -> SameStretch {
        let compared = SameStretch {
            stretch: RwSignal::new(None),
            runs: RwSignal::new(whole.clone()),
            seconds: RwSignal::new(None),
            wrong: RwSignal::new(None),
        };
        let library = expect_context::<Library>();
        let route = expect_context::<CurrentRoute>();
        let wanted = Memo::new(move |_| {
            (compared.stretch.get().map(seconds_of), route.compared_runs().pairs)
        });
        // What `runs` was computed for, and whether a computation is in progress.
        let (shown, busy) = (StoredValue::new((None, Pairs::new())), StoredValue::new(false));
        Effect::new(move |_| {
            wanted.track();
            // Only one range at a time is computed. The next one is the range that is selected
            // then.
            if busy.get_value() {
                return;
            }
            busy.set_value(true);
            let whole = whole.clone();
            leptos::task::spawn_local(async move {
                while let Some((seconds, pairs)) = wanted.try_get_untracked()
                    && shown.try_with_value(|shown| (shown.0, &shown.1) != (seconds, &pairs))
                        == Some(true)
                {
                    let (runs, compared_seconds, wrong) =
                        match parts(library, &whole, seconds, &pairs).await {
                            Ok(runs) => (runs, seconds, None),
                            Err(error) => (whole.clone(), None, Some(error)),
                        };
                    compared.wrong.try_set(wrong);
                    compared.seconds.try_set(compared_seconds);
                    compared.runs.try_set(runs);
                    shown.try_set_value((seconds, pairs));
                }
                busy.try_set_value(false);
            });
        });
        compared
    }
}

/// These seconds of each run, counted from the start of its measured time.
async fn parts(
    library: Library,
    whole: &Runs,
    seconds: Option<(u32, u32)>,
    pairs: &Pairs,
) -> Result<Runs, String> {
    let (analysis, mut parts) = (library.analysis(), whole.to_vec());
    for (place, run) in parts.iter_mut().enumerate() {
        if let Some((from, to)) = seconds {
            let first = run.view.window.warmup_s.ceil() as u32;
            let selection =
                Selection { seconds: Some((first + from, first + to)), ..Selection::default() };
            *run = analysis.part(run, selection).await?;
        }
        if place > 0 && !applying(pairs, &run.view.op_names()).is_empty() {
            *run = analysis.paired(run, pairs.clone()).await?;
        }
    }
    Ok(Arc::new(parts))
}
