//! Links to the manual: to the statistical method behind a number, or to a page.

use fwit_view_model::statistical_methods::StatisticalMethod;
use leptos::prelude::*;

/// A question mark that shows the name of a method on hover, and links to its explanation.
#[component]
pub fn StatisticalMethodLink(method: StatisticalMethod) -> impl IntoView {
    view! {
        <a
            class="method"
            href=method.docs_url()
            target="_blank"
            rel="noopener"
            title=method.tooltip_text()
            aria-label=format!("Method: {}", method.name)
            aria-description=method.description
        >
            "?"
        </a>
    }
}

/// A link to a page of the manual, such as `warnings.html`, which opens in a new tab.
#[component]
pub fn ManualLink(page: &'static str, text: &'static str) -> impl IntoView {
    view! {
        <a href=format!("docs/{page}") target="_blank" rel="noopener">
            {text}
        </a>
    }
}
