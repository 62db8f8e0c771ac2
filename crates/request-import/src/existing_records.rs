//! Keeps the operations of a mix away from existing records. An ID in an example, a recording or a
//! command usually belongs to one.

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::{CaptureSpec, KeySelectionSpec, OperationSpec, ProtocolFile};
use fwit_plan::protocol::{OperationKind, RecordGuard};
use serde_json::{Map, Value};

use crate::effect_guess::declare_guessed_effect;
use crate::evidence::{Evidence, RequestSource};
use crate::id_names::{is_id_or_key_name, is_path_of, referenced_noun};
use crate::notes::Notes;
use crate::placeholders::{Placeholders, UUID_PLACEHOLDER};
use crate::risk::find_risk;
use crate::sent_ids::ForeignValues;

/// Turns off the operations that may harm existing records or the account, and lists the fixed
/// bodies. `evidence` is by the operations' names.
pub(crate) fn protect_existing_records(
    file: &mut ProtocolFile,
    evidence: &BTreeMap<String, Evidence>,
    read_by_setup: &ForeignValues,
    notes: &mut Notes,
) {
    let mut fixed_bodies = Vec::new();
    let lists = file
        .operations
        .iter()
        .filter(|spec| spec.kind == OperationKind::Read && spec.fills_named_pool());
    let listed_pools =
        BTreeMap::from_iter(lists.map(|spec| (spec.pool.clone(), spec.request.label())));
    for spec in &mut file.operations {
        let Some(evidence) = evidence.get(&spec.name) else { continue };
        let list = listed_pools.get(&spec.pool);
        let mut foreign = read_by_setup.clone();
        foreign.extend(list.map(|label| ("key".into(), label.clone())));
        declare_guessed_effect(spec, evidence);
        let is_guarded = RecordGuard::of(spec) != RecordGuard::AnyId && !spec.fills_named_pool();
        spec.off_by_default = match list.is_some() && is_guarded {
            true => Some("changes listed records, which needs “changes_listed_records”".into()),
            false => find_risk(spec, evidence, &foreign),
        };
        let creates = spec.kind == OperationKind::Write
            && !matches!(spec.key, KeySelectionSpec::Known | KeySelectionSpec::Forget)
            && !spec.request.path.uses_key();
        if !creates || spec.off_by_default.is_some() {
            continue;
        }
        if evidence.source == RequestSource::ApiDescription {
            replace_example_ids(spec);
        }
        fixed_bodies.extend(FixedBody::find(spec));
    }
    note_fixed_bodies(fixed_bodies.into_iter(), notes);
}

/// A create with an example ID may overwrite that record. Without a number, the server assigns one.
fn replace_example_ids(spec: &mut OperationSpec) {
    let returned = match &spec.key_from {
        Some(CaptureSpec::Pointer(pointer)) => pointer.rsplit('/').next(),
        _ => None,
    };
    for record in spec.request.body.iter_mut().flat_map(records_in_body) {
        record.retain(|name, value| {
            let is_example_id = (["id", "_id", "uid", "uuid"].contains(&name.as_str())
                || returned == Some(name))
                && literal_text(value).is_some();
            if is_example_id && value.is_string() {
                *value = UUID_PLACEHOLDER.into();
            }
            !(is_example_id && value.is_number())
        });
    }
}

/// A create, with its identifying fields that have fixed values.
pub(crate) struct FixedBody {
    operation: String,
    fields: Vec<String>,
}

impl FixedBody {
    /// `None` if the create has no such field.
    pub fn find(create: &mut OperationSpec) -> Option<FixedBody> {
        let fields = fixed_identifying_fields(create);
        (!fields.is_empty()).then(|| FixedBody { operation: create.name.clone(), fields })
    }
}

pub(crate) fn note_fixed_bodies(bodies: impl Iterator<Item = FixedBody>, notes: &mut Notes) {
    let describe = |body: FixedBody| format!("“{}” ({})", body.operation, body.fields.join(", "));
    let fixed_bodies = Vec::from_iter(bodies.map(describe));
    if !fixed_bodies.is_empty() {
        notes.push(format!("Fixed values in these bodies may overwrite an existing record: {}. Write ${{uuid}} into them to avoid that.", fixed_bodies.join(", ")));
    }
}

fn fixed_identifying_fields(spec: &mut OperationSpec) -> Vec<String> {
    let fixed = record_fields(spec).filter(|(_, value)| literal_text(value).is_some());
    let mut names: Vec<String> = fixed.map(|(name, _)| name.clone()).collect();
    edit_body_fields(&mut spec.request, &mut |name, value| {
        names.extend((!value.has_placeholder()).then(|| name.into()));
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

/// Fields by which an upsert may find a record.
pub(crate) const IDENTIFYING_FIELDS: [&str; 11] =
    ["_id", "code", "email", "id", "key", "name", "sku", "slug", "uid", "username", "uuid"];

/// The records in a JSON body: the body itself or the items of a list, also within a wrapper such
/// as `{"user": …}`.
fn records_in_body(body: &mut Value) -> Vec<&mut Map<String, Value>> {
    match body {
        Value::Array(items) => items.iter_mut().filter_map(Value::as_object_mut).collect(),
        Value::Object(members) => match members.values().next() {
            Some(Value::Object(_) | Value::Array(_)) if members.len() == 1 => {
                members.values_mut().flat_map(records_in_body).collect()
            }
            // The `id` of JSON-RPC is that of the request.
            _ if members.contains_key("jsonrpc") => Vec::new(),
            _ => vec![members],
        },
        _ => Vec::new(),
    }
}

pub(crate) fn record_fields(
    spec: &mut OperationSpec,
) -> impl Iterator<Item = (&String, &mut Value)> {
    spec.request.body.iter_mut().flat_map(records_in_body).flatten()
}

pub(crate) fn literal_text(value: &Value) -> Option<String> {
    match value {
        Value::Number(number) => Some(number.to_string()),
        _ => value
            .as_str()
            .filter(|text| !text.is_empty() && !text.has_placeholder())
            .map(Into::into),
    }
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
}
