//! A document's table, whose rows can be sorted, expanded and collapsed.

use fwit_view_model::document::{ColumnHeader, DocumentTable, RowKind, html};
use leptos::prelude::*;

#[derive(Clone, Copy)]
struct SortOrder {
    column: usize,
    is_descending: bool,
}

impl SortOrder {
    /// Clicks on a column's header cycle through descending, ascending and the original order.
    fn after_click(current: Option<SortOrder>, column: usize) -> Option<SortOrder> {
        match current.filter(|order| order.column == column) {
            None => Some(SortOrder { column, is_descending: true }),
            Some(order) if order.is_descending => Some(SortOrder { column, is_descending: false }),
            Some(_) => None,
        }
    }

    fn aria_sort(self) -> &'static str {
        if self.is_descending { "descending" } else { "ascending" }
    }
}

/// The reader has opened or closed a row. It stays so when its figures change.
struct RowToggle {
    /// The text of its first cell.
    name: String,
    is_open: bool,
}

impl RowToggle {
    /// `None` if the click was not on the summary of a row.
    fn from_click(event: &leptos::ev::MouseEvent) -> Option<RowToggle> {
        let summary = event_target::<web_sys::Element>(event).closest(".fold > summary").ok()??;
        let was_open = summary.parent_element().is_some_and(|fold| fold.has_attribute("open"));
        Some(RowToggle { name: summary.text_content().unwrap_or_default(), is_open: !was_open })
    }
}

/// The last toggle of each row counts.
fn apply_toggles(table: &mut DocumentTable, toggles: &[RowToggle]) {
    for cell in table.rows.iter_mut().filter_map(|row| row.first_mut()) {
        let toggle = toggles.iter().rfind(|toggle| toggle.name == cell.text);
        if let (RowKind::Parent { is_open }, Some(toggle)) = (&mut cell.row, toggle) {
            *is_open = toggle.is_open;
        }
    }
}

fn render_header(
    column: usize,
    head: &ColumnHeader,
    order: RwSignal<Option<SortOrder>>,
) -> AnyView {
    let class = html::column_css_class(head);
    let text = html::render_column_header(head).into_string();
    if !head.is_sortable {
        return view! { <th scope="col" class=class inner_html=text></th> }.into_any();
    }
    let sorted =
        move || order.get().filter(|order| order.column == column).map(SortOrder::aria_sort);
    let sort = move |_| order.set(SortOrder::after_click(order.get(), column));
    view! {
        <th scope="col" class=class aria-sort=sorted>
            <button type="button" class="sort" title="Sort" on:click=sort inner_html=text></button>
        </th>
    }
    .into_any()
}

pub(super) fn render_table(table: Memo<DocumentTable>) -> AnyView {
    let order = RwSignal::new(None::<SortOrder>);
    let heads = Memo::new(move |_| table.read().headers.clone());
    let heading = move |(column, head): (usize, ColumnHeader)| render_header(column, &head, order);
    let toggles = StoredValue::new(Vec::<RowToggle>::new());
    let remember = move |event: leptos::ev::MouseEvent| {
        if let Some(toggle) = RowToggle::from_click(&event) {
            toggles.write_value().push(toggle);
        }
    };
    let bodies = move || {
        let mut table = table.get();
        if let Some(SortOrder { column, is_descending }) = order.get() {
            table.sort_by_column(column, is_descending);
        }
        apply_toggles(&mut table, &toggles.read_value());
        let bodies = Vec::from_iter(
            table.row_groups().map(|rows| html::render_table_rows(&table, rows).into_string()),
        );
        bodies.into_iter().map(|rows| view! { <tbody inner_html=rows></tbody> }).collect_view()
    };
    let groups = Memo::new(move |_| table.with(html::render_column_groups).into_string());
    let label = move || table.read().label.clone();
    view! {
        <div class="table-scroll" tabindex="0" role="region" aria-label=label>
            <table class="table" on:click=remember>
                <thead>
                    <tr class="groups" hidden=move || groups.read().is_empty() inner_html=groups></tr>
                    <tr>{move || heads.get().into_iter().enumerate().map(heading).collect_view()}</tr>
                </thead>
                {bodies}
                <tfoot inner_html=move || table.with(|t| html::render_table_rows(t, t.total.as_slice())).into_string()></tfoot>
            </table>
        </div>
    }
    .into_any()
}
