//! Renders the notices (toasts) at the edge of the page.

use leptos::prelude::*;

use super::components::{Icon, IconName};
use super::state::{Notice, NoticeKind, NoticeQueue};

#[component]
pub fn NoticeList() -> impl IntoView {
    let notices = expect_context::<NoticeQueue>();
    view! {
        <div class="notices" role="region" aria-label="Notices">
            <div aria-live="polite" aria-relevant="additions">
                <For each=move || notices.visible_notices() key=|n| n.id let:notice>
                    <NoticeCard notices notice />
                </For>
            </div>
        </div>
    }
}

#[component]
fn NoticeCard(notices: NoticeQueue, notice: Notice) -> impl IntoView {
    let id = notice.id;
    let (class, role) = match notice.kind {
        NoticeKind::Success | NoticeKind::Info => ("notice", "status"),
        NoticeKind::Error => ("notice notice-wrong", "alert"),
        NoticeKind::Question => ("notice", "alert"),
    };
    view! {
        <div
            class=class
            role=role
            on:pointerenter=move |_| notices.set_hovered(Some(id))
            on:pointerleave=move |_| notices.set_hovered(None)
            on:focusin=move |_| notices.set_focused(Some(id))
            on:focusout=move |_| notices.set_focused(None)
        >
            <p>{notice.text}</p>
            {notice
                .actions
                .into_iter()
                .map(|(label, action)| {
                    view! {
                        <button
                            type="button"
                            class="button-quiet"
                            on:click=move |_| {
                                notices.close(id);
                                action.run(());
                            }
                        >
                            {label}
                        </button>
                    }
                })
                .collect_view()}
            <button
                type="button"
                class="button-icon"
                aria-label="Close"
                on:click=move |_| notices.close(id)
            >
                <Icon name=IconName::Close />
            </button>
        </div>
    }
}
