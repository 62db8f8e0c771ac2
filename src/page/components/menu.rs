//! Buttons that open a menu or a panel.

use leptos::prelude::*;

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
                if event.key() == "Escape" {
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
