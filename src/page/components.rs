//! Small components that several views share.

use fwit_view_model::statistical_methods::StatisticalMethod;
use leptos::prelude::*;

use crate::browser::files::InputFile;

/// The children are [`MenuItem`]s.
#[component]
pub fn DropdownMenu(
    label: &'static str,
    /// Shows three dots in place of the label.
    #[prop(optional)]
    is_compact: bool,
    children: Children,
) -> impl IntoView {
    let summary = match is_compact {
        true => view! { <span aria-hidden="true">"⋯"</span> <span class="visually-hidden">{label}</span> }.into_any(),
        false => label.into_any(),
    };
    view! {
        <Popover class=if is_compact { "menu-compact" } else { "" } summary>
            <ul>{children()}</ul>
        </Popover>
    }
}

/// Choosing a [`MenuItem`] or pressing Escape closes the panel and returns the focus to its button.
#[component]
pub fn Popover(class: &'static str, summary: AnyView, children: Children) -> impl IntoView {
    let open = RwSignal::new(false);
    let button = NodeRef::<leptos::html::Summary>::new();
    let close = move || {
        if open.get_untracked()
            && let Some(button) = button.get_untracked()
        {
            open.set(false);
            // If the browser can't focus the button, the focus stays where it is.
            let _ = button.focus();
        }
    };
    // A click elsewhere closes the menu.
    let outside = window_event_listener(leptos::ev::pointerdown, move |event| {
        let menu = button.get_untracked().and_then(|button| button.parent_element());
        if menu.is_some_and(|menu| !menu.contains(Some(&event_target(&event))))
            && open.get_untracked()
        {
            open.set(false);
        }
    });
    on_cleanup(move || outside.remove());
    view! {
        <details
            class=format!("menu {class}")
            prop:open=move || open.get()
            on:toggle:target=move |event| open.set(event.target().open())
            on:keydown=move |event| {
                if event.key() == "Escape" && open.get_untracked() {
                    event.prevent_default();
                    close();
                }
            }
        >
            <summary node_ref=button>{summary}</summary>
            <div class="menu-list" on:click=move |event| if is_in_menu_item(&event) { close() }>
                {children()}
            </div>
        </details>
    }
}

fn is_in_menu_item(event: &web_sys::Event) -> bool {
    event_target::<web_sys::Element>(event)
        .closest(".menu-item:not(select)")
        .is_ok_and(|item| item.is_some())
}

/// The one entry of a menu that has all its exports.
#[component]
pub fn ExportSubmenu(children: Children) -> impl IntoView {
    view! { <li><details class="submenu"><summary>"Export"</summary><ul>{children()}</ul></details></li> }
}

#[component]
pub fn MenuItem(
    label: &'static str,
    #[prop(optional, into)] about: String,
    #[prop(optional, into)] disabled: Signal<bool>,
    on_click: impl Fn(leptos::ev::MouseEvent) + 'static,
) -> impl IntoView {
    view! {
        <li>
            <button type="button" class="menu-item" disabled=move || disabled.get() on:click=on_click>
                <span>{label}</span>
                {(!about.is_empty()).then(|| view! { <small>{about}</small> })}
            </button>
        </li>
    }
}

/// A text field with the name preselected, and buttons. `done` receives the new name, or `None` if
/// the name is unchanged or empty, or the user pressed Escape or *Cancel*.
#[component]
pub fn RenameForm(
    /// The current name.
    name: String,
    /// The label of the field for screen readers.
    #[prop(into)]
    label: String,
    /// Called once at the end.
    done: Callback<Option<String>>,
) -> impl IntoView {
    let text = RwSignal::new(name.clone());
    let input = NodeRef::<leptos::html::Input>::new();
    // A menu that has opened this form takes the focus back when it closes.
    request_animation_frame(move || {
        if let Some(input) = input.try_get_untracked().flatten() {
            // If the browser can't focus the field, the focus stays where it is.
            let _ = input.focus();
            input.select();
        }
    });
    let save = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let new = text.get_untracked().trim().to_string();
        done.run(Some(new).filter(|new| !new.is_empty() && *new != name));
    };
    view! {
        <form
            class="rename"
            on:submit=save
            on:keydown=move |event| {
                if event.key() == "Escape" {
                    done.run(None);
                }
            }
        >
            <input
                type="text"
                aria-label=label
                maxlength="200"
                node_ref=input
                prop:value=move || text.get()
                on:input:target=move |event| text.set(event.target().value())
            />
            <button class="button button-main">"Rename"</button>
            <button type="button" class="button" on:click=move |_| done.run(None)>
                "Cancel"
            </button>
        </form>
    }
}

pub fn render_button(
    class: &'static str,
    label: &'static str,
    on_click: impl Fn() + 'static,
) -> AnyView {
    // Without the closure's type, the view is compiled only once.
    fn render(class: &'static str, label: &'static str, on_click: Box<dyn Fn()>) -> AnyView {
        view! { <button type="button" class=class on:click=move |_| on_click()>{label}</button> }
            .into_any()
    }
    render(class, label, Box::new(on_click))
}

/// A button that opens the browser's file dialog.
#[component]
pub fn FilePicker(
    label: &'static str,
    #[prop(optional)] about: &'static str,
    #[prop(optional)] multiple: bool,
    #[prop(optional)] folder: bool,
    #[prop(default = "button-quiet")] class: &'static str,
    on_files: impl Fn(Vec<InputFile>) + 'static,
) -> impl IntoView {
    let input = NodeRef::<leptos::html::Input>::new();
    let on_change = move |_| {
        let Some(input) = input.get_untracked() else { return };
        let files = InputFile::from_file_list(input.files());
        // Allows the user to pick the same file again.
        input.set_value("");
        on_files(files);
    };
    view! {
        <button
            type="button"
            class=class
            on:click=move |_| {
                if let Some(input) = input.get_untracked() {
                    input.click();
                }
            }
        >
            {(!about.is_empty()).then(|| view! { <Icon name=IconName::Down /> })}
            <span>{label}</span>
            {(!about.is_empty()).then(|| view! { <small>{about}</small> })}
        </button>
        <input
            type="file"
            multiple=multiple
            prop:webkitdirectory=folder
            class="visually-hidden"
            tabindex="-1"
            aria-label=label
            node_ref=input
            on:change=on_change
        />
    }
}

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

/// Icons: a few strokes of SVG in the text's colour. Screen readers skip them, because the buttons
/// have labels.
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

/// The choices are identified by their index, so that this is compiled only once.
#[component]
pub fn RadioSwitch(
    /// The `name` attribute of the radio buttons.
    name: &'static str,
    legend: &'static str,
    labels: Vec<String>,
    #[prop(into)] chosen: Signal<Option<usize>>,
    #[prop(into)] on_choice: Callback<usize>,
) -> impl IntoView {
    let radio = |(index, label): (usize, String)| {
        view! {
            <label>
                <input
                    type="radio"
                    name=name
                    prop:checked=move || chosen.get() == Some(index)
                    on:change=move |_| on_choice.run(index)
                />
                <span>{label}</span>
            </label>
        }
    };
    view! {
        <fieldset class="switch">
            <legend class="visually-hidden">{legend}</legend>
            {labels.into_iter().enumerate().map(radio).collect_view()}
        </fieldset>
    }
}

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

/// A link to a page of the manual, such as `hosting.html`, which opens in a new tab.
#[component]
pub fn ManualLink(page: &'static str, text: &'static str) -> impl IntoView {
    view! {
        <a href=format!("docs/{page}") target="_blank" rel="noopener">
            {text}
        </a>
    }
}

/// The list is nested inside the alert, so that it keeps its list role.
pub fn render_error_list(messages: Vec<String>) -> impl IntoView {
    let items = messages.into_iter().map(|message| view! { <li>{message}</li> }).collect_view();
    view! { <div role="alert"><ul class="wrong-list">{items}</ul></div> }
}
