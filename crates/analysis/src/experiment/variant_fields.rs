//! Fields of a plan in which variants may differ, and names of variants made from their
//! differences.

use super::apply_changes::FIXED_PLAN_PATHS;
use super::changes;
use fwit_plan::plan::name::format_load_label;
use fwit_plan::plan::{
    NODES_FIELD, PlanDraft, PlanField, comparable_plan_fields, parse_address_list,
};

/// The fields in which the variants of an experiment with this plan may differ, in the form's
/// order.
pub fn changeable_plan_fields(base: &PlanDraft) -> Vec<PlanField> {
    let operations = base.mix.iter().map(|(op, _)| op.as_str());
    // A simulated cluster has no addresses to change.
    let nodes = (!base.is_simulated()).then(|| NODES_FIELD.clone());
    comparable_plan_fields(operations)
        .into_iter()
        .chain(nodes)
        .filter(|f| f.path != "name" && !FIXED_PLAN_PATHS.contains(&&*f.path))
        .filter(|f| f.applies_to_model(base.load_model()))
        .collect()
}

/// Names of variants, made from what differs between them: `100 clients, not sticky`. If more than
/// two fields differ, the name has only those in which a variant differs from the plan. Variants
/// without a difference that can be named are numbered.
pub fn generate_variant_names(base: &PlanDraft, variants: &[&str]) -> Vec<String> {
    const ORDINALS: [&str; 8] =
        ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth"];
    let values = |field: &PlanField| -> Vec<String> {
        let value = |variant: &&str| {
            changes::get_changed_value(variant, &field.path)
                .or_else(|| base.field_text(&field.path))
        };
        variants
            .iter()
            .map(|variant| value(variant).unwrap_or_default().trim().to_string())
            .collect()
    };
    let all = changeable_plan_fields(base).into_iter();
    let mut differ: Vec<(PlanField, Vec<String>)> =
        all.map(|field| (field.clone(), values(&field))).collect();
    differ.retain(|(_, values)| values.iter().any(|v| Some(v) != values.first()));
    // A shorter think time has less jitter too, so the jitter would be redundant in the name.
    if differ.iter().any(|(field, _)| field.path == "load.think_ms") {
        differ.retain(|(field, _)| field.path != "load.think_jitter_ms");
    }
    let mut names: Vec<String> = Vec::with_capacity(variants.len());
    for i in 0..variants.len() {
        let is_in_name = |field: &PlanField, value: &String| {
            differ.len() <= 2 || base.field_text(&field.path).as_ref() != Some(value)
        };
        let parts = differ.iter().filter_map(|(field, values)| {
            values
                .get(i)
                .filter(|value| is_in_name(field, value))
                .map(|value| describe_field_value(field, value))
        });
        let name = match parts.collect::<Vec<_>>().join(", ") {
            none if none.is_empty() && differ.is_empty() => {
                ORDINALS.get(i).map_or("more", |n| n).into()
            }
            none if none.is_empty() => "as in the plan".into(),
            name => name,
        };
        let numbered = (1..).map(|n| if n == 1 { name.clone() } else { format!("{name} ({n})") });
        let free = numbered.into_iter().find(|n| !names.contains(n));
        names.push(free.unwrap_or(name));
    }
    names
}

fn describe_field_value(field: &PlanField, value: &str) -> String {
    let (label, unit) = (field.label.to_lowercase(), field.unit);
    match (&*field.path, value) {
        ("load.entities", _) => format_load_label(false, value, &[]),
        ("load.rate_per_s", _) => format_load_label(true, value, &[]),
        ("disable_leader_stickiness", "true") => "not sticky".into(),
        ("disable_leader_stickiness", _) => "sticky".into(),
        ("load.think_ms", "0") => "no think time".into(),
        ("load.think_ms", _) => format!("{value} ms think time"),
        ("cluster.nodes", _) => {
            let first = parse_address_list(value).into_iter().next().map(|listed| listed.address);
            let address = first.unwrap_or_else(|| value.to_string());
            address.split_once("://").map_or(address.clone(), |(_, host)| host.to_string())
        }
        ("load.arrivals", _) => format!("{value} arrivals"),
        _ => format!("{label} {value} {unit}").trim_end().to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_plan::plan::preset_plan;

    fn quick_plan_draft() -> PlanDraft {
        PlanDraft::from_plan(&preset_plan("quick").unwrap())
    }

    #[test]
    fn lists_only_fields_that_a_variant_may_change() {
        let paths = |base: &PlanDraft| -> Vec<String> {
            changeable_plan_fields(base).into_iter().map(|f| f.path.into_owned()).collect()
        };
        let closed = paths(&quick_plan_draft());
        for path in ["load.entities", "disable_leader_stickiness", "load.think_ms", "mix.get"] {
            assert!(closed.iter().any(|p| p == path), "{path} in {closed:?}");
        }
        for fixed in ["name", "seed", "load.warmup_s", "load.duration_s", "load.rate_per_s"] {
            assert!(!closed.iter().any(|p| p == fixed), "{fixed} in {closed:?}");
        }
        let mut open = quick_plan_draft();
        open.set_field_text("load.model", "open");
        let open = paths(&open);
        assert!(open.iter().any(|p| p == "load.arrivals"), "{open:?}");
        assert!(!open.iter().any(|p| p == "load.think_ms"), "{open:?}");
    }

    #[test]
    fn names_variants_after_their_differences() {
        let names = |variants: &[&str]| generate_variant_names(&quick_plan_draft(), variants);
        assert_eq!(names(&["", "load.entities = 100"]), ["50 clients", "100 clients"]);
        let sticky = "disable_leader_stickiness = true";
        assert_eq!(names(&[sticky, ""]), ["not sticky", "sticky"]);
        let both = format!("{sticky}\nload.entities = 1");
        assert_eq!(names(&[&both, ""]), ["1 client, not sticky", "50 clients, sticky"]);
        assert_eq!(
            names(&["load.think_ms = 0\nload.think_jitter_ms = 0", "keys.value_bytes = 64"]),
            ["no think time, value size 18 bytes", "10 ms think time, value size 64 bytes"]
        );
        let three = format!("{both}\nmix.get = 3");
        assert_eq!(
            names(&[&three, "", "mix.get = 2"]),
            ["1 client, not sticky, get 3", "as in the plan", "get 2"]
        );
        // A change to the plan's own value is not a difference.
        assert_eq!(names(&["load.entities = 50", "mix.get = 1"]), ["first", "second"]);
        assert_eq!(names(&["mix.get = 3", "", ""]), ["get 3", "get 1", "get 1 (2)"],);
    }
}
