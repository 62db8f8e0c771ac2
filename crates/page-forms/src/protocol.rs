//! The protocol section of the plan form: its options, notes on the selected protocol, and imports.

use fwit_plan::plan::{NodeDraft, PlanDraft};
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

/// The initial JSON of a custom protocol. It only reads, because nothing is known about the server.
pub fn default_custom_protocol_json() -> String {
    include_str!("first_custom.json").trim_end().into()
}

/// Replaces the draft's requests, nodes and trusted origins by those of an import, so that no
/// earlier host gets the new requests. Returns sentences about what was imported and left out.
pub fn apply_import_to_draft(draft: &mut PlanDraft, imported: &ImportedProtocol) -> Vec<String> {
    plan_form::edit_draft_updating_name(draft, |draft| {
        draft.custom = fwit_plan::json::to_pretty_string(&imported.file);
        if draft.protocol != CUSTOM_PROTOCOL {
            plan_form::select_protocol(draft, CUSTOM_PROTOCOL);
        }
        // An earlier operation of the same name must not pass on its weight.
        draft.mix.clear();
        draft.adapt_to_new_protocol();
        draft.trusted_origins.clear();
        let nodes = imported.nodes.iter().zip(1..).map(|(url, number)| {
            // A node that stays keeps its extra addresses.
            let known = draft.nodes.iter().find(|node| node.url == *url).cloned();
            NodeDraft { name: format!("n{number}"), url: url.clone(), ..known.unwrap_or_default() }
        });
        draft.nodes = nodes.collect();
    });
    let no_host =
        imported.nodes.is_empty().then(|| "The text names no server: enter its URL.".into());
    no_host.into_iter().chain([imported.describe_writes()]).chain(imported.notes.clone()).collect()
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
            message.starts_with("These writes are switched on: PUT /items/${key}.")
                && message.contains("X-Api-Key"),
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
    fn an_import_replaces_the_earlier_hosts() {
        let mut draft = PlanDraft::from_plan(&fwit_plan::plan::preset_plan("quick").unwrap());
        draft.trusted_origins = "http://trusted:1".into();
        for (text, urls) in [
            ("http://a:1/x", &["http://a:1"][..]),
            ("http://b:1/y", &["http://b:1"]),
            ("curl $H/z", &[]),
        ] {
            import_protocol_into_draft(&mut draft, text).unwrap();
            assert_eq!(Vec::from_iter(draft.nodes.iter().map(|node| &node.url)), urls);
            assert_eq!(draft.trusted_origins, "");
        }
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
