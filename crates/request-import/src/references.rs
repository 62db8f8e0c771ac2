//! Creates, before the load, the records that other requests refer to. No ID is invented.

use std::collections::BTreeMap;

use fwit_plan::protocol::edit::edit_body_fields;
use fwit_plan::protocol::file::{
    CaptureSpec, KeySelectionSpec, OperationSpec, ProtocolFile, RequestSpec, StepSpec,
};

use crate::notes::Notes;
use crate::placeholders::{
    KEY_PLACEHOLDER_START, Placeholders, UUID_PLACEHOLDER, VALUE_PLACEHOLDER, reference_marker,
    replace_in_request,
};

/// A setup request has no `${value}`.
const SETUP_VALUE: &str = "fwit-${run}";

/// The ID that a create returns, and that other requests refer to.
pub(crate) struct CreatedReference {
    pub name: String,
    /// Where the response has the ID.
    pub place: CaptureSpec,
}

/// Creates one record before the load for each reference that a create can supply. The keys of
/// `creates` are names of operations.
pub(crate) fn create_referenced_records(
    file: &mut ProtocolFile,
    creates: &BTreeMap<String, CreatedReference>,
    notes: &mut Notes,
) {
    let is_on = |spec: &&OperationSpec| spec.off_by_default.is_none();
    loop {
        // A create may itself wait for a reference.
        let ready = file.operations.iter().filter(is_on).find_map(|create| {
            let CreatedReference { name, place } = creates.get(&create.name)?;
            let marker = reference_marker(name);
            let is_needed =
                file.operations.iter().filter(is_on).any(|spec| spec.request.contains(&marker));
            let is_complete = !create.request.has_marker() && !create.request.uses_key();
            (is_needed && is_complete).then(|| (create.clone(), name, place, marker))
        });
        let Some((create, name, place, marker)) = ready else { return };
        let placeholder = format!("${{{name}");
        for spec in &mut file.operations {
            replace_in_request(&mut spec.request, &marker, &placeholder);
        }
        let delete = file.operations.iter().filter(is_on).find(|spec| {
            spec.key == KeySelectionSpec::Forget
                && create.fills_named_pool()
                && spec.pool == create.pool
                && !spec.request.has_marker()
        });
        let teardown = delete.filter(|_| has_only_unique_texts(&create.request)).map(|delete| {
            let mut step = step_for(&delete.request);
            replace_in_request(&mut step.request, KEY_PLACEHOLDER_START, &placeholder);
            step
        });
        notes.push(format!(
            "{} is also sent once before the load, because other requests need the ID at {place}. That record {}.",
            create.request.label(),
            if teardown.is_some() { "is deleted afterwards" } else { "remains" }
        ));
        let capture = [(name.clone(), place.clone())].into();
        file.setup.push(StepSpec { capture, ..step_for(&create.request) });
        file.teardown.splice(0..0, teardown);
    }
}

fn step_for(request: &RequestSpec) -> StepSpec {
    let mut request = request.clone();
    replace_in_request(&mut request, VALUE_PLACEHOLDER, SETUP_VALUE);
    StepSpec::new(request)
}

/// Whether a create has nothing by which an upsert could find an existing record.
fn has_only_unique_texts(create: &RequestSpec) -> bool {
    let mut texts = Vec::new();
    edit_body_fields(&mut create.clone(), &mut |_, text| texts.push(text.clone()));
    texts.iter().any(|text| [VALUE_PLACEHOLDER, UUID_PLACEHOLDER].contains(&text.as_str()))
        && texts.iter().all(|text| text.has_placeholder())
}

#[cfg(test)]
mod tests {
    use crate::import_protocol;

    /// Each request with its role or weight.
    fn describe(source: &str) -> Vec<String> {
        let file = import_protocol(source).unwrap().file;
        fwit_plan::protocol::compile_protocol("custom", file.clone()).unwrap();
        let setup = file.setup.iter().map(|step| ("setup".into(), &step.request));
        let load = file.operations.iter().map(|op| (op.default_weight().to_string(), &op.request));
        let teardown = file.teardown.iter().map(|step| ("teardown".into(), &step.request));
        let lines = setup.chain(load).chain(teardown).map(|(role, request)| {
            let body = request.body.as_ref().map(ToString::to_string).unwrap_or_default();
            format!("{role} {} {body}", request.label()).trim_end().into()
        });
        lines.collect()
    }

    fn create(body: &str, response: &str) -> String {
        format!(
            "{{requestBody: {{content: {{application/json: {{schema: {body}}}}}}}, responses: \
             {{'201': {{content: {{application/json: {{schema: {{properties: {response}}}}}}}}}}}}}"
        )
    }

    #[test]
    fn the_parent_of_a_nested_collection_is_created_before_the_load() {
        let document = |label: &str| {
            let create = create(&format!("{{properties: {{label: {label}}}}}"), "{id: {}}");
            format!(
                "openapi: 3.0.3
paths:
  /shelves/{{shelfId}}/books: {{post: {create}}}
  /shelves/{{shelfId}}/books/{{bookId}}: {{get: {{}}}}
  /shelves: {{post: {create}}}
  /shelves/{{shelfId}}: {{delete: {{}}}}
  /rooms/{{room}}/lamps/{{lampId}}: {{get: {{}}}}
  /doors/{{doorId}}: {{get: {{}}}}"
            )
        };
        assert_eq!(
            describe(&document("{type: string}")),
            [
                r#"setup POST /shelves {"label":"fwit-${run}"}"#,
                r#"1 POST /shelves/${shelves_id}/books {"label":"${value}"}"#,
                "1 GET /shelves/${shelves_id}/books/${key}",
                r#"1 POST /shelves {"label":"${value}"}"#,
                "1 DELETE /shelves/${key}",
                "0 GET /rooms/room/lamps/${key}",
                "0 GET /doors/${key}",
                "teardown DELETE /shelves/${shelves_id}",
            ]
        );
        let may_be_existing_shelf = describe(&document("{example: Fiction}"));
        assert!(!may_be_existing_shelf.concat().contains("teardown"));
    }

    #[test]
    fn a_reference_in_a_body_is_created_or_left_out_or_turns_its_operation_off() {
        let post = |required: &str| {
            let fields =
                "{loan_id: {type: string}, bookIds: {items: {type: integer}}, coupon_id: {}}";
            let document = format!(
                "openapi: 3.0.3\npaths:\n  /loans: {{post: {}}}\n  /books: {{post: {}}}",
                create(&format!("{{properties: {fields}, required: [{required}]}}"), "{}"),
                create("{}", "{book: {properties: {id: {}}}}"),
            );
            describe(&document).join("; ")
        };
        assert_eq!(post("loan_id"), r#"1 POST /loans {"loan_id":"${uuid}"}; 1 POST /books {}"#);
        assert_eq!(
            post("coupon_id"),
            r#"0 POST /loans {"coupon_id":"coupon_id"}; 1 POST /books {}"#
        );
        assert_eq!(
            post("bookIds"),
            r#"setup POST /books {}; 1 POST /loans {"bookIds":["${books_id|typed}"]}; 1 POST /books {}"#
        );
    }

    #[test]
    fn an_id_is_taken_only_from_where_the_schema_has_it() {
        for (response, pointer) in [
            ("{loans: {items: {properties: {id: {}, batch_id: {}}}}}", Some("/loans/0/batch_id")),
            ("{owner: {properties: {id: {}}}}", None),
        ] {
            let document = format!(
                "openapi: 3.0.3\npaths:\n  /batch: {{post: {}}}\n  /batch/{{batchId}}: {{get: {{}}}}",
                create("{}", response)
            );
            let operations = import_protocol(&document).unwrap().file.operations;
            let expected = pointer.map(|pointer| super::CaptureSpec::Pointer(pointer.into()));
            assert_eq!(operations[1].default_weight(), u32::from(expected.is_some()));
            assert_eq!(operations[0].key_from, expected);
        }
    }

    #[test]
    fn a_placeholder_of_several_words_is_one_reference() {
        let commands = "curl http://a/books -d a\ncurl http://a/books/<YOUR BOOK ID>\n\
                        curl http://a/<THE SHOP>/books/<ID> -i";
        assert_eq!(
            describe(commands)[1..],
            ["1 GET /books/${key}", "0 GET /THE_SHOP/books/${key}"]
        );
    }

    #[test]
    fn every_import_lists_the_writes_that_are_on() {
        let writes = |source: &str| import_protocol(source).unwrap().describe_writes();
        let commands = "curl http://a/a -d a\ncurl http://a/b\ncurl -X PUT http://a/c/5";
        assert!(writes(commands).starts_with("These writes are switched on: POST /a. "));
        assert_eq!(
            writes("http://a/b"),
            "fwit recognizes no write among the requests that are on. It can't know what they do on your server."
        );
        let optional_filter = "openapi: 3.0.3\npaths:\n  /users/suspend: \
                               {post: {parameters: [{name: filter, in: query}]}}";
        assert!(writes(optional_filter).starts_with("All operations are off. To switch one on"));
    }

    #[test]
    fn the_id_of_a_nested_object_is_a_reference() {
        let post = |required: &str| {
            let fields = "{n: {type: integer}, book: {properties: {id: {type: integer}}}}";
            let document = format!(
                "openapi: 3.0.3\npaths:\n  /loans: {{post: {}}}\n  /books: {{post: {}}}",
                create(&format!("{{properties: {fields}, required: [{required}]}}"), "{}"),
                create("{}", "{id: {}}"),
            );
            describe(&document).into_iter().find(|line| line.contains("/loans")).unwrap()
        };
        assert_eq!(post("n"), r#"1 POST /loans {"n":1}"#);
        assert_eq!(post("book"), r#"1 POST /loans {"n":1,"book":{"id":"${books_id|typed}"}}"#);
    }

    #[test]
    fn a_recorded_reference_comes_from_its_create() {
        let entry = |path: &str, body: &str, response: &str| {
            let request = serde_json::json!({
                "method": "POST", "url": format!("http://a/{path}"),
                "postData": { "mimeType": "application/json", "text": body },
            });
            let content = serde_json::json!({ "mimeType": "application/json", "text": response });
            serde_json::json!({ "request": request, "response": { "status": 201, "content": content } })
        };
        let entries = [
            entry("boards", "{}", r#"{"id":48}"#),
            entry("cards", r#"{"boardId":48,"size":48}"#, "{}"),
        ];
        assert_eq!(
            describe(&serde_json::json!({ "log": { "entries": entries } }).to_string()),
            [
                "setup POST /boards {}",
                "1 POST /boards {}",
                r#"1 POST /cards {"boardId":"${board_id|typed}","size":48}"#
            ]
        );
    }

    #[test]
    fn a_documented_delete_below_an_item_is_on_only_for_created_items() {
        let document = "openapi: 3.0.3\npaths:\n  /tickets/{id}/watchers: {delete: {}}";
        assert_eq!(describe(document), ["0 DELETE /tickets/${key}/watchers"]);
        let with_create = describe(&format!("{document}\n  /tickets: {{post: {{}}}}"));
        assert_eq!(with_create[0], "1 DELETE /tickets/${key}/watchers");
    }
}
