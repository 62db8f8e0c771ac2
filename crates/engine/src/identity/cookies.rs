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
    use std::ops::RangeInclusive;
    use std::str::FromStr;

    use cookie_store::{CookieStore, RawCookie};
    use time::{Date, Month, OffsetDateTime, Time};
    use url::Url;

    /// Browsers keep 180 cookies of 4 KiB for each site.
    const MAX_COOKIES: usize = 200;
    const MAX_COOKIE_BYTES: usize = 8_192;

    #[derive(Clone, Default)]
    pub(crate) struct CookieJar(CookieStore);

    impl CookieJar {
        pub fn is_empty(&self) -> bool {
            self.0.iter_any().next().is_none()
        }

        /// The value of the header `Cookie` in a request to this URL, without the names in `left_out`.
        pub fn header_for(&self, url: &str, left_out: &[&str]) -> Option<String> {
            let url = parse_request_url(url)?;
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
            let mut cookie = RawCookie::parse(header).ok()?;
            cookie.set_expires(find_expiry(header));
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

    /// Browsers and curl send `Secure` cookies to all names under `localhost`. The store knows only
    /// `localhost` itself.
    fn parse_request_url(url: &str) -> Option<Url> {
        let mut url = Url::parse(url).ok()?;
        if url.domain().is_some_and(|name| name.ends_with(".localhost")) {
            url.set_scheme("https").ok()?;
        }
        Some(url)
    }

    /// The last valid `Expires` of a `Set-Cookie` header. The cookie's parser knows only four formats.
    fn find_expiry(header: &str) -> Option<OffsetDateTime> {
        let attributes = header.split(';').skip(1).filter_map(|part| part.split_once('='));
        let dates = attributes.filter(|(name, _)| name.trim().eq_ignore_ascii_case("expires"));
        dates.filter_map(|(_, date)| parse_cookie_date(date)).last()
    }

    const MONTHS: [&str; 12] =
        ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

    /// RFC 6265, 5.1.1: the first token of each form counts, and a time zone is ignored.
    fn parse_cookie_date(text: &str) -> Option<OffsetDateTime> {
        let (mut time, mut day, mut month, mut year) = (None, None, None, None);
        for token in text.split(|c: char| !c.is_ascii_alphanumeric() && c != ':') {
            if time.is_none()
                && let Some(found) = parse_time(token)
            {
                time = Some(found);
            } else if day.is_none()
                && let Some(found) = leading_number(token, 1..=2)
            {
                day = Some(found);
            } else if month.is_none()
                && let Some(found) = parse_month(token)
            {
                month = Some(found);
            } else if year.is_none() {
                year = leading_number::<i32>(token, 2..=4);
            }
        }
        let year = match year? {
            short @ 0..=69 => short + 2000,
            short @ 70..=99 => short + 1900,
            year => year,
        };
        Some(Date::from_calendar_date(year, month?, day?).ok()?.with_time(time?).assume_utc())
    }

    fn parse_time(token: &str) -> Option<Time> {
        let mut fields = token.split(':').map(|field| leading_number(field, 1..=2));
        Time::from_hms(fields.next()??, fields.next()??, fields.next()??).ok()
    }

    fn parse_month(token: &str) -> Option<Month> {
        let start = token.get(..3)?;
        let (number, _) =
            (1_u8..).zip(MONTHS).find(|(_, name)| start.eq_ignore_ascii_case(name))?;
        Month::try_from(number).ok()
    }

    fn leading_number<T: FromStr>(token: &str, digit_count: RangeInclusive<usize>) -> Option<T> {
        let digits = token.split(|c: char| !c.is_ascii_digit()).next()?;
        digits.parse().ok().filter(|_| digit_count.contains(&digits.len()))
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        #[test]
        fn dates_are_read_as_in_a_browser() {
            for (date, expected) in [
                ("Thu, 1 Jan 1970 00:00:10 GMT", Some(10)),
                ("Thursday, 01-Jan-70 0:1:0 +0100", Some(60)),
                ("Fri Jan  2 00:00:00 1970", Some(86_400)),
                ("09 September 01 01:46:40", Some(1_000_000_000)),
                ("31 Feb 2030 00:00:00", None),
                ("1 Jan 1970", None),
                ("0", None),
            ] {
                let expiry = find_expiry(&format!("a=1; expires={date}; Path=/"));
                assert_eq!(expiry.map(OffsetDateTime::unix_timestamp), expected, "{date}");
            }
        }

        #[test]
        fn a_name_under_localhost_gets_secure_cookies() {
            let mut jar = CookieJar::default();
            jar.store("http://shop.localhost:81/", "a=1; Secure");
            assert_eq!(jar.header_for("http://shop.localhost:81/", &[]).unwrap(), "a=1");
        }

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
                "g=9; Expires=Thu, 1 Jan 1970 00:00:00 -0000; Path=/",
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
    #[derive(Clone, Default)]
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
