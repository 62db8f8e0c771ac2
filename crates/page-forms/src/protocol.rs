//! The protocol section of the plan form: its options, notes on the selected protocol, and imports.

use fwit_plan::plan::{BaseUrl, NodeDraft, PlanDraft, default_nodes};
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, built_in_protocol};
use fwit_request_import::ImportedProtocol;
use fwit_view_model::page::plan_form;

/// The built-in protocols: names in plans, and titles.
pub fn protocol_options() -> Vec<(&'static str, String)> {
    let built_in =
        BUILT_IN_PROTOCOLS.iter().filter_map(|name| Some((*name, built_in_protocol(name)?)));
    let title = |d: &fwit_plan::protocol::Protocol| {
        let mark = if d.source_file().tested.is_empty() { " (untested)" } else { "" };
        format!("{}{mark}", d.source_file().title)
    };
    built_in.map(|(name, d)| (name, title(&d))).collect()
}

/// Notes on the selected protocol.
pub fn describe_protocol(name: &str) -> String {
    let Some(protocol) = built_in_protocol(name) else { return String::new() };
    let file = protocol.source_file();
    let tried = if file.tested.is_empty() {
        "Written from its documentation and not tried here: send a few requests first.".into()
    } else {
        format!("Tried with {}.", file.tested)
    };
    format!("{tried} {}", file.notes).trim_end().into()
}

/// The JSON of a built-in protocol, as a starting point for a custom one.
pub fn custom_protocol_json_from_built_in(name: &str) -> Option<String> {
    let mut file = built_in_protocol(name)?.source_file().clone();
    // Only the original was tested.
    file.tested.clear();
    Some(fwit_plan::json::to_pretty_string(&file))
}

/// The initial JSON of a custom protocol: a plain key-value API.
pub fn default_custom_protocol_json() -> String {
    include_str!("first_custom.json").trim_end().into()
}

/// Puts an imported protocol into the draft, and adds its nodes to those that the user has entered.
/// Returns sentences about what was imported and what was left out.
pub fn apply_import_to_draft(draft: &mut PlanDraft, imported: &ImportedProtocol) -> Vec<String> {
    let count = imported.file.operations.len();
    let mut added = Vec::new();
    plan_form::edit_draft_updating_name(draft, |draft| {
        draft.custom = fwit_plan::json::to_pretty_string(&imported.file);
        if draft.protocol != CUSTOM_PROTOCOL {
            plan_form::select_protocol(draft, CUSTOM_PROTOCOL);
        }
        // An earlier operation of the same name must not pass on its weight.
        draft.mix.clear();
        draft.adapt_to_new_protocol();
        added = add_missing_nodes(&mut draft.nodes, &imported.nodes);
    });
    let operations = if count == 1 { "operation was" } else { "operations were" };
    let mut message = format!("{count} {operations} made; “Send one of each” tries them.");
    if !added.is_empty() && draft.nodes.len() > added.len() {
        message.push_str(&format!(" {} was added to the nodes.", added.join(", ")));
    }
    [message, imported.describe_writes()]
        .into_iter()
        .chain(imported.notes.iter().cloned())
        .collect()
}

/// Like [`apply_import_to_draft`], and also returns the pasted credentials. They are dropped if the
/// form has other nodes, which would get them too.
pub fn apply_import_with_credentials(
    draft: &mut PlanDraft,
    mut imported: ImportedProtocol,
) -> (Vec<String>, Option<String>) {
    let mut nodes = draft.nodes.clone();
    add_missing_nodes(&mut nodes, &imported.nodes);
    let credentials =
        (nodes.len() == imported.nodes.len()).then(|| imported.take_credentials()).flatten();
    (apply_import_to_draft(draft, &imported), credentials)
}

/// Adds the addresses that are not in the list yet, and returns them. The default addresses are
/// replaced.
fn add_missing_nodes(nodes: &mut Vec<NodeDraft>, found: &[String]) -> Vec<String> {
    let normalize = |url: &str| BaseUrl::parse(url).ok().map(|url| url.with_localhost_name());
    let defaults: Vec<_> =
        default_nodes().iter().map(|n| Some(n.url.with_localhost_name())).collect();
    if !found.is_empty() && nodes.iter().map(|node| normalize(&node.url)).eq(defaults) {
        nodes.clear();
    }
    let mut added = Vec::new();
    for url in found {
        if nodes.iter().any(|node| normalize(&node.url) == normalize(url)) {
            continue;
        }
        let names = (nodes.len() + 1..).map(|number| format!("n{number}"));
        let name = names.into_iter().find(|name| nodes.iter().all(|node| node.name != *name));
        let (url, name) = (url.clone(), name.unwrap_or_default());
        added.push(url.clone());
        nodes.push(NodeDraft { raft: None, name, url, extra_addresses: String::new() });
    }
    added
}

#[cfg(test)]
mod tests {
    use super::*;

    fn import_protocol_into_draft(draft: &mut PlanDraft, text: &str) -> Result<String, String> {
        Ok(apply_import_to_draft(
            draft,
            &fwit_request_import::import_selected_operations(text, &[])?,
        )
        .join(" "))
    }

    use fwit_plan::protocol::parse_protocol;

    #[test]
    fn untested_protocols_are_marked() {
        assert!(protocol_options().contains(&("etcd", "etcd v3".into())));
        assert!(protocol_options().contains(&("rqlite", "rqlite (untested)".into())));
        assert!(describe_protocol("etcd").starts_with("Tried with etcd 3.4.23"));
        assert!(describe_protocol("rqlite").starts_with("Written from its documentation"));
    }

    #[test]
    fn pasted_command_fills_the_form() {
        let plan = fwit_plan::plan::preset_plan("quick").unwrap();
        let mut draft = PlanDraft::from_plan(&plan);
        let text = "curl -X PUT http://a:8080/items/${key} -d hello -H 'X-Api-Key: s3cret'";
        let message = import_protocol_into_draft(&mut draft, text).unwrap();
        assert!(
            message.starts_with("1 operation was made") && message.contains("X-Api-Key"),
            "{message}"
        );
        let changed = draft.to_plan().unwrap();
        assert_eq!(changed.cluster.nodes[0].url.to_string(), "http://a:8080");
        assert_eq!(changed.mix, [("put_items".to_string(), 1)]);
        assert!(
            !draft.custom.contains("s3cret")
                && draft.field_text("subscribers").as_deref() == Some("0")
        );
        let before = draft.clone();
        assert!(import_protocol_into_draft(&mut draft, "nothing").is_err() && draft == before);
        // A plan with its own protocol must be the same after conversion to a file or link and
        // back.
        let json = fwit_plan::plan::serialization::plan_to_json(&changed);
        assert_eq!(fwit_plan::plan::serialization::parse_plan(&json).as_ref(), Ok(&changed));
        assert_eq!(
            fwit_plan::plan::decode_plan_link(&fwit_plan::plan::encode_plan_link(&changed)),
            Ok(changed)
        );
    }

    #[test]
    fn one_command_leaves_the_other_nodes_in_the_form() {
        let mut draft = PlanDraft::from_plan(&fwit_plan::plan::preset_plan("quick").unwrap());
        let node = |(i, port): (usize, u32)| NodeDraft {
            raft: None,
            name: format!("v{i}"),
            url: format!("http://127.0.0.1:{port}"),
            extra_addresses: String::new(),
        };
        draft.nodes = [22001, 22002, 22003].into_iter().enumerate().map(node).collect();
        let before = draft.nodes.clone();
        let message =
            import_protocol_into_draft(&mut draft, "curl http://localhost:22002/v1/kv/a").unwrap();
        assert!(draft.nodes == before && !message.contains("added"), "{message}");
        let message =
            import_protocol_into_draft(&mut draft, "curl http://127.0.0.1:22004/v1/kv/a").unwrap();
        assert_eq!((draft.nodes.len(), draft.nodes[3].name.as_str()), (4, "n4"));
        assert!(message.contains("http://127.0.0.1:22004 was added to the nodes."), "{message}");
    }

    #[test]
    fn custom_protocol_starting_points_are_valid() {
        for name in BUILT_IN_PROTOCOLS {
            assert!(
                parse_protocol(CUSTOM_PROTOCOL, &custom_protocol_json_from_built_in(name).unwrap())
                    .is_ok(),
                "{name}"
            );
        }
        assert!(parse_protocol(CUSTOM_PROTOCOL, &default_custom_protocol_json()).is_ok());
        assert_eq!(custom_protocol_json_from_built_in("none"), None);
    }
}
