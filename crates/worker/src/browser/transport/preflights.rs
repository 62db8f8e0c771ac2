//! Predicts the browser's CORS preflights. It does not report them, so a model of its cache
//! decides.

use std::collections::HashMap;

use fwit_engine::diagnostics::preflights::{
    DEFAULT_PREFLIGHT_AGE, PreflightCache, PreflightCacheLimits,
};
use fwit_quantities::units::Micros;

#[derive(Debug)]
pub(super) struct PreflightModel {
    /// The page's own origin, which needs no preflights.
    page_origin: String,
    cache: PreflightCache,
    /// How long the responses of each base URL allow a preflight to be cached.
    max_ages: HashMap<String, Micros>,
}

impl PreflightModel {
    pub(super) fn new(page_origin: String, user_agent: &str) -> PreflightModel {
        let cache = PreflightCache::new(PreflightCacheLimits::from_user_agent(user_agent));
        PreflightModel { page_origin, cache, max_ages: HashMap::new() }
    }

    /// Records a request that needs a preflight, and returns whether the browser sends one.
    pub(super) fn predict(
        &mut self,
        base: &str,
        url: &str,
        now_ms: f64,
        allows_caching: bool,
    ) -> bool {
        if self.is_page_origin(base) {
            return false;
        }
        let max_age = self.max_ages.get(base).copied().unwrap_or(DEFAULT_PREFLIGHT_AGE);
        !allows_caching
            || self.cache.record_request_and_check_miss(url, Micros::from_millis(now_ms), max_age)
    }

    pub(super) fn record_max_age(&mut self, base: &str, max_age: Micros) {
        self.max_ages.insert(base.to_string(), max_age);
    }

    fn is_page_origin(&self, base: &str) -> bool {
        let path = base.strip_prefix(self.page_origin.as_str());
        path.is_some_and(|path| path.is_empty() || path.starts_with('/'))
    }
}
