//! The built-in protocols in the start screen's menu, and the notes on them.

use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::file::ProtocolFile;
use fwit_plan::protocol::{BUILT_IN_PROTOCOLS, built_in_protocol};

use crate::target::DEFAULT_PROTOCOL;

/// The built-in protocols: names in plans, and titles.
pub fn protocol_options() -> Vec<(&'static str, String)> {
    let built_in =
        BUILT_IN_PROTOCOLS.iter().filter_map(|name| Some((*name, built_in_protocol(name)?)));
    let title = |d: &fwit_plan::protocol::Protocol| {
        let mark = if d.source_file().tested.is_empty() { " (untested)" } else { "" };
        let title = if d.name() == DEFAULT_PROTOCOL {
            "insi (demo cluster)"
        } else {
            &d.source_file().title
        };
        format!("{title}{mark}")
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

/// Gives the draft its own copy of its built-in protocol.
pub fn copy_built_in_protocol(draft: &mut PlanDraft) -> Result<(), String> {
    let protocol = built_in_protocol(draft.protocol()).ok_or("The protocol is not built in.")?;
    // Only the original was tested.
    let file = ProtocolFile { tested: String::new(), ..protocol.source_file().clone() };
    draft.edit(|document| document.set_protocol_file(&file))?;
    draft.adapt_to_protocol();
    Ok(())
}

#[cfg(test)]
mod tests {
    use fwit_view_model::page::plan_form::select_protocol;

    use super::*;

    #[test]
    fn untested_protocols_are_marked() {
        assert!(protocol_options().contains(&("etcd", "etcd v3".into())));
        assert!(protocol_options().contains(&("elasticsearch", "Elasticsearch (untested)".into())));
        assert!(describe_protocol("etcd").starts_with("Tried with etcd 3.4.23"));
        assert!(describe_protocol("elasticsearch").starts_with("Written from its documentation"));
    }

    #[test]
    fn custom_protocol_starting_points_are_valid() {
        for name in BUILT_IN_PROTOCOLS {
            let mut draft = crate::target::tests::target_with("a:1").draft;
            select_protocol(&mut draft, name);
            copy_built_in_protocol(&mut draft).unwrap();
            assert!(
                draft.protocol_file().is_some() && draft.resolve_protocol().is_some(),
                "{name}"
            );
        }
    }
}
