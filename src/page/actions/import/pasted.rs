//! Imports the text that the user has pasted.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::run_ids_of;
use crate::browser::files::InputFile;
use crate::page::actions::PageActions;
use crate::page::state::navigate_to;

/// Such text belongs in the form's box, and is not the output of a load tester.
fn is_request_or_url(text: &str) -> bool {
    ["curl ", "http://", "https://"].iter().any(|start| text.trim_start().starts_with(start))
}

impl PageActions {
    /// Imports pasted text. If the runs of earlier texts, whose IDs are in `pasted`, are still
    /// shown, it is compared with them.
    pub fn import_pasted_text(self, text: &str, pasted: StoredValue<Vec<String>>) {
        if is_request_or_url(text)
            && self.route.matches_untracked(|route| matches!(route, Route::Plan(_)))
        {
            self.plan_form.type_text(text.into());
            return self.plan_form.finish_text();
        }
        let shown = run_ids_of(&self.route.get_untracked());
        let earlier = if shown == pasted.get_value() { shown } else { Vec::new() };
        let name = if earlier.is_empty() {
            "pasted text".into()
        } else {
            format!("pasted text ({})", earlier.len() + 1)
        };
        let files = Vec::from_iter(InputFile::from_text(&name, text));
        leptos::task::spawn_local(async move {
            let mut opened = self.import_files(files, &[], &[]).await;
            if matches!(opened.routes[..], [Route::Result(_), ..]) {
                opened.routes.splice(..0, earlier.into_iter().map(Route::Result));
            }
            if let Some(route) = self.report_import_outcome(opened) {
                pasted.set_value(run_ids_of(&route));
                navigate_to(&route);
            }
        });
    }
}
