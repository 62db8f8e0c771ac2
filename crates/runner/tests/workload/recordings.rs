//! Imports “create a note, return to the list, delete the note”, and runs it unedited on a server
//! with other notes. The expected values come from the server's records.

use std::collections::BTreeMap;

use fwit_plan::protocol::file::ProtocolFile;
use fwit_request_import::{ImportOptions, RequestOrder, import_requests};
use fwit_test_support::rest_api::RestApi;
use serde_json::{Value, json};

use super::Scenario;

/// On the server, an old note has this ID too.
const RECORDED_ID: &str = "105";
/// How a list shows one note. The empty one is JSON.
const ITEMS: [&str; 4] = [
    r#"<li><a href="/notes/ID">TEXT</a><input type="hidden" name="note_id" value="ID"></li>"#,
    "<tr><td>TEXT</td>\n<td><a href='/notes/ID/edit'>Edit</a> <a href='/act?note_id=ID'>x</a></td></tr>",
    r#"<p><a href="/notes/ID?note_id=ID">TEXT</a></p>"#,
    "",
];
const DELETES: [&str; 5] = [
    "DELETE /notes/ID",
    "POST /notes/ID _method=delete",
    "GET /notes/ID/delete",
    "GET /act?note_id=ID&action=trash",
    "POST /notes/delete note_id=ID",
];

type Notes = BTreeMap<String, Value>;

fn old_notes() -> Notes {
    (101..111).map(|id| (id.to_string(), json!(format!("{} old", ["a", "z"][id % 2])))).collect()
}

/// In alphabetical order, so that new notes are in the middle.
fn render_list(item: &str, notes: &Notes) -> String {
    let mut notes = Vec::from_iter(notes.iter().map(|(id, text)| (text.as_str().unwrap(), id)));
    notes.sort();
    if item.is_empty() {
        return Value::from_iter(notes.iter().map(|(text, id)| json!({ "id": id, "text": text })))
            .to_string();
    }
    notes.iter().map(|(text, id)| item.replace("ID", id).replace("TEXT", text)).collect()
}

fn import_recording(item: &str, delete: &str, mut notes: Notes) -> ProtocolFile {
    let entry = |request: &str, location: &str, text: &str| {
        let words = Vec::from_iter(request.split(' '));
        let body = json!({ "mimeType": "application/x-www-form-urlencoded", "text": words.get(2) });
        let status = if location.is_empty() { 200 } else { 303 };
        json!({
            "_resourceType": "document",
            "request": { "method": words[0], "url": format!("http://a:1{}", words[1]), "postData": body },
            "response": { "status": status, "redirectURL": location, "content": { "text": text } },
        })
    };
    notes.insert(RECORDED_ID.into(), json!("milk"));
    let entries = [
        entry("POST /notes text=milk", "/list", ""),
        entry("GET /list", "", &render_list(item, &notes)),
        entry(&delete.replace("ID", RECORDED_ID), "", "Done"),
    ];
    let options = ImportOptions { order: RequestOrder::Kept, ..ImportOptions::default() };
    import_requests(&json!({ "log": { "entries": entries } }).to_string(), &options).unwrap().file
}

fn start_server(item: &'static str, loses_creates: bool) -> RestApi {
    let api = RestApi::default();
    api.state().items = old_notes();
    let mut last_id = 500;
    api.respond_instead(move |request, notes| {
        let body = String::from_utf8_lossy(&request.body);
        if let Some(text) = body.strip_prefix("text=") {
            last_id += 1;
            if !loses_creates || last_id % 5 != 0 {
                notes.insert(last_id.to_string(), json!(text));
            }
            return Some((303, json!({ "location": "/list" })));
        }
        let id = String::from_iter(
            request.path.chars().chain(body.chars()).filter(char::is_ascii_digit),
        );
        notes.remove(&id);
        Some((200, json!(render_list(item, notes))))
    });
    api
}

#[test]
fn a_recording_deletes_its_own_records_wherever_the_list_has_them() {
    for (item, delete) in ITEMS.into_iter().flat_map(|item| DELETES.map(|delete| (item, delete))) {
        for (recorded_notes, loses_creates) in [(Notes::new(), true), (old_notes(), false)] {
            let protocol = json!(import_recording(item, delete, recorded_notes));
            let api = start_server(item, loses_creates);
            let file = Scenario::with_protocol(&protocol).run(&api).unwrap();
            assert_eq!(api.state().items, old_notes(), "{protocol}");
            assert!(file.flows[0].completed > 10, "{protocol}");
            assert_eq!(file.flows[0].failed() > 0, loses_creates, "{protocol}");
        }
    }
}

#[test]
fn a_record_that_its_list_does_not_name_is_never_taken_by_position() {
    let item = r#"<li><a href="/notes/ID?note_id=ID">Open</a></li>"#;
    for delete in DELETES {
        let protocol = import_recording(item, delete, Notes::new());
        assert!(protocol.flows["main"][1].reason().unwrap().contains(RECORDED_ID), "{delete}");
        assert!(protocol.flows["main"].iter().all(|step| !step.is_enabled()), "{delete}");
    }
}

#[test]
fn find_by_needs_a_capture_and_a_uuid() {
    let valid = json!(import_recording(ITEMS[0], DELETES[0], Notes::new())).to_string();
    for (old, new, problem) in [
        ("${unique(10)}", "${text(20)}", "that has ${uuid}"),
        (r#""find_by":{"note_id""#, r#""find_by":{"id""#, "add the capture “id”"),
        (r#""set":"#, r#""enabled":false,"set":"#, "all its steps are off"),
    ] {
        let problems =
            fwit_plan::protocol::parse_protocol("custom", &valid.replace(old, new)).unwrap_err();
        assert!(problems[0].1.contains(problem), "{problems:?}");
    }
}
