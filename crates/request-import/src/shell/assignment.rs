//! Recognizes a variable that gets a value from a response: `ID=$(curl … | jq -r .id)`.

use fwit_plan::protocol::file::CaptureSpec;

use super::ShellCommand;
use super::curl_program::is_curl_program;
use super::jq::{find_jq, jq_filter, jq_filter_to_pointer};
use super::text_filters::{
    find_cookie_in_jar, find_filtered_cookie, find_filtered_header, find_grep_pattern,
};
use crate::variable_markers::{VARIABLE_END, VARIABLE_START};

/// `TOKEN=$(curl … | jq -r .token)`, or `TOKEN=$(echo "$RESPONSE" | jq -r .token)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OutputAssignment {
    pub variable: String,
    /// The variable that has the response, if the command is not curl.
    pub source: Option<String>,
    /// Where the response has the value. `None` if the filter is not understood.
    pub place: Option<CaptureSpec>,
    /// Whether the filter reads the header `Location`.
    pub is_from_location: bool,
    /// A place that only a flow can use: a pattern, or a cookie in curl's file of cookies.
    pub flow_place: Option<CaptureSpec>,
}

/// Marks the command that has the response, in a substitution that follows `NAME=`. Each command
/// of the pipeline has at least one word.
pub(super) fn mark_assignment(word_before: Option<&str>, pipeline: &mut [ShellCommand]) {
    let Some(variable) = word_before.and_then(|word| word.strip_suffix('=')) else { return };
    let curl =
        pipeline.iter().position(|command| command.args.iter().any(|word| is_curl_program(word)));
    if let Some(curl) = curl {
        pipeline[curl].assignment = Some(from_curl(variable, pipeline, curl));
    } else if let Some(assignment) = from_earlier_response(variable, pipeline)
        && let Some(first) = pipeline.first_mut()
    {
        first.assignment = Some(assignment);
    }
}

/// `curl` is the index of the command that sends the request.
fn from_curl(variable: &str, pipeline: &[ShellCommand], curl: usize) -> OutputAssignment {
    let filters = &pipeline[curl + 1..];
    let jq = find_jq(pipeline);
    let pointer = match jq.and_then(jq_filter) {
        Some(filter) => jq_filter_to_pointer(filter),
        // The empty pointer is the whole body.
        None => filters.is_empty().then(String::new),
    };
    let header = if jq.is_none() { find_filtered_header(&pipeline[curl..]) } else { None };
    let cookie = header.as_ref().and_then(|_| find_filtered_cookie(filters));
    let is_from_location = header.as_deref() == Some("location");
    let place = cookie
        .map(CaptureSpec::Cookie)
        .or(header.map(CaptureSpec::Header))
        .or(pointer.map(CaptureSpec::Pointer));
    OutputAssignment {
        variable: variable.into(),
        source: None,
        place,
        is_from_location,
        flow_place: find_grep_pattern(filters),
    }
}

/// `None` unless the pipeline passes a variable to jq, or reads curl's file of cookies.
fn from_earlier_response(variable: &str, pipeline: &[ShellCommand]) -> Option<OutputAssignment> {
    let jq = find_jq(pipeline);
    let source = jq.and(pipeline.first()).and_then(input_variable);
    let flow_place = find_cookie_in_jar(pipeline);
    if source.is_none() && flow_place.is_none() {
        return None;
    }
    let place = jq.and_then(jq_filter).and_then(jq_filter_to_pointer).map(CaptureSpec::Pointer);
    Some(OutputAssignment {
        variable: variable.into(),
        source,
        place,
        is_from_location: false,
        flow_place,
    })
}

/// `RESPONSE` for `echo "$RESPONSE"`, or for `jq .id <<< "$RESPONSE"`.
fn input_variable(command: &ShellCommand) -> Option<String> {
    let input = command.stdin.as_ref().or(command.args.last())?.trim();
    Some(input.strip_prefix(VARIABLE_START)?.strip_suffix(VARIABLE_END)?.to_string())
}
