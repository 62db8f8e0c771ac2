//! An API key, and the origins that it was entered for. No other origin gets it.

use std::collections::BTreeSet;

use fwit_plan::data::{SuppliedCookies, SuppliedFile};
use fwit_plan::json::to_compact_string;
use fwit_plan::plan::{BaseUrl, PlanDraft};
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, LoginCredentials, placeholder_names};
use fwit_plan::url_parts::without_scheme;
use fwit_request_import::USERS_FILE;
use fwit_view_model::number_format::join_some_with_and;

use crate::hosts::node_addresses;

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    key: String,
    origins: BTreeSet<String>,
    /// Whether it came from the text in the box, and so ends with that text.
    pub is_pasted: bool,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Credentials").field("origins", &self.origins).finish_non_exhaustive()
    }
}

impl Credentials {
    pub fn new(key: String, drafts: &[PlanDraft]) -> Credentials {
        let origins = drafts.iter().flat_map(receiving_origins).collect();
        Credentials { key, origins, is_pasted: false }
    }

    /// `None` if it is blank, or if these plans could send it to another origin.
    pub fn key_for(&self, drafts: &[PlanDraft]) -> Option<String> {
        let mut origins = drafts.iter().flat_map(receiving_origins);
        let is_allowed = origins.all(|origin| self.origins.contains(&origin));
        (is_allowed && !self.key.trim().is_empty()).then(|| self.key.clone())
    }

    /// The end of the sentence beside Start. Empty unless these plans lack a key that they need.
    pub fn describe_missing_key(&self, drafts: &[PlanDraft]) -> &'static str {
        let is_missing = drafts.iter().any(expects_key) && self.key_for(drafts).is_none();
        if is_missing { " No key is entered for these hosts." } else { "" }
    }

    /// What to ask before these plans are sent without a key that they need.
    pub fn ask_for_missing_key(&self, drafts: &[PlanDraft]) -> Option<String> {
        (!self.describe_missing_key(drafts).is_empty()).then(|| {
            let hosts = describe_receivers(drafts);
            format!("These requests take a key for {hosts}, but none is entered. fwit keeps a key only until a reload.")
        })
    }

    /// For when the user has given the same nodes other addresses or trusted origins.
    pub fn follow_edit(&mut self, before: &PlanDraft, after: &PlanDraft) {
        if self.key_for(std::slice::from_ref(before)).is_some() {
            self.origins.extend(receiving_origins(after));
        }
    }
}

/// One user, who takes the place of the data file [`USERS_FILE`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SingleUser {
    pub name: Credentials,
    pub password: Credentials,
}

impl SingleUser {
    pub fn new([name, password]: [String; 2], drafts: &[PlanDraft]) -> SingleUser {
        SingleUser {
            name: Credentials::new(name, drafts),
            password: Credentials::new(password, drafts),
        }
    }

    /// `None` unless the user was entered for the origins of these plans. A run saves the file's hash,
    /// which would reveal a weak password without the random `salt`.
    pub fn to_data_file(&self, drafts: &[PlanDraft], salt: &str) -> Option<SuppliedFile> {
        let cell = |part: &Credentials| {
            Some(format!("\"{}\"", part.key_for(drafts)?.replace('"', "\"\"")))
        };
        let csv =
            format!("name,password,salt\n{},{},{salt}\n", cell(&self.name)?, cell(&self.password)?);
        Some(SuppliedFile {
            name: USERS_FILE.into(),
            file_name: SINGLE_USER_FILE.into(),
            bytes: csv.into_bytes(),
        })
    }
}

/// The file name by which a saved run shows that it had a [`SingleUser`].
pub const SINGLE_USER_FILE: &str = "one user.csv";

/// Whether a [`SingleUser`] has all columns that the requests take from this data file.
pub fn accepts_single_user(draft: &PlanDraft, file: &str) -> bool {
    let requests = to_compact_string(&draft.protocol_file());
    let columns = BTreeSet::from_iter(
        placeholder_names(&requests).filter_map(|name| name.strip_prefix(file)?.strip_prefix('.')),
    );
    file == USERS_FILE && columns == BTreeSet::from(["name", "password"])
}

/// Restricts pasted cookies to the origins that would get this draft's key.
pub fn cookies_for(draft: &PlanDraft, value: String) -> SuppliedCookies {
    SuppliedCookies { value, origins: receiving_origins(draft).collect() }
}

/// Whether the user's own requests have a place for a key. Plain URLs can send one, but need none.
pub fn expects_key(draft: &PlanDraft) -> bool {
    let Some(protocol) = draft.resolve_protocol().filter(|_| draft.protocol() == CUSTOM_PROTOCOL)
    else {
        return false;
    };
    match protocol.login() {
        Some(login) => login.credentials() != LoginCredentials::None,
        None if draft.document().is_short() => draft.document().get("auth").is_some(),
        None => protocol.source_file().auth.is_some() && protocol.sends_status_requests(),
    }
}

/// Whether it expects a key, or could send one without replacing a header of its own.
pub fn accepts_key(draft: &PlanDraft) -> bool {
    let has_free_header = |file: &ProtocolFile| {
        let of_requests = file.operations.iter().flat_map(|spec| spec.request.headers.keys());
        let mut own = file.headers.keys().chain(of_requests);
        file.auth
            .as_ref()
            .is_some_and(|auth| !own.any(|name| name.eq_ignore_ascii_case(&auth.header)))
    };
    expects_key(draft)
        || draft.resolve_protocol().is_some_and(|it| has_free_header(it.source_file()))
}

/// Whose credentials the user is asked for: `shop.example`.
pub fn describe_receivers(drafts: &[PlanDraft]) -> String {
    const MAX_NAMED_HOSTS: usize = 3;
    let origins = BTreeSet::from_iter(drafts.iter().flat_map(receiving_origins));
    let hosts = Vec::from_iter(origins.iter().map(|origin| without_scheme(origin)));
    if hosts.is_empty() {
        "these hosts".into()
    } else {
        join_some_with_and(&hosts, MAX_NAMED_HOSTS)
    }
}

fn receiving_origins(draft: &PlanDraft) -> impl Iterator<Item = String> {
    let trusted = draft.file().cluster.trusted_origins.iter().flat_map(|url| BaseUrl::parse(url));
    let admins = draft.nodes().iter().filter_map(|node| BaseUrl::parse(node.admin.as_ref()?).ok());
    node_addresses(draft.file()).into_iter().chain(trusted).chain(admins).map(|url| url.origin())
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;

    use super::*;

    #[test]
    fn a_key_goes_only_to_the_origins_that_it_was_entered_for() {
        let draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let credentials = Credentials::new("key".into(), std::slice::from_ref(&draft));
        let gets_key = |path: &str, text: &str| {
            let mut other = draft.clone();
            other.set_field_text(path, text);
            credentials.key_for(&[other]).is_some()
        };
        assert!(gets_key("cluster.nodes", "127.0.0.1:7101"));
        assert!(gets_key("cluster.nodes.0.extra_addresses", "l1.localhost:7101"));
        assert!(!gets_key("cluster.nodes", "127.0.0.1:7104"));
        assert!(!gets_key("cluster.nodes", "https://127.0.0.1:7101"));
        assert!(!gets_key("cluster.nodes.0.extra_addresses", "other.test:7101"));
        assert!(!gets_key("cluster.trusted_origins", "http://other.test"));
    }

    #[test]
    fn a_plan_with_its_own_authorization_is_offered_no_key() {
        let accepts = |line: &str| {
            let yaml = format!("url: http://a:1\n{line}\nsteps: [{{get: /a}}]");
            accepts_key(&crate::target::tests::target_with(&yaml).draft)
        };
        assert!(accepts("") && !accepts("headers: {authorization: Bearer own}"));
    }

    #[test]
    fn says_when_requests_have_lost_their_key() {
        let draft = |text| crate::target::tests::target_with(text).draft;
        let [a, b] = ["curl a:1 -H 'X-Api-Key: k'", "curl b:1 -H 'X-Api-Key: k'"].map(draft);
        let credentials = Credentials::new("k".into(), std::slice::from_ref(&a));
        let is_missing =
            |drafts: &[PlanDraft]| !credentials.describe_missing_key(drafts).is_empty();
        assert!(!is_missing(std::slice::from_ref(&a)) && !is_missing(&[draft("b:1")]));
        assert!(is_missing(&[a, b]));
    }
}
