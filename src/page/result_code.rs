//! The entry points of the code that shows results. The hosted page downloads that code after the
//! form, so the rest of the page may reach it only through these.

use std::sync::Arc;

use futures_util::future::LocalBoxFuture;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;
use leptos::prelude::*;

use super::state::RunLibrary;

type ComparisonJson = LocalBoxFuture<'static, Result<String, String>>;

#[derive(Clone, Copy)]
pub struct ResultCode {
    /// For any route but the form's.
    pub render_route: fn(Route) -> AnyView,
    pub compare_as_json: fn(RunLibrary, Vec<String>) -> ComparisonJson,
    /// `None` if the names of the runs suggest no order.
    pub order_by_names: fn(&[Arc<OpenedRun>]) -> Option<Vec<usize>>,
}

/// A context. It loads the code once, and tries again after a failure.
#[derive(Clone, Copy)]
pub struct ResultCodeLoader(pub fn() -> LocalBoxFuture<'static, Result<ResultCode, String>>);
