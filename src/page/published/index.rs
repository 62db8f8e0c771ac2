//! Loads the index of the results that are published with the page.

use fwit_view_model::library::published::{MAX_INDEX_BYTES, PublishedRunEntry, PublishedRunIndex};
use leptos::prelude::*;

use crate::browser::document;
use crate::browser::fetch::fetch_text;

/// The list of a hosted page. Other pages have an empty one.
#[derive(Clone, Copy)]
pub struct PublishedList {
    /// `None` while it is loading.
    pub entries: RwSignal<Option<Result<Vec<PublishedRunEntry>, String>>>,
    /// The URL of its files' folder.
    pub folder: StoredValue<String>,
}

impl PublishedList {
    /// `cargo xtask dist` adds the list's URL to the page's head, so that other pages do not request
    /// it.
    pub fn load() -> PublishedList {
        let url = document::published_index_url();
        let folder = url.as_ref().and_then(|url| Some(format!("{}/", url.rsplit_once('/')?.0)));
        let entries = RwSignal::new(url.is_none().then(|| Ok(Vec::new())));
        if let Some(url) = url {
            leptos::task::spawn_local(async move {
                let text = fetch_text(&url, MAX_INDEX_BYTES).await;
                let index = text.and_then(|text| PublishedRunIndex::from_json(&text));
                entries.set(Some(index.map(|index| index.runs)));
            });
        }
        PublishedList { entries, folder: StoredValue::new(folder.unwrap_or_default()) }
    }

    /// `None` while it is loading. Tracks it.
    pub fn has_results(self) -> Option<bool> {
        self.entries
            .read()
            .as_ref()
            .map(|entries| entries.as_ref().is_ok_and(|entries| !entries.is_empty()))
    }
}
