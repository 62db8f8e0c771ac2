//! A run's settings, in the forms in which comparisons use them.

use std::sync::OnceLock;

use fwit_plan::json::to_compact_string;
use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::import_source::IMPORTED_PROTOCOL;
use serde_json::Value;

use super::plan_fields::PlanFields;

/// A plan with all its defaults, and without secrets.
#[derive(Debug)]
pub struct RunSettings {
    json: String,
    fields: PlanFields,
    /// JSON with sorted keys, and without the name, seed and format version. `None` for another
    /// tool's run, whose plan is not known.
    normalized: Option<String>,
    hash: u64,
}

impl RunSettings {
    pub fn from_plan(plan: &PlanFile) -> RunSettings {
        let value = serde_json::to_value(plan.comparable_settings()).unwrap_or_default();
        let json = to_compact_string(&value);
        let fields = PlanFields::from_json(&value);
        let normalized = normalize(value).filter(|_| plan.cluster.protocol != IMPORTED_PROTOCOL);
        RunSettings { json, fields, hash: normalized.as_deref().map_or(0, stable_hash), normalized }
    }

    pub fn json(&self) -> &str {
        &self.json
    }

    pub(super) fn fields(&self) -> &PlanFields {
        &self.fields
    }

    /// Whether both plans are known, and equal except for name, seed and format version.
    pub fn is_same_as(&self, other: &RunSettings) -> bool {
        self.normalized.is_some() && self.normalized == other.normalized
    }

    /// For lists of runs; 0 if the settings are not known. Collisions are very unlikely, and
    /// [`RunSettings::is_same_as`] makes the final decision.
    pub fn hash(&self) -> u64 {
        self.hash
    }
}

fn normalize(mut plan: Value) -> Option<String> {
    plan.as_object_mut()?.retain(|field, _| !["name", "seed", "version"].contains(&field.as_str()));
    plan.sort_all_objects();
    Some(to_compact_string(&plan))
}

/// Computes a view's settings on first use. That validates the whole plan, and a comparison asks for
/// them about ten times.
#[derive(Debug, Default)]
pub struct SettingsCache(OnceLock<RunSettings>);

impl SettingsCache {
    pub(super) fn get_or_compute(&self, plan: &PlanFile) -> &RunSettings {
        self.0.get_or_init(|| RunSettings::from_plan(plan))
    }
}

/// A copy is empty, because its view may get another plan.
impl Clone for SettingsCache {
    fn clone(&self) -> SettingsCache {
        SettingsCache::default()
    }
}

/// A cache has no effect on the equality of views.
impl PartialEq for SettingsCache {
    fn eq(&self, _: &SettingsCache) -> bool {
        true
    }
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
    use crate::run::sample::sample_run_view;

    fn have_same_settings(a: &PlanFile, b: &PlanFile) -> bool {
        RunSettings::from_plan(a).is_same_as(&RunSettings::from_plan(b))
    }

    fn settings_hash(plan: &PlanFile) -> u64 {
        RunSettings::from_plan(plan).hash()
    }

    #[test]
    fn a_changed_copy_of_a_view_has_its_own_settings() {
        let mut view = sample_run_view("a", 1.0);
        view.file.plan = to_plan_file(&preset_plan("quick").unwrap());
        assert!(view.settings().is_same_as(view.settings()));
        let mut copy = view.clone();
        assert_eq!(copy, view);
        copy.file.plan.load.clients += 1;
        assert!(!copy.settings().is_same_as(view.settings()));
    }

    #[test]
    fn settings_ignore_name_and_seed() {
        let mut a = to_plan_file(&preset_plan("quick").unwrap());
        a.mix.values_mut().for_each(|weight| *weight = 1);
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
