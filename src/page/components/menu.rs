//! A drop-down menu.

use leptos::prelude::*;

use super::Icon;

/// The children are [`MenuItem`]s. Choosing an item or pressing Escape closes the menu and returns
/// the focus to its button.
#[component]
pub fn DropdownMenu(
    label: &'static str,
    #[prop(optional)] icon: Option<&'static str>,
    children: Children,
) -> impl IntoView {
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
    view! {
        <details
            class="menu"
            prop:open=move || open.get()
            on:toggle:target=move |event| open.set(event.target().open())
            on:keydown=move |event| {
                if event.key() == "Escape" {
                    close();
                }
            }
        >
            <summary class="button" node_ref=button>
                {icon.map(|name| view! { <Icon name /> })}
                {label}
            </summary>
            <ul class="menu-list" on:click=move |_| close()>
                {children()}
            </ul>
        </details>
    }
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
