//! Compares the same time range of each run: the one that the charts over time show.

use std::sync::Arc;

use leptos::prelude::*;

use crate::page::intervals::Runs;
use crate::page::state::Library;
use fwit_messages::RunKey;
use fwit_present::selection::seconds_of;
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
        let wanted = Memo::new(move |_| compared.stretch.get().map(seconds_of));
        let busy = StoredValue::new(false);
        Effect::new(move |_| {
            let seconds = wanted.get();
            // Only one range at a time is computed. The next one is the range that is selected
            // then.
            if busy.get_value() {
                return;
            }
            if seconds == compared.seconds.get_untracked() {
                compared.wrong.set(None);
                return;
            }
            busy.set_value(true);
            let whole = whole.clone();
            leptos::task::spawn_local(async move {
                let mut shown = compared.seconds.try_get_untracked().flatten();
                while let Some(seconds) = wanted.try_get_untracked()
                    && seconds != shown
                {
                    let (runs, compared_seconds, wrong) =
                        match parts(library, &whole, seconds).await {
                            Ok(runs) => (runs, seconds, None),
                            Err(error) => (whole.clone(), None, Some(error)),
                        };
                    compared.wrong.try_set(wrong);
                    compared.seconds.try_set(compared_seconds);
                    compared.runs.try_set(runs);
                    shown = seconds;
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
) -> Result<Runs, String> {
    let Some((from, to)) = seconds else { return Ok(whole.clone()) };
    let mut parts = Vec::with_capacity(whole.len());
    for run in whole.iter() {
        let first = run.view.window.warmup_s.ceil() as u32;
        let selection =
            Selection { seconds: Some((first + from, first + to)), ..Selection::default() };
        parts.push(library.part((run, &RunKey::of(run)), selection).await?);
    }
    Ok(Arc::new(parts))
}
