//! Reads a data file with one JSON object per line.

use serde_json::Value;

use super::table::DataTable;

/// A column is a member of the object, or a path of members: `address.city`.
pub(super) fn read_rows(text: &str, table: &mut DataTable) -> Result<(), String> {
    for (line, row) in (1..).zip(text.split('\n')).filter(|(_, row)| !row.trim().is_empty()) {
        let Some(Value::Object(members)) = crate::json::parse_keeping_digits(row) else {
            return Err(format!(
                "has no valid JSON object in line {line}: write one object per line"
            ));
        };
        for index in 0..table.columns.len() {
            let column = &table.columns[index];
            let nested = || {
                let mut steps = column.name.split('.');
                let first = members.get(steps.next()?)?;
                steps.try_fold(first, |value, step| value.get(step))
            };
            match members.get(&column.name).or_else(nested) {
                Some(value) => {
                    let (text, is_json) = crate::json::text_of_value(value);
                    table.push_cell(&text, is_json, line)?;
                }
                None => {
                    return Err(column.missing_message(
                        &format!(" in line {line}"),
                        true,
                        members.keys().map(String::as_str),
                    ));
                }
            }
        }
    }
    Ok(())
}
