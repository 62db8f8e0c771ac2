//! Strips line prefixes and ANSI escape codes from text that was captured from a container log, a
//! CI job or a terminal.
//!
//! Invariant: text without such prefixes and codes passes through unchanged.

use std::io::Read;

use anstream::adapter::StripBytes;

use crate::input::{ChunkReader, ChunkSource};

const CHUNK_BYTES: usize = 64 * 1024;
/// This much of a text is searched for escape codes.
const DETECTION_BYTES: usize = 4096;
/// Only binary files have bytes below this one.
const BACKSPACE: u8 = 0x08;

/// Describes a text that has escape codes, line prefixes, or both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogDecoration {
    has_prefixes: bool,
}

impl LogDecoration {
    /// Inspects the start of a text. Returns `None` if it has neither prefixes nor escape codes.
    pub(crate) fn detect(head: &[u8]) -> Option<LogDecoration> {
        let start = head.get(..head.len().min(DETECTION_BYTES)).unwrap_or_default();
        if start.iter().any(|b| *b < BACKSPACE) {
            return None;
        }
        if !start.windows(2).any(|two| two == b"\x1b[") {
            return has_line_prefixes(head).then_some(LogDecoration { has_prefixes: true });
        }
        let mut plain = Vec::new();
        let codes = LogDecoration { has_prefixes: false };
        // Reading from memory does not fail.
        let _ = ChunkReader::new(codes.stripping_reader(head)).read_to_end(&mut plain);
        Some(LogDecoration { has_prefixes: has_line_prefixes(&plain) })
    }

    /// Wraps a reader so that prefixes and escape codes are removed.
    pub(crate) fn stripping_reader<R: Read>(self, inner: R) -> LogStripper<R> {
        let start = self.has_prefixes.then(Vec::new);
        LogStripper {
            inner,
            log: self,
            codes: StripBytes::new(),
            line_start: start,
            buffer: vec![0; CHUNK_BYTES],
        }
    }
}

/// Removes prefixes and escape codes from a stream.
pub(crate) struct LogStripper<R> {
    inner: R,
    log: LogDecoration,
    codes: StripBytes,
    /// The beginning of a line, in which the prefix may not have ended yet. `None` after it.
    line_start: Option<Vec<u8>>,
    buffer: Vec<u8>,
}

impl<R: Read> LogStripper<R> {
    fn feed_byte(&mut self, byte: u8, out: &mut Vec<u8>) {
        let Some(start) = &mut self.line_start else {
            out.push(byte);
            if byte == b'\n' && self.log.has_prefixes {
                self.line_start = Some(Vec::new());
            }
            return;
        };
        start.push(byte);
        if byte == b'\n' {
            out.extend_from_slice(strip_log_prefixes(start));
            start.clear();
        } else if start.len() >= MAX_PREFIX_BYTES {
            out.extend_from_slice(strip_log_prefixes(start));
            self.line_start = None;
        }
    }
}

impl<R: Read> ChunkSource for LogStripper<R> {
    fn next_chunk(&mut self, out: &mut Vec<u8>) -> std::io::Result<bool> {
        let read = self.inner.read(&mut self.buffer)?;
        let buffer = std::mem::take(&mut self.buffer);
        let mut codes = std::mem::take(&mut self.codes);
        let text = codes.strip_next(buffer.get(..read).unwrap_or_default());
        text.flatten().for_each(|byte| self.feed_byte(*byte, out));
        (self.buffer, self.codes) = (buffer, codes);
        if read == 0 {
            let start = self.line_start.take().unwrap_or_default();
            out.extend_from_slice(strip_log_prefixes(&start));
        }
        Ok(read > 0 || !out.is_empty())
    }
}

/// Lines that are examined to find out whether a text has prefixes.
const DETECTION_LINES: usize = 50;

/// Whether nearly all lines begin with a prefix.
fn has_line_prefixes(head: &[u8]) -> bool {
    let lines = head.split(|b| *b == b'\n').filter(|line| !line.trim_ascii().is_empty());
    if is_pipe_separated_table(lines.clone()) {
        return false;
    }
    let has_prefix = |line: &[u8]| strip_log_prefixes(line).len() < line.len();
    let first = lines.clone().next().unwrap_or_default();
    let prefixed: Vec<bool> = lines.take(DETECTION_LINES).map(has_prefix).collect();
    let unprefixed_count = prefixed.iter().filter(|has| !**has).count();
    match prefixed.as_slice() {
        // Autocannon writes all of its JSON in one line.
        [has] => *has && strip_log_prefixes(first).starts_with(b"{"),
        // The last line may be a shell prompt, which has no prefix.
        [before @ .., _] => {
            before.iter().all(|has| *has) || unprefixed_count * 10 <= prefixed.len()
        }
        [] => false,
    }
}

/// Whether the lines are a table separated by `|`: each has the same number of bars, and the text
/// before the first bar varies, so it is not a container name.
fn is_pipe_separated_table<'l>(lines: impl Iterator<Item = &'l [u8]>) -> bool {
    let bars = |line: &[u8]| line.iter().filter(|b| **b == b'|').count();
    let first = |line: &'l [u8]| line.split(|b| *b == b'|').next().unwrap_or_default();
    // There may be a title above.
    let mut rows = lines.skip_while(|line| bars(line) == 0).take(3);
    let Some(header) = rows.next().filter(|header| bars(header) > 1) else { return false };
    let rows: Vec<_> = rows.collect();
    rows.iter().all(|row| bars(row) == bars(header))
        && (rows.is_empty() || rows.iter().any(|row| first(row) != first(header)))
}

const MAX_PREFIX_BYTES: usize = 300;

/// The text of a line without its prefixes, such as `web-1  | ` and `2026-11-27T21:27:08.37Z `.
fn strip_log_prefixes(line: &[u8]) -> &[u8] {
    let start = line.get(..line.len().min(MAX_PREFIX_BYTES)).unwrap_or_default();
    let Some(text) = start.utf8_chunks().next().map(|chunk| chunk.valid()) else { return line };
    let mut rest = text;
    while let Some(after) = strip_one_prefix(rest) {
        rest = after;
    }
    line.get(text.len() - rest.len()..).unwrap_or_default()
}

fn strip_one_prefix(text: &str) -> Option<&str> {
    // GitLab writes the number of the stream after the time: `01O `.
    let stream = text.get(..3).is_some_and(|t| t.starts_with("0") && t.ends_with(['O', 'E']));
    if let (true, Some(rest)) = (stream, text.get(3..)) {
        return rest.strip_prefix([' ', '+']);
    }
    if let Some(rest) = text.strip_prefix("> ") {
        return Some(rest);
    }
    if let Some(inside) = text.strip_prefix('[') {
        let (inside, rest) = inside.split_once("] ")?;
        return (!inside.contains(['"', '{', '[', ','])).then_some(rest);
    }
    // Docker Compose: a name, spaces and a bar.
    if let Some((name, rest)) = text.split_once("| ")
        && is_container_or_step_name(name.trim_end())
    {
        return Some(rest);
    }
    // Argo and others: a name and a colon.
    if let Some((name, rest)) = text.split_once(':')
        && is_container_or_step_name(name.trim_start())
        && rest.starts_with([' ', '\t'])
        // redis-benchmark begins its lines with the test's name.
        && (rest.contains(':') || !rest.contains(" requests per second"))
    {
        return rest.get(1..);
    }
    // `gh run view --log`: the names of job and step.
    let mut columns = text.splitn(3, '\t');
    if let (Some(_), Some(_), Some(rest)) = (columns.next(), columns.next(), columns.next())
        && strip_timestamp(rest).is_some()
    {
        return Some(rest);
    }
    strip_timestamp(text).or_else(|| strip_syslog_prefix(text))
}

/// Whether a text may be the name of a container or of a step. Numbers are columns of a table.
fn is_container_or_step_name(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        && text.contains(|c: char| c.is_ascii_alphabetic())
        // k6 fills the names of its metrics with dots.
        && !text.ends_with("..")
}

/// Strips a timestamp (`2026-11-27T21:27:08.37Z`, `21:27:08`) and the space after it.
fn strip_timestamp(text: &str) -> Option<&str> {
    let (time, rest) = text.split_once(' ')?;
    let (date, clock) = time.split_once('T').unwrap_or(("", time));
    let is_date = date.is_empty() || date.len() == 10 && date.matches('-').count() == 2;
    let is_clock = clock.len() >= 8
        && clock.matches(':').count() >= 2
        && clock.chars().all(|c| c.is_ascii_digit() || ":.+-Z".contains(c));
    (is_date && is_clock).then_some(rest)
}

/// Strips a prefix such as `Nov 27 21:27:08 host wrk[123]: `.
fn strip_syslog_prefix(text: &str) -> Option<&str> {
    let month =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let (before, rest) = text.split_once("]: ")?;
    let has_time = before.split(' ').any(|word| word.matches(':').count() == 2);
    (has_time && month.iter().any(|name| before.starts_with(name))).then_some(rest)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn strip_log_decoration(text: &str) -> String {
        let mut all = String::new();
        let log = LogDecoration { has_prefixes: true };
        ChunkReader::new(log.stripping_reader(text.as_bytes())).read_to_string(&mut all).unwrap();
        all
    }

    #[test]
    fn strips_prefixes_of_known_log_formats() {
        let text = "{\n  \"a\": [1, 2]\n}\n";
        for prefix in [
            "2026-11-27T21:27:08.3712345Z ",
            "2026-11-27T21:27:08.371234Z 01O ",
            "[2026-11-27T21:27:08.371Z] ",
            "21:27:08  ",
            "k6-1  | ",
            "run-benchmark: ",
            "    run-benchmark:\t",
            "\u{1b}[36mk6-1  | \u{1b}[0m",
            "[pod/k6-abc/k6] ",
            "[pod/k6-abc/k6] 2026-11-27T21:27:08.37Z ",
            "Nov 27 21:27:08 host k6[123]: ",
            "test\tRun k6\t2026-11-27T21:27:08.3712345Z ",
            "> ",
        ] {
            let logged: String = text.lines().map(|line| format!("{prefix}{line}\n")).collect();
            assert!(LogDecoration::detect(logged.as_bytes()).is_some(), "{prefix:?}");
            let lines: Vec<_> =
                strip_log_decoration(&logged).lines().map(|line| line.trim().to_string()).collect();
            assert_eq!(lines, ["{", "\"a\": [1, 2]", "}"], "{prefix:?}");
        }
    }

    #[test]
    fn strips_ansi_escape_codes() {
        for text in
            ["a\u{1b}[1;32mb\u{1b}[0mc", "\u{1b}]0;me@host: ~\u{7}abc", "\u{1b}]0;x\u{1b}\\abc"]
        {
            assert_eq!(strip_log_decoration(text), "abc", "{text:?}");
        }
    }

    #[test]
    fn keeps_columns_of_colored_tables() {
        let table = "\u{1b}[36mfirst\u{1b}[0m line\na | 1 | 2\nb | 3 | 4\n";
        assert_eq!(
            LogDecoration::detect(table.as_bytes()),
            Some(LogDecoration { has_prefixes: false })
        );
    }

    #[test]
    fn a_single_line_may_have_a_prefix() {
        assert!(LogDecoration::detect(b"2026-11-27T21:27:08.37Z {\"a\": 1}\n").is_some());
        assert_eq!(LogDecoration::detect(b"2026-11-27T21:27:08.37Z started\n"), None);
        assert_eq!(LogDecoration::detect(b"{\"a\": 1}"), None);
    }

    #[test]
    fn detects_no_prefixes_in_plain_result_files() {
        for text in [
            "2026-11-27 21:27:08,20,a\n2026-11-27 21:27:09,20,b\n",
            "21:27:08,20,a\n21:27:09,20,b\n",
            "{\"a\": 1}\n{\"a\": 2}\n",
            "[\n  {\"a\": 1},\n  {\"a\": 2}\n]\n",
            "[1, 2]\n[3, 4]\n",
            "a|b|c\n1|2|3\n",
            "a | b | c\n1 | 2 | 3\n",
            "Monday\n\na | b | c\nd | 2 | 3\ne | 2 | 3\nf | 2 | 3\n",
            "Requests/sec: 5\nTransfer/sec: 6\n",
        ] {
            assert!(LogDecoration::detect(text.as_bytes()).is_none(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn leaves_unprefixed_lines_of_any_length_unchanged(lines in proptest::collection::vec("[a-z,. é]{0,700}", 0..5)) {
            let text = lines.join("\n");
            prop_assert_eq!(strip_log_decoration(&text), text);
        }

        #[test]
        fn output_is_never_longer_than_input(text in "\\PC{0,200}") {
            prop_assert!(strip_log_decoration(&text).len() <= text.len());
        }
    }
}
