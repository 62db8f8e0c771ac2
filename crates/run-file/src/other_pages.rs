//! The successful requests that a redirect took to another page than the requested one.

use serde::{Deserialize, Serialize};

use crate::eviction::entry_to_evict;

const MAX_PAGES_PER_OPERATION: usize = 16;
const MAX_PAGE_CHARS: usize = 100;

/// Only of the measured window.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OtherPages {
    /// Whether the requests had an API key, a token or a cookie.
    pub has_credentials: bool,
    /// The most frequent pages of each operation.
    pub counts: Vec<OtherPageCount>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OtherPageCount {
    pub op: String,
    /// A path, or a URL of another origin, without a query.
    pub page: String,
    /// Whether the status of the redirect was 303, which names the result of a request.
    #[serde(rename = "see_other")]
    pub is_see_other: bool,
    /// Whether the page asks for a login, so that the request was not carried out.
    #[serde(rename = "login_page", default)]
    pub is_login_page: bool,
    pub count: u64,
}

impl OtherPages {
    pub fn is_empty(&self) -> bool {
        self.counts.is_empty()
    }

    /// A new page replaces a rare one of its operation.
    pub fn add(&mut self, mut added: OtherPageCount) {
        added.page.truncate(added.page.floor_char_boundary(MAX_PAGE_CHARS));
        let is_same =
            |known: &&mut OtherPageCount| known.op == added.op && known.page == added.page;
        if let Some(known) = self.counts.iter_mut().find(is_same) {
            known.count = known.count.saturating_add(added.count);
            known.is_see_other &= added.is_see_other;
            known.is_login_page |= added.is_login_page;
            return;
        }
        let of_operation = self.counts.iter().enumerate().filter(|(_, known)| known.op == added.op);
        let (indexes, counts): (Vec<usize>, Vec<u64>) =
            of_operation.map(|(index, known)| (index, known.count)).unzip();
        if indexes.len() >= MAX_PAGES_PER_OPERATION {
            self.counts.remove(indexes[entry_to_evict(&counts)]);
        }
        self.counts.push(added);
    }

    pub(crate) fn merge(&mut self, other: OtherPages) {
        self.has_credentials |= other.has_credentials;
        other.counts.into_iter().for_each(|count| self.add(count));
    }
}
