//! Icons: a few strokes of SVG in the text's colour. Screen readers skip them, because the buttons
//! have labels.

use leptos::prelude::*;

#[derive(Clone, Copy, Debug)]
pub enum IconName {
    Add,
    Close,
    Down,
    Enlarge,
    Shrink,
    Play,
    Stop,
    Tag,
    Pen,
    Sun,
    Moon,
    Auto,
}

impl IconName {
    /// SVG path data, within 16 × 16.
    fn path(self) -> &'static str {
        match self {
            IconName::Add => "M8 3v10M3 8h10",
            IconName::Close => "M4 4l8 8M12 4l-8 8",
            IconName::Down => "M8 3v7M5 7.5 8 10.5 11 7.5M3 13h10",
            IconName::Enlarge => "M9.5 2.5h4v4M13.5 2.5 9.5 6.5M6.5 13.5h-4v-4M2.5 13.5l4-4",
            IconName::Shrink => "M13.5 6.5h-4v-4M9.5 6.5l4-4M2.5 9.5h4v4M6.5 9.5l-4 4",
            IconName::Play => "M5 3.5v9l7-4.5z",
            IconName::Stop => "M4 4h8v8H4z",
            IconName::Tag => "M8.5 2.5H13.5V7.5L7.5 13.5 2.5 8.5zM11 5v.1",
            IconName::Pen => "M3 13l.7-2.8L10.5 3.4l2.1 2.1-6.8 6.8z",
            IconName::Sun => {
                "M8 5.2A2.8 2.8 0 1 1 8 10.8 2.8 2.8 0 0 1 8 5.2M8 1.5v1.4M8 13.1v1.4M1.5 8h1.4M13.1 \
                 8h1.4M3.4 3.4l1 1M11.6 11.6l1 1M12.6 3.4l-1 1M4.4 11.6l-1 1"
            }
            IconName::Moon => "M12.8 9.6A5.3 5.3 0 0 1 6.4 3.2a5.3 5.3 0 1 0 6.4 6.4z",
            IconName::Auto => "M8 2.5a5.5 5.5 0 1 1 0 11zM8 2.5a5.5 5.5 0 0 0 0 11",
        }
    }
}

#[component]
pub fn Icon(name: IconName) -> impl IntoView {
    let path = name.path();
    let filled = matches!(name, IconName::Play | IconName::Stop);
    view! {
        <svg
            class="icon"
            class:icon-filled=filled
            viewBox="0 0 16 16"
            width="16"
            height="16"
            aria-hidden="true"
            focusable="false"
        >
            <path d=path />
        </svg>
    }
}
