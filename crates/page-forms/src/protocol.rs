//! The built-in protocols in the start screen's menu, and the notes on them.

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

/// The JSON of a built-in protocol, as a starting point for a custom one.
pub fn custom_protocol_json_from_built_in(name: &str) -> Option<String> {
    let mut file = built_in_protocol(name)?.source_file().clone();
    // Only the original was tested.
    file.tested.clear();
    Some(fwit_plan::json::to_pretty_string(&file))
}

#[cfg(test)]
mod tests {
    use fwit_plan::protocol::{CUSTOM_PROTOCOL, parse_protocol};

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
            assert!(
                parse_protocol(CUSTOM_PROTOCOL, &custom_protocol_json_from_built_in(name).unwrap())
                    .is_ok(),
                "{name}"
            );
        }
        assert_eq!(custom_protocol_json_from_built_in("none"), None);
    }
}
