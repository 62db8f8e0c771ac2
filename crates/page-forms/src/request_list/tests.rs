use fwit_request_import::RequestOrder;
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::credentials::SingleUser;
use crate::draft_yaml::read_plan_text;
use crate::list_edits::{add_row, edit_row, set_in_order};
use crate::literal_replacement::LiteralReplacement;
use crate::request_rows::list_rows;
use crate::target::Target;
use crate::target::tests::target_with;

const SHOP: &str = r#"TOKEN=$(curl a:1/login --json '{"user":"me","password":"p,\"w"}' | jq -r .token)
ID=$(curl a:1/orders -H "Authorization: Bearer $TOKEN" -H 'Accept: a/b' --json '{"n":12345678901234567890.5}' | jq -r .id)
sleep 2
curl a:1/orders/$ID -H "Authorization: Bearer $TOKEN"
curl a:1/orders/$ID -H "Authorization: Bearer $TOKEN"
curl -X DELETE a:1/customers/42 -H "Authorization: Bearer $TOKEN""#;

/// Each has fields that no row shows.
const PLANS: [&str; 2] = [
    "url: http://a:1
thresholds: [p95 < 1s]
steps:
  - {get: /a, capture: {x: {regex: 'x(.)'}}, expect: {pointer: /ok, is: true}}
  - {post: '/b/${x}', set: {y: '${uuid}'}, multipart: {f: '${y}'}, think: 1s..2s, changes_listed_records: true}
  - {post: /c, body: '{\"a\": 1}', always_creates: true}",
    "cluster:
  nodes: [{name: far, url: 'http://a:1', admin: 'http://a:2'}]
  trusted_origins: ['http://b:1']
  protocol: custom
  custom:
    title: Long
    notes: kept
    answers: [{status: '418', class: ok}]
    teardown: [{request: {method: GET, path: /bye}}]
    operations:
      - {name: a, kind: read, pool: none, request: {method: GET, path: /a}, local: true}
      - {name: b, kind: write, pool: none, request: {method: POST, path: /b, form: {q: a b}}}
    flows: {one: [a, b], two: [b]}
mix: {a: 3, one: 2, two: 1}",
];

fn shop() -> Target {
    let mut target = target_with("");
    target.apply_text(SHOP, &[], RequestOrder::Kept).unwrap();
    target
}

fn step(index: usize) -> RowId {
    RowId::Step { flow: 0, index }
}

fn edit(draft: &mut PlanDraft, row: RowId, edit: RowEdit) {
    edit_row(draft, row, edit).unwrap();
}

fn in_long_form(mut draft: PlanDraft) -> PlanDraft {
    draft.edit(fwit_plan::plan::PlanDocument::use_long_form).unwrap();
    draft
}

fn pick(pointer: &str, is_secret: bool) -> RowEdit {
    RowEdit::Pick(ResponseField {
        place: CaptureSpec::Pointer(pointer.into()),
        text: String::new(),
        is_secret,
    })
}

/// Each row as text. The draft must be a valid plan.
fn rows(draft: &PlanDraft) -> Vec<String> {
    draft.to_plan().unwrap();
    list_rows(draft)
        .iter()
        .map(|row| format!("{}|{}|{}", row.title(), row.summary, row.pause))
        .collect()
}

#[test]
fn clicks_in_responses_make_a_login_and_an_id() {
    let mut draft = target_with("curl a:1/v1/enter --json '{\"email\":\"me\",\"password\":\"pw\"}'\ncurl a:1/v1/new --json '{}'\ncurl -X DELETE a:1/v1/notes/$NOTE").draft;
    edit(&mut draft, RowId::Request(RequestRole::Operation, 0), pick("/jwt", true));
    edit(&mut draft, RowId::Request(RequestRole::Operation, 0), pick("/note/id", false));
    assert_eq!(
        rows(&draft),
        [
            "POST /v1/enter|Login. Token from /jwt|",
            "POST /v1/new|50 % of the load. Returns the ID at /note/id|",
            "DELETE /v1/notes/{id}|50 % of the load. ID from POST /v1/new|"
        ]
    );
    let login = draft.protocol_file().unwrap().login.clone().unwrap();
    assert_eq!(login.request.body, Some(json!({ "email": "${user}", "password": "${password}" })));
}

#[test]
fn edited_rows_of_a_mix_keep_their_ids_linked() {
    let mut draft = target_with("curl a:1/items --json '{}'\ncurl a:1/items/17").draft;
    let operation = |index| RowId::Request(RequestRole::Operation, index);
    assert_eq!(add_row(&mut draft, None), Ok(operation(2)));
    edit(&mut draft, operation(2), RowEdit::Request(RequestField::Method, "DELETE".into()));
    edit(&mut draft, operation(2), RowEdit::Request(RequestField::Path, "/items/{id}".into()));
    assert_eq!(rows(&draft)[2], "DELETE /items/{id}|33 % of the load. ID from POST /items|");
    assert_eq!(draft.protocol_file().unwrap().operations[2].key, KeySelectionSpec::Forget);
    edit(&mut draft, operation(0), RowEdit::Role(RequestRole::Setup));
    assert_eq!(
        rows(&draft)[..2],
        [
            "POST /items|Before the load|",
            "GET /items/{id}|50 % of the load. fwit generates the ID|"
        ]
    );
}

#[test]
fn a_move_that_breaks_a_capture_is_a_problem_of_its_row() {
    let mut draft = shop().draft;
    edit(&mut draft, step(1), RowEdit::Move(0));
    let problems = draft.to_plan().unwrap_err();
    let messages = Vec::from_iter(
        list_rows(&draft)
            .iter()
            .filter_map(|row| Some((row.id, row.describe_problem(&problems[0])?))),
    );
    assert_eq!(
        messages,
        [(step(0), "“get_orders” needs ${id}, which no earlier step captures or sets".into())]
    );
}

#[test]
fn an_edit_changes_one_step_and_a_renamed_capture_all_its_uses() {
    let mut draft = shop().draft;
    edit(&mut draft, step(2), RowEdit::Request(RequestField::Path, "/orders/${id}/items".into()));
    edit(&mut draft, step(2), pick("/*/id", false));
    edit(&mut draft, step(2), RowEdit::Pause("1..3".into()));
    edit(&mut draft, step(0), RowEdit::RenameCapture { from: "id".into(), to: "order".into() });
    assert_eq!(
        rows(&draft)[1..4],
        [
            "POST /orders|Captures ${order}|2s",
            "GET /orders/${order}||",
            "GET /orders/${order}/items|Captures ${item}|1s..3s"
        ]
    );
}

#[test]
fn the_order_returns_and_a_risky_step_stays_off() {
    let mut draft = shop().draft;
    set_in_order(&mut draft, false).unwrap();
    assert!(list_rows(&draft).pop().unwrap().needs_consent);
    set_in_order(&mut draft, true).unwrap();
    assert_eq!(draft.to_plan(), shop().draft.to_plan());
}

#[test]
fn pasted_text_only_adds_and_uses_the_values_of_the_list() {
    let mut target = shop();
    let before = rows(&target.draft);
    for text in [
        "curl a:1/orders/$ID/pay -d '' -H \"Authorization: Bearer $TOKEN\"",
        "curl a:1/me -H 'Authorization: Bearer outdated'",
    ] {
        let applied = target.add_text(text, &[]).unwrap();
        assert!(applied.credentials.is_none() && !applied.notes.concat().contains("uuid"));
    }
    let added = ["POST /orders/${id}/pay||", "GET /me||"];
    assert_eq!(rows(&target.draft), [before, added.map(String::from).into()].concat());
    assert!(target.draft.document().is_short());
    for row in &list_rows(&target.draft)[5..7] {
        assert_eq!(row.request.headers["Authorization"], "Bearer ${token}");
    }
    let unchanged = target.clone();
    assert!(
        target.add_text("curl b:1/x", &[]).is_err_and(|error| error.contains("http://b:1"))
            && target == unchanged
    );
}

#[test]
fn a_pasted_plan_opens_with_its_load_and_thresholds() {
    let mut target = shop();
    assert!(target.add_text(PLANS[0], &[]).unwrap().is_plan);
    assert_eq!(target.draft, target_with(PLANS[0]).draft);
}

#[test]
fn a_typed_id_is_the_captured_one() {
    let mut draft = shop().draft;
    edit(&mut draft, step(2), RowEdit::Request(RequestField::Path, "/items/{id}/details".into()));
    assert_eq!(list_rows(&draft)[3].request.path, "/items/${id}/details");
}

#[test]
fn thresholds_follow_a_renamed_step() {
    let mut draft = shop().draft;
    draft.set_field_text(
        "thresholds",
        "post_orders.p95 < 1s\nabort: post_orders.errors < 1%\nerrors < 1%",
    );
    edit(&mut draft, step(0), RowEdit::Name("buy".into()));
    assert_eq!(draft.field_text("thresholds"), "buy.p95 < 1s\nabort: buy.errors < 1%\nerrors < 1%");
    edit(&mut draft, step(0), RowEdit::Request(RequestField::Path, "/carts".into()));
    draft.to_plan().unwrap();
}

#[test]
fn a_repeated_header_is_an_error() {
    let headers = RowEdit::Request(RequestField::Headers, "X-A: 1\n\nx-a: 2".into());
    let error = edit_row(&mut shop().draft, step(0), headers);
    assert!(error.unwrap_err().starts_with("“x-a” is there twice"));
}

#[test]
fn rows_show_the_path_of_the_address_and_name_their_problems() {
    let mut draft = shop().draft;
    assert_eq!(crate::request_rows::common_base_path(&draft), "");
    draft.set_field_text("cluster.nodes", "http://a:1/open/zzz");
    assert_eq!(crate::request_rows::common_base_path(&draft), "/open/zzz");

    edit(&mut draft, step(0), RowEdit::Request(RequestField::Body, "${nothing(}".into()));
    let problem = &draft.to_plan().unwrap_err()[0];
    let sentence = crate::request_rows::describe_form_problem(&draft, problem);
    assert!(sentence.starts_with("POST /orders: "), "{sentence}");
}

#[test]
fn the_pasted_user_is_only_for_its_host() {
    let mut target = target_with("");
    let pasted = target.apply_text(SHOP, &[], RequestOrder::Kept).unwrap().user.unwrap();
    let [own, other] = [target.draft, target_with("b:1").draft];
    let user = SingleUser::new(pasted, std::slice::from_ref(&own));
    assert_eq!(
        user.to_data_file(std::slice::from_ref(&own), "s").unwrap().bytes,
        b"name,password,salt\n\"me\",\"p,\"\"w\",s\n"
    );
    assert!(user.to_data_file(&[own, other], "s").is_none());
}

/// What the rows of a valid plan send and expect. The two forms name and spell it differently.
fn meaning(draft: &PlanDraft) -> Option<Vec<String>> {
    draft.to_plan().ok()?;
    let describe = |row: crate::request_rows::RequestRow| {
        let request = json!(fwit_request_import::written_steps::write_request(&row.request));
        let sorted = BTreeMap::from_iter(request.as_object().unwrap());
        let checks = (&row.expected_status, &row.expected_text, &row.captures);
        format!(
            "{} {} {} {} {checks:?}",
            json!(sorted),
            row.id.role().label(),
            row.is_on,
            row.pause
        )
    };
    Some(list_rows(draft).into_iter().map(describe).collect())
}

fn any_edit() -> impl Strategy<Value = RowEdit> {
    const TEXT: &str = "[a-cé#:,'\"{}\\[\\]&*\\\\ 01-]{0,8}";
    prop_oneof![
        "/[a-c]{0,3}(\\?q=[0-9])?".prop_map(|path| RowEdit::Request(RequestField::Path, path)),
        TEXT.prop_map(|body| RowEdit::Request(RequestField::Body, body)),
        TEXT.prop_map(|text| RowEdit::Request(
            RequestField::Body,
            json!({ "a": text }).to_string()
        )),
        TEXT.prop_map(|value| RowEdit::Request(RequestField::Headers, format!("X-A: {value}"))),
        TEXT.prop_map(RowEdit::ExpectedText),
        "|201|2xx|200, 204".prop_map(RowEdit::ExpectedStatus),
        "|2|0\\.5|1s\\.\\.3s".prop_map(RowEdit::Pause),
        "/[a-c]".prop_map(|pointer| pick(&pointer, false)),
        any::<bool>().prop_map(RowEdit::Switch),
        (0..4_usize).prop_map(RowEdit::Move),
        Just(RowEdit::Remove),
        "GET|POST|PUT".prop_map(|method| RowEdit::Request(RequestField::Method, method)),
        Just(RowEdit::RemoveCapture("id".into())),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn rows_and_yaml_lose_nothing(start in 0..4_usize, edits in prop::collection::vec((0..8_usize, any_edit()), 0..6)) {
        let mut draft = match start {
            0 | 1 => target_with(PLANS[start]).draft,
            2 => target_with(SHOP).draft,
            _ => shop().draft,
        };
        for (index, row_edit) in edits {
            let (rows, mut edited) = (list_rows(&draft), draft.clone());
            if edit_row(&mut edited, rows[index % rows.len()].id, row_edit).is_ok() && edited.to_plan().is_ok() {
                draft = edited;
            }
        }
        let read = read_plan_text(&draft.document().to_yaml()).unwrap();
        prop_assert_eq!(read.to_plan(), draft.to_plan());

        // Entering again what a row shows changes nothing, except that a repeated step gets its own name.
        let rows = list_rows(&draft);
        for row in rows.iter().filter(|row| rows.iter().filter(|other| other.name == row.name).count() == 1) {
            let mut edits = Vec::from(RequestField::ALL.map(|field| RowEdit::Request(field, field.read(&row.request))));
            edits.extend([RowEdit::Pause(row.pause.clone()), RowEdit::ExpectedStatus(row.expected_status.clone())]);
            edits.extend(row.expected_text.clone().map(RowEdit::ExpectedText));
            let mut entered = draft.clone();
            edits.into_iter().for_each(|row_edit| edit(&mut entered, row.id, row_edit));
            prop_assert_eq!(&entered, &draft);
        }
    }

    #[test]
    fn an_edit_has_the_same_effect_in_both_forms(is_shop: bool, edits in prop::collection::vec((0..8_usize, any_edit()), 1..6)) {
        let mut short = if is_shop { shop().draft } else { target_with(PLANS[0]).draft };
        for (index, row_edit) in edits {
            let rows = list_rows(&short);
            // Only a step has this field.
            if matches!((&row_edit, rows[index % rows.len()].id), (RowEdit::Pause(_), RowId::Request(..))) {
                continue;
            }
            let mut edited = [short.clone(), in_long_form(short.clone())];
            let [of_short, of_long] = edited.each_mut().map(|draft| {
                edit_row(draft, rows[index % rows.len()].id, row_edit.clone()).ok().and_then(|()| meaning(draft))
            });
            prop_assert_eq!(&of_short, &of_long);
            if of_short.is_some() {
                short = edited[0].clone();
            }
        }
    }
}

#[test]
fn an_imported_flow_is_edited_in_the_short_form() {
    let yaml = shop().draft.document().to_yaml();
    assert!(yaml.contains("steps:\n  - post: /orders"), "{yaml}");
}

const FLOWS: &str = "url: http://a:1
flows:
  browse:
    weight: 9
    headers:
      X-Client: editor
    steps:
      - get: /a
      - get: /a?page=2
  buy:
    steps:
      - post: /b
        form: {q: a b}
thresholds:
  - get_a_2.p95 < 1s
";

#[test]
fn an_edit_changes_only_its_own_lines() {
    let in_buy = RowId::Step { flow: 1, index: 0 };
    let request = |field, text: &str| RowEdit::Request(field, text.into());
    for (row, row_edit, changes) in [
        (in_buy, request(RequestField::Method, "PUT"), &[("post:", "put:")][..]),
        (in_buy, request(RequestField::Body, "q=c"), &[("a b", "c")]),
        (
            step(0),
            request(RequestField::Headers, "X-Client: editor\nA: b"),
            &[("/a\n", "/a\n        headers: {A: b}\n")],
        ),
        (
            step(1),
            RowEdit::Move(0),
            &[("/a\n      - get: /a?page=2", "/a?page=2\n      - get: /a"), ("get_a_2", "get_a")],
        ),
        (
            step(1),
            RowEdit::MoveToFlow(1),
            &[("      - get: /a?page=2\n", ""), ("b}\n", "b}\n      - get: /a?page=2\n")],
        ),
    ] {
        let mut draft = target_with(FLOWS).draft;
        edit(&mut draft, row, row_edit);
        let expected =
            changes.iter().fold(FLOWS.to_owned(), |text, (from, to)| text.replace(from, to));
        assert_eq!(draft.document(), read_plan_text(&expected).unwrap().document());
    }
}

#[test]
fn flows_get_their_weights_back_with_their_order() {
    let mut draft = target_with(FLOWS).draft;
    let before = draft.to_plan();
    for is_in_order in [false, true] {
        set_in_order(&mut draft, is_in_order).unwrap();
    }
    assert_eq!(draft.to_plan(), before);
}

#[test]
fn a_request_is_added_to_the_flow_of_the_open_row() {
    let short = target_with(FLOWS).draft;
    for mut draft in [short.clone(), in_long_form(short)] {
        assert_eq!(add_row(&mut draft, Some(step(0))), Ok(step(2)));
        assert_eq!(add_row(&mut draft, None), Ok(RowId::Step { flow: 1, index: 1 }));
    }
}

#[test]
fn a_captured_value_can_replace_the_recorded_one() {
    let mut target = target_with("");
    let call = |rest| format!("\ncurl -H 'Authorization: Bearer 0ld-t0ken' a:1{rest}");
    let login = r#"curl a:1/login --json '{"user":"me","password":"pw"}'"#;
    let text = [login.into(), call("/orders --json '{}'"), call("/orders/17?n=170")].concat();
    target.apply_text(&text, &[], RequestOrder::Kept).unwrap();
    let mut draft = target.draft;
    assert_eq!(draft.protocol_file().unwrap().cookies, None);

    // The import has linked this ID itself.
    edit(&mut draft, step(1), RowEdit::Request(RequestField::Path, "/orders/17?n=170".into()));
    edit(&mut draft, step(0), RowEdit::RemoveCapture("order_id".into()));

    let login = RowId::Request(RequestRole::ClientSetup, 0);
    for (row, pointer, name, label) in [
        (login, "/token", "token", "Replace the pasted token by ${token} in 2 later steps"),
        (step(0), "/id", "order", "Replace 17 by ${order} in 1 later step"),
    ] {
        edit(&mut draft, row, pick(pointer, false));
        let offer = LiteralReplacement::find(&draft, row, name, "18").unwrap();
        assert_eq!(offer.label, label);
        offer.apply(&mut draft).unwrap();
        assert_eq!(LiteralReplacement::find(&draft, row, name, "18"), None);
    }
    let last = list_rows(&draft).pop().unwrap().request;
    assert_eq!(
        [&last.path, &last.headers["Authorization"]],
        ["/orders/${order}?n=170", "Bearer ${token}"]
    );
    assert!(draft.document().is_short() && !crate::credentials::expects_key(&draft));
}
