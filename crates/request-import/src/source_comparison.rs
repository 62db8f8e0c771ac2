//! Compares the operations of an import with the requests that they come from, and notes how they
//! differ.

mod credentials;
mod operations;

pub(crate) use self::credentials::note_different_credentials;
pub(crate) use self::operations::note_changed_operations;

/// A note names this many requests, and counts the others.
const MAX_LISTED: usize = 5;

fn list(items: &[String]) -> String {
    let mut distinct = Vec::new();
    for item in items {
        if !distinct.contains(&item.as_str()) {
            distinct.push(item.as_str());
        }
    }
    let others = distinct.len().saturating_sub(MAX_LISTED);
    distinct.truncate(MAX_LISTED);
    distinct.join(", ") + &if others > 0 { format!(" and {others} more") } else { String::new() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::import_protocol;

    #[test]
    fn each_request_whose_credentials_change_is_named() {
        let commands = "curl a:1/members -u app:secret\ncurl a:1/me -H 'Authorization: Bearer one'\n\
                        curl a:1/feed -H 'Authorization: Bearer two'\ncurl a:1/public";
        let notes = import_protocol(commands).unwrap().notes_for_form.concat();
        for expected in [
            "had “Authorization: Basic”: GET /members.",
            "than the first: GET /feed.",
            "had no credentials: GET /public.",
        ] {
            assert!(notes.contains(expected) && !notes.contains("GET /me."), "{notes}");
        }
    }

    #[test]
    fn all_creates_of_a_collection_keep_their_ids_and_each_change_is_noted() {
        let entry = |method: &str, path: &str, body: &str, status: u16, id: u32| {
            let request = json!({ "method": method, "url": format!("http://a{path}"), "postData": { "text": body } });
            json!({ "request": request, "response": { "status": status, "content": { "text": json!({ "id": id }).to_string() } } })
        };
        let entries = [
            entry("POST", "/notes/import", "a", 400, 0),
            entry("POST", "/notes", "first", 201, 701),
            entry("POST", "/notes", "second", 201, 702),
            entry("DELETE", "/notes/702", "", 204, 0),
            entry("DELETE", "/notes/701", "", 204, 0),
        ];
        let imported =
            import_protocol(&json!({ "log": { "entries": entries } }).to_string()).unwrap();
        let [_, first, second, delete] = &imported.file.operations[..] else {
            panic!("{imported:?}")
        };
        assert!(
            first.key_from.is_some()
                && first.key_from == second.key_from
                && second.pool == delete.pool
        );
        let notes = imported.notes.concat();
        for expected in [
            "POST /notes/import got the status 400",
            "DELETE /notes/702 is sent as DELETE /notes/${key}.",
            "share its operation: DELETE /notes/701.",
        ] {
            assert!(notes.contains(expected), "{notes}");
        }
    }

    #[test]
    fn a_new_password_is_off_also_for_a_created_record() {
        let commands =
            "curl a:1/members -d a=b\ncurl -X PUT a:1/members/1 -d 'password=a&new_password=b'";
        assert_eq!(import_protocol(commands).unwrap().file.operations[1].default_weight(), 0);
    }

    #[test]
    fn a_variable_with_a_path_keeps_its_value_whatever_its_name() {
        let imported =
            import_protocol("BASE_KEY=shelf/top\ncurl http://a/$BASE_KEY/books").unwrap();
        assert_eq!(imported.file.operations[0].request.path, "/shelf/top/books");
    }
}
