//! Reads the text of a plan into the form, and masks that text for the browser's storage.

use fwit_plan::json::to_compact_string;
use fwit_plan::plan::serialization::parse_plan;
use fwit_plan::plan::source::to_plain_json;
use fwit_plan::plan::{PlanDocument, PlanDraft};
use fwit_plan::secret::{Redactor, SECRET_MASK, redact_plan_secrets};

/// Of an unfinished text, so many lines before the error may be the cause.
const MAX_LINES_BEFORE_ERROR: usize = 3;

/// The text is YAML or JSON. The error has a line for each problem.
pub(crate) fn read_plan_text(text: &str) -> Result<PlanDraft, String> {
    let json = String::from_utf8_lossy(&to_plain_json(text.as_bytes())?).into_owned();
    // After a reload, a line that could not be read has this in the place of its secret.
    if let Some(index) = json.lines().position(|line| line.contains(SECRET_MASK)) {
        let line = index + 1;
        return Err(format!(
            "line {line}: replace {SECRET_MASK} by the secret, which was not kept."
        ));
    }
    let plan = parse_plan(&json)
        .map_err(|problems| Vec::from_iter(problems.iter().map(ToString::to_string)).join("\n"))?;
    Ok(PlanDraft::from_plan(&plan))
}

/// The secrets of a text are those of the document that it has. What is no part of that document, a
/// comment or an unfinished line, is masked like a command.
pub(crate) fn without_secrets(text: &str) -> String {
    let whole = parse_document(text);
    if let Ok(document) = &whole {
        let masked = document.without_secrets(&[]);
        if masked != *document {
            return masked.to_yaml();
        }
    }

    let readable = whole.map_or_else(|error| parse_without_bad_line(text, &error), Some);
    let mut json = readable.map(|document| document.json().clone()).unwrap_or_default();
    let secrets = redact_plan_secrets(&mut json);
    let data = to_compact_string(&json);
    let redact = |text: String, secret: Option<&str>| {
        Redactor::redact_commands(&text, secret, &|value| data.contains(value))
    };
    secrets.iter().fold(redact(text.into(), None), |text, secret| redact(text, Some(&secret.value)))
}

fn parse_document(text: &str) -> Result<PlanDocument, String> {
    fwit_plan::json::parse_json(&to_plain_json(text.as_bytes())?).map_err(|error| error.to_string())
}

/// The `error` begins with `line N:`.
fn parse_without_bad_line(text: &str, error: &str) -> Option<PlanDocument> {
    let number: usize = error.strip_prefix("line ")?.split(':').next()?.parse().ok()?;
    (number.saturating_sub(MAX_LINES_BEFORE_ERROR + 1)..number).rev().find_map(|left_out| {
        let lines = text.lines().enumerate().filter(|(index, _)| *index != left_out);
        parse_document(&Vec::from_iter(lines.map(|(_, line)| line)).join("\n")).ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAN: &str = "url: http://a
steps:
  - post: /in
    form:
      token_type: refresh
    capture:
      csrf_token: /data/csrf
";

    #[test]
    fn only_secrets_are_masked_in_finished_and_unfinished_text() {
        for end in ["", "  - gett: /b\n", "  - {get: /b\n"] {
            let text = format!("# mine\n{PLAN}{end}");
            assert_eq!(without_secrets(&text), text);
            let masked = without_secrets(&text.replace("form:", "form:\n      password: p4ss"));
            assert!(!masked.contains("p4ss"), "{masked}");
            assert!(masked.contains("refresh") && masked.contains("/data/csrf"), "{masked}");
        }
        let unfinished =
            without_secrets(&format!("{PLAN}  - {{post: /b, json: {{password: p4ss\n"));
        assert!(!unfinished.contains("p4ss"), "{unfinished}");
    }
}
