//! Finds the curl commands of a text, and connects them through their variables.

mod arguments;
mod option_syntax;
mod options;
mod variables;

use fwit_plan::protocol::file::CaptureSpec;

use self::options::parse_curl_args;
use self::variables::{
    ShellVariables, record_variable_assignments, substitute_non_secret_variables, variables_in_urls,
};
use crate::notes::{NoteKind, Notes};
use crate::plain_urls::is_url;
use crate::response_variables::{FixedValue, ResponseVariables};
use crate::shell::{self, OutputAssignment, ShellCommand, is_curl_program};
use crate::urls::looks_like_url;
use crate::{
    ImportedRequest, RequestOrder, RequestsAndNotes, VARIABLE_START, login, service_filter,
};

/// Reads all curl commands of a text.
pub(super) fn import_curl_commands(
    text: &str,
    order: RequestOrder,
) -> Result<RequestsAndNotes, String> {
    // A line with only a URL is a GET. It is not for a shell, so `&` needs no quotes.
    let as_command = |line: &str| match line.trim() {
        url if is_url(url) && !url.contains([' ', '\'', '"']) => Some(format!("curl -g '{url}'\n")),
        "" => Some(String::new()),
        _ => None,
    };
    let commands: Option<String> = text.lines().map(as_command).collect();
    if let Some(found) = collect_curl_requests(commands.as_deref().unwrap_or(text), order)? {
        return Ok(found);
    }
    // The root prompt `#` looks like the start of a comment.
    if let Some(found) = collect_curl_requests(&text.replace("# curl ", "curl "), order)? {
        return Ok(found);
    }
    Err(if text.contains("Invoke-WebRequest") || text.contains("Invoke-RestMethod") {
        "This is a command of PowerShell itself: choose “Copy as cURL” in the browser, or write a \
         curl command."
            .into()
    } else if text.contains("fetch(") {
        "This is JavaScript: choose “Copy as cURL” in the browser, or write a curl command.".into()
    } else {
        "There is no curl command: one begins with “curl”. Write requests of other programs as curl \
         commands."
            .into()
    })
}

/// The requests of all commands. `None` if there is no command.
fn collect_curl_requests(
    text: &str,
    order: RequestOrder,
) -> Result<Option<RequestsAndNotes>, String> {
    let mut requests = Vec::new();
    let mut notes = Notes::default();
    let mut variables = ShellVariables::new();
    let mut has_command = false;
    let mut outputs = ResponseVariables::default();
    let commands = shell::parse_shell_commands(text)?;
    notes.extend(shell::describe_unusual_shell(text).map(String::from));
    let in_urls = variables_in_urls(&commands);
    let mut fixed_values = Vec::new();
    for ShellCommand { args: words, stdin, assignment, .. } in commands {
        let assignment = assignment.and_then(|assignment| assignment.for_order(order));
        let notes_before = notes.0.len();
        let mut mark =
            |word: &str| shell::explain_generators(&outputs.mark_uses(word), text, &mut notes);
        let words: Vec<String> = words.iter().map(|word| mark(word)).collect();
        let stdin = stdin.map(|text| mark(&text));
        record_variable_assignments(&words, &mut variables);
        if order == RequestOrder::Kept {
            let fixed = fix_generated_variables(&mut variables, &mut outputs);
            if !fixed.is_empty() {
                // This command's notes say that the value is new in each place, which it no longer is.
                notes.0.truncate(notes_before);
            }
            fixed_values.extend(fixed);
        }
        // An ID that several requests share must not be generated anew for each.
        variables.retain(|name, value| !in_urls.contains(name) || !shell::is_generator(value));
        let Some(options) = extract_curl_args(&words) else {
            outputs.record(assignment, &mut requests);
            continue;
        };
        let request_count = requests.len();
        let note_count = notes.0.len();
        has_command = true;
        for request_args in options.split(|word| word == "--next" || word == "-:") {
            match parse_curl_args(request_args, stdin.as_deref(), &variables, &mut notes) {
                Ok(found) => requests.extend(found),
                Err(note) => notes.push(note),
            }
        }
        if let Some(request) = requests.get_mut(request_count..).and_then(<[_]>::last_mut) {
            request.notes = note_count..notes.0.len();
            request.fixed_values = std::mem::take(&mut fixed_values);
            outputs.record(assignment, &mut requests);
        }
    }
    let login = take_login(&mut requests, order, &mut notes);
    if order == RequestOrder::Kept {
        // A flow has a cookie jar, and one key for all of its steps.
        notes.take(NoteKind::CookieFile);
        notes.remove_about_placeholder("${key}");
    }
    let requests =
        login.into_iter().chain(service_filter::keep_main_service_requests(requests, &mut notes));
    Ok(has_command.then(|| (requests.collect(), notes)))
}

/// Takes the login out before the requests to other services are dropped, since it may be one.
fn take_login(
    requests: &mut Vec<ImportedRequest>,
    order: RequestOrder,
    notes: &mut Notes,
) -> Option<ImportedRequest> {
    match order {
        RequestOrder::Ignored => login::take_login_request(requests, notes),
        RequestOrder::Kept => login::take_foreign_login(requests, notes),
    }
}

/// In a flow, a variable with a generated value keeps it for a pass, as it does in a script.
fn fix_generated_variables(
    variables: &mut ShellVariables,
    outputs: &mut ResponseVariables,
) -> Vec<FixedValue> {
    let values = variables
        .iter()
        .map(|(name, value)| (name.clone(), substitute_non_secret_variables(value, variables)));
    let is_generated = |value: &str| {
        shell::is_generator(value) && !value.contains(VARIABLE_START) && !value.contains("${~")
    };
    let generated = Vec::from_iter(values.filter(|(_, value)| is_generated(value)));
    variables.retain(|name, _| generated.iter().all(|(other, _)| other != name));
    generated.into_iter().map(|(name, template)| outputs.fix(name, template)).collect()
}

impl OutputAssignment {
    fn for_order(self, order: RequestOrder) -> Option<OutputAssignment> {
        match (order, &self.for_flow) {
            (RequestOrder::Kept, _) => Some(self),
            (RequestOrder::Ignored, Some(CaptureSpec::Cookie(_))) => None,
            (RequestOrder::Ignored, _) => Some(OutputAssignment { for_flow: None, ..self }),
        }
    }
}

/// The arguments of a curl command. A prompt, `sudo`, `time`, variables or `docker exec web` may
/// precede it. `None` for prose, where “curl” is followed by neither an option nor a URL.
fn extract_curl_args(args: &[String]) -> Option<Vec<String>> {
    // A list as in a container's health check: `["CMD", "curl", "-f", "http://…"]`.
    let of_list = |word: &String| {
        word.contains(',')
            && word.split(',').any(|part| is_curl_program(part.trim_start_matches('[')))
    };
    let is_list = args.iter().any(|word| word.starts_with('[')) && args.iter().any(of_list);
    let args: Vec<String> = if is_list {
        let parts = args.iter().flat_map(|word| word.split(','));
        let parts = parts.map(|part| part.trim_matches(['[', ']']).to_string());
        parts.filter(|part| !part.is_empty()).collect()
    } else {
        args.to_vec()
    };
    let is_command = |at: &usize| {
        let [word, next] = [*at, at + 1].map(|at| args.get(at).map_or("", String::as_str));
        is_curl_program(word)
            && !word.starts_with('-')
            && (next.starts_with('-') || looks_like_url(next))
    };
    let at = (0..args.len()).find(is_command)?;
    args.get(at + 1..).map(<[String]>::to_vec)
}

#[cfg(test)]
mod tests;
