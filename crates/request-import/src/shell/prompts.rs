//! Removes what was copied along with commands from a terminal or a document.

/// Removes prompts, including continuation prompts, and Markdown code fences.
pub(super) fn strip_prompts(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut is_continued = false;
    for line in text.split_inclusive('\n') {
        let start = line.trim_start();
        if start.starts_with("```") || start.starts_with("~~~") {
            out.push('\n');
            continue;
        }
        let more = [">> ", "> ", "More? "].iter().find_map(|prompt| start.strip_prefix(prompt));
        if let Some(more) = more.filter(|_| is_continued) {
            out += more;
            continue;
        }
        let command = command_after_prompt(line);
        let continues_curl = line.trim_end().ends_with(['\\', '`', '^']) && line.contains("curl");
        is_continued = continues_curl || command.is_some();
        out += command.unwrap_or(line);
    }
    out
}

/// The command in a line with a prompt, such as `C:\>`, `$` or `/ #`.
fn command_after_prompt(line: &str) -> Option<&str> {
    let (before, command) = line.split_at(line.find("curl")?);
    let before = before.trim();
    let prompt = before.strip_suffix(['>', '$', '%', '#', '❯'])?;
    let is_path = |text: &str| text.starts_with(['/', '~']) && !text.contains(' ');
    // A comment begins with `#` too.
    let is_comment = before.ends_with('#') && prompt.ends_with(' ') && !is_path(prompt.trim_end())
        || before == "#";
    let is_code = before.contains(['\'', '"', '`', '=', '|', ';']);
    (!is_comment && !is_code).then_some(command)
}
