//! Recognizes a loop that only waits for a value in a response. It has one `curl … | jq`, one test
//! that ends the loop when that output equals a text, one `sleep`, and otherwise only messages.

use fwit_plan::plan::duration::parse_duration_to_seconds;
use fwit_plan::protocol::file::{BodyConditionSpec, ExpectationSpec, RetrySpec};
use serde_json::Value;

use super::{
    COMMAND_OUTPUT_NAME, ShellCommand, find_jq, is_curl_program, jq_filter, jq_filter_to_pointer,
};
use crate::placeholders::{VARIABLE_END, VARIABLE_MARKERS, VARIABLE_START};

const LOOP_KEYWORDS: [&str; 3] = ["while", "until", "for"];
const LEADING_KEYWORDS: [&str; 6] = ["while", "until", "do", "if", "then", "fi"];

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

/// Marks the curl command of each such loop, and removes the loop's own commands.
pub(super) fn replace_polling_loops(commands: &mut [ShellCommand]) {
    for start in 0..commands.len() {
        let Some((polling, length)) = read_polling_loop(&commands[start..]) else { continue };
        for command in &mut commands[start..start + length] {
            command.args.clear();
            command.substitutions.iter_mut().for_each(|curl| curl.polling = Some(polling.clone()));
        }
    }
}

/// Also returns the number of its commands.
fn read_polling_loop(commands: &[ShellCommand]) -> Option<(Polling, usize)> {
    const MAX_COMMANDS: usize = 20;
    let keyword = commands.first()?.args.first()?.as_str();
    let is_end = |command: &ShellCommand| command.args == ["done"];
    let length = commands.iter().take(MAX_COMMANDS).position(is_end)?;
    let commands = Some(&commands[..length]).filter(|_| LOOP_KEYWORDS.contains(&keyword))?;
    let [curl] = Vec::from_iter(commands.iter().flat_map(|it| &it.substitutions))[..] else {
        return None;
    };
    let variable = curl.assignment.as_ref().map_or(COMMAND_OUTPUT_NAME, |it| &it.variable);
    let output = format!("{VARIABLE_START}{variable}{VARIABLE_END}");

    let (mut expected, mut intervals) = (Vec::new(), Vec::new());
    for (index, command) in commands.iter().enumerate() {
        let words = command.args.iter().map(String::as_str);
        let words = Vec::from_iter(words.skip_while(|word| LEADING_KEYWORDS.contains(word)));
        match words[..] {
            ["[" | "[[", tested, operator, text, "]" | "]]"] if tested == output => {
                let is_equal = operator == "=" || operator == "==";
                let ends_if_equal = match (index, keyword) {
                    (0, "while") => operator == "!=",
                    (0, _) => is_equal,
                    _ => is_equal && commands.get(index + 1).is_some_and(is_break_on_success),
                };
                expected.push(ends_if_equal.then_some(text)?);
            }
            ["sleep", interval] => intervals.push(interval),
            [] | ["for" | "true" | ":" | "echo" | "printf" | "break", ..] => {}
            [_] if !command.substitutions.is_empty() => {}
            _ => return None,
        }
    }

    let ([expected], [interval]) = (&expected[..], &intervals[..]) else { return None };
    let condition = BodyConditionSpec {
        pointer: Some(curl.output_pointer.clone()?),
        // As jq prints it, `true` is no string.
        is: Some(
            fwit_plan::json::parse_json(expected.as_bytes()).unwrap_or(Value::from(*expected)),
        ),
        ..BodyConditionSpec::default()
    };
    let interval_s = parse_duration_to_seconds(interval).filter(|s| *s > 0.0)?;
    let is_understood = is_curl_program(curl.args.first()?)
        && !expected.contains(VARIABLE_MARKERS)
        && condition.is != Some(Value::Null);
    let expect = ExpectationSpec { condition, ..ExpectationSpec::default() };
    is_understood.then(|| (Polling { expect, interval_s }, length + 1))
}

/// After `||`, a command is marked as conditional.
fn is_break_on_success(command: &ShellCommand) -> bool {
    command.control.is_none() && command.args.last().is_some_and(|word| word == "break")
}
