//! What the source of an import shows about a request, beyond the request's own text.

use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
    pub source: RequestSource,
    /// Why it is off, whatever its IDs are.
    pub risk: Option<&'static str>,
    /// What the import has removed from it, or could not resolve.
    pub missing_part: Option<String>,
    /// By their names.
    pub id_fields: BTreeMap<String, Certainty>,
    /// The IDs in its path and its fields, as they were recorded.
    pub sent_ids: Vec<String>,
    /// The fields and collections with an ID that an earlier create has sent there too.
    pub repeated_ids: BTreeSet<String>,
    pub has_csrf_token: bool,
    /// Whether a temporary redirect has changed more than the scheme, the host or a trailing slash.
    pub is_redirected: bool,
    pub may_ask_for_confirmation: bool,
    pub returns_new_id: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum RequestSource {
    #[default]
    Command,
    Recording,
    /// fwit has chosen its values.
    ApiDescription,
}

/// How surely a field has an ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Certainty {
    /// It has a number that the user did not type.
    Possible,
    Certain,
}
