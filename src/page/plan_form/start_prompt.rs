//! The prompt that asks, before a run starts, what to do about nodes that do not respond.

use leptos::prelude::*;

use crate::browser::document;

const NO_NODE_MESSAGE: &str = "No node responds as this protocol expects. Starting anyway sends its reads, writes and deletes. \
    To load a plain URL, choose “My HTTP API” and paste it there. If you have no cluster \
    yet, start fwit's local one: run “cargo run -p fwit-cluster -- up” in fwit's repository.";

/// The nodes that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnavailableNodes {
    /// The names of the nodes that do not respond. The others do.
    Some(Vec<String>),
    All,
    /// The names of the nodes that reject requests without a valid API key.
    NeedKey(Vec<String>),
}

/// The user's answer to the prompt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StartPromptChoice {
    /// Start with all nodes except these.
    StartWithout(Vec<String>),
    CheckConnections,
    EnterKey,
}

/// The prompt's state.
#[derive(Clone, Copy)]
pub struct StartPromptState {
    unavailable: RwSignal<Option<UnavailableNodes>>,
}

impl StartPromptState {
    pub fn new() -> StartPromptState {
        StartPromptState { unavailable: RwSignal::new(None) }
    }

    pub fn dismiss(self) {
        self.unavailable.set(None);
    }

    /// Shows the prompt above the buttons, and focuses its first button.
    pub fn show_prompt(self, unavailable: UnavailableNodes) {
        self.unavailable.set(Some(unavailable));
        request_animation_frame(|| document::reveal_and_focus("silent-nodes"));
    }
}

/// Renders the prompt while it is open.
#[component]
pub fn UnavailableNodesPrompt(
    prompt: StartPromptState,
    choose: Callback<StartPromptChoice>,
) -> impl IntoView {
    let close = move |choice: Option<StartPromptChoice>| {
        prompt.unavailable.set(None);
        choice.into_iter().for_each(|choice| choose.run(choice));
    };
    view! {
        {move || {
            prompt
                .unavailable
                .get()
                .map(|unavailable| {
                    let (text, label, primary_choice) = match unavailable {
                        UnavailableNodes::Some(nodes) => (
                            format!("{} does not respond.", nodes.join(", ")),
                            "Start without it",
                            StartPromptChoice::StartWithout(nodes),
                        ),
                        UnavailableNodes::NeedKey(nodes) => (
                        format!("A valid API key is needed for {}.", nodes.join(", ")),
                        "Enter the key",
                        StartPromptChoice::EnterKey,
                    ),
                    UnavailableNodes::All => (
                            NO_NODE_MESSAGE.to_string(),
                            "Check connections",
                            StartPromptChoice::CheckConnections,
                        ),
                    };
                    view! {
                        <div class="note note-warn" role="alert">
                            <p>{text}</p>
                            <p class="row">
                                <button
                                    type="button"
                                    class="button button-main"
                                    id="silent-nodes"
                                    on:click=move |_| close(Some(primary_choice.clone()))
                                >
                                    {label}
                                </button>
                                <button
                                    type="button"
                                    class="button"
                                    on:click=move |_| close(Some(StartPromptChoice::StartWithout(Vec::new())))
                                >
                                    "Start anyway"
                                </button>
                                <button
                                    type="button"
                                    class="button-quiet"
                                    on:click=move |_| close(None)
                                >
                                    "Cancel"
                                </button>
                            </p>
                        </div>
                    }
                })
        }}
    }
}
