//! Stores JSON by columns: a list of objects becomes one object of lists. Names appear only once,
//! and similar values are next to each other, which compresses to a third of the size.
//!
//! Invariant: `from_columnar` restores the value given to `to_columnar`, except that null fields
//! are omitted and `5.0` becomes `5`. Readers of the file treat both alike.

use serde_json::{Map, Number, Value};

/// The only key of an object that stands for a list in columnar form.
const COLUMNAR_MARKER_KEY: &str = "|";

/// Converts every list of objects to columns.
pub(super) fn to_columnar(value: Value) -> Value {
    match value {
        Value::Object(fields) => Value::Object(
            fields.into_iter().map(|(name, value)| (name, to_columnar(value))).collect(),
        ),
        Value::Array(list) if is_table(&list) => objects_to_columns(list),
        Value::Array(list) => Value::Array(list.into_iter().map(to_columnar).collect()),
        Value::Number(number) => {
            as_whole_number(&number).map_or(Value::Number(number), Value::from)
        }
        other => other,
    }
}

fn is_table(list: &[Value]) -> bool {
    list.len() > 1 && list.iter().all(Value::is_object) && list.iter().any(has_fields)
}

/// A column has null where an object lacks its field.
fn objects_to_columns(list: Vec<Value>) -> Value {
    let rows = list.len();
    let mut columns: Map<String, Value> = Map::new();
    for (row, object) in list.into_iter().enumerate() {
        let Value::Object(fields) = object else { continue };
        for (name, value) in fields {
            let column =
                columns.entry(name).or_insert_with(|| Value::Array(vec![Value::Null; rows]));
            if let Some(cell) = column.get_mut(row) {
                *cell = value;
            }
        }
    }
    let columns = columns.into_iter().map(|(name, column)| (name, to_columnar(column))).collect();
    Value::Object(Map::from_iter([(COLUMNAR_MARKER_KEY.to_string(), Value::Object(columns))]))
}

/// Returns 5 for `5.0`, because readers of decimal numbers treat both alike.
fn as_whole_number(number: &Number) -> Option<i64> {
    let value = number.as_f64().filter(|value| number.is_f64() && value.abs() < 1e15)?;
    (value.fract() == 0.0).then_some(value as i64)
}

fn has_fields(value: &Value) -> bool {
    value.as_object().is_some_and(|fields| !fields.is_empty())
}

/// Converts columnar lists back to lists of objects. Other values are unchanged.
pub(super) fn from_columnar(value: Value) -> Value {
    match value {
        Value::Object(fields) => {
            let fields: Map<String, Value> =
                fields.into_iter().map(|(name, value)| (name, from_columnar(value))).collect();
            match columnar_row_count(&fields) {
                Some(rows) => columns_to_objects(fields, rows),
                None => Value::Object(fields),
            }
        }
        Value::Array(list) => Value::Array(list.into_iter().map(from_columnar).collect()),
        other => other,
    }
}

/// The number of rows of a columnar list, which is the common length of its columns. `None` for
/// other objects.
fn columnar_row_count(fields: &Map<String, Value>) -> Option<usize> {
    let columns = fields.get(COLUMNAR_MARKER_KEY).filter(|_| fields.len() == 1)?.as_object()?;
    let mut lengths = columns.values().map(|column| column.as_array().map(Vec::len));
    let first = lengths.next()??;
    lengths.all(|length| length == Some(first)).then_some(first)
}

fn columns_to_objects(mut fields: Map<String, Value>, rows: usize) -> Value {
    let mut list = vec![Map::new(); rows];
    if let Some(Value::Object(columns)) = fields.remove(COLUMNAR_MARKER_KEY) {
        for (name, column) in columns {
            let Value::Array(column) = column else { continue };
            for (object, value) in list.iter_mut().zip(column) {
                if !value.is_null() {
                    object.insert(name.clone(), value);
                }
            }
        }
    }
    Value::Array(list.into_iter().map(Value::Object).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn lists_of_objects_round_trip() {
        let value = json!({
            "seconds": [
                { "t": 0, "ops": {} },
                { "t": 1, "ops": { "get": { "n": 5, "h": [1, 2] }, "|": { "n": 1 } } },
                { "t": 2, "ops": { "get": { "n": 7 } }, "more": [{ "a": 1 }, { "a": 2 }] },
            ],
            "one": [{ "a": 1 }], "none": [], "empty": [{}, {}], "mixed": [{ "a": 1 }, 2],
            "|": { "n": 1 },
        });
        let folded = to_columnar(value.clone());
        assert_eq!(folded["seconds"]["|"]["t"], json!([0, 1, 2]));
        assert_eq!(from_columnar(folded), value);
    }

    #[test]
    fn columns_of_different_lengths_are_left_unchanged() {
        let odd = json!({ "|": { "a": [1], "b": [1, 2] } });
        assert_eq!(from_columnar(odd.clone()), odd);
    }
}
