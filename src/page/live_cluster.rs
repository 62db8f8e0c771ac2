//! The picture of the cluster that leads the live view, with a button for a fault on each node.

use fwit_chart::cluster::ClusterChart;
use fwit_chart::scene::Rect;
use fwit_engine::load::controls::RunControl;
use fwit_quantities::units::capitalize;
use fwit_view_model::charts::cluster::live_cluster_chart;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::ChartPanel;
use leptos::html::Div;
use leptos::prelude::*;

use super::blocks::{DocumentInteraction, render_chart_panel};
use super::live_controls::{DEFAULT_FAULT_S, is_repeated_click, reversible_fault};
use super::memo::memo_without_eq;
use super::state::{EngineClient, NoticeQueue};
use crate::browser::observers::ResizeWatcher;

/// `is_compared` says whether the run's result will be compared with others.
#[component]
pub fn LiveCluster(
    engine: EngineClient,
    style: Memo<RunStyle>,
    is_compared: Signal<bool>,
) -> impl IntoView {
    let fault = Memo::new(move |_| reversible_fault(engine));
    let chart = memo_without_eq(move || {
        let chart = live_cluster_chart(&engine.live.read(), &style.read())?;
        Some(ClusterChart { has_buttons: fault.read().is_some(), ..chart })
    });
    let panel = memo_without_eq(move || chart.get().map(ChartPanel::from_cluster));

    let area = NodeRef::<Div>::new();
    let width = RwSignal::new(0.0);
    let watcher = StoredValue::new_local(None);
    area.on_load(move |area| {
        // Without it, there are no buttons.
        watcher.set_value(
            ResizeWatcher::new(&area, move |new, _| {
                width.try_set(new);
            })
            .ok(),
        );
    });
    let places = Memo::new(move |_| match &*chart.read() {
        Some(chart) if chart.has_buttons => chart.button_places(width.get()),
        _ => Vec::new(),
    });
    let nodes = move || Vec::from_iter(places.read().iter().map(|(node, _)| *node));
    let button = move |node: usize| {
        let place = Memo::new(move |_| {
            places
                .read()
                .iter()
                .find(|(own, _)| *own == node)
                .map(|(_, place)| *place)
                .unwrap_or_default()
        });
        render_fault_button(engine, node, fault, place, is_compared)
    };
    view! {
        <div class="cluster-card live-cluster">
            <div node_ref=area>
                {render_chart_panel(panel, DocumentInteraction::default())}
                <For each=nodes key=|node| *node children=button />
            </div>
        </div>
    }
}

fn render_fault_button(
    engine: EngineClient,
    node: usize,
    fault: Memo<Option<String>>,
    place: Memo<Rect>,
    is_compared: Signal<bool>,
) -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    let name = Memo::new(move |_| {
        engine.live.read().view.file.nodes.get(node).map(|it| it.name.clone()).unwrap_or_default()
    });
    let verb = move || capitalize(&fault.get().unwrap_or_default());
    let inject = move |event: leptos::ev::MouseEvent| {
        let Some(fault) = fault.get_untracked().filter(|_| !is_repeated_click(&event)) else {
            return;
        };
        let command = format!("{fault} {} for {DEFAULT_FAULT_S}s", name.get_untracked());
        let send =
            Callback::new(move |()| engine.send_control(RunControl::InjectFault(command.clone())));
        if !is_compared.get_untracked() {
            return send.run(());
        }
        notices.show_question(
            "This fault would spoil the comparison in progress, because only one of its runs would have it.",
            vec![(format!("{} anyway", capitalize(&fault)), send), ("Cancel".into(), Callback::new(|()| {}))],
        );
    };
    let length = move |part: fn(Rect) -> f64| move || format!("{}px", part(place.get()));
    view! {
        <button
            type="button"
            class="node-fault"
            style:left=length(|it| it.x)
            style:top=length(|it| it.y)
            style:width=length(|it| it.w)
            style:height=length(|it| it.h)
            aria-label=move || format!("{} {DEFAULT_FAULT_S} s: {}", verb(), name.get())
            on:click=inject
        >
            {move || format!("{} {DEFAULT_FAULT_S} s", verb())}
        </button>
    }
}
