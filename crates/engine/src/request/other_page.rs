//! Tells whether a redirect has taken a request to another page, such as a login form.

use std::collections::VecDeque;

use fwit_plan::protocol::percent_decode;

const MAX_REMEMBERED_PAGES: usize = 64;

/// Both arguments are paths with their queries. A trailing slash, a prefix such as `/en` and
/// further parameters leave the page the same.
pub(super) fn is_other_page(requested: &str, reached: &str) -> bool {
    let split = |target: &str| {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        (percent_decode(path.trim_end_matches('/')), percent_decode(query))
    };
    let ((path, query), (reached_path, reached_query)) = (split(requested), split(reached));
    let is_same_path =
        if path.is_empty() { reached_path.is_empty() } else { reached_path.ends_with(&path) };
    let mut parameters = query.split('&').filter(|parameter| !parameter.is_empty());
    !is_same_path
        || parameters.any(|parameter| reached_query.split('&').all(|other| other != parameter))
}

/// The other pages on which reads have ended most recently.
#[derive(Debug, Default)]
pub(crate) struct RecentPages(VecDeque<String>);

impl RecentPages {
    pub fn add(&mut self, page: &str) {
        if !self.contains(page) {
            self.0.truncate(MAX_REMEMBERED_PAGES - 1);
            self.0.push_front(page.into());
        }
    }

    pub fn contains(&self, page: &str) -> bool {
        self.0.iter().any(|known| known == page)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_same_resource_is_the_same_page() {
        for (requested, reached, is_other) in [
            ("/items/5", "/items/5/", false),
            ("/items/a%2Cb?x=1", "/en/items/a,b?signature=2&x=1", false),
            ("/", "/", false),
            ("/", "/login", true),
            ("/admin/", "/admin/login/", true),
            ("/items/5", "/login?next=/items/5", true),
            ("/items/5", "/items/15", true),
            ("/index.php?item=5", "/index.php?login", true),
        ] {
            assert_eq!(is_other_page(requested, reached), is_other, "{requested} → {reached}");
        }
    }
}
