//! The menu of export formats for a run.

use std::sync::Arc;

use leptos::prelude::*;

use crate::browser::files;
use crate::page::parts::{Menu, MenuItem};
use crate::page::state::{Library, Notices};
use fwit_export::Form;
use fwit_messages::Opened;

/// A button that opens a list of formats. Each one saves the run as a file.
#[component]
pub fn ExportMenu(run: Arc<Opened>) -> impl IntoView {
    let (library, notices) = (expect_context::<Library>(), expect_context::<Notices>());
    let item = |form: Form| {
        let why_not = form.why_not(&run.view);
        let (cannot, about) = (why_not.is_some(), why_not.unwrap_or_else(|| form.about().into()));
        let run = run.clone();
        let save = move |_| {
            let run = run.clone();
            leptos::task::spawn_local(async move {
                let file = library.analysis().export(&run, form.name()).await;
                let saved = file.and_then(|file| files::save(&file.name, &file.mime, &file.text));
                notices.check(saved);
            });
        };
        view! { <MenuItem label=form.label() about disabled=cannot on_click=save /> }
    };
    let items = Form::ALL.map(item).collect_view();
    view! {
        <Menu label="Export as…" icon="down">
            {items}
        </Menu>
    }
}
