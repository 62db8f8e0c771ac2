//! A chart's data as a paginated table, which is rendered only while it is open.

use std::sync::Arc;

use fwit_chart::figure::Chart;
use leptos::prelude::*;

const ROWS_PER_PAGE: usize = 50;

#[component]
pub(super) fn PaginatedTable(chart: Signal<Arc<dyn Chart>>) -> impl IntoView {
    let requested_start = RwSignal::new(0usize);
    let len = Memo::new(move |_| chart.with(|c| c.data_table().len));
    // If the chart has become shorter, its last page is shown.
    let start = Memo::new(move |_| {
        requested_start.get().min(len.get().saturating_sub(1) / ROWS_PER_PAGE * ROWS_PER_PAGE)
    });
    let head = move || {
        chart.with(|c| {
            c.data_table()
                .headers
                .into_iter()
                .map(|h| view! { <th scope="col">{h}</th> })
                .collect_view()
        })
    };
    let row = |cells: Vec<String>| {
        let cell = |(i, text): (usize, String)| {
            if i == 0 {
                view! { <th scope="row">{text}</th> }.into_any()
            } else {
                view! { <td>{text}</td> }.into_any()
            }
        };
        view! { <tr>{cells.into_iter().enumerate().map(cell).collect_view()}</tr> }
    };
    let body = move || {
        chart.with(|c| c.data_table().rows(start.get(), ROWS_PER_PAGE).map(row).collect_view())
    };
    let range = move || match len.get() {
        0 => "No rows".to_owned(),
        n => format!("Rows {} to {} of {n}", start.get() + 1, (start.get() + ROWS_PER_PAGE).min(n)),
    };
    let at_start = move || start.get() == 0;
    let at_end = move || start.get() + ROWS_PER_PAGE >= len.get();
    let label = move || chart.with(|c| format!("Data of {}", c.title()));
    view! {
        <div class="chart-table" tabindex="0" role="region" aria-label=label>
            <table>
                <thead>
                    <tr>{head}</tr>
                </thead>
                <tbody>{body}</tbody>
            </table>
        </div>
        <div class="chart-pages">
            <button
                type="button"
                disabled=at_start
                on:click=move |_| requested_start.set(start.get_untracked().saturating_sub(ROWS_PER_PAGE))
            >
                "Earlier rows"
            </button>
            <span aria-live="polite">{range}</span>
            <button
                type="button"
                disabled=at_end
                on:click=move |_| requested_start.set(start.get_untracked() + ROWS_PER_PAGE)
            >
                "Later rows"
            </button>
        </div>
    }
}
