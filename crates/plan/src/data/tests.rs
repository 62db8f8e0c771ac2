//! Tests of reading data files.

use proptest::prelude::*;

use super::*;
use crate::protocol::parse_protocol;

/// A request that has `id` in its path and `name` in its body.
fn protocol() -> Protocol {
    let protocol = r#"{"title": "T", "operations": [{"name": "put", "kind": "write", "key": "any",
        "request": {"method": "PUT", "path": "/users/${users.id}", "body": {"name": "${users.name}"}}}]}"#;
    parse_protocol("custom", protocol).unwrap()
}

fn load(bytes: &[u8]) -> Result<RunInputs, String> {
    let file =
        SuppliedFile { name: "users".into(), file_name: "u.csv".into(), bytes: bytes.into() };
    RunInputs::load(
        &[&protocol()],
        SuppliedInputs { files: vec![file], ..SuppliedInputs::default() },
    )
}

fn rows(bytes: &[u8]) -> Vec<[String; 2]> {
    let inputs = load(bytes).unwrap();
    let table = inputs.file("users").unwrap().table.as_ref().unwrap();
    let row = |row| ["id", "name"].map(|column| table.cell(row, column).unwrap().text.to_string());
    (0..table.row_count()).map(row).collect()
}

#[test]
fn files_from_spreadsheets_give_the_same_rows() {
    let utf16 = "\u{feff}id\tname\r\n1\tZoë, J\r\n2\t\"a \"\"b\"\"\"\r\n".encode_utf16();
    let utf16: Vec<u8> = utf16.flat_map(u16::to_le_bytes).collect();
    let files: [&[u8]; 8] = [
        "id,name\n1,\"Zoë, J\"\n2,\"a \"\"b\"\"\"".as_bytes(),
        "\u{feff}ID; Name ;;\r\n1;Zoë, J;;\r\n;;;\r\n2;\"a \"\"b\"\"\";;\r\n\r\n".as_bytes(),
        "sep=;\nname;id\nZoë, J;1\na \"b\";2\n".as_bytes(),
        "Table 1,\n,\nid,name\n1,\"Zoë, J\"\n2,a \"b\"\n".as_bytes(),
        "id|name\r1|Zoë, J\r2|a \"b\"\r".as_bytes(),
        b"id;name\n1;Zo\xeb, J\n2;a \"b\"\n",
        &utf16,
        "{\"id\":1,\"name\":\"Zoë, J\"}\r\n\n{\"name\":\"a \\\"b\\\"\",\"id\":\"2\"}".as_bytes(),
    ];
    for file in files {
        assert_eq!(
            rows(file),
            [["1", "Zoë, J"], ["2", "a \"b\""]],
            "{}",
            String::from_utf8_lossy(file)
        );
    }
}

#[test]
fn errors_name_the_file_the_line_and_the_request() {
    for (file, expected) in [
        ("", "is empty"),
        ("id,name\n", "has no rows"),
        ("id;nome\n1;a", "no column “name”, which the body of “put” uses. It has “id”, “nome”"),
        ("id,name\r\n1,a\r\n\r\n2\r\n", "no cell for “name” in line 4"),
        ("id,name\n1,a,b\n", "more cells than columns in line 2"),
        ("id,name\n1,a\n2,\"b\n3,c\n", "not closed, in the row that begins in line 3"),
        ("id,name\n1,a\n,b\n", "“” as “id” in line 3"),
        ("id,name\n..,b\n", "“..” as “id” in line 2"),
        ("{\"id\":1,\"name\":2}\n{\"id\":2}", "no column “name” in line 2"),
        ("{\"id\":1,\n\"name\":2}", "no valid JSON object in line 1"),
        ("[{\"id\":1}]", "one object per line"),
        ("PK\u{3}\u{4}…", "save it as CSV"),
    ] {
        let error = load(file.as_bytes()).unwrap_err();
        assert!(
            error.starts_with("The data file “users” (u.csv)") && error.contains(expected),
            "{error}"
        );
    }
}

#[test]
fn the_plan_gets_name_size_and_hash_but_no_rows() {
    let mut entries = BTreeMap::new();
    load(b"id,name\n1,secret\n").unwrap().describe_files(&protocol(), &mut entries);
    let expected = r#"{"users":{"order":"sequential","file":"u.csv","bytes":17,"sha256":"779606a17b82406ad512bd4d1ef07cd1dd9fe9da1cf09ed69814abbdb5a0a218","rows":1}}"#;
    assert_eq!(crate::json::to_compact_string(&entries), expected);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(66), ..ProptestConfig::default() })]

    #[test]
    fn quoted_cells_are_read_unchanged(names in prop::collection::vec("[a-zé,;|\"\n\t ]{0,8}", 1..6), delimiter in "[,;|\t]") {
        let lines = names.iter().map(|name| format!("7{delimiter}\"{}\"\r\n", name.replace('"', "\"\"")));
        let file = format!("id{delimiter}name\r\n{}", lines.collect::<String>());
        let read: Vec<String> = rows(file.as_bytes()).into_iter().map(|[_, name]| name).collect();
        prop_assert_eq!(read, names);
    }

    #[test]
    fn no_file_causes_a_panic(text in "(id|name|[,;\"\r\n{}:.é\u{1}]){0,30}") {
        let _ = load(text.as_bytes());
    }
}
