//! Finds runs with the same settings: their plans are equal except for name and seed.

use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::import_source::IMPORTED_PROTOCOL;
use serde_json::Value;

/// The comparable settings, without the name, seed and format version. `None` for
/// another tool's run, whose plan is not known.
fn normalized_settings(plan: &PlanFile) -> Option<Value> {
    let Ok(Value::Object(mut setting)) = serde_json::to_value(plan.comparable_settings()) else {
        return None;
    };
    setting.retain(|field, _| !["name", "seed", "version"].contains(&field.as_str()));
    let mut setting = Value::Object(setting);
    setting.sort_all_objects();
    (plan.cluster.protocol != IMPORTED_PROTOCOL).then_some(setting)
}

/// Whether two plans are equal except for name, seed and format version.
pub fn have_same_settings(a: &PlanFile, b: &PlanFile) -> bool {
    normalized_settings(a).is_some_and(|a| Some(a) == normalized_settings(b))
}

/// A hash of the settings, for lists of runs; 0 if they are not known. Collisions are very
/// unlikely, and [`have_same_settings`] makes the final decision.
pub fn settings_hash(plan: &PlanFile) -> u64 {
    let Some(setting) = normalized_settings(plan) else { return 0 };
    stable_hash(&fwit_plan::json::to_compact_string(&setting))
}

/// Equal in all builds, and never 0. It has 53 bits, so that JSON readers do not round it.
pub fn stable_hash(text: &str) -> u64 {
    // FNV-1a.
    let mix = |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    (text.bytes().fold(0xcbf2_9ce4_8422_2325, mix) >> 11).max(1)
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;
    use fwit_plan::plan::serialization::to_plan_file;

    use super::*;

    #[test]
    fn settings_ignore_name_and_seed() {
        let a = to_plan_file(&preset_plan("quick").unwrap());
        let b = PlanFile { name: "b".into(), seed: 2, ..a.clone() };
        let mut c = a.clone();
        c.load.clients += 1;
        assert!(have_same_settings(&a, &b) && settings_hash(&a) == settings_hash(&b));
        assert!(!have_same_settings(&a, &c) && settings_hash(&a) != settings_hash(&c));
        // The hash is stored in lists of runs.
        assert_eq!(settings_hash(&a), 1_519_899_582_362_040);
        c.cluster.protocol = IMPORTED_PROTOCOL.into();
        assert!(!have_same_settings(&c, &c) && settings_hash(&c) == 0);
    }

    fn custom_protocol_plan(body: &str, load: &str) -> PlanFile {
        let text = format!(
            r#"{{"cluster": {{"dialect": "custom", "nodes": [{{"url": "http://a:1"}}], "custom":
                {{"title": "T", "operations": [{{"name": "put", "kind": "write", "key": "any",
                  "request": {{"method": "PUT", "path": "/${{key}}", "body": {body}}}}}]}}}},
                "load": {load}}}"#
        );
        fwit_plan::json::parse_json(text.as_bytes()).unwrap()
    }

    #[test]
    fn settings_ignore_omitted_defaults_and_field_order() {
        let short = custom_protocol_plan(r#"{"a": "${value}", "b": 1}"#, "{}");
        let reordered = r#"{"b": 1, "a": "${value}"}"#;
        let long = custom_protocol_plan(reordered, r#"{"failover": true}"#);
        assert!(have_same_settings(&short, &long));
        assert_eq!(settings_hash(&short), settings_hash(&long));
        assert!(!have_same_settings(
            &short,
            &custom_protocol_plan(reordered, r#"{"failover": false}"#)
        ));
    }
}
