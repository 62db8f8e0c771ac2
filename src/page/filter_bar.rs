//! The bar with the filters of a result. The less common ones are behind a button.

use fwit_analysis::run::view::{Measure, OperationKind, Percentile};
use fwit_quantities::units::capitalize;
use fwit_view_model::page::filter_options::FilterOptions;
use fwit_view_model::page::view_state::percentile_label;
use fwit_view_model::run::endpoints::EndpointLabels;
use fwit_view_model::run::selection::{
    MAX_LENGTH_IN_SECONDS, format_second, parse_seconds, round_out_to_seconds,
};
use leptos::prelude::*;

use super::components::{Popover, RadioSwitch};
use super::select_menu::select_menu;
use super::state::ResultFilters;
use crate::browser::focus;

/// The children come first.
#[component]
pub fn FilterBar(
    filters: ResultFilters,
    options: FilterOptions,
    children: Children,
) -> impl IntoView {
    let FilterOptions {
        kinds,
        operations,
        endpoints,
        nodes,
        measures,
        length_s,
        warmup_s,
        origin_s,
        percentiles,
        has_dots,
    } = options;
    let buttons = percentiles.clone();
    let folded_count = Memo::new(move |_| {
        let is_set = [
            filters.percentile.get() != Percentile::P50
                && !buttons.contains(&filters.percentile.get()),
            !filters.selection().nodes.is_empty(),
            filters.time_range.read().is_some(),
            filters.measure.get() != Measure::Cluster,
        ];
        is_set.into_iter().filter(|is_set| *is_set).count()
    });
    let count = move || (folded_count.get() > 0).then(|| format!(" ({})", folded_count.get()));
    let summary = view! { <span><span class="wide-only">"More filters"</span><span class="narrow-only">"Filters"</span>{count}</span> };
    let reset_zoom = move |_| {
        filters.time_range.set(None);
        // This button disappears.
        focus::try_focus("main");
    };
    let describe_suspended_nodes = move || {
        let nodes = filters.nodes.get();
        let exception = if has_dots { " The dots under Requests have only that." } else { "" };
        (filters.selection().nodes != nodes).then(|| {
            format!("A time range has all nodes, not only {}.{exception}", nodes.join(", "))
        })
    };
    let reset = move |_| {
        filters.clear_selection();
        filters.percentile.set(Percentile::P50);
        filters.measure.set(Measure::Cluster);
    };
    view! {
        <div class="filter-bar" role="group" aria-label="Filter">
            {children()}
            {operation_menu(filters, kinds, operations, endpoints)}
            {percentile_switch(filters.percentile, percentiles)}
            <Popover class="more-filters" summary=summary.into_any()>
                {percentile_menu(filters.percentile)}
                {move || (has_dots || filters.time_range.read().is_none()).then(|| node_menu(nodes.clone(), filters.nodes))}
                {(length_s > 0).then(|| time_range_fields(filters.time_range, RunSeconds::new(warmup_s, length_s, origin_s)))}
                {(!measures.is_empty()).then(|| measure_menu(filters.measure, measures))}
                <button type="button" class="button" on:click=reset>"Reset"</button>
            </Popover>
            <button type="button" class="button reset-zoom" hidden=move || filters.time_range.read().is_none() on:click=reset_zoom>"Reset zoom"</button>
            <span class="hint suspended-filter" role="status">{describe_suspended_nodes}</span>
        </div>
    }
}

/// Nothing unless there is a choice.
pub fn percentile_switch(
    percentile: RwSignal<Percentile>,
    choices: Vec<Percentile>,
) -> Option<AnyView> {
    let labels = Vec::from_iter(choices.iter().copied().map(percentile_label));
    let choices = StoredValue::new(choices);
    let chosen = Signal::derive(move || {
        choices.read_value().iter().position(|choice| *choice == percentile.get())
    });
    let on_choice = Callback::new(move |index: usize| percentile.set(choices.read_value()[index]));
    (labels.len() > 1).then(|| {
        view! { <RadioSwitch name="percentile" legend="Percentile" labels chosen on_choice /> }
            .into_any()
    })
}

/// The values of kinds end with a space, which no operation's name does.
fn operation_menu(
    filters: ResultFilters,
    kinds: Vec<(OperationKind, &'static str)>,
    operations: Vec<String>,
    endpoints: Option<EndpointLabels>,
) -> AnyView {
    let kind_value = |kind: OperationKind| {
        if kind == OperationKind::Read { "reads " } else { "writes " }.to_owned()
    };
    let mut options = vec![(
        String::new(),
        if endpoints.is_some() { "All endpoints" } else { "All operations" }.to_owned(),
    )];
    let labels = endpoints.unwrap_or_default();
    options.extend(kinds.iter().map(|(kind, name)| (kind_value(*kind), capitalize(name))));
    options.extend(operations.into_iter().map(|name| (name.clone(), labels.of(&name).into())));
    let chosen = Signal::derive(move || match filters.kind.get() {
        Some(kind) if filters.ops.read().is_empty() => kind_value(kind),
        _ => filters.ops.read().join(", "),
    });
    let choose = Callback::new(move |value: String| {
        let kind = kinds.iter().map(|(kind, _)| *kind).find(|kind| kind_value(*kind) == value);
        filters.kind.set(kind);
        filters.ops.set(Vec::from_iter((kind.is_none() && !value.is_empty()).then_some(value)));
    });
    select_menu("filter-op".into(), "Operation", options.into(), chosen, choose)
}

fn percentile_menu(percentile: RwSignal<Percentile>) -> AnyView {
    let options = Vec::from(
        Percentile::ALL.map(|choice| (percentile_label(choice), percentile_label(choice))),
    );
    let choose = Callback::new(move |label: String| {
        percentile.set(
            Percentile::ALL
                .into_iter()
                .find(|choice| percentile_label(*choice) == label)
                .unwrap_or(Percentile::P50),
        );
    });
    let chosen = Signal::derive(move || percentile_label(percentile.get()));
    select_menu("filter-percentile".into(), "Any percentile", options.into(), chosen, choose)
}

fn node_menu(names: Vec<String>, nodes: RwSignal<Vec<String>>) -> AnyView {
    let options = [(String::new(), "All nodes".to_owned())]
        .into_iter()
        .chain(names.into_iter().map(|name| (name.clone(), name)));
    let choose = Callback::new(move |name: String| {
        nodes.set(Vec::from_iter((!name.is_empty()).then_some(name)));
    });
    let chosen = Signal::derive(move || nodes.read().join(", "));
    select_menu("filter-node".into(), "Node", Vec::from_iter(options).into(), chosen, choose)
}

fn measure_menu(measure: RwSignal<Measure>, measures: Vec<Measure>) -> AnyView {
    let option = |measure: Measure| {
        let label = match measure {
            Measure::Cluster => "Cluster latency",
            Measure::Service => "Final request only",
            Measure::Wait => "Time queued",
            Measure::Response => "Response time (end to end)",
            Measure::FirstByte => "Time to first byte",
        };
        (measure.name().to_owned(), label.to_owned())
    };
    let choose = Callback::new(move |name: String| {
        measure
            .set(Measure::ALL.into_iter().find(|m| m.name() == name).unwrap_or(Measure::Cluster));
    });
    let options = Vec::from_iter(measures.into_iter().map(option));
    let chosen = Signal::derive(move || measure.get().name().into());
    select_menu("filter-measure".into(), "Kind of latency", options.into(), chosen, choose)
}

/// A run's times, in seconds since its start.
#[derive(Clone, Copy)]
struct RunSeconds {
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
    fn new(warmup_s: u32, length_s: u32, origin_s: u32) -> RunSeconds {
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
fn time_range_fields(range: RwSignal<Option<[f64; 2]>>, run: RunSeconds) -> impl IntoView {
    let length_s = run.length_s;
    let ends = Memo::new(move |_| run.ends_of(range.get()));
    let problem = RwSignal::new(None);
    let field = move |end: RangeEnd, id: &'static str, label: &'static str| {
        let set = move |text: String| {
            let is_time = text.trim().is_empty() || parse_seconds(&text).is_some();
            problem.set(
                (!is_time).then(|| format!("“{text}” is no time: type one like 5, 5s or 1:30.")),
            );
            if is_time {
                range.set(run.with_typed_end(ends.get_untracked(), end, &text));
            }
        };
        // Tracks the range itself, so that a time outside of the run is replaced.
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
        <div class="problems" role="alert">{move || problem.get().map(|text| view! { <p>{text}</p> })}</div>
    }
}
