//! Sets a value in the JSON of a plan by its dotted path.

use serde_json::Value;

/// The last segment of a path may be new, because plan files may omit fields. Its parents must
/// exist.
pub fn set_value_at_path(plan: &mut Value, path: &str, value: &Value) -> Result<(), String> {
    let mut current = plan;
    let (parents, last) = path.rsplit_once('.').unwrap_or(("", path));
    for name in parents.split('.').filter(|p| !p.is_empty()) {
        let child = match current {
            Value::Object(map) => map.get_mut(name),
            Value::Array(list) => name.parse::<usize>().ok().and_then(|i| list.get_mut(i)),
            _ => None,
        };
        current = child.ok_or_else(|| format!("there is no “{name}” in the plan"))?;
    }
    match current {
        Value::Object(map) if !last.is_empty() => {
            map.insert(last.to_string(), value.clone());
            Ok(())
        }
        Value::Array(list) => {
            let element = last.parse::<usize>().ok().and_then(|i| list.get_mut(i));
            *element.ok_or_else(|| format!("there is no number “{last}” in that list"))? =
                value.clone();
            Ok(())
        }
        _ => Err("is not a field path in a plan file, such as “load.clients”".into()),
    }
}
