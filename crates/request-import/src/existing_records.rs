//! Keeps imported operations away from existing records. An ID in an example, a recording or a
//! command usually belongs to one.

use fwit_plan::protocol::edit::{edit_body_fields, strip_query, unused_pool_name, use_pool};
use fwit_plan::protocol::existing_records_addressed_by;
use fwit_plan::protocol::file::{CaptureSpec, KeySelectionSpec, OperationSpec, ProtocolFile};
use fwit_plan::protocol::{ExistingRecords, HttpMethod, OperationKind};
use serde_json::{Map, Value};

use super::urls::{is_id_or_key_name, is_path_of, letters_in_lower_case, referenced_noun};
use crate::notes::{NoteKind, Notes};

pub(super) const LOGIN_WORDS: [&str; 6] =
    ["authenticate", "login", "logon", "session", "signin", "token"];
const LOGOUT_WORDS: [&str; 5] = ["endsession", "logoff", "logout", "revokeself", "signout"];
/// Fields by which an upsert may find a record.
pub(super) const IDENTIFYING_FIELDS: [&str; 11] =
    ["_id", "code", "email", "id", "key", "name", "sku", "slug", "uid", "username", "uuid"];

pub(super) const CHANGES_SELECTED_RECORDS: &str =
    "changes the records that a query, a filter or a list of IDs selects";

/// How a request harms the account that sends the load, judging by its path.
pub(super) fn find_account_risk(method: HttpMethod, path: &str) -> Option<&'static str> {
    let path = letters_in_lower_case(strip_query(path));
    let last = path.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let is_password = |segment: &str| {
        ["password", "passwd", "pwd"].iter().any(|word| segment.contains(word))
            && !segment.ends_with('s')
    };
    if LOGOUT_WORDS.iter().any(|word| path.contains(word))
        || method == HttpMethod::Delete && last == "session"
    {
        Some("logs out")
    } else if method.has_body() && path.split('/').any(is_password) {
        Some("changes a password")
    } else {
        None
    }
}

/// The records in a JSON body: the body itself or the items of a list, also within a wrapper such
/// as `{"user": …}`.
fn body_records(body: &mut Value) -> Vec<&mut Map<String, Value>> {
    match body {
        Value::Array(items) => items.iter_mut().filter_map(Value::as_object_mut).collect(),
        Value::Object(members) => match members.values().next() {
            Some(Value::Object(_) | Value::Array(_)) if members.len() == 1 => {
                members.values_mut().flat_map(body_records).collect()
            }
            // The `id` of JSON-RPC is that of the request.
            _ if members.contains_key("jsonrpc") => Vec::new(),
            _ => vec![members],
        },
        _ => Vec::new(),
    }
}

fn record_fields(spec: &mut OperationSpec) -> impl Iterator<Item = (&String, &mut Value)> {
    spec.request.body.iter_mut().flat_map(body_records).flatten()
}

fn literal_text(value: &Value) -> Option<String> {
    match value {
        Value::Number(number) => Some(number.to_string()),
        _ => value.as_str().filter(|text| !text.is_empty() && !text.contains("${")).map(Into::into),
    }
}

/// Where a create has an ID in its body, and a path has the same one, uses `${key}` in both.
pub(super) fn replace_client_chosen_ids(file: &mut ProtocolFile, notes: &mut Notes) {
    for create in 0..file.operations.len() {
        let mut spec = file.operations[create].clone();
        if spec.kind != OperationKind::Write
            || spec.has_named_pool()
            || ![HttpMethod::Post, HttpMethod::Put].contains(&spec.request.method)
        {
            continue;
        }
        let Some(ClientChosenId { field, id, collection }) =
            find_client_chosen_id(&mut spec, &file.operations)
        else {
            continue;
        };
        let pool = unused_pool_name(file, &collection);
        for (op, spec) in file.operations.iter_mut().enumerate() {
            match path_with_key(spec, &collection, &id) {
                Some(path) => spec.request.path = path,
                None if op == create => {}
                None => continue,
            }
            let ids = record_fields(spec).filter(|(name, value)| {
                **name == field && literal_text(value).as_ref() == Some(&id)
            });
            ids.for_each(|(_, value)| *value = "${key}".into());
            use_pool(spec, &pool);
        }
        file.operations[create].key = KeySelectionSpec::Fresh;
        notes.push(format!("“{id}” became ${{key}} in the field “{field}” and in the paths, so that the requests use new records. Keys are text, not numbers."));
    }
}

/// An ID that a create has in its body, and another request in its path.
struct ClientChosenId {
    field: String,
    id: String,
    /// The path below which the record is addressed.
    collection: String,
}

fn find_client_chosen_id(
    create: &mut OperationSpec,
    operations: &[OperationSpec],
) -> Option<ClientChosenId> {
    let path = strip_query(&create.request.path).trim_end_matches('/').to_string();
    for (name, value) in record_fields(create) {
        let may_be_id = value.is_string()
            || is_id_or_key_name(name)
            || IDENTIFYING_FIELDS.contains(&name.as_str());
        let Some(id) = literal_text(value).filter(|_| may_be_id) else { continue };
        let collection = path.strip_suffix(&format!("/{id}")).unwrap_or(&path);
        if collection.is_empty() || (!value.is_string() && names_other_record(name, collection)) {
            continue;
        }
        let is_addressed =
            operations.iter().any(|other| path_with_key(other, collection, &id).is_some());
        // If a POST creates the collection's records, a request with the ID in its path is an update.
        let is_update = collection != path
            && operations.iter().any(|other| {
                other.request.method == HttpMethod::Post
                    && other.request.path.trim_end_matches('/') == collection
            });
        if is_addressed && !is_update {
            return Some(ClientChosenId { field: name.clone(), id, collection: collection.into() });
        }
    }
    None
}

/// `userId` in a new post is not the post's ID, even if both are 1.
fn names_other_record(field: &str, collection: &str) -> bool {
    letters_in_lower_case(field).strip_suffix("id").is_some_and(|owner| {
        // The start of `uid` or `uuid` is no noun.
        owner.len() > 2 && !letters_in_lower_case(collection).contains(owner)
    })
}

/// An operation's path with `${key}` in place of this ID of a collection, if it has that.
fn path_with_key(spec: &OperationSpec, collection: &str, id: &str) -> Option<String> {
    let rest = spec.request.path.strip_prefix(collection)?.strip_prefix('/')?.strip_prefix(id)?;
    (!spec.has_named_pool() && (rest.is_empty() || rest.starts_with(['/', '?'])))
        .then(|| format!("{collection}/${{key}}{rest}"))
}

/// Turns off the operations that may harm existing records or the account, and lists the fixed
/// bodies. `is_generated`: fwit has chosen the requests' values.
pub(super) fn protect_existing_records(
    file: &mut ProtocolFile,
    is_generated: bool,
    notes: &mut Notes,
) {
    let mut fixed_bodies = Vec::new();
    let lists = file
        .operations
        .iter()
        .filter(|spec| spec.kind == OperationKind::Read && spec.fills_named_pool());
    let listed_pools: Vec<String> = lists.map(|spec| spec.pool.clone()).collect();
    for spec in file.operations.iter_mut().filter(|spec| spec.off_by_default.is_none()) {
        let changes_listed = spec.changes_pool_item() && listed_pools.contains(&spec.pool);
        spec.off_by_default = find_risk(spec, is_generated)
            .or(changes_listed
                .then_some("changes listed records, which needs “changes_listed_records”"))
            .map(Into::into);
        let creates = spec.kind == OperationKind::Write
            && !matches!(spec.key, KeySelectionSpec::Known | KeySelectionSpec::Forget)
            && !spec.request.path.contains("${key");
        if !creates || spec.off_by_default.is_some() {
            continue;
        }
        if is_generated {
            replace_example_ids(spec);
        }
        fixed_bodies.push((spec.name.clone(), fixed_identifying_fields(spec)));
    }
    note_fixed_bodies(fixed_bodies.into_iter(), notes);
}

/// `creates` has the name of each create, and its identifying fields with fixed values.
pub(super) fn note_fixed_bodies(
    creates: impl Iterator<Item = (String, Vec<String>)>,
    notes: &mut Notes,
) {
    let creates = creates.filter(|(_, fields)| !fields.is_empty());
    let fixed_bodies =
        Vec::from_iter(creates.map(|(name, fields)| format!("“{name}” ({})", fields.join(", "))));
    if !fixed_bodies.is_empty() {
        notes.push(format!("Fixed values in these bodies may overwrite an existing record: {}. Write ${{uuid}} into them to avoid that.", fixed_bodies.join(", ")));
    }
}

/// Turns off the operations that need the IDs of one that is off, and notes all that are off.
pub(super) fn note_operations_that_are_off(file: &mut ProtocolFile, notes: &mut Notes) {
    // An operation that provides keys is sent for the others, even without a weight.
    let providers = file
        .operations
        .iter()
        .filter(|spec| spec.fills_named_pool() && spec.off_by_default.is_some());
    let pools: Vec<String> = providers.map(|spec| spec.pool.clone()).collect();
    let mut names_by_risk: Vec<(String, Vec<String>)> = Vec::new();
    for spec in &mut file.operations {
        if pools.contains(&spec.pool) {
            spec.off_by_default
                .get_or_insert_with(|| "needs the ID from an operation with weight 0".into());
        }
        let (Some(risk), name) = (&spec.off_by_default, format!("“{}”", spec.name)) else {
            continue;
        };
        match names_by_risk.iter_mut().find(|(known, _)| known == risk) {
            Some((_, names)) => names.push(name),
            None => names_by_risk.push((risk.clone(), vec![name])),
        }
    }
    for (risk, names) in names_by_risk {
        let text = format!(
            "Weight 0, because it {risk}: {}. Check the request before you give it a weight.",
            names.join(", ")
        );
        notes.add(NoteKind::AboutOperation, text);
    }
}

pub(super) fn find_risk(spec: &mut OperationSpec, is_generated: bool) -> Option<&'static str> {
    let mut has_new_password = false;
    let mut has_empty_password = false;
    edit_body_fields(&mut spec.request, &mut |name, value| {
        has_empty_password |= value.is_empty() && letters_in_lower_case(name).contains("pass");
        has_new_password |= ["newpassword", "oldpassword", "currentpassword"]
            .contains(&letters_in_lower_case(name).as_str());
    });
    if has_new_password {
        return Some("changes a password");
    }
    let path = letters_in_lower_case(&spec.request.path);
    let fails_to_log_in = has_empty_password && LOGIN_WORDS.iter().any(|word| path.contains(word));
    let account_risk = find_account_risk(spec.request.method, &spec.request.path)
        .or(fails_to_log_in.then_some("logs in without the password, which may lock the account"));
    let is_own_item = spec.has_named_pool() && !spec.fills_named_pool();
    account_risk.filter(|_| !is_own_item).or_else(|| match existing_records_addressed_by(spec)? {
        ExistingRecords::Fixed => {
            Some("updates or deletes by a fixed ID or path, which may be a real record")
        }
        ExistingRecords::Selected => Some(CHANGES_SELECTED_RECORDS),
        _ if is_generated => Some("writes to guessed IDs, which may be real records"),
        // The user has written the placeholder.
        _ => None,
    })
}

/// A create with an example ID may overwrite that record. Without a number, the server assigns one.
fn replace_example_ids(spec: &mut OperationSpec) {
    let returned = match &spec.key_from {
        Some(CaptureSpec::Pointer(pointer)) => pointer.rsplit('/').next(),
        _ => None,
    };
    for record in spec.request.body.iter_mut().flat_map(body_records) {
        record.retain(|name, value| {
            let is_example_id = (["id", "_id", "uid", "uuid"].contains(&name.as_str())
                || returned == Some(name))
                && literal_text(value).is_some();
            if is_example_id && value.is_string() {
                *value = "${uuid}".into();
            }
            !(is_example_id && value.is_number())
        });
    }
}

pub(super) fn fixed_identifying_fields(spec: &mut OperationSpec) -> Vec<String> {
    let fixed = record_fields(spec).filter(|(_, value)| literal_text(value).is_some());
    let mut names: Vec<String> = fixed.map(|(name, _)| name.clone()).collect();
    edit_body_fields(&mut spec.request, &mut |name, value| {
        names.extend((!value.contains("${")).then(|| name.into()));
    });
    names.retain(|name| match referenced_noun(name) {
        // `board_id` in a new card identifies another record.
        Some(noun) => noun == "external" || is_path_of(&noun, &spec.request.path),
        None => {
            IDENTIFYING_FIELDS.contains(&name.to_ascii_lowercase().as_str())
                || is_id_or_key_name(name)
        }
    });
    names.sort_unstable();
    names.dedup();
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::import_protocol;

    /// Each operation's weight, method, path and body.
    fn describe(source: &str) -> Vec<String> {
        let describe = |spec: &OperationSpec| {
            format!(
                "{} {} {}",
                spec.default_weight(),
                spec.request.label(),
                spec.request.body.clone().unwrap_or_default()
            )
            .replace(" null", "")
        };
        import_protocol(source).unwrap().file.operations.iter().map(describe).collect()
    }

    #[test]
    fn writes_to_example_ids_and_to_the_account_have_no_weight() {
        for (weight, requests) in [
            (
                0,
                &[
                    "DELETE /users/alice",
                    "PUT /users/5",
                    "PATCH /me",
                    "POST /users/5/ban",
                    "POST /users/5",
                    "DELETE /users?id=5",
                    "POST /deleteUser",
                    "GET /auth/sign_out",
                    "POST /me/password",
                ][..],
            ),
            (
                1,
                &[
                    "POST /users",
                    "POST /users/5/notes",
                    "GET /users/5",
                    "PUT /kv/${key}",
                    "DELETE /users/${u.id}",
                    "POST /api/2/echo",
                ],
            ),
        ] {
            for request in requests {
                let command = format!("curl -X {}'", request.replace(' ', " 'http://a"));
                assert_eq!(describe(&command), [format!("{weight} {request}")]);
            }
        }
    }

    #[test]
    fn an_id_in_both_body_and_path_becomes_the_key() {
        let commands = |body: &str| {
            format!("curl http://a/docs --json '{body}'\ncurl -X DELETE http://a/docs/7")
        };
        assert_eq!(
            describe(&commands(r#"[{"id":7,"n":7}]"#)),
            [r#"1 POST /docs [{"id":"${key}","n":7}]"#, "1 DELETE /docs/${key}"]
        );
        assert_eq!(describe(&commands(r#"{"userId":7}"#))[0], r#"1 POST /docs {"userId":7}"#);
        let notes = import_protocol(&commands(r#"{"email":"a@b"}"#)).unwrap().notes.concat();
        assert!(notes.contains("may overwrite an existing record: “post_docs” (email)"), "{notes}");
    }

    #[test]
    fn only_the_parts_of_a_form_can_identify_a_record() {
        for (part, warns) in [("html", false), ("name", true)] {
            let command =
                format!("curl a.test/m -F 'from=A <a@b>' --form-string '{part}=<p>x</p>'");
            let notes = import_protocol(&command).unwrap().notes.concat();
            assert_eq!(notes.contains("may overwrite"), warns, "{notes}");
        }
    }

    #[test]
    fn documented_writes_use_the_id_of_their_create_or_have_no_weight() {
        let document = "openapi: 3.0.3
paths:
  /repos/{repo}/issues:
    parameters: [{name: repo, in: path, example: 1}]
    post:
      requestBody: {content: {application/json: {example: {id: 3, title: t}}}}
      responses: {'201': {content: {application/json: {schema: {properties: {id: {}, number: {}}}}}}}
  /repos/{repo}/issues/{index}:
    parameters: [{name: repo, in: path, example: 1}]
    patch: {parameters: [{name: index, in: path, schema: {type: integer}}]}
  /items/{id}:
    delete: {parameters: [{name: id, in: path, schema: {type: integer}}]}
  /logout: {post: {}}";
        assert_eq!(
            describe(document),
            [
                r#"1 POST /repos/1/issues {"title":"t"}"#,
                "1 PATCH /repos/1/issues/${key}",
                "0 DELETE /items/${key|number}"
            ]
        );
        let imported = import_protocol(document).unwrap();
        assert_eq!(
            imported.file.operations[0].key_from,
            Some(CaptureSpec::Pointer("/number".into()))
        );
        assert!(imported.notes.concat().contains("repo = 1"), "{:?}", imported.notes);
        // Without a field that fits `{index}`, `id` would be a guess.
        assert!(describe(&document.replace("number", "other"))[1].starts_with('0'));
    }

    #[test]
    fn posts_that_change_records_or_fail_to_log_in_have_no_weight() {
        for (weight, path, body) in [
            ('0', "customers/cus_9s6XKzkNRiz8i3", "a=b"),
            ('0', "query", r#"{"query":"mutation M($a: ID) { deleteUser(id: 5) { id } }"}"#),
            ('0', "rpc", r#"{"method":"host.delete","params":["13"]}"#),
            ('0', "db", r#"{"sql":"UPDATE users SET a = 1"}"#),
            ('0', "?Action=DeleteQueue", "a=b"),
            ('0', "login", "user=ann&password=s3cret"),
            ('1', "base64encode", "a=b"),
            ('1', "graphql", r#"{"query":"mutation { addNote(a: 1) { updateTime } }"}"#),
            ('1', "rpc", r#"{"method":"host.get"}"#),
        ] {
            assert!(
                describe(&format!("curl 'http://a/{path}' -d '{body}'"))[0].starts_with(weight),
                "{path} {body}"
            );
        }
    }

    #[test]
    fn only_a_delete_of_the_item_itself_forgets_its_key() {
        use KeySelectionSpec::{Forget, Known};
        for (create, id) in
            [("POST http://a/users", "4"), ("PUT 'http://a/users/${key}'", "${key}")]
        {
            for (method, rest, expected) in [
                ("DELETE", "", Forget),
                ("DELETE", "/?force=1", Forget),
                ("DELETE", "/fines", Known),
                ("DELETE", "/fines/${int(1,9)}", Known),
                ("DELETE", "/fines/remove", Known),
            ] {
                let commands =
                    format!("curl -d a -X {create}\ncurl -X {method} 'http://a/users/{id}{rest}'");
                let file = import_protocol(&commands).unwrap().file;
                assert_eq!(file.operations[1].key, expected, "{commands}");
                fwit_plan::protocol::compile_protocol("custom", file).unwrap();
            }
        }
    }

    #[test]
    fn a_post_that_changes_selected_records_is_off_and_a_search_or_create_is_on() {
        for (weight, path, body) in [
            ('0', "readers/query/suspend", r#"{"query":"joined < 2020"}"#),
            ('0', "api/readers/lists", r#"{"ids":[1,2],"action":"add"}"#),
            ('0', "readers:suspendByQuery", r#"{"where":{"age":3}}"#),
            ('0', "bulk-suspend", r#"{"readerIds":[1,2]}"#),
            ('0', "readers/suspend", "[1,2]"),
            ('0', "readers/suspend", "id[]=1&id[]=2"),
            ('0', "readers/suspend?filter[age]=3", "{}"),
            ('0', "readers/suspend?status=late", ""),
            ('1', "readers/search", r#"{"query":"a"}"#),
            ('1', "readers/_search/template", r#"{"filter":"a"}"#),
            ('1', "readers:batchGet", r#"{"ids":[1]}"#),
            ('1', "collections/a/points/scroll", r#"{"filter":{}}"#),
            ('1', "api/v1/ask", r#"{"query":"a"}"#),
            ('1', "api/orders", r#"{"product_ids":[1]}"#),
            ('1', "readers/4/alerts", r#"{"query":"a"}"#),
        ] {
            let described = describe(&format!("curl -g 'http://a/{path}' -d '{body}'"));
            assert!(described[0].starts_with(weight), "{described:?}");
        }
    }
}
