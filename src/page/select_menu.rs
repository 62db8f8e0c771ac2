//! A labelled `<select>`, which is hidden while it offers no choice.

use leptos::prelude::*;

/// A menu of values with their labels. A URL may select another value, which is then an extra entry.
pub fn select_menu(
    id: String,
    label: &'static str,
    options: Signal<Vec<(String, String)>>,
    chosen: Signal<String>,
    choose: Callback<String>,
) -> AnyView {
    let all = Memo::new(move |_| {
        let mut all = options.get();
        let chosen = chosen.get();
        if all.iter().all(|(value, _)| *value != chosen) {
            all.push((chosen.clone(), chosen));
        }
        all
    });
    let option = move |(value, label): (String, String)| {
        let own = value.clone();
        view! { <option value=value prop:selected=move || *chosen.read() == own>{label}</option> }
    };
    view! {
        <label hidden=move || all.read().len() < 2>
            <span>{label}</span>
            <select id=id on:change:target=move |event| choose.run(event.target().value())>
                {move || all.get().into_iter().map(option).collect_view()}
            </select>
        </label>
    }
    .into_any()
}
