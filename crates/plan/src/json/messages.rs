//! Rewrites serde's error messages, which name Rust's types, in the terms of a file.

/// The candidate that `name` is probably a misspelling of.
pub fn closest_name<'a>(name: &str, valid: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let name = name.chars().take(100).collect::<String>().to_lowercase();
    let distance = |known: &'a str| {
        let edits = strsim::osa_distance(&name, known);
        let shorter = name.len().min(known.len());
        let is_prefix = shorter >= 4 && (known.starts_with(&name) || name.starts_with(known));
        (3 * edits <= known.len().max(3) || is_prefix).then_some((edits, known))
    };
    valid.into_iter().filter_map(distance).min_by_key(|(edits, _)| *edits).map(|(_, known)| known)
}

/// `write “a”` if a valid name is close, and otherwise a list of all.
pub fn suggest_name(name: &str, valid: &[&str]) -> String {
    match closest_name(name, valid.iter().copied()) {
        Some(closest) => format!("write “{closest}”"),
        None => format!("choose one of: {}", valid.join(", ")),
    }
}

/// The message, and for an unknown field the valid names.
pub(super) fn describe_serde_error(text: &str) -> (String, Vec<String>) {
    for (prefix, noun) in [("unknown field `", "field"), ("unknown variant `", "value")] {
        if let Some((name, list)) =
            text.strip_prefix(prefix).and_then(|rest| rest.rsplit_once("`, expected "))
        {
            let valid = Vec::from_iter(list.split('`').skip(1).step_by(2));
            let message = format!("unknown {noun} “{name}” ({})", suggest_name(name, &valid));
            return (
                message,
                valid.into_iter().filter(|_| noun == "field").map(Into::into).collect(),
            );
        }
    }
    let mismatch = ["invalid type: ", "invalid value: ", "invalid length "]
        .into_iter()
        .find_map(|prefix| Some((prefix, text.strip_prefix(prefix)?.rsplit_once(", expected ")?)));
    let message = match mismatch {
        Some(("invalid length ", (length, expected))) => {
            format!("expected {}, not a list of {length}", describe_expected(expected))
        }
        Some((_, (found, expected))) => {
            format!("expected {}, not {}", describe_expected(expected), describe_found(found))
        }
        None => text.replacen('`', "“", 1).replacen('`', "”", 1),
    };
    (message, Vec::new())
}

fn describe_expected(expected: &str) -> &str {
    match expected {
        "u8" => "a whole number from 0 to 255",
        "u16" => "a whole number from 0 to 65,535",
        "u32" => "a whole number from 0 to 4,294,967,295",
        "u64" | "usize" => "a whole number from 0 up",
        "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a string" | "a borrowed string" => "text in quotes",
        "a sequence" => "a list",
        "a map" => "an object",
        "variant identifier" => "a name",
        _ if expected.starts_with("struct ") => "an object",
        _ if expected.starts_with("enum ") => "a name",
        _ if expected.contains("tuple") => "a list of another length",
        other => other,
    }
}

fn describe_found(found: &str) -> String {
    match found {
        "map" => "an object".into(),
        "sequence" => "a list".into(),
        "unit variant" => "a name".into(),
        _ => match found.strip_prefix("string ") {
            Some(text) => format!("the text {}", text.chars().take(60).collect::<String>()),
            None => found.split('`').nth(1).unwrap_or(found).into(),
        },
    }
}
