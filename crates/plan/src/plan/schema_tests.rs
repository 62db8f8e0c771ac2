//! Generates the JSON Schema of plans from their types, fields and spellings, and checks that the
//! published file is current. `UPDATE_GOLDEN=1` writes it.

use serde_json::{Value, json};

use super::fields::{PlanFieldKind, scalar_fields};
use super::file::PlanFile;
use super::spellings::{Conversion, PLAN_SPELLINGS};
use crate::protocol::{BUILT_IN_PROTOCOLS, CUSTOM_PROTOCOL, SIMULATED_PROTOCOL};

/// The schema of the object at a path of a plan.
fn object_at<'a>(schema: &'a mut Value, path: &str) -> &'a mut Value {
    let name = match path {
        "" => return schema,
        "cluster" => "ClusterSection",
        "cluster.nodes.*" => "NodeEntry",
        "load" => "LoadSection",
        "load.stages.*" => "StageEntry",
        "keys" => "KeyValueConfig",
        other => panic!("{other}"),
    };
    schema["definitions"].get_mut(name).unwrap()
}

fn generate_schema() -> Value {
    let generator = schemars::generate::SchemaSettings::draft07().into_generator();
    let mut schema = generator.into_root_schema_for::<PlanFile>().to_value();
    (schema["title"], schema["description"]) =
        ("fwit plan".into(), "What a load test runs.".into());
    schema["properties"]["$schema"] = json!({ "type": "string" });
    for field in scalar_fields() {
        let (object, name) = field.path.rsplit_once('.').unwrap_or(("", &field.path));
        let property = object_at(&mut schema, object)["properties"].get_mut(name).unwrap();
        property["description"] = field.description.into();
        match field.kind {
            PlanFieldKind::Integer | PlanFieldKind::Number | PlanFieldKind::Seconds => {
                let range = field.range.unwrap();
                [property["minimum"], property["maximum"]] =
                    [range.min, range.max].map(Value::from);
            }
            PlanFieldKind::Choice(all)
                if property.get("type").is_some_and(|kind| kind != "boolean") =>
            {
                property["enum"] = all.iter().map(|(value, _)| *value).collect();
            }
            _ => {}
        }
    }
    let cluster = &mut object_at(&mut schema, "cluster")["properties"];
    cluster["dialect"]["enum"] =
        BUILT_IN_PROTOCOLS.iter().copied().chain([CUSTOM_PROTOCOL, SIMULATED_PROTOCOL]).collect();
    cluster["nodes"]["items"] =
        json!({ "anyOf": [{ "type": "string" }, cluster["nodes"]["items"]] });
    for list in ["thresholds", "chaos"] {
        // YAML reads an unquoted `at 5s: pause leader` as an object.
        schema["properties"][list]["items"] =
            json!({ "type": ["string", "object"], "minProperties": 1, "maxProperties": 1 });
    }
    for spelling in PLAN_SPELLINGS {
        add_spelling(
            object_at(&mut schema, spelling.object),
            spelling.written,
            spelling.saved,
            spelling.conversion,
        );
    }
    schema
}

fn add_spelling(object: &mut Value, written: &str, saved: &str, conversion: Conversion) {
    let property = &mut object["properties"][saved];
    if matches!(conversion, Conversion::Seconds | Conversion::Milliseconds | Conversion::Rate) {
        property["type"] = json!(["number", "string"]);
        property["pattern"] = if conversion == Conversion::Rate {
            "^[0-9. ]+(/.+)?$"
        } else {
            "^([0-9.]+ ?(ms|s|m|min|h)? ?)+$"
        }
        .into();
    }
    let mut copy = property.clone();
    copy.as_object_mut().unwrap().shift_remove("default");
    match conversion {
        Conversion::Negation => {
            copy["description"] =
                "A client that was redirected to the leader sends its later requests there.".into();
        }
        Conversion::Milliseconds => (copy["minimum"], copy["maximum"]) = (0.into(), 0.into()),
        _ => {}
    }
    object["properties"][written] = copy;
    let required = object.get_mut("required").and_then(Value::as_array_mut);
    let is_required =
        required.is_some_and(|names| names.extract_if(.., |name| name == saved).count() > 0);
    let rule = match is_required {
        true => json!({ "oneOf": [{ "required": [written] }, { "required": [saved] }] }),
        false => json!({ "not": { "required": [written, saved] } }),
    };
    let rules = object.as_object_mut().unwrap().entry("allOf").or_insert(json!([]));
    rules.as_array_mut().unwrap().push(rule);
}

#[test]
fn the_manual_has_the_schema_of_plans() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/plan.schema.json");
    let text = crate::json::to_pretty_string(&generate_schema()) + "\n";
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, &text).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == text,
        "UPDATE_GOLDEN=1 cargo test -p fwit-plan"
    );
}
