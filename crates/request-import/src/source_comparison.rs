//! Compares the operations of an import with the requests that they come from, and notes how they
//! differ.

use fwit_plan::protocol::file::{AuthSpec, OperationSpec, ProtocolFile};
use fwit_plan::secret::is_credential_header;

use crate::credentials::cookie_auth;
use crate::fields::auth_spec_from_header;
use crate::imported_request::ImportedRequest;
use crate::notes::{NoteKind, Notes};
use crate::placeholders::Placeholders;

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

/// How a request authenticates in the header of `sent`, or else in another, and with which secret.
fn credentials_of<'a>(
    request: &'a ImportedRequest,
    sent: &AuthSpec,
) -> Option<(AuthSpec, &'a str)> {
    let secrets = || request.headers.iter().filter(|(name, _)| is_credential_header(name));
    let header =
        secrets().find(|(name, _)| name.eq_ignore_ascii_case(&sent.header)).or(secrets().next());
    let in_header =
        header.map(|(name, value)| (auth_spec_from_header(name, value), value.as_str()));
    in_header.or(request
        .auth
        .clone()
        .or(request.has_cookies.then(cookie_auth))
        .map(|auth| (auth, "")))
}

fn describe_scheme(auth: &AuthSpec) -> String {
    let scheme = if auth.basic { "Basic" } else { auth.prefix.trim() };
    format!("{}: {scheme}", auth.header).trim_end_matches([':', ' ']).into()
}

/// A protocol sends one key in one way, with all its requests.
pub(crate) fn note_different_credentials(
    requests: &[ImportedRequest],
    file: &ProtocolFile,
    notes: &mut Notes,
) {
    let Some(sent) = &file.auth else { return };
    let mut first_secret = None;
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for request in requests {
        let difference = match credentials_of(request, sent) {
            // An API description often omits the scheme of an operation.
            None if request.is_generated() => continue,
            None => "had no credentials".into(),
            Some((auth, _))
                if !describe_scheme(&auth).eq_ignore_ascii_case(&describe_scheme(sent)) =>
            {
                format!("had “{}”", describe_scheme(&auth))
            }
            // The tokens of a login may be renewed during a recording.
            Some((_, secret))
                if file.login.is_none() && *first_secret.get_or_insert(secret) != secret =>
            {
                "had other credentials than the first".into()
            }
            Some(_) => continue,
        };
        match groups.iter_mut().find(|(known, _)| *known == difference) {
            Some((_, labels)) => labels.push(request.label_without_markers()),
            None => groups.push((difference, vec![request.label_without_markers()])),
        }
    }
    for (difference, labels) in groups {
        notes.push(format!(
            "fwit sends one key with all requests, as “{}”. In the source, these {difference}: {}.",
            describe_scheme(sent),
            list(&labels)
        ));
    }
}

/// `before` are the operations as the source has them, and `repeated` the labels of the requests
/// that were equal to an earlier one.
pub(crate) fn note_changed_operations(
    before: &[OperationSpec],
    repeated: &[String],
    file: &ProtocolFile,
    notes: &mut Notes,
) {
    let mut changed = Vec::new();
    let mut merged = repeated.to_vec();
    let is_step = |source: &OperationSpec| {
        file.steps().any(|step| {
            step.request.method == source.request.method
                && step.request.path.split("${").next() == source.request.path.split("${").next()
        })
    };
    for source in before {
        let label = source.request.label();
        let Some(sent) = file.operations.iter().find(|sent| sent.name == source.name) else {
            // The requests of setup and teardown have their own notes.
            merged.extend((!is_step(source)).then_some(label));
            continue;
        };
        // The user has written the placeholders, or they have their own notes.
        if !source.request.has_placeholder() && sent.request != source.request {
            let has_other_body = sent.request.body != source.request.body;
            changed.push(format!(
                "{label} is sent as {}{}",
                sent.request.label(),
                if has_other_body { " with a changed body" } else { "" }
            ));
        }
    }
    for text in changed {
        notes.push_with_kind(NoteKind::AboutOperation, text + ".");
    }
    if !merged.is_empty() {
        notes.push_with_kind(NoteKind::AboutOperation, format!("These requests equal an earlier one, or differ only in their ID, so they share its operation: {}.", list(&merged)));
    }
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
