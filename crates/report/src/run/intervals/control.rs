//! Finds runs with the same setting: their plans are equal except for name and seed.

use serde_json::Value;

use fwit_model::plan::wire::PlanFile;
use fwit_run::source::IMPORTED;

/// The setting of a plan: the plan with its defaults, without its name, seed and format version.
/// `None` for the plan of another tool's run, which is not known.
fn setting(plan: &PlanFile) -> Option<Value> {
    let Ok(Value::Object(mut setting)) = serde_json::to_value(plan.with_defaults()) else {
        return None;
    };
    setting.retain(|field, _| !["name", "seed", "version"].contains(&field.as_str()));
    let mut setting = Value::Object(setting);
    setting.sort_all_objects();
    (plan.cluster.protocol != IMPORTED).then_some(setting)
}

/// Whether two plans have the same setting.
pub fn same_setting(a: &PlanFile, b: &PlanFile) -> bool {
    setting(a).is_some_and(|a| Some(a) == setting(b))
}

/// A hash of the setting, for lists of runs; 0 if it is not known. Collisions are very unlikely,
/// and [`same_setting`] makes the final decision.
pub fn setting_key(plan: &PlanFile) -> u64 {
    let Some(setting) = setting(plan) else { return 0 };
    // FNV-1a. 53 bits, so that JSON readers do not round it.
    let hash = fwit_model::json::write(&setting)
        .bytes()
        .fold(0xcbf2_9ce4_8422_2325_u64, |h, b| (h ^ u64::from(b)).wrapping_mul(0x0100_0000_01b3));
    (hash >> 11).max(1)
}

#[cfg(test)]
mod tests {
    use fwit_model::plan::preset;
    use fwit_model::plan::wire::to_file;

    use super::*;

    #[test]
    fn name_and_seed_are_no_setting() {
        let a = to_file(&preset("quick").unwrap());
        let b = PlanFile { name: "b".into(), seed: 2, ..a.clone() };
        let mut c = a.clone();
        c.load.clients += 1;
        assert!(same_setting(&a, &b) && setting_key(&a) == setting_key(&b));
        assert!(!same_setting(&a, &c) && setting_key(&a) != setting_key(&c));
        // The key is stored in lists of runs.
        assert_eq!(setting_key(&a), 1_519_899_582_362_040);
        c.cluster.protocol = IMPORTED.into();
        assert!(!same_setting(&c, &c) && setting_key(&c) == 0);
    }

    fn plan(body: &str, load: &str) -> PlanFile {
        let text = format!(
            r#"{{"cluster": {{"dialect": "custom", "nodes": [{{"url": "http://a:1"}}], "custom":
                {{"title": "T", "operations": [{{"name": "put", "kind": "write", "key": "any",
                  "request": {{"method": "PUT", "path": "/${{key}}", "body": {body}}}}}]}}}},
                "load": {load}}}"#
        );
        fwit_model::json::read(text.as_bytes()).unwrap()
    }

    #[test]
    fn omitted_defaults_and_the_order_of_fields_are_no_setting() {
        let short = plan(r#"{"a": "${value}", "b": 1}"#, "{}");
        let reordered = r#"{"b": 1, "a": "${value}"}"#;
        let long = plan(reordered, r#"{"failover": true}"#);
        assert!(same_setting(&short, &long));
        assert_eq!(setting_key(&short), setting_key(&long));
        assert!(!same_setting(&short, &plan(reordered, r#"{"failover": false}"#)));
    }
}
