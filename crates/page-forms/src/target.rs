//! Turns the text in the start screen's box into nodes and requests.
//!
//! Invariant: a URL gets only GET requests, unless a protocol was chosen for that address.

mod addresses;
mod choice;
mod local_cluster;
mod plain_urls;
mod text_kind;

use fwit_plan::json::to_pretty_string;
use fwit_plan::plan::address_list::AddressListEntry;
use fwit_plan::plan::{NodeDraft, PlanDraft, RowOrder};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_request_import::{
    ImportOptions, ImportedProtocol, PastedCookies, RequestOrder, USERS_FILE, import_requests,
};
use fwit_view_model::page::plan_form::{
    edit_draft_updating_name, next_unused_node_name, select_protocol,
};
use serde::{Deserialize, Serialize};

use self::addresses::{normalize, normalized_addresses, parse_addresses};
pub use self::choice::{OWN_PROTOCOL, ProtocolChoice};
use self::local_cluster::are_local_nodes;
pub use self::local_cluster::{DEFAULT_PROTOCOL, is_local_cluster};
use self::plain_urls::PlainUrls;
pub use self::text_kind::{has_requests, is_document};

/// What the text in the box changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
        let mut changed = self.clone();
        let applied = match has_requests(text) {
            true => changed.apply_requests(text, only, order),
            false => changed.apply_addresses(text),
        }?;
        edit_draft_updating_name(&mut self.draft, |draft| *draft = changed.draft);
        self.choice = changed.choice;
        Ok(applied)
    }

    fn apply_requests(
        &mut self,
        text: &str,
        only: &[String],
        order: RequestOrder,
    ) -> Result<AppliedText, String> {
        let cookies =
            if self.draft.native.is_some() { PastedCookies::Kept } else { PastedCookies::LeftOut };
        let imported =
            import_requests(text, &ImportOptions { only: only.to_vec(), cookies, order })?;
        self.use_import(&imported);
        Ok(AppliedText::from_import(imported, text))
    }

    fn apply_addresses(&mut self, text: &str) -> Result<AppliedText, String> {
        let entries = parse_addresses(text);
        let addresses = normalized_addresses(text);
        if entries.is_empty() && !text.trim().is_empty() {
            return Err("This is neither a URL nor a curl command.".into());
        }
        let is_decided = self.choice.is_for(&addresses);
        if self.choice.has_protocol_for(&addresses) {
            self.resume_choice();
        } else if !is_decided && are_local_nodes(addresses.into_iter()) {
            self.choose_protocol(DEFAULT_PROTOCOL, text);
        } else {
            return self.apply_urls(&entries, text);
        }
        // The form is stored, and these parts may be secret.
        if entries.iter().any(|entry| entry.address.contains(['@', '?'])) {
            return Err("The address of a node has no password and no query. Enter a key under \
                        More settings, or choose the protocol “HTTP requests”."
                .into());
        }
        self.replace_nodes(entries);
        Ok(AppliedText { masked_text: text.into(), ..AppliedText::default() })
    }

    fn apply_urls(
        &mut self,
        entries: &[AddressListEntry],
        text: &str,
    ) -> Result<AppliedText, String> {
        let PlainUrls { nodes, imported } = PlainUrls::import(entries)?;
        self.use_import(&imported);
        self.replace_nodes(nodes);
        let mut applied = AppliedText::from_import(imported, text);
        let lapsed = self.choice.lapsed_title(&self.draft);
        applied.notes.extend(lapsed.map(|title| {
            format!("To send the requests of “{title}” here, choose it under Protocol.")
        }));
        Ok(applied)
    }

    /// Replaces the requests, the nodes and the trusted origins, so that no earlier host gets the
    /// new requests.
    pub fn use_import(&mut self, imported: &ImportedProtocol) {
        self.suspend_choice();
        let draft = &mut self.draft;
        draft.custom = to_pretty_string(&imported.file);
        if draft.protocol != CUSTOM_PROTOCOL {
            select_protocol(draft, CUSTOM_PROTOCOL);
        }
        // An earlier operation of the same name must not pass on its weight.
        draft.mix.clear();
        draft.adapt_to_new_protocol();
        draft.trusted_origins.clear();
        if imported.needs_users() {
            draft.data.entry(USERS_FILE.into()).or_default().order = RowOrder::PerClient;
        }
        let entry = |url: &String| AddressListEntry { name: None, address: url.clone() };
        self.replace_nodes(imported.nodes.iter().map(entry).collect());
    }

    /// Nodes that remain keep their names and their extra addresses.
    fn replace_nodes(&mut self, entries: Vec<AddressListEntry>) {
        let draft = &mut self.draft;
        let before = std::mem::take(&mut draft.nodes);
        for AddressListEntry { name, address } in entries {
            let same = before.iter().find(|node| normalize(&node.url) == normalize(&address));
            let mut node = NodeDraft { url: address, ..same.cloned().unwrap_or_default() };
            node.name = name.unwrap_or(node.name);
            if node.name.is_empty() || draft.nodes.iter().any(|other| other.name == node.name) {
                node.name = next_unused_node_name(draft);
            }
            draft.nodes.push(node);
        }
    }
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
        assert_eq!(target_with("a:1/x").draft.name, "GET http://a:1/x");
        assert!(target_with("http://a:1/x?ids=1,2").draft.custom.contains("/x?ids=1,2"));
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
    fn a_chosen_protocol_applies_only_to_its_addresses_and_keeps_its_settings() {
        let mut target = target_with("a:1, b:1");
        target.choose_protocol("etcd", "a:1, b:1");
        target.draft.mix[0].1 = "7".into();
        for (text, expected) in [
            ("a:1, b:1", "etcd n1=a:1 n2=b:1"),
            ("a:1, b:12", "GET / n1=a:1 n2=b:12"),
            ("curl -d x a:1", "POST / n1=a:1"),
            ("http://b:1", "etcd n2=b:1"),
        ] {
            target.apply_text(text, &[], RequestOrder::Ignored).unwrap();
            assert_eq!(describe(&target), expected);
            assert_eq!(target.draft.is_switch_on("cleanup"), expected.starts_with("etcd"));
        }
        assert_eq!(target.draft.mix[0].1, "7");
    }

    #[test]
    fn a_protocol_that_is_chosen_first_is_for_the_next_addresses() {
        let mut target = target_with("");
        target.choose_protocol("etcd", "");
        target.apply_text("a:1", &[], RequestOrder::Ignored).unwrap();
        target.choice.bind_to_text("a:1");
        assert_eq!(describe(&target), "etcd n1=a:1");
        target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "GET / n1=b:1");
        target.choose_protocol(CUSTOM_PROTOCOL, "127.0.0.1:7101");
        target.apply_text("127.0.0.1:7101", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "GET / n1=127.0.0.1:7101");
    }

    #[test]
    fn the_requests_of_a_file_can_be_chosen_for_other_hosts() {
        let mut target = target_with("curl -d x a:1/items -H 'X-Api-Key: s3cret'");
        assert!(!target.draft.custom.contains("s3cret"));
        target.draft.trusted_origins = "http://trusted:1".into();
        target.choice = ProtocolChoice::from_draft(&target.draft);
        let applied = target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert!(applied.notes[0].contains("choose it under Protocol"));
        assert_eq!(
            (describe(&target), &*target.draft.trusted_origins),
            ("GET / n1=b:1".into(), "")
        );
        target.choose_protocol(OWN_PROTOCOL, "b:1");
        target.apply_text("b:1", &[], RequestOrder::Ignored).unwrap();
        assert_eq!(describe(&target), "POST /items n1=b:1");
    }
}
