//! Turns the text in the start screen's box into nodes and requests.
//!
//! Invariant: a URL gets only GET requests, unless the user has chosen a protocol or sees a list of
//! requests. The built-in protocol of a link or a file applies only to its own addresses.

use fwit_plan::plan::address_list::{AddressListEntry, parse_address_list};
use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_plan::plan::source::{detect_written_kind, explain_missing_plan};
use fwit_plan::plan::{BaseUrl, NodeEntry, PlanDraft, RowOrder, default_nodes};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_request_import::{
    ImportOptions, ImportedProtocol, PastedCookies, RequestOrder, TypedUrl, USERS_FILE,
    auth_spec_from_header, import_further_steps, import_requests, import_selected_operations,
};
use fwit_view_model::page::plan_form::{name_unnamed_nodes, select_protocol};
use serde::{Deserialize, Serialize};

use crate::draft_yaml::{read_plan_text, without_secrets};
use crate::list_edits::append;
use crate::named_values::list_value_names;
use crate::request_list::RequestList;

/// In the protocol menu: the requests of a file or a link.
pub const OWN_PROTOCOL: &str = "own";

/// What the text in the box changes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Target {
    pub draft: PlanDraft,
    pub choice: ProtocolChoice,
}

#[derive(Default, Serialize, Deserialize)]
#[expect(missing_debug_implementations, reason = "it has credentials")]
pub struct AppliedText {
    pub masked_text: String,
    pub credentials: Option<String>,
    /// Those that are sent in addition to the `credentials`.
    pub cookies: Option<String>,
    /// The name and the password of a flow's login.
    pub user: Option<[String; 2]>,
    /// Whether the text was a plan, whose nodes the user may not want to contact.
    pub is_plan: bool,
    /// Whether nothing was applied, because the user has to choose between a mix and a flow.
    pub needs_order: bool,
    /// Why the edited YAML was not applied. Its `masked_text` is still kept.
    pub refusal: Option<String>,
    /// What was changed or left out.
    pub notes: Vec<String>,
}

impl AppliedText {
    fn from_import(imported: ImportedProtocol, text: &str) -> AppliedText {
        AppliedText {
            masked_text: imported.mask_secrets(text),
            credentials: imported.credentials.map(|credentials| credentials.0),
            cookies: imported.cookies.map(|cookies| cookies.0),
            notes: imported.notes_for_form,
            user: imported.user.map(|user| user.map(|part| part.0)),
            ..AppliedText::default()
        }
    }
}

/// The secrets that a test is already sent with.
#[expect(missing_debug_implementations, reason = "it has credentials")]
pub struct EnteredSecrets {
    pub key: Option<String>,
    pub user: Option<[String; 2]>,
    pub cookies: Option<String>,
}

impl AppliedText {
    /// Added requests never change the user that the other requests are sent as.
    pub fn leave_out_other_secrets(&mut self, entered: EnteredSecrets) {
        fn leave_out<T: PartialEq>(added: &mut Option<T>, own: Option<T>) -> bool {
            own.is_some_and(|own| added.take().is_some_and(|added| added != own))
        }
        let differences = [
            leave_out(&mut self.credentials, entered.key),
            leave_out(&mut self.user, entered.user),
            leave_out(&mut self.cookies, entered.cookies),
        ];
        if differences.contains(&true) {
            self.notes.insert(0, "Left out: the credentials of the added requests. All requests are sent with those that the test already has.".into());
        }
    }
}

impl Target {
    /// `only` selects operations of an OpenAPI document.
    pub fn apply_text(
        &mut self,
        text: &str,
        only: &[String],
        order: RequestOrder,
    ) -> Result<AppliedText, String> {
        if let Some(draft) = read_if_plan(text)? {
            return Ok(self.use_plan(draft));
        }
        let mut changed = self.clone();
        let applied = match has_requests(text) {
            true => changed.apply_requests(text, only, order),
            false => changed.apply_addresses(text),
        }?;
        *self = changed;
        Ok(applied)
    }

    /// Whether the requests of a text have pauses or pass on values. As a flow, they then differ from
    /// a mix in more than their order, so no switch can turn one into the other.
    pub fn needs_choice_of_order(&self, text: &str) -> bool {
        let has_dependent_steps = |flow: ImportedProtocol| {
            flow.file.operations.iter().any(|spec| !spec.capture.is_empty())
                || flow.file.flows.values().flatten().any(|step| step.to_options().think.is_some())
        };
        has_requests_to_import(text)
            && import_requests(text, &self.import_options(&[], RequestOrder::Kept))
                .is_ok_and(has_dependent_steps)
    }

    /// It has nothing of an earlier test. A protocol that the user chooses is for any address.
    pub fn for_new_test() -> Target {
        let choice = ProtocolChoice { is_from_menu: true, ..ProtocolChoice::default() };
        Target { draft: PlanDraft::default(), choice }
    }

    /// Replaces the plan by its edited YAML.
    pub fn apply_yaml(&mut self, text: &str) -> AppliedText {
        let applied = match read_plan_text(text) {
            Ok(draft) => self.use_plan(draft),
            Err(error) => AppliedText { refusal: Some(error), ..AppliedText::default() },
        };
        AppliedText { masked_text: without_secrets(text), ..applied }
    }

    fn use_plan(&mut self, draft: PlanDraft) -> AppliedText {
        *self = Target { choice: ProtocolChoice::from_draft(&draft), draft };
        AppliedText { is_plan: true, ..AppliedText::default() }
    }

    /// Adds the requests of commands, URLs or a document to the list. A plan replaces the draft,
    /// because it has its own load and thresholds.
    pub fn add_text(&mut self, text: &str, only: &[String]) -> Result<AppliedText, String> {
        if let Some(draft) = read_if_plan(text)? {
            return Ok(self.use_plan(draft));
        }
        let list = RequestList::from_draft(&self.draft)
            .ok_or("The test's requests can't be read. Choose “New test”.")?;
        let mut other = self.clone();
        let applied = other.read_further_requests(&list, text, only)?;
        let is_known = |node: &&NodeEntry| {
            self.draft.nodes().iter().any(|own| normalize(&own.url) == normalize(&node.url))
        };
        if let Some(foreign) = other.draft.nodes().iter().find(|node| !is_known(node))
            && !self.draft.nodes().is_empty()
        {
            return Err(format!(
                "These requests go to {}, but a test sends all its steps to its own address. Change one of the two, or choose “New test”.",
                foreign.url
            ));
        }
        let mut draft = self.draft.clone();
        append(&mut draft, &other.draft)?;
        for (name, entry) in &other.draft.file().data {
            if !draft.file().data.contains_key(name) {
                draft.set(&format!("data.{name}.order"), entry.order);
            }
        }
        if draft.nodes().is_empty() {
            draft.edit_nodes(|nodes| *nodes = other.draft.nodes().to_vec());
        }
        draft.adapt_to_protocol();
        // A pasted token is of no use to a test that gets its own.
        let has_login =
            |draft: &PlanDraft| draft.protocol_file().is_some_and(|it| it.login.is_some());
        let has_place = match draft.document().is_short() {
            true => draft.document().get("auth").is_some(),
            false => draft.protocol_file().is_some_and(|file| file.auth.is_some()),
        };
        let takes_key = has_place && has_login(&draft) == has_login(&other.draft);
        self.draft = draft;
        Ok(AppliedText { credentials: applied.credentials.filter(|_| takes_key), ..applied })
    }

    /// Replaces the requests by those that are to follow `list`.
    fn read_further_requests(
        &mut self,
        list: &RequestList,
        text: &str,
        only: &[String],
    ) -> Result<AppliedText, String> {
        let imported = if list.is_in_order() && only.is_empty() {
            import_further_steps(
                text,
                &self.import_options(only, RequestOrder::Kept),
                &list_value_names(&list.file),
            )?
        } else {
            import_requests(text, &self.import_options(only, RequestOrder::Ignored))?
        };
        self.use_import(&imported)?;

        Ok(AppliedText::from_import(imported, text))
    }

    fn import_options(&self, only: &[String], order: RequestOrder) -> ImportOptions {
        let cookies =
            if self.draft.native.is_some() { PastedCookies::Kept } else { PastedCookies::LeftOut };
        ImportOptions { only: only.to_vec(), cookies, order }
    }

    fn apply_requests(
        &mut self,
        text: &str,
        only: &[String],
        order: RequestOrder,
    ) -> Result<AppliedText, String> {
        let imported = import_requests(text, &self.import_options(only, order))?;
        self.use_import(&imported)?;
        Ok(AppliedText::from_import(imported, text))
    }

    fn apply_addresses(&mut self, text: &str) -> Result<AppliedText, String> {
        let entries = parse_addresses(text);
        let addresses = normalized_addresses(text);
        if entries.is_empty() && !text.trim().is_empty() {
            return Err("This is neither a URL nor a curl command.".into());
        }
        let is_decided = self.choice.is_for(&addresses);
        if self.choice.has_protocol_for(&addresses) || self.choice.is_list_of(&self.draft) {
            self.resume_choice();
        } else if !is_decided && are_local_nodes(addresses.into_iter()) {
            self.choose_protocol(DEFAULT_PROTOCOL, text);
            self.choice.is_from_menu = false;
        } else {
            return self.apply_urls(&entries, text);
        }
        // The form is stored, and these parts may be secret.
        if entries.iter().any(|entry| entry.address.contains(['@', '?'])) {
            return Err("The address of a node has no password and no query. Enter a key under \
                        More settings, or choose the protocol “HTTP requests”."
                .into());
        }
        // They were trusted as parts of another system.
        if !self.draft.file().cluster.trusted_origins.is_empty()
            && !self
                .draft
                .nodes()
                .iter()
                .any(|node| normalized_addresses(text).contains(&normalize(&node.url)))
        {
            self.draft.set("cluster.trusted_origins", ());
        }
        self.replace_nodes(entries, self.draft.nodes().to_vec());
        Ok(AppliedText { masked_text: text.into(), ..AppliedText::default() })
    }

    fn apply_urls(
        &mut self,
        entries: &[AddressListEntry],
        text: &str,
    ) -> Result<AppliedText, String> {
        let PlainUrls { nodes, imported } = PlainUrls::import(entries)?;
        self.use_import(&imported)?;
        self.replace_nodes(nodes, self.draft.nodes().to_vec());
        Ok(AppliedText::from_import(imported, text))
    }

    /// Replaces the requests, the nodes and the trusted origins, so that no earlier host gets the
    /// new requests. Of a built-in protocol's settings, only those that the user has typed stay.
    pub fn use_import(&mut self, imported: &ImportedProtocol) -> Result<(), String> {
        self.suspend_choice();
        let earlier = self.draft.clone();
        let draft = &mut self.draft;
        if earlier.protocol() != CUSTOM_PROTOCOL {
            *draft = PlanDraft::default();
            draft.native.clone_from(&earlier.native);
            draft.adopt_typed_settings(&earlier);
        }
        let routing = draft.file().routing();
        draft.edit(|document| document.replace_requests(&imported.to_document()))?;
        draft.set_routing(&routing);
        // The clients begin during one pass, and each completes several.
        for (field, passes) in [("load.warmup", 1), ("load.duration", 3)] {
            let needed_s = passes * imported.pass_s;
            let current_s = parse_duration_to_seconds(&draft.value_text(field));
            let is_timed = !draft.file().load.has_count_limit();
            if is_timed && current_s.is_some_and(|current_s| current_s < needed_s.into()) {
                draft.set(field, needed_s);
            }
        }
        if imported.needs_users() {
            draft.set(&format!("data.{USERS_FILE}.order"), RowOrder::PerClient);
        }
        draft.adapt_to_protocol();
        let entry = |url: &String| AddressListEntry { name: None, address: url.clone() };
        self.replace_nodes(imported.nodes.iter().map(entry).collect(), earlier.nodes().to_vec());
        Ok(())
    }

    /// Nodes that were there `before` keep their names and their extra addresses.
    fn replace_nodes(&mut self, entries: Vec<AddressListEntry>, mut before: Vec<NodeEntry>) {
        let mut nodes = Vec::<NodeEntry>::new();
        for AddressListEntry { name, address } in entries {
            let same =
                before.extract_if(.., |node| normalize(&node.url) == normalize(&address)).next();
            let mut node = NodeEntry { url: address, ..same.unwrap_or_default() };
            node.name = name.unwrap_or(node.name);
            if nodes.iter().any(|other| other.name == node.name) {
                node.name.clear();
            }
            nodes.push(node);
        }
        name_unnamed_nodes(&mut nodes);
        self.draft.edit_nodes(|own| *own = nodes);
    }

    /// Chooses an item of the protocol menu for the addresses in `text`, which must be applied next.
    /// No other address gets that protocol's writes.
    pub fn choose_protocol(&mut self, name: &str, text: &str) {
        match name {
            CUSTOM_PROTOCOL => self.suspend_choice(),
            OWN_PROTOCOL => self.resume_choice(),
            _ => {
                self.choice.suspended = None;
                select_protocol(&mut self.draft, name);
            }
        }
        self.choice.addresses = normalized_addresses(text);
        self.choice.has_protocol = name != CUSTOM_PROTOCOL;
        self.choice.is_from_menu = true;
    }

    fn suspend_choice(&mut self) {
        if self.choice.is_active() {
            self.choice.suspended = Some(self.draft.clone());
        }
    }

    fn resume_choice(&mut self) {
        let Some(chosen) = self.choice.suspended.take() else { return };
        let meanwhile = std::mem::replace(&mut self.draft, chosen);
        self.draft.adopt_typed_settings(&meanwhile);
        self.draft.native = meanwhile.native;
    }
}

/// The addresses for which the user, a file or a link has chosen a protocol.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ProtocolChoice {
    /// Empty if it is for the next addresses that the user enters.
    addresses: Vec<String>,
    /// `false` if the user has chosen plain HTTP requests for them.
    has_protocol: bool,
    /// The user's own choice applies to any address.
    #[serde(default)]
    is_from_menu: bool,
    /// The form with that protocol, while the box has another text. Half-typed addresses must not
    /// reset its settings.
    suspended: Option<PlanDraft>,
}

impl ProtocolChoice {
    /// The draft's protocol, for its nodes.
    pub fn from_draft(draft: &PlanDraft) -> ProtocolChoice {
        let addresses = draft.nodes().iter().map(|node| normalize(&node.url)).collect();
        ProtocolChoice { addresses, has_protocol: true, ..ProtocolChoice::default() }
    }

    /// Limits a choice that was made with an empty box to the addresses that followed.
    pub fn bind_to_text(&mut self, text: &str) {
        if self.addresses.is_empty() && self.is_active() {
            self.addresses = normalized_addresses(text);
        }
    }

    /// Whether the form has the chosen protocol, and not the requests of the text.
    pub fn is_active(&self) -> bool {
        self.has_protocol && self.suspended.is_none()
    }

    /// Whether the list of requests is the test, and the box has only its address.
    pub fn is_list_of(&self, draft: &PlanDraft) -> bool {
        self.is_active() && draft.protocol() == CUSTOM_PROTOCOL
    }

    /// The title of the requests that a file or a link has supplied.
    pub fn own_protocol_title(&self, draft: &PlanDraft) -> Option<String> {
        let chosen = self.suspended.as_ref().or(self.has_protocol.then_some(draft))?;
        Some(chosen.protocol_file()?.title.clone())
    }

    /// What the browser may store.
    #[must_use]
    pub fn without_secrets(&self) -> ProtocolChoice {
        let suspended = self.suspended.as_ref().map(PlanDraft::without_secrets);
        ProtocolChoice { suspended, ..self.clone() }
    }

    /// Whether the chosen protocol applies to these addresses.
    fn has_protocol_for(&self, addresses: &[String]) -> bool {
        self.has_protocol
            && (self.is_from_menu || self.is_for(addresses) || self.addresses.is_empty())
    }

    /// Whether the user has decided about all of these addresses, for a protocol or against one.
    fn is_for(&self, addresses: &[String]) -> bool {
        !addresses.is_empty() && addresses.iter().all(|address| self.addresses.contains(address))
    }
}

/// # Errors
/// The text is an invalid plan, or only has a plan's keys somewhere.
fn read_if_plan(text: &str) -> Result<Option<PlanDraft>, String> {
    if detect_written_kind(text.as_bytes()).is_some() {
        return read_plan_text(text).map(Some);
    }
    if has_any_key(text, &PLAN_KEYS) && !has_requests_to_import(text) {
        return Err(format!("This is no plan: {}.", explain_missing_plan(text)));
    }
    Ok(None)
}

/// Whether a text is a HAR file, an OpenAPI document or a plan.
pub fn is_document(text: &str) -> bool {
    has_any_key(text, &IMPORTED_DOCUMENT_KEYS) || has_any_key(text, &PLAN_KEYS)
}

const IMPORTED_DOCUMENT_KEYS: [&str; 3] = ["log", "openapi", "swagger"];
/// They only send a text to the worker, where [`read_if_plan`] decides. The page has no YAML parser.
const PLAN_KEYS: [&str; 4] = ["steps", "flows", "protocol", "cluster"];

fn has_any_key(text: &str, keys: &[&str]) -> bool {
    let has_key = |key: &str| {
        let in_json = text.trim_start().starts_with('{') && text.contains(&format!("\"{key}\""));
        in_json
            || text.lines().any(|line| {
                line.starts_with(&format!("{key}: ")) || line.trim_end() == format!("{key}:")
            })
    };
    keys.iter().copied().any(has_key)
}

/// Whether a text has requests, and not only addresses. The text is not parsed, so that a
/// half-typed command or document is not taken for addresses.
pub fn has_requests(text: &str) -> bool {
    has_any_key(text, &PLAN_KEYS) || has_requests_to_import(text)
}

/// Leaves out plans, which the file of a damaged run resembles.
pub fn has_requests_to_import(text: &str) -> bool {
    let is_command = |word: &str| {
        let program = word.rsplit(['(', '`', '"']).find(|part| !part.is_empty());
        program.is_some_and(|name| name == "curl" || name.ends_with("bin/curl"))
            || ["curl.exe", "Invoke-", "fetch("].iter().any(|start| word.starts_with(start))
    };
    has_any_key(text, &IMPORTED_DOCUMENT_KEYS) || text.split_whitespace().any(is_command)
}

/// The protocol of fwit's local cluster.
pub const DEFAULT_PROTOCOL: &str = "insi";

/// Whether all nodes are those of fwit's local cluster.
pub fn is_local_cluster(draft: &PlanDraft) -> bool {
    !draft.is_simulated() && are_local_nodes(draft.nodes().iter().map(|node| normalize(&node.url)))
}

fn are_local_nodes(mut addresses: impl ExactSizeIterator<Item = String>) -> bool {
    let local = Vec::from_iter(default_nodes().iter().map(|node| node.url.to_string()));
    addresses.len() > 0 && addresses.all(|address| local.contains(&address))
}

/// A list in any form. The path and the query of a URL may contain its separators.
fn parse_addresses(text: &str) -> Vec<AddressListEntry> {
    let entries_of = |word: &str| {
        let address = word.trim_end_matches([',', ';']);
        let is_one_url = address.starts_with("http")
            && address.matches("://").count() == 1
            && address.matches(['/', '?']).count() > 2;
        // A lone word such as `localhost` has neither a dot nor a colon.
        let is_lone_word = address == text.trim() && address.chars().all(char::is_alphanumeric);
        if is_one_url || is_lone_word {
            return vec![AddressListEntry { name: None, address: address.into() }];
        }
        parse_address_list(word)
    };
    text.split_whitespace().flat_map(entries_of).collect()
}

fn normalize(address: &str) -> String {
    BaseUrl::parse(address).map_or_else(|_| address.into(), |url| url.to_string())
}

fn normalized_addresses(text: &str) -> Vec<String> {
    parse_addresses(text).iter().map(|entry| normalize(&entry.address)).collect()
}

/// Makes one GET request for each path of a list of URLs, as `fwit run URL` does.
struct PlainUrls {
    /// One for each origin.
    nodes: Vec<AddressListEntry>,
    imported: ImportedProtocol,
}

impl PlainUrls {
    fn import(entries: &[AddressListEntry]) -> Result<PlainUrls, String> {
        let mut nodes = Vec::<AddressListEntry>::new();
        let mut urls = Vec::new();
        for AddressListEntry { name, address } in entries {
            let url =
                TypedUrl::parse(address).ok_or("Only http:// and https:// URLs can be tested.")?;
            if nodes.iter().all(|node| node.address != url.origin) {
                nodes.push(AddressListEntry { name: name.clone(), address: url.origin.clone() });
            }
            urls.push(url);
        }
        if !all_nodes_have_all_paths(&nodes, &urls) {
            return Err("Every host gets every request, so URLs may differ in their host or in \
                        their path, but not in both."
                .into());
        }

        let mut imported =
            import_selected_operations(&commands_for_first_host(entries, &urls), &[])?;
        imported.file.title = "HTTP".into();
        imported.file.no_status_requests = true;
        imported.file.auth.get_or_insert(auth_spec_from_header("Authorization", "Bearer key"));
        imported.nodes = nodes.iter().map(|node| node.address.clone()).collect();
        Ok(PlainUrls { nodes, imported })
    }
}

fn all_nodes_have_all_paths(nodes: &[AddressListEntry], urls: &[TypedUrl]) -> bool {
    let has_path = |node: &AddressListEntry, path: &str| {
        urls.iter().any(|url| url.origin == node.address && url.path == path)
    };
    urls.iter().all(|url| nodes.iter().all(|node| has_path(node, &url.path)))
}

/// The URLs as curl commands, whose import removes their secrets. `urls` are the parsed `entries`.
/// An empty list gives `GET /`.
fn commands_for_first_host(entries: &[AddressListEntry], urls: &[TypedUrl]) -> String {
    let command = |address: &str| format!("curl -g '{}'\n", address.replace('\'', "%27"));
    let Some(first) = urls.first() else { return command("http://localhost") };
    let of_first_host = entries.iter().zip(urls).filter(|(_, url)| url.origin == first.origin);
    of_first_host.map(|(entry, _)| command(&entry.address)).collect()
}

#[cfg(test)]
pub(crate) mod tests {
    use fwit_plan::plan::preset_plan;

    use super::*;

    /// The first form, after this text was entered.
    pub(crate) fn target_with(text: &str) -> Target {
        let draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let mut target = Target { choice: ProtocolChoice::from_draft(&draft), draft };
        target.apply_text(text, &[], RequestOrder::Ignored).unwrap();
        target
    }

    /// The protocol or its requests, and the nodes.
    fn describe(target: &Target) -> String {
        let plan = target.draft.to_plan().unwrap();
        let protocol = &plan.cluster.protocol;
        let labels = protocol.source_file().operations.iter().map(|spec| spec.request.label());
        let sent = match protocol.name() {
            CUSTOM_PROTOCOL => Vec::from_iter(labels).join(", "),
            name => name.into(),
        };
        let nodes = plan.cluster.nodes.iter().map(|node| format!(" {}={}", node.name, node.url));
        sent + &String::from_iter(nodes).replace("http://", "")
    }

    #[test]
    fn urls_get_only_get_requests() {
        for (text, expected) in [
            ("http://127.0.0.1:7101/health", "GET /health n1=127.0.0.1:7101"),
            ("127.0.0.1:7102", "insi n2=127.0.0.1:7102"),
            ("localhost", "GET / n1=localhost"),
            ("http://a:1/x\nhttp://a:1/y", "GET /x, GET /y n1=a:1"),
            ("ETCD_ENDPOINTS=\"a:1,b:2\"", "GET / n1=a:1 n2=b:2"),
            ("[\"far=a:1\", \"b:2\"]", "GET / far=a:1 n2=b:2"),
            ("curl -X POST a:1/x", "POST /x n1=a:1"),
        ] {
            assert_eq!(describe(&target_with(text)), expected);
        }
        assert_eq!(target_with("a:1/x").draft.field_text("name"), "GET http://a:1/x");
        assert!(
            target_with("http://a:1/x?ids=1,2").draft.document().to_yaml().contains("/x?ids=1,2")
        );
        for named in ["auth=http://a:1/x", "token=b:1 auth:2"] {
            assert_eq!(
                target_with("").apply_text(named, &[], RequestOrder::Ignored).unwrap().masked_text,
                named
            );
        }
        for text in ["a:1/x b:1/y", "ftp://a/x", "no command", "curl"] {
            let mut target = target_with("a:1");
            assert!(
                target.apply_text(text, &[], RequestOrder::Ignored).is_err()
                    && target == target_with("a:1"),
                "{text}"
            );
        }
    }

    #[test]
    fn the_protocol_of_a_link_applies_only_to_its_addresses_and_keeps_its_settings() {
        let mut target = target_with("a:1, b:1");
        target.choose_protocol("etcd", "a:1, b:1");
        target.choice = ProtocolChoice::from_draft(&target.draft);
        target.draft.set_field_text("mix.put", "7");
        for (text, expected) in [
            ("a:1, b:1", "etcd n1=a:1 n2=b:1"),
            ("a:1, b:12", "GET / n1=a:1 n2=b:12"),
            ("curl -d x a:1", "POST / n1=a:1"),
            ("http://b:1", "etcd n2=b:1"),
        ] {
            target.apply_text(text, &[], RequestOrder::Ignored).unwrap();
            assert_eq!(describe(&target), expected);
        }
        assert_eq!(target.draft.field_text("mix.put"), "7");
    }

    #[test]
    fn a_protocol_from_the_menu_stays_for_any_address() {
        let mut target = target_with("c:1");
        target.choose_protocol("etcd", "c:1");
        target.apply_text("a:1", &[], RequestOrder::Ignored).unwrap();
        target.choice.bind_to_text("a:1");
        assert_eq!(describe(&target), "etcd n1=a:1");
        target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "etcd n1=b:1");
        target.choose_protocol(CUSTOM_PROTOCOL, "127.0.0.1:7101");
        target.apply_text("127.0.0.1:7101", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "GET / n1=127.0.0.1:7101");
    }

    #[test]
    fn the_name_follows_the_settings_until_the_user_types_one() {
        let mut target = target_with("a:1, b:1");
        target.choose_protocol("etcd", "a:1, b:1");
        assert_eq!(target.draft.field_text("name"), "50 clients, sticky, 2 nodes");
        for (field, text) in [("name", "50 clients, sticky, 2 nodes"), ("load.clients", "4")] {
            target.draft.set_field_text(field, text);
        }
        assert_eq!(target.draft.field_text("name"), "50 clients, sticky, 2 nodes");
    }

    #[test]
    fn remaining_nodes_keep_their_names_wherever_they_are_in_the_list() {
        let mut target = target_with("a:1, b:1");
        target.apply_text("c:1, a:1, b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "GET / n3=c:1 n1=a:1 n2=b:1");
    }

    #[test]
    fn requests_get_the_load_of_a_url_and_only_the_typed_settings() {
        let mut target = target_with("127.0.0.1:7101");
        target.draft.set_field_text("load.clients", "3");
        target.apply_text("a:1/x", &[], RequestOrder::Ignored).unwrap();
        let plan = target.draft.to_plan().unwrap();
        assert_eq!((plan.load.clients, plan.load.total_duration().as_secs()), (3, 10.0));
        assert_eq!((plan.load.model.think_time(), plan.subscribers), Default::default());
    }

    #[test]
    fn a_fixed_rate_has_constant_arrivals() {
        let mut draft = target_with("a:1").draft;
        draft.set_field_text("load.model", "open");
        let model = draft.to_plan().unwrap().load.model;
        assert!(format!("{model:?}").contains("Constant"), "{model:?}");
    }

    #[test]
    fn only_requests_with_pauses_or_captures_need_a_choice_of_their_order() {
        for (text, is_needed) in [
            ("curl a:1/x\ncurl a:1/y", false),
            (
                "T=$(curl a:1/login -d 'user=me&password=pw' | jq -r .token)\ncurl a:1/y -H \"Authorization: Bearer $T\"",
                false,
            ),
            ("curl a:1/x\nsleep 1\ncurl a:1/y", true),
            ("ID=$(curl a:1/x --json '{}' | jq -r .id)\ncurl a:1/x/$ID", true),
        ] {
            assert_eq!(target_with("").needs_choice_of_order(text), is_needed, "{text}");
        }
    }

    #[test]
    fn a_list_stays_at_another_address_and_returns_with_its_menu_item() {
        let mut target = target_with("curl -d x a:1/items -H 'X-Api-Key: s3cret'");
        assert!(!target.draft.document().to_yaml().contains("s3cret"));
        target.draft.set_field_text("cluster.trusted_origins", "http://trusted:1");
        target.choice = ProtocolChoice::from_draft(&target.draft);
        target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(
            (describe(&target), &*target.draft.field_text("cluster.trusted_origins")),
            ("POST /items n1=b:1".into(), "")
        );
        target.choose_protocol(CUSTOM_PROTOCOL, "");
        target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "GET / n1=b:1");
        target.choose_protocol(OWN_PROTOCOL, "b:1");
        target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "POST /items n1=b:1");
    }
}
