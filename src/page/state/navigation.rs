//! The current route, parsed from the URL, as a signal.

use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::page::route::{Route, TrendQuery};
use fwit_view_model::page::view_state::ResultViewState;
use leptos::prelude::*;

use crate::browser::location;

/// The route that the page shows.
#[derive(Clone, Copy)]
pub struct CurrentRoute(RwSignal<Route>);

impl CurrentRoute {
    /// Parses the route from the URL.
    pub fn new() -> CurrentRoute {
        CurrentRoute(RwSignal::new(Route::parse(&location::location_hash())))
    }

    /// Parses the URL again after the browser has changed it.
    pub fn sync_from_url(self) {
        self.0.set(Route::parse(&location::location_hash()));
    }

    /// Returns the route, and tracks it.
    pub fn get(self) -> Route {
        self.0.get()
    }

    /// Returns the route without tracking it.
    pub fn get_untracked(self) -> Route {
        self.0.get_untracked()
    }

    /// Tests the route with `predicate`, and tracks it.
    pub fn matches(self, predicate: fn(&Route) -> bool) -> bool {
        self.0.with(predicate)
    }

    /// Tests the route with `predicate` without tracking it.
    pub fn matches_untracked(self, predicate: fn(&Route) -> bool) -> bool {
        self.0.with_untracked(predicate)
    }

    /// Returns the search text of the library, and tracks it.
    pub fn library_search_text(self) -> String {
        self.0.with(|route| match route {
            Route::Library(search) => search.clone(),
            _ => String::new(),
        })
    }

    /// Returns the runs that are compared, and tracks them.
    pub fn compared_runs(self) -> ComparedRuns {
        self.0.with(|route| match route {
            Route::Compare(compared_runs) => compared_runs.clone(),
            _ => ComparedRuns::default(),
        })
    }

    /// Returns the runs whose trend is shown, and tracks them.
    pub fn trend_query(self) -> TrendQuery {
        self.0.with(|route| match route {
            Route::Trend(trend) => trend.clone(),
            _ => TrendQuery::default(),
        })
    }

    /// Changes the runs of the current comparison, or their styles, and keeps its filters.
    pub fn replace_compared_runs(self, runs: ComparedRuns) {
        self.replace_route_keeping_filters(Route::Compare(runs));
    }

    /// Like [`CurrentRoute::replace_route`], with the filters of the current URL.
    pub fn replace_route_keeping_filters(self, route: Route) {
        location::replace_hash(&with_current_filters(&route));
        self.0.set(route);
    }

    /// Replaces the current route, without a new entry in the browser's history.
    pub fn replace_route(self, route: Route) {
        location::replace_hash(&route.to_string());
        self.0.set(route);
    }
}

/// Navigates to a route and adds a history entry.
pub fn navigate_to(route: &Route) {
    location::navigate_to_hash(&route.to_string());
}

/// Returns the URL fragment of a route, with the filters of the current URL.
pub fn with_current_filters(route: &Route) -> String {
    ResultViewState::from_fragment(&location::location_hash()).apply_to_fragment(&route.to_string())
}
