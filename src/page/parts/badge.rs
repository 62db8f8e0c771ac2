//! Words in a frame, such as how a run ended.

use leptos::prelude::*;

/// The colour of a badge. Its words have the same meaning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    #[default]
    Plain,
    Good,
    Warn,
    Bad,
}

impl Tone {
    fn class(self) -> &'static str {
        match self {
            Tone::Plain => "badge",
            Tone::Good => "badge badge-good",
            Tone::Warn => "badge badge-warn",
            Tone::Bad => "badge badge-bad",
        }
    }
}

#[component]
pub fn Badge(
    /// Its words.
    #[prop(into)]
    text: String,
    /// Its colour.
    #[prop(optional)]
    tone: Tone,
    /// An explanation that is shown on hover.
    #[prop(optional, into)]
    title: String,
) -> impl IntoView {
    view! {
        <span class=tone.class() title=title>
            {text}
        </span>
    }
}

/// Shows that no requests were sent.
#[component]
pub fn Simulated() -> impl IntoView {
    view! { <Badge text="simulated" title="Nothing was sent: a model answered" /> }
}
