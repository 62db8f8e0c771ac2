//! The cookies of one identity or pass, by the rules of RFC 6265.

use fwit_plan::protocol::SET_COOKIE;
use fwit_plan::secret::ForeignHeaders;

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use self::native::CookieJar;
#[cfg(target_arch = "wasm32")]
pub(crate) use self::page::CookieJar;

/// An item keeps the jar of its pass, because the cleanup may need that session.
pub(crate) type SharedJar = std::rc::Rc<std::cell::RefCell<CookieJar>>;

/// Adds the jar's cookies to the headers of a response, for a capture, which takes the last of a name.
pub(crate) fn append_cookies(jar: &SharedJar, headers: &mut ForeignHeaders) {
    let mut cookies = jar.borrow().list();
    // The jar may have that name for other paths too.
    cookies.sort_by_key(|cookie| headers.unmasked().iter().any(|(_, set)| set.starts_with(cookie)));
    headers.extend(cookies.into_iter().map(|cookie| (SET_COOKIE.into(), cookie)));
}

impl std::fmt::Debug for CookieJar {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CookieJar").finish_non_exhaustive()
    }
}

#[cfg(not(target_arch = "wasm32"))]
mod native {
    use cookie_store::{CookieStore, RawCookie};
    use url::Url;

    /// Browsers keep 180 cookies of 4 KiB for each site.
    const MAX_COOKIES: usize = 200;
    const MAX_COOKIE_BYTES: usize = 8_192;

    #[derive(Default)]
    pub(crate) struct CookieJar(CookieStore);

    impl CookieJar {
        pub fn is_empty(&self) -> bool {
            self.0.iter_any().next().is_none()
        }

        /// The value of the header `Cookie` in a request to this URL, without the names in `left_out`.
        pub fn header_for(&self, url: &str, left_out: &[&str]) -> Option<String> {
            let url = Url::parse(url).ok()?;
            let mut cookies = self.0.matches(&url);
            cookies.retain(|cookie| !left_out.contains(&cookie.name()));
            // Servers use the first of two cookies with the same name.
            cookies.sort_by_key(|cookie| (std::cmp::Reverse(cookie.path.len()), cookie.name()));
            let pairs =
                cookies.iter().map(|cookie| format!("{}={}", cookie.name(), cookie.value()));
            pairs.reduce(|all, pair| all + "; " + &pair)
        }

        /// Applies a `Set-Cookie` header of a response from this URL. Returns the cookie's name and
        /// value, unless the jar is full or the header is invalid.
        pub fn store(&mut self, url: &str, header: &str) -> Option<(String, String)> {
            let url = Url::parse(url).ok()?;
            let cookie = RawCookie::parse(with_dates_in_gmt(header)).ok()?;
            let is_new = || self.0.iter_any().all(|known| known.name() != cookie.name());
            let count = self.0.iter_any().count();
            // A known name may come with another path, so it has a limit too.
            let is_full = count >= 2 * MAX_COOKIES || count >= MAX_COOKIES && is_new();
            if is_full || header.len() > MAX_COOKIE_BYTES {
                return None;
            }
            let pair = (cookie.name().to_owned(), cookie.value().to_owned());
            // It refuses cookies for other domains. Their values are still secret.
            let _ = self.0.insert_raw(&cookie, &url);
            if self.0.iter_unexpired().count() < self.0.iter_any().count() {
                let unexpired = self.0.iter_unexpired().cloned().map(Ok::<_, ()>);
                self.0 = CookieStore::from_cookies(unexpired, false).unwrap_or_default();
            }
            Some(pair)
        }

        /// All cookies as `name=value`.
        pub fn list(&self) -> Vec<String> {
            let cookies = self.0.iter_unexpired();
            cookies.map(|cookie| format!("{}={}", cookie.name(), cookie.value())).collect()
        }
    }

    /// Browsers ignore the time zone of `Expires`, but the parser accepts only `GMT`.
    fn with_dates_in_gmt(header: &str) -> String {
        let parts = header.split(';').enumerate().map(|(index, part)| {
            let date = [" UTC", " +0000", " -0000"]
                .iter()
                .find_map(|zone| part.trim_end().strip_suffix(zone));
            date.filter(|_| index > 0).map_or(part.into(), |date| format!("{date} GMT"))
        });
        Vec::from_iter(parts).join(";")
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        #[test]
        fn cookies_follow_their_path_domain_and_expiry() {
            let mut jar = CookieJar::default();
            for header in [
                "a=1; Path=/",
                "a=2; Path=/admin",
                "b=3",
                "c=4; Domain=other.test",
                "d=5; Secure",
                "e=6; Path=/",
                "e=; Path=/; Max-Age=0",
                "f=8; Path=/; Expires=Thu, 01 Jan 1970 00:00:00 UTC",
                "g=9; Expires=Thu, 01 Jan 1970 00:00:00 -0000; Path=/",
            ] {
                jar.store("http://shop.test/admin/login", header);
            }
            assert_eq!(jar.header_for("http://shop.test/admin/x", &[]).unwrap(), "a=2; b=3; a=1");
            assert_eq!(jar.header_for("http://shop.test/administrator", &[]).unwrap(), "a=1");
            assert_eq!(jar.header_for("http://other.test/", &[]), None);
            for number in 0..1_000 {
                jar.store("http://shop.test/", &format!("n{number}=1"));
            }
            assert_eq!(jar.list().len(), MAX_COOKIES);
            jar.store("http://shop.test/", "a=7; Path=/");
            assert!(jar.list().contains(&"a=7".to_owned()));
        }
    }
}

/// A page can't read cookies, and refuses plans with `cookies: true` before they start.
#[cfg(target_arch = "wasm32")]
mod page {
    #[derive(Default)]
    pub(crate) struct CookieJar {}

    impl CookieJar {
        pub fn is_empty(&self) -> bool {
            true
        }

        pub fn header_for(&self, _url: &str, _left_out: &[&str]) -> Option<String> {
            None
        }

        pub fn store(&mut self, _url: &str, _header: &str) -> Option<(String, String)> {
            None
        }

        pub fn list(&self) -> Vec<String> {
            Vec::new()
        }
    }
}
