//! The question before a start what to do about nodes that do not answer.

use leptos::prelude::*;

use crate::browser::document;

/// Nodes that do not answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Silent {
    /// Their names. Others answer.
    Some(Vec<String>),
    All,
    /// The names of nodes that refuse requests without the right API key.
    Locked(Vec<String>),
}

/// What the user chose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Choice {
    /// Start with all nodes except these.
    Without(Vec<String>),
    Check,
    EnterKey,
}

/// The question, while it is shown.
#[derive(Clone, Copy)]
pub struct Question {
    silent: RwSignal<Option<Silent>>,
}

impl Question {
    pub fn new() -> Question {
        Question { silent: RwSignal::new(None) }
    }

    pub fn withdraw(self) {
        self.silent.set(None);
    }

    /// Shows the question above the buttons, and moves the focus to its first answer.
    pub fn ask(self, silent: Silent) {
        self.silent.set(Some(silent));
        request_animation_frame(|| document::focus("silent-nodes"));
    }
}

/// The question; nothing until it is asked.
#[component]
pub fn QuestionNote(question: Question, choose: Callback<Choice>) -> impl IntoView {
    let close = move |choice: Option<Choice>| {
        question.silent.set(None);
        choice.into_iter().for_each(|choice| choose.run(choice));
    };
    view! {
        {move || {
            question
                .silent
                .get()
                .map(|silent| {
                    let (text, label, first) = match silent {
                        Silent::Some(nodes) => (
                            format!("{} does not answer.", nodes.join(", ")),
                            "Start without it",
                            Choice::Without(nodes),
                        ),
                        Silent::Locked(nodes) => (
                        format!("A valid API key is needed for {}.", nodes.join(", ")),
                        "Enter the key",
                        Choice::EnterKey,
                    ),
                    Silent::All => (
                            "No node answers as this protocol expects.".to_string(),
                            "Check connections",
                            Choice::Check,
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
                                    on:click=move |_| close(Some(first.clone()))
                                >
                                    {label}
                                </button>
                                <button
                                    type="button"
                                    class="button"
                                    on:click=move |_| close(Some(Choice::Without(Vec::new())))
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
