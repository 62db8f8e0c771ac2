//! Opens the browser's store when it is first needed, and again after it was closed.

use std::rc::Rc;

use futures_util::FutureExt as _;
use futures_util::future::{LocalBoxFuture, Shared};
use leptos::prelude::*;

use super::RunLibrary;
use crate::browser::run_store::{RunStore, RunStoreError};

/// Shown while another tab blocks the store.
const STORE_BLOCKED_MESSAGE: &str = "Another tab has this page open in an older version, and your runs can't be \
                       read as long as it does: close that tab, or reload it. This page then goes \
                       on by itself.";

/// The attempt to open the store, shared by all functions that need it.
pub(super) type OpenStoreFuture =
    Shared<LocalBoxFuture<'static, Result<Rc<RunStore>, RunStoreError>>>;

fn is_open_or_opening(opening: &OpenStoreFuture) -> bool {
    match opening.peek() {
        None => true,
        Some(Ok(store)) => !store.is_closed(),
        Some(Err(_)) => false,
    }
}

impl RunLibrary {
    pub(super) async fn get_or_open_store(self) -> Result<Rc<RunStore>, RunStoreError> {
        let opening = self.inner.try_update_value(|inner| match &inner.store {
            Some(opening) if is_open_or_opening(opening) => opening.clone(),
            _ => {
                let opening = self.open_store().boxed_local().shared();
                inner.store = Some(opening.clone());
                opening
            }
        });
        match opening {
            Some(opening) => opening.await,
            None => Err(RunStoreError::Failed("the page closes".into())),
        }
    }

    async fn open_store(self) -> Result<Rc<RunStore>, RunStoreError> {
        RunStore::open(move || self.store_error.set(Some(STORE_BLOCKED_MESSAGE.into())))
            .await
            .map(Rc::new)
    }
}
