//! Badges: short labels, such as how a run ended.

use leptos::prelude::*;

/// The colour of a badge. The text must convey the same meaning without it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BadgeTone {
    #[default]
    Plain,
    Good,
    Warn,
    Bad,
}

impl BadgeTone {
    fn css_class(self) -> &'static str {
        match self {
            BadgeTone::Plain => "badge",
            BadgeTone::Good => "badge badge-good",
            BadgeTone::Warn => "badge badge-warn",
            BadgeTone::Bad => "badge badge-bad",
        }
    }
}

#[component]
pub fn Badge(
    #[prop(into)] text: String,
    #[prop(optional)] tone: BadgeTone,
    /// An explanation that is shown on hover.
    #[prop(optional, into)]
    title: String,
) -> impl IntoView {
    view! {
        <span class=tone.css_class() title=title>
            {text}
        </span>
    }
}

/// Shows that no requests were sent.
#[component]
pub fn SimulatedBadge() -> impl IntoView {
    view! { <Badge text="simulated" title="Nothing was sent: the responses were simulated" /> }
}
