//! The fields of the filter bar that select a time range.

use fwit_view_model::run::selection::{
    MAX_LENGTH_IN_SECONDS, format_second, parse_seconds, round_out_to_seconds,
};
use leptos::prelude::*;

/// A run's times, in seconds since its start.
#[derive(Clone, Copy)]
pub(super) struct RunSeconds {
    /// Less than `length_s`.
    warmup_s: u32,
    length_s: u32,
    /// The second that the fields show as 0.
    origin_s: u32,
}

#[derive(Clone, Copy)]
enum RangeEnd {
    From,
    To,
}

impl RunSeconds {
    /// `length_s` must be positive.
    pub(super) fn new(warmup_s: u32, length_s: u32, origin_s: u32) -> RunSeconds {
        RunSeconds { warmup_s: warmup_s.min(length_s - 1), length_s, origin_s }
    }

    /// Without a selection, the range is the run after its warm-up.
    fn ends_of(self, range: Option<[f64; 2]>) -> [u32; 2] {
        range.map(round_out_to_seconds).map_or([self.warmup_s, self.length_s], Into::into)
    }

    /// Moves one end to the typed second. If the range would be empty, the other end moves to the
    /// limit of the run.
    fn with_typed_end(
        self,
        [mut from, mut to]: [u32; 2],
        end: RangeEnd,
        text: &str,
    ) -> Option<[f64; 2]> {
        let RunSeconds { warmup_s, length_s, origin_s } = self;
        let typed = parse_seconds(text).map(|s| s + f64::from(origin_s));
        match end {
            RangeEnd::From => {
                from = typed.map_or(warmup_s, |s| s as u32).min(length_s - 1);
                to = if to > from { to } else { length_s };
            }
            RangeEnd::To => {
                to = typed.map_or(length_s, |s| s.ceil() as u32).clamp(1, length_s);
                from = if from < to { from } else { 0 };
            }
        }
        ([from, to] != self.ends_of(None)).then(|| [from, to].map(f64::from))
    }

    fn format_end(self, [from, to]: [u32; 2], end: RangeEnd) -> String {
        let second = match end {
            RangeEnd::From => from,
            RangeEnd::To => to,
        };
        format_second(i64::from(second) - i64::from(self.origin_s), self.length_s)
    }
}

/// The first and the last second. Dragging over a chart sets them too. A start before the end of
/// the warm-up shows the warm-up.
pub(super) fn time_range_fields(
    range: RwSignal<Option<[f64; 2]>>,
    run: RunSeconds,
) -> impl IntoView {
    let length_s = run.length_s;
    let ends = Memo::new(move |_| run.ends_of(range.get()));
    let field = move |end: RangeEnd, id: &'static str, label: &'static str| {
        let set =
            move |text: String| range.set(run.with_typed_end(ends.get_untracked(), end, &text));
        // Tracks the range itself, so that a rejected entry is replaced.
        let value = move || range.with(|_| run.format_end(ends.get(), end));
        view! {
            <input type="text" id=id aria-label=label prop:value=value on:change:target=move |event| set(event.target().value()) />
        }
    };
    view! {
        <div class="filter-time" title="You can also drag over a chart.">
            <span>"Time"</span>
            {field(RangeEnd::From, "filter-from", "From second")} "–" {field(RangeEnd::To, "filter-to", "To second")} {(length_s <= MAX_LENGTH_IN_SECONDS).then_some("s")}
        </div>
    }
}
