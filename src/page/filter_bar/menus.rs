//! The controls of the filter bar that choose one of several values.

use fwit_analysis::run::view::{Measure, OperationKind, Percentile};
use fwit_quantities::units::capitalize;
use fwit_view_model::page::view_state::percentile_label;
use fwit_view_model::run::endpoints::EndpointLabels;
use leptos::prelude::*;

use crate::page::components::RadioSwitch;
use crate::page::select_menu::select_menu;
use crate::page::state::ResultFilters;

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
pub(super) fn operation_menu(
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

pub(super) fn percentile_menu(percentile: RwSignal<Percentile>) -> AnyView {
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

pub(super) fn node_menu(names: Vec<String>, nodes: RwSignal<Vec<String>>) -> AnyView {
    let options = [(String::new(), "All nodes".to_owned())]
        .into_iter()
        .chain(names.into_iter().map(|name| (name.clone(), name)));
    let choose = Callback::new(move |name: String| {
        nodes.set(Vec::from_iter((!name.is_empty()).then_some(name)));
    });
    let chosen = Signal::derive(move || nodes.read().join(", "));
    select_menu("filter-node".into(), "Node", Vec::from_iter(options).into(), chosen, choose)
}

pub(super) fn measure_menu(measure: RwSignal<Measure>, measures: Vec<Measure>) -> AnyView {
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
