//! Recognizes a loop that only waits for a value in a response:
//! `until [ "$(curl … | jq -r .state)" = done ]; do sleep 1; done`.

use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_plan::protocol::file::{BodyConditionSpec, ExpectationSpec, RetrySpec};
use serde_json::Value;

use super::{ShellCommand, find_jq, is_curl_program, jq_filter, jq_filter_to_pointer};
use crate::placeholders::{VARIABLE_MARKERS, VARIABLE_START};

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Polling {
    pub expect: ExpectationSpec,
    /// That of its `sleep`, s.
    pub interval_s: f64,
}

impl Polling {
    /// A shell waits for ever, but `retry` needs a deadline.
    pub fn to_retry(&self) -> RetrySpec {
        const MIN_DEADLINE_S: f64 = 60.0;
        const MAX_DEADLINE_S: f64 = 3_600.0;
        const MIN_TRIES: f64 = 10.0;
        let deadline_s = (MIN_TRIES * self.interval_s).clamp(MIN_DEADLINE_S, MAX_DEADLINE_S);
        let every = format!("{}s", self.interval_s.min(deadline_s));
        RetrySpec { every: Some(every.into()), deadline: format!("{deadline_s}s").into() }
    }
}

/// What `curl … | jq -r .state` selects of the response.
pub(super) fn find_output_pointer(pipeline: &[ShellCommand]) -> Option<String> {
    jq_filter_to_pointer(jq_filter(find_jq(pipeline).filter(|_| pipeline.len() == 2)?)?)
}

/// Marks the curl command in the condition of such a loop, and removes the loop's own commands.
pub(super) fn replace_polling_loops(commands: &mut [ShellCommand]) {
    for start in 0..commands.len() {
        let Some((polling, length)) = read_polling_loop(&commands[start..]) else { continue };
        commands[start].substitutions[0].polling = Some(polling);
        commands[start..start + length].iter_mut().for_each(|command| command.args.clear());
    }
}

/// Also returns the number of its commands.
fn read_polling_loop(commands: &[ShellCommand]) -> Option<(Polling, usize)> {
    let (head, rest) = commands.split_first()?;
    let words = Vec::from_iter(head.args.iter().map(String::as_str));
    let (["until", "[" | "[[", output, "=" | "==", expected, "]" | "]]"]
    | ["while", "[" | "[[", output, "!=", expected, "]" | "]]"]) = words[..]
    else {
        return None;
    };
    let [curl] = &head.substitutions[..] else { return None };
    let is_plain = output.starts_with(VARIABLE_START) && !expected.contains(VARIABLE_MARKERS);
    if !is_plain || !is_curl_program(curl.args.first()?) {
        return None;
    }

    // `do` may have a line of its own.
    let length = rest.iter().take(3).position(|command| command.args == ["done"])?;
    let body = Vec::from_iter(rest[..length].iter().flat_map(|it| &it.args).map(String::as_str));
    let ["do", "sleep", interval] = body[..] else { return None };
    let condition = BodyConditionSpec {
        pointer: Some(curl.output_pointer.clone()?),
        // As jq prints it, `true` is no string.
        is: Some(fwit_plan::json::parse_json(expected.as_bytes()).unwrap_or(Value::from(expected))),
        ..BodyConditionSpec::default()
    };
    let interval_s = parse_duration_to_seconds(interval).filter(|s| *s > 0.0)?;
    let is_understood = condition.is != Some(Value::Null);
    let expect = ExpectationSpec { condition, ..ExpectationSpec::default() };
    is_understood.then(|| (Polling { expect, interval_s }, length + 2))
}
