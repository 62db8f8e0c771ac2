//! Imports a text with curl commands, or with one URL in each line.

mod arguments;
mod options;
mod variables;

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_plan::protocol::edit::strip_query;
use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::protocol::{HttpMethod, MAX_FLOW_STEPS};
use fwit_plan::secret::{is_secret_name, is_token_header};
use fwit_plan::url_parts::UrlParts;

use self::options::parse_curl_args;
use self::variables::{
    MAX_VARIABLE_DEPTH, ShellVariables, record_variable_assignments,
    substitute_non_secret_variables,
};
use crate::RequestOrder;
use crate::fields::auth_spec_from_header;
use crate::id_names::is_id_or_key_name;
use crate::imported_request::{ImportedRequest, RequestsAndNotes};
use crate::notes::{NoteKind, Notes};
use crate::origins::server_of;
use crate::placeholders::{
    KEY_PLACEHOLDER, Placeholders, VARIABLE_END, VARIABLE_START, mark_variable, reference_marker,
    restore_variable_syntax,
};
use crate::response_variables::{FixedValue, ResponseVariable, ValueOwner};
use crate::risk::can_be_login;
use crate::service_filter::{self, LOGIN_ENDPOINTS};
use crate::shell::{
    self, OutputAssignment, ShellCommand, ShellControl, describe_unusual_shell, explain_generators,
    is_curl_program, is_generator,
};
use crate::typed_url::is_url;
use crate::urls::{OriginAndPath, last_path_segment, looks_like_url, parse_http_url};

/// Reads all curl commands of a text.
pub(crate) fn import_curl_commands(
    text: &str,
    order: RequestOrder,
) -> Result<RequestsAndNotes, String> {
    /// A shorter script is cut off at the limit of a flow.
    const MAX_COMMANDS_OF_FLOW: usize = 10 * MAX_FLOW_STEPS;
    if order == RequestOrder::Kept && text.matches("curl ").count() > MAX_COMMANDS_OF_FLOW {
        return Err(format!(
            "It has more than {MAX_COMMANDS_OF_FLOW} commands, but a flow takes {MAX_FLOW_STEPS} steps. Keep only the commands of one pass."
        ));
    }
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
    } else if text.lines().any(is_request_line) {
        "This is a Hurl or .http file. Convert it to curl commands: with `hurl --curl commands.sh \
         FILE`, which also sends the requests, or with “Copy Request As cURL” in your editor."
            .into()
    } else if text.contains("fetch(") {
        "This is JavaScript: choose “Copy as cURL” in the browser, or write a curl command.".into()
    } else {
        "There is no curl command: one begins with “curl”. Write requests of other programs as curl \
         commands."
            .into()
    })
}

/// Such as `GET https://shop.example/items` or `POST {{host}}/items`.
fn is_request_line(line: &str) -> bool {
    line.split_once(' ').is_some_and(|(method, target)| {
        HttpMethod::ALL.iter().any(|known| known.name() == method)
            && ["http", "{{", "/"].iter().any(|start| target.starts_with(start))
    })
}

/// The requests of all commands. `None` if there is no command.
fn collect_curl_requests(
    text: &str,
    order: RequestOrder,
) -> Result<Option<RequestsAndNotes>, String> {
    let mut requests = Vec::new();
    let mut notes = Notes::default();
    let mut variables = ShellVariables::default();
    let mut has_command = false;
    let mut follows_command = false;
    let mut outputs = ResponseVariables::default();
    let commands = shell::parse_shell_commands(text)?;
    notes.extend(describe_unusual_shell(text).map(String::from));
    let in_urls = variables_in_urls(&commands);
    let mut fixed_values = Vec::new();
    for ShellCommand { args: words, stdin, assignment, control, polling, .. } in commands {
        if order == RequestOrder::Kept && requests.len() > MAX_FLOW_STEPS {
            notes.push(format!("Only the first {MAX_FLOW_STEPS} requests were taken."));
            break;
        }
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
            follows_command =
                follows_command && note_lost_options(&words, &mut requests, &mut notes);
            if order == RequestOrder::Kept && words.first().is_some_and(|word| word == "sleep") {
                record_pause(&words[1..], &mut requests, &mut notes);
            }
            outputs.record(assignment, &mut requests);
            continue;
        };
        has_command = true;
        let mut command_notes = Notes::default();
        let mut found = read_command(&options, stdin.as_deref(), &variables, &mut command_notes);
        let note_group = notes.append_group(command_notes);
        follows_command = !found.is_empty();
        for request in &mut found {
            request.polling = polling.clone().filter(|_| order == RequestOrder::Kept);
            let is_left_out = polling.is_some() && request.polling.is_none();
            let control = control.max(is_left_out.then_some(ShellControl::Loop));
            apply_control(control, order, request, &mut notes);
        }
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

pub(crate) const LOOP_RISK: &str = "is inside a loop of the shell, which a flow can't repeat";

/// A plan has neither loops nor conditions. Only a mix repeats its requests by itself.
fn apply_control(
    control: Option<ShellControl>,
    order: RequestOrder,
    request: &mut ImportedRequest,
    notes: &mut Notes,
) {
    let risk = match (control, order) {
        (None, _) => return,
        (Some(ShellControl::Loop), RequestOrder::Ignored) => {
            return notes
                .push("A loop of the shell was left out: the load repeats its requests.".into());
        }
        (Some(ShellControl::Loop), _) => LOOP_RISK,
        (Some(ShellControl::Condition), _) => {
            "is inside a condition of the shell, which fwit can't evaluate"
        }
    };
    request.evidence.risk.get_or_insert(risk);
}

/// The arguments of `sleep` become the pause after the last request.
fn record_pause(args: &[String], requests: &mut [ImportedRequest], notes: &mut Notes) {
    let seconds: Option<f64> = args.iter().map(|arg| parse_duration_to_seconds(arg)).sum();
    match (seconds, requests.last_mut()) {
        (Some(seconds), Some(request)) => request.sleep_s += seconds,
        _ => notes
            .push("“sleep” was left out. For a pause, give the step before it a “think”.".into()),
    }
}

/// Returns whether a line has options of the last command, which lacks the `\` to continue.
fn note_lost_options(
    words: &[String],
    requests: &mut [ImportedRequest],
    notes: &mut Notes,
) -> bool {
    let option = words.first().filter(|word| word.starts_with('-') && arguments::takes_value(word));
    let (Some(option), Some(request)) = (option, requests.last_mut()) else { return false };
    notes.push(format!(
        "A line that begins with {option} was left out: end the line before it with a backslash."
    ));
    request.evidence.missing_part.get_or_insert_with(|| format!("the line with {option}"));
    true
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
fn variables_in_urls(commands: &[ShellCommand]) -> BTreeSet<String> {
    let words = commands.iter().flat_map(|command| &command.args);
    let paths = words.filter(|word| looks_like_url(word)).map(|url| UrlParts::new(url).after_host);
    let names = paths.flat_map(|path| path.split(VARIABLE_START).skip(1));
    names.filter_map(|rest| Some(rest.split_once(VARIABLE_END)?.0.into())).collect()
}

/// Where the request that created an item was sent.
#[derive(Debug)]
struct CollectionUrl {
    origin: String,
    path: String,
}

/// The current marker of each variable, while the commands are read in order.
#[derive(Debug, Default)]
struct ResponseVariables {
    markers: BTreeMap<String, String>,
    /// For the variables that have a `Location`.
    collections: BTreeMap<String, CollectionUrl>,
    count: usize,
}

impl ResponseVariables {
    /// Replaces the variables in a word that have values from responses.
    fn mark_uses(&self, word: &str) -> String {
        let mut parts = word.split(VARIABLE_START);
        let mut out = parts.next().unwrap_or_default().to_string();
        for part in parts {
            if let Some((name, rest)) = part.split_once(VARIABLE_END)
                && let Some(marker) = self.markers.get(name)
            {
                // A whole path, such as `projects/1/items/2`, keeps its slashes.
                let is_whole_path =
                    out.ends_with('/') && UrlParts::new(&out).after_host == "/" && rest.is_empty();
                let encoder = if is_whole_path && !is_id_or_key_name(name) { "|raw" } else { "" };
                let collection = self.missing_collection(name, &out);
                out += &format!("{collection}{marker}{encoder}}}{rest}");
            } else {
                out.push(VARIABLE_START);
                out.push_str(part);
            }
        }
        out
    }

    /// Only the ID is captured from a `Location`. Returns the part of its URL that the text before
    /// the variable lacks.
    fn missing_collection(&self, name: &str, before: &str) -> String {
        match self.collections.get(name) {
            Some(CollectionUrl { origin, path }) if before.is_empty() => format!("{origin}{path}/"),
            Some(CollectionUrl { path, .. })
                if !before.ends_with('/') && looks_like_url(before) =>
            {
                format!("{path}/")
            }
            _ => String::new(),
        }
    }

    /// Makes all later uses of a variable the same generated value.
    fn fix(&mut self, name: String, template: String) -> FixedValue {
        self.count += 1;
        let marker = reference_marker(&format!("fixed-{}", self.count));
        self.markers.insert(name.clone(), marker.clone());
        self.collections.remove(&name);
        FixedValue { name, marker, template }
    }

    /// Adds the variable to the last request, or to the one whose response is in its source.
    fn record(&mut self, assignment: Option<OutputAssignment>, requests: &mut [ImportedRequest]) {
        let Some(OutputAssignment { variable: name, source, place, is_from_location, flow_place }) =
            assignment
        else {
            return;
        };
        let has_response = |request: &&mut ImportedRequest| {
            source
                .as_ref()
                .is_none_or(|source| request.outputs.iter().any(|output| output.name == *source))
        };
        if let Some(request) = requests.iter_mut().rev().find(has_response) {
            self.count += 1;
            let marker = reference_marker(&format!("response-{}", self.count));
            self.markers.insert(name.clone(), marker.clone());
            self.collections.remove(&name);
            if is_from_location {
                let path = strip_query(&request.path).trim_end_matches('/');
                let url = CollectionUrl { origin: request.origin.clone(), path: path.into() };
                self.collections.insert(name.clone(), url);
            }
            let place = place.or(flow_place);
            request.outputs.push(ResponseVariable {
                name,
                marker,
                place,
                owner: ValueOwner::Response,
            });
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

/// Removes the request that yields the token of the others, and returns it with its `token` set.
fn take_login_request(
    requests: &mut Vec<ImportedRequest>,
    notes: &mut Notes,
) -> Option<ImportedRequest> {
    let (index, variable) = match find_token_variable(requests) {
        Some((index, variable)) => (index, Some(variable)),
        None => (find_login_endpoint(requests)?, None),
    };
    let mut login = requests.remove(index);
    // Its variables become placeholders for the credentials, so these notes would be wrong.
    if let Some(group) = login.note_group {
        let mut own_notes = notes.take_group(group);
        own_notes.withdraw_all_new_placeholders();
        notes.append(own_notes);
    }
    let Some(variable) = variable else {
        let is_oauth = login.body.as_ref().is_some_and(|body| body.contains("grant_type"));
        let pointer = if is_oauth { "/access_token" } else { "/token" };
        return Some(ImportedRequest {
            token: Some(CaptureSpec::Pointer(pointer.into())),
            ..login
        });
    };
    for request in requests {
        let header = request.headers.iter().position(|(_, value)| value.contains(&variable.marker));
        if let Some((name, value)) = header.map(|index| request.headers.remove(index)) {
            request.auth = Some(auth_spec_from_header(&name, &value));
        }
    }
    login.token = Some(variable.place(notes));
    Some(login)
}

/// Like [`take_login_request`], if no other request goes to the login's server.
fn take_foreign_login(
    requests: &mut Vec<ImportedRequest>,
    notes: &mut Notes,
) -> Option<ImportedRequest> {
    let (index, _) = find_token_variable(requests)?;
    let at_server = requests
        .iter()
        .filter(|request| server_of(&request.origin) == server_of(&requests[index].origin));
    (at_server.count() == 1).then(|| take_login_request(requests, notes)).flatten()
}

/// The last variable from a response that a header sends as a secret, and its request.
fn find_token_variable(requests: &[ImportedRequest]) -> Option<(usize, ResponseVariable)> {
    let is_token = |variable: &ResponseVariable| {
        let mut headers = requests.iter().flat_map(|request| &request.headers);
        headers.any(|(name, value)| {
            let is_secret = is_token_header(name)
                || is_secret_name(&variable.name) && !name.eq_ignore_ascii_case("cookie");
            is_secret && value.contains(&variable.marker)
        })
    };
    let found = |(index, request): (usize, &ImportedRequest)| {
        Some((index, request.outputs.iter().find(|output| is_token(output))?.clone()))
    };
    requests.iter().enumerate().filter(|(_, request)| can_be_login(request)).rev().find_map(found)
}

/// A POST to a path such as `/login`, if other requests send a bearer token and it does not.
fn find_login_endpoint(requests: &[ImportedRequest]) -> Option<usize> {
    let has_token = |request: &ImportedRequest| {
        request.headers.iter().any(|(_, value)| value.starts_with("Bearer"))
    };
    let is_login = |request: &ImportedRequest| {
        let is_post =
            request.method.map_or(request.body.is_some(), |method| method == HttpMethod::Post);
        is_post
            && !has_token(request)
            && LOGIN_ENDPOINTS.contains(&last_path_segment(&request.path))
    };
    requests.iter().position(is_login).filter(|_| requests.iter().any(has_token))
}

/// Maximum number of requests generated from one URL with lists or ranges.
const MAX_GLOB_EXPANSIONS: usize = 10;
/// Maximum length of a list or range in a URL.
const MAX_GLOB_CHARS: usize = 200;

/// Expands `{a,b}`, `{1..3}` and `[1-3]` as curl and shells do. Another tool's placeholder, such as
/// `{}`, `{id}` or `<id>`, becomes a named variable marker. A list that is too long becomes an
/// unnamed one.
fn expand_globs_and_mark_placeholders(url: &str, notes: &mut Notes) -> Vec<String> {
    let mut urls = vec![String::new()];
    let mut rest = url;
    while let Some(at) = rest.find(['{', '[', '<', '\\']) {
        let (before, from) = rest.split_at(at);
        if let Some(escaped) = from.strip_prefix('\\') {
            // A backslash escapes only brackets and braces.
            let escapes_bracket = escaped.starts_with(['{', '}', '[', ']']);
            let (literal, after) =
                if escapes_bracket { escaped.split_at(1) } else { ("\\", escaped) };
            urls.iter_mut().for_each(|start| start.extend([before, literal]));
            rest = after;
            continue;
        }
        let close = match from.chars().next() {
            Some('{') => '}',
            Some('[') => ']',
            _ => '>',
        };
        let end = from.char_indices().take(MAX_GLOB_CHARS).find(|(_, c)| *c == close);
        let inside = end.and_then(|(end, _)| from.get(1..end));
        // `${key}` is already a placeholder.
        let inside = inside.filter(|_| !before.ends_with('$'));
        let choices = inside.and_then(|inside| glob_alternatives(inside, close));
        if choices.is_none() && close == '}' && !before.ends_with('$') {
            notes.push(
                "The braces in an address are sent as they are. curl needs -g for that.".into(),
            );
        }
        let (choices, length) = match (choices, inside) {
            (Some(choices), Some(inside)) => (choices, inside.len() + 2),
            _ => (vec![from.get(..1).unwrap_or_default().to_string()], 1),
        };
        let choices = match urls.len() * choices.len() {
            0..=MAX_GLOB_EXPANSIONS => choices,
            _ => vec![mark_variable("")],
        };
        if let [choice] = choices.as_slice() {
            urls.iter_mut().for_each(|start| *start += &format!("{before}{choice}"));
        } else {
            let each = |start: &String| {
                choices.iter().map(|choice| format!("{start}{before}{choice}")).collect::<Vec<_>>()
            };
            urls = urls.iter().flat_map(each).collect();
        }
        rest = from.get(length..).unwrap_or_default();
    }
    urls.into_iter().map(|start| start + rest).collect()
}

/// The alternatives of a list or range, or a marker for a placeholder. `None` if it is neither.
fn glob_alternatives(inside: &str, close: char) -> Option<Vec<String>> {
    let name = inside.trim().replace(' ', "_");
    let mark = || vec![mark_variable(&name)];
    if !inside.chars().all(|c| c.is_alphanumeric() || "_-.,: ".contains(c)) {
        return None;
    }
    match close {
        '}' if inside.contains("..") => {
            let (from, to) = inside.split_once("..")?;
            glob_alternatives(&format!("{from}-{}", to.replace("..", ":")), ']')
        }
        '}' if inside.contains(',') => Some(inside.split(',').map(Into::into).collect()),
        '}' => Some(mark()),
        '>' => Some(mark()).filter(|_| !inside.is_empty()),
        _ => {
            let (range, step) = inside.split_once(':').unwrap_or((inside, "1"));
            let (from, to) = range.split_once('-')?;
            let step = step.parse::<usize>().ok().filter(|step| *step > 0)?;
            let width = from.len();
            if let (Ok(from), Ok(to)) = (from.parse::<u64>(), to.parse::<u64>()) {
                let numbers = (from..=to).step_by(step).take(MAX_GLOB_EXPANSIONS + 1);
                return Some(numbers.map(|n| format!("{n:0width$}")).collect());
            }
            let letter = |text: &str| text.parse::<char>().ok().filter(char::is_ascii_alphabetic);
            let letters = (letter(from)?..=letter(to)?).step_by(step).take(MAX_GLOB_EXPANSIONS + 1);
            Some(letters.map(String::from).collect())
        }
    }
}

/// Replaces the variables of loops in the host by lists of their values.
fn expand_loop_variables_in_host(url: &str, variables: &ShellVariables) -> String {
    let UrlParts { before_path: host, after_host: path, .. } = UrlParts::new(url);
    let mut host = host.to_string();
    for (name, list) in variables.loops() {
        host = host.replace(&mark_variable(name), list);
    }
    host + path
}

/// The origin and path of a URL. Variables that the text sets are substituted in the host.
fn resolve_origin_and_path(
    url: &str,
    variables: &ShellVariables,
    notes: &mut Notes,
) -> Option<OriginAndPath> {
    let mut url = url.to_string();
    for _ in 0..MAX_VARIABLE_DEPTH {
        let UrlParts { before_path: host, after_host: path, .. } = UrlParts::new(&url);
        let Some((start, rest)) = host.split_once(VARIABLE_START) else { break };
        let Some((name, end)) = rest.split_once(VARIABLE_END) else { break };
        let Some(value) = variables.get(name) else { break };
        let value = if end.is_empty() { value.trim_end_matches('/') } else { value };
        url = format!("{start}{value}{end}{path}");
    }
    let UrlParts { before_path: host, after_host: path, .. } = UrlParts::new(&url);
    if host.contains(VARIABLE_START) {
        notes.push(format!(
            "{} is a variable: type the cluster's address.",
            restore_variable_syntax(host)
        ));
        let path = if path.starts_with('/') { path.into() } else { format!("/{path}") };
        return Some(OriginAndPath { origin: String::new(), path });
    }
    parse_http_url(&url)
}

/// Replaces the double braces of Postman's variables by variable markers.
fn mark_postman_variables(text: &str) -> String {
    let is_name = |name: &str| {
        (1..60).contains(&name.len())
            && name.chars().all(|c| c.is_alphanumeric() || "_-.$ ".contains(c))
    };
    let mut parts = text.split("{{");
    let mut out = parts.next().unwrap_or_default().to_string();
    for part in parts {
        match part.split_once("}}").filter(|(name, _)| is_name(name)) {
            Some((name, after)) => {
                let name = name.trim().trim_start_matches('$');
                out.push_str(&mark_variable(name));
                out.push_str(after);
            }
            None => out.extend(["{{", part]),
        }
    }
    out
}

#[cfg(test)]
mod tests;
