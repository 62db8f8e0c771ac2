//! Protocols in words: the options in the form, and notes on the selected one.

use fwit_model::plan::{BaseUrl, NodeDraft, PlanDraft, default_nodes};
use fwit_model::protocol::import::import;
use fwit_model::protocol::{BUILT_IN, CUSTOM, built_in};
use fwit_present::form;

/// The available protocols: names in plans, and titles.
pub fn titles() -> Vec<(&'static str, String)> {
    let built_in = BUILT_IN.iter().filter_map(|name| Some((*name, built_in(name)?)));
    let title = |d: &fwit_model::protocol::Protocol| {
        let mark = if d.file().tested.is_empty() { " (untested)" } else { "" };
        format!("{}{mark}", d.file().title)
    };
    let mut all: Vec<(&str, String)> = built_in.map(|(name, d)| (name, title(&d))).collect();
    all.push((CUSTOM, "Your own, or any HTTP API".into()));
    all
}

/// Notes on the selected protocol.
pub fn about(name: &str) -> String {
    if name == CUSTOM {
        return "A description of requests and answers, kept with the plan, its runs and its links."
            .into();
    }
    let Some(protocol) = built_in(name) else { return String::new() };
    let file = protocol.file();
    let tried = if file.tested.is_empty() {
        "Written from its documentation and not tried here: send a few requests first.".into()
    } else {
        format!("Tried with {}.", file.tested)
    };
    format!("{tried} {}", file.notes).trim_end().into()
}

/// The text of a built-in protocol, as a start for the user's own.
pub fn starting_point(name: &str) -> Option<String> {
    let mut file = built_in(name)?.file().clone();
    // Only the original was tested.
    file.tested.clear();
    Some(fwit_model::json::pretty(&file))
}

/// The first text for the user's own protocol: a plain key-value API.
pub fn first_custom() -> String {
    include_str!("first_custom.json").trim_end().into()
}

/// Converts a text (curl commands, HAR, OpenAPI) to a protocol, and puts it into the draft. Adds
/// the nodes in the text to those that the user has entered. Returns a sentence about what was
/// imported and what was left out.
///
/// # Errors
/// The text has none of these formats. The error is a full sentence, and the draft does not change.
pub fn import_into(draft: &mut PlanDraft, text: &str) -> Result<String, String> {
    let imported = import(text)?;
    let count = imported.file.operations.len();
    let mut added = Vec::new();
    form::edit(draft, |draft| {
        draft.protocol = CUSTOM.into();
        draft.custom = fwit_model::json::pretty(&imported.file);
        draft.take_protocol();
        added = add_nodes(&mut draft.nodes, &imported.nodes);
    });
    let operations = if count == 1 { "operation was" } else { "operations were" };
    let mut message = format!("{count} {operations} made; “Send one of each” tries them.");
    if !added.is_empty() && draft.nodes.len() > added.len() {
        message.push_str(&format!(" {} was added to the nodes.", added.join(", ")));
    }
    for note in &imported.notes {
        message.push(' ');
        message.push_str(note);
    }
    Ok(message)
}

/// Adds the addresses that are not in the list yet, and returns them. The default addresses are
/// replaced.
fn add_nodes(nodes: &mut Vec<NodeDraft>, found: &[String]) -> Vec<String> {
    let place = |url: &str| BaseUrl::parse(url).ok().map(|url| url.on_localhost());
    let defaults: Vec<_> = default_nodes().iter().map(|n| Some(n.url.on_localhost())).collect();
    if !found.is_empty() && nodes.iter().map(|node| place(&node.url)).eq(defaults) {
        nodes.clear();
    }
    let mut added = Vec::new();
    for url in found {
        if nodes.iter().any(|node| place(&node.url) == place(url)) {
            continue;
        }
        let names = (nodes.len() + 1..).map(|number| format!("n{number}"));
        let name = names.into_iter().find(|name| nodes.iter().all(|node| node.name != *name));
        let (url, name) = (url.clone(), name.unwrap_or_default());
        added.push(url.clone());
        nodes.push(NodeDraft { name, url, extra_addresses: String::new() });
    }
    added
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_model::protocol::read;

    #[test]
    fn what_was_not_tried_says_so() {
        assert!(titles().contains(&("etcd", "etcd v3".into())));
        assert!(titles().contains(&("rqlite", "rqlite (untested)".into())));
        assert!(about("etcd").starts_with("Tried with etcd 3.4.23"));
        assert!(about("rqlite").starts_with("Written from its documentation"));
    }

    #[test]
    fn what_was_pasted_stands_in_the_form() {
        let plan = fwit_model::plan::preset("quick").unwrap();
        let mut draft = PlanDraft::from_plan(&plan);
        let text = "curl -X PUT http://a:8080/items/x -d hello -H 'X-Api-Key: s3cret'";
        let message = import_into(&mut draft, text).unwrap();
        assert!(
            message.starts_with("1 operation was made") && message.contains("X-Api-Key"),
            "{message}"
        );
        let changed = draft.plan().unwrap();
        assert_eq!(changed.cluster.nodes[0].url.to_string(), "http://a:8080");
        assert_eq!(changed.mix, [("put_x".to_string(), 1)]);
        assert!(
            !draft.custom.contains("s3cret") && draft.text("subscribers").as_deref() == Some("0")
        );
        let before = draft.clone();
        assert!(import_into(&mut draft, "nothing").is_err() && draft == before);
        // A plan with its own protocol must be the same after conversion to a file or link and
        // back.
        let json = fwit_model::plan::wire::to_json(&changed);
        assert_eq!(fwit_model::plan::wire::read(&json).as_ref(), Ok(&changed));
        assert_eq!(fwit_model::plan::from_link(&fwit_model::plan::to_link(&changed)), Ok(changed));
    }

    #[test]
    fn one_command_leaves_the_other_nodes_in_the_form() {
        let mut draft = PlanDraft::from_plan(&fwit_model::plan::preset("quick").unwrap());
        let node = |(i, port): (usize, u32)| NodeDraft {
            name: format!("v{i}"),
            url: format!("http://127.0.0.1:{port}"),
            extra_addresses: String::new(),
        };
        draft.nodes = [22001, 22002, 22003].into_iter().enumerate().map(node).collect();
        let before = draft.nodes.clone();
        let message = import_into(&mut draft, "curl http://localhost:22002/v1/kv/a").unwrap();
        assert!(draft.nodes == before && !message.contains("added"), "{message}");
        let message = import_into(&mut draft, "curl http://127.0.0.1:22004/v1/kv/a").unwrap();
        assert_eq!((draft.nodes.len(), draft.nodes[3].name.as_str()), (4, "n4"));
        assert!(message.contains("http://127.0.0.1:22004 was added to the nodes."), "{message}");
    }

    #[test]
    fn what_one_starts_from_is_a_protocol() {
        for name in BUILT_IN {
            assert!(read(CUSTOM, &starting_point(name).unwrap()).is_ok(), "{name}");
        }
        assert!(read(CUSTOM, &first_custom()).is_ok());
        assert_eq!(starting_point("none"), None);
    }
}
