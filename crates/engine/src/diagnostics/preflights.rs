//! CORS preflights: a model of the browser's preflight cache, which counts them during a run.
//!
//! A browser sends a preflight before any request that is not simple (Fetch standard): one with a
//! method other than GET, HEAD or POST, with a content type other than a form's or plain text, or
//! with a custom header such as the API key's. It caches the result by the whole URL, including the
//! fragment, for as long as the node allows (`Access-Control-Max-Age`, by default 5 s). A page
//! can't see preflights, so tests compare this model with a server that counts them.

use std::collections::HashMap;

use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

/// How long a preflight is cached if the node does not send `Access-Control-Max-Age`.
pub const DEFAULT_PREFLIGHT_AGE: Micros = Micros(5_000_000);

/// The limits of a browser's preflight cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PreflightCacheLimits {
    /// Maximum number of cached URLs.
    pub max_urls: usize,
    /// How many URLs are evicted when the cache is full.
    pub eviction_batch: usize,
    /// The longest time for which a preflight is cached.
    pub max_age: Micros,
}

/// Whether a `navigator.userAgent` is that of Safari, or of another browser with its engine.
pub fn is_webkit(user_agent: &str) -> bool {
    user_agent.contains("Safari/") && !user_agent.contains("Chrom")
}

impl PreflightCacheLimits {
    /// Chromium and browsers based on it.
    const CHROMIUM: PreflightCacheLimits = PreflightCacheLimits {
        max_urls: 1_024,
        eviction_batch: 10,
        max_age: Micros(7_200_000_000),
    };
    const FIREFOX: PreflightCacheLimits =
        PreflightCacheLimits { max_urls: 100, eviction_batch: 1, max_age: Micros(86_400_000_000) };
    /// Safari. The number of URLs is not limited.
    const SAFARI: PreflightCacheLimits = PreflightCacheLimits {
        max_urls: usize::MAX,
        eviction_batch: 1,
        max_age: Micros(600_000_000),
    };

    /// The limits of the browser with this `navigator.userAgent`.
    pub fn from_user_agent(user_agent: &str) -> PreflightCacheLimits {
        if user_agent.contains("Firefox/") {
            PreflightCacheLimits::FIREFOX
        } else if is_webkit(user_agent) {
            PreflightCacheLimits::SAFARI
        } else {
            PreflightCacheLimits::CHROMIUM
        }
    }
}

impl Default for PreflightCacheLimits {
    fn default() -> Self {
        PreflightCacheLimits::CHROMIUM
    }
}

/// A model of the browser's preflight cache.
#[derive(Debug)]
pub struct PreflightCache {
    limits: PreflightCacheLimits,
    expires_at: HashMap<String, Micros>,
    random: RandomStream,
}

impl Default for PreflightCache {
    fn default() -> Self {
        PreflightCache::new(PreflightCacheLimits::default())
    }
}

impl PreflightCache {
    pub fn new(limits: PreflightCacheLimits) -> PreflightCache {
        PreflightCache {
            limits,
            expires_at: HashMap::new(),
            random: RandomStream::new(0, "preflight cache", 0),
        }
    }

    /// Records a non-simple request to `url` at `now`, and returns whether the browser sends a
    /// preflight first. If so, the preflight is cached for `max_age`.
    pub fn record_request_and_check_miss(
        &mut self,
        url: &str,
        now: Micros,
        max_age: Micros,
    ) -> bool {
        if self.expires_at.get(url).is_some_and(|until| *until > now) {
            return false;
        }
        let PreflightCacheLimits { max_urls, eviction_batch: dropped, max_age: age } = self.limits;
        if !self.expires_at.contains_key(url) && self.expires_at.len() >= max_urls {
            self.expires_at.retain(|_, until| *until > now);
        }
        if self.expires_at.len() >= max_urls {
            let mut urls: Vec<String> = self.expires_at.keys().cloned().collect();
            urls.sort_unstable();
            self.random.shuffle(&mut urls);
            urls.iter().take(dropped).for_each(|url| {
                self.expires_at.remove(url);
            });
        }
        self.expires_at.insert(url.to_string(), now + max_age.min(age));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAX_PREFLIGHT_AGE: Micros = PreflightCacheLimits::CHROMIUM.max_age;

    #[test]
    fn firefox_and_safari_have_their_own_cache_limits() {
        let chrome = "Mozilla/5.0 (X11) AppleWebKit/537.36 Chrome/148.0.0.0 Safari/537.36";
        let safari = "Mozilla/5.0 (Macintosh) AppleWebKit/605.1.15 Version/26.0 Safari/605.1.15";
        assert_eq!(PreflightCacheLimits::from_user_agent(chrome), PreflightCacheLimits::CHROMIUM);
        let count_preflights = |browser: &str, urls: u64| {
            let mut cache = PreflightCache::new(PreflightCacheLimits::from_user_agent(browser));
            let needs_preflight = |i: u64| {
                cache.record_request_and_check_miss(
                    &format!("/{}", i % urls),
                    Micros(i),
                    MAX_PREFLIGHT_AGE,
                )
            };
            (0..10 * urls).map(needs_preflight).filter(|count_preflights| *count_preflights).count()
                as u64
        };
        let firefox = "Mozilla/5.0 (X11; rv:145.0) Gecko/20100101 Firefox/145.0";
        assert_eq!(count_preflights(firefox, 100), 100);
        assert!(count_preflights(firefox, 300) > 5 * 300);
        assert_eq!((count_preflights(chrome, 300), count_preflights(safari, 3_000)), (300, 3_000));
        let mut cache = PreflightCache::new(PreflightCacheLimits::from_user_agent(safari));
        let at = |minutes: u64| Micros(minutes * 60_000_000);
        assert!(
            cache.record_request_and_check_miss("/", at(0), MAX_PREFLIGHT_AGE)
                && !cache.record_request_and_check_miss("/", at(9), MAX_PREFLIGHT_AGE)
        );
        assert!(cache.record_request_and_check_miss("/", at(11), MAX_PREFLIGHT_AGE));
    }

    #[test]
    fn preflight_is_cached_by_url_until_it_expires() {
        let mut cache = PreflightCache::default();
        let age = Micros(100);
        assert!(
            cache.record_request_and_check_miss("a", Micros(0), age)
                && !cache.record_request_and_check_miss("a", Micros(99), age)
        );
        assert!(
            cache.record_request_and_check_miss("a#1", Micros(0), age),
            "a fragment is part of the URL"
        );
        assert!(cache.record_request_and_check_miss("a", Micros(100), age));
        assert!(cache.record_request_and_check_miss("a", Micros::from_secs(8_000.0), Micros::MAX));
        assert!(
            cache.record_request_and_check_miss("a", Micros::from_secs(16_000.0), Micros::MAX),
            "two hours at most"
        );
    }

    #[test]
    fn full_cache_causes_repeated_preflights() {
        let mut cache = PreflightCache::default();
        let mut preflights = 0;
        for n in 0..20_000_u64 {
            let url = (n * 7_919 % 2_048).to_string();
            preflights +=
                u64::from(cache.record_request_and_check_miss(&url, Micros(n), MAX_PREFLIGHT_AGE));
        }
        // Half of the URLs fit into the cache, and some of them are dropped before they are used
        // again.
        assert!((8_000..20_000).contains(&preflights), "{preflights}");
        assert!(cache.expires_at.len() <= PreflightCacheLimits::CHROMIUM.max_urls);
    }
}
