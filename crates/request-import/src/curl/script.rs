//! Reads the commands of a script in order, and carries their variables from one to the next.

use std::collections::BTreeSet;

use fwit_plan::protocol::file::CaptureSpec;

use super::invocation::extract_curl_args;
use super::login::{take_foreign_login, take_login_request};
use super::options::parse_curl_args;
use super::outputs::ResponseVariables;
use super::variables::{
    ShellVariables, record_variable_assignments, substitute_non_secret_variables,
};
use crate::imported_request::{ImportedRequest, RequestsAndNotes};
use crate::notes::{NoteKind, Notes};
use crate::placeholders::{KEY_PLACEHOLDER, Placeholders};
use crate::response_variables::FixedValue;
use crate::shell::assignment::OutputAssignment;
use crate::shell::detection::describe_unusual_shell;
use crate::shell::generators::{explain_generators, is_generator};
use crate::shell::{self, ShellCommand};
use crate::urls::{looks_like_url, split_before_path};
use crate::variable_markers::{VARIABLE_END, VARIABLE_START};
use crate::{RequestOrder, service_filter};

/// The requests of all commands. `None` if there is no command.
pub(super) fn collect_curl_requests(
    text: &str,
    order: RequestOrder,
) -> Result<Option<RequestsAndNotes>, String> {
    let mut requests = Vec::new();
    let mut notes = Notes::default();
    let mut variables = ShellVariables::default();
    let mut has_command = false;
    let mut outputs = ResponseVariables::default();
    let commands = shell::parse_shell_commands(text)?;
    notes.extend(describe_unusual_shell(text).map(String::from));
    let in_urls = variables_in_urls(&commands);
    let mut fixed_values = Vec::new();
    for ShellCommand { args: words, stdin, assignment, .. } in commands {
        let assignment = assignment.and_then(|assignment| assignment.for_order(order));
        let mut generator_notes = Notes::default();
        let mut mark =
            |word: &str| explain_generators(&outputs.mark_uses(word), text, &mut generator_notes);
        let words: Vec<String> = words.iter().map(|word| mark(word)).collect();
        let stdin = stdin.map(|text| mark(&text));
        record_variable_assignments(&words, &mut variables);
        let fixed = match order {
            RequestOrder::Kept => fix_generated_variables(&mut variables, &mut outputs),
            RequestOrder::Ignored => Vec::new(),
        };
        // These notes say that a value is new in each place, which a fixed value is not.
        if fixed.is_empty() {
            notes.append(generator_notes);
        }
        fixed_values.extend(fixed);
        // An ID that several requests share must not be generated anew for each.
        variables.retain(|name, value| !in_urls.contains(name) || !is_generator(value));
        let Some(options) = extract_curl_args(&words) else {
            if order == RequestOrder::Kept && words.first().is_some_and(|word| word == "sleep") {
                notes.push(
                    "“sleep” was left out. For a pause, give the step before it a “think”.".into(),
                );
            }
            outputs.record(assignment, &mut requests);
            continue;
        };
        has_command = true;
        let mut command_notes = Notes::default();
        let mut found = read_command(&options, stdin.as_deref(), &variables, &mut command_notes);
        let note_group = notes.append_group(command_notes);
        if let Some(request) = found.last_mut() {
            request.note_group = Some(note_group);
            requests.extend(found);
            outputs.record(assignment, &mut requests);
        }
    }
    let login = take_login(&mut requests, order, &mut notes);
    if order == RequestOrder::Kept {
        // A flow has a cookie jar, and one key for all of its steps.
        notes.withdraw(NoteKind::CookieFile);
        notes.withdraw(NoteKind::NewPlaceholder(KEY_PLACEHOLDER));
    }
    let mut requests = service_filter::keep_main_service_requests(requests, &mut notes);
    if let Some(first) = requests.first_mut() {
        first.fixed_values = fixed_values;
    }
    Ok(has_command.then(|| (login.into_iter().chain(requests).collect(), notes)))
}

/// The requests of one command. `--next` begins a request with its own options.
fn read_command(
    args: &[String],
    stdin: Option<&str>,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> Vec<ImportedRequest> {
    let mut requests = Vec::new();
    for request_args in args.split(|word| word == "--next" || word == "-:") {
        match parse_curl_args(request_args, stdin, variables, notes) {
            Ok(found) => requests.extend(found),
            Err(note) => notes.push(note),
        }
    }
    requests
}

/// Takes the login out before the requests to other services are dropped, since it may be one.
fn take_login(
    requests: &mut Vec<ImportedRequest>,
    order: RequestOrder,
    notes: &mut Notes,
) -> Option<ImportedRequest> {
    match order {
        RequestOrder::Ignored => take_login_request(requests, notes),
        RequestOrder::Kept => take_foreign_login(requests, notes),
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
    let is_generated =
        |value: &str| is_generator(value) && !value.contains(VARIABLE_START) && !value.has_marker();
    let generated = Vec::from_iter(values.filter(|(_, value)| is_generated(value)));
    variables.retain(|name, _| generated.iter().all(|(other, _)| other != name));
    generated.into_iter().map(|(name, template)| outputs.fix(name, template)).collect()
}

impl OutputAssignment {
    fn for_order(self, order: RequestOrder) -> Option<OutputAssignment> {
        match (order, &self.flow_place) {
            (RequestOrder::Kept, _) => Some(self),
            (RequestOrder::Ignored, Some(CaptureSpec::Cookie(_))) => None,
            (RequestOrder::Ignored, _) => Some(OutputAssignment { flow_place: None, ..self }),
        }
    }
}

/// The names of the variables in the paths of URLs.
pub(super) fn variables_in_urls(commands: &[ShellCommand]) -> BTreeSet<String> {
    let words = commands.iter().flat_map(|command| &command.args);
    let paths = words.filter(|word| looks_like_url(word)).map(|url| split_before_path(url).path);
    let names = paths.flat_map(|path| path.split(VARIABLE_START).skip(1));
    names.filter_map(|rest| Some(rest.split_once(VARIABLE_END)?.0.into())).collect()
}
