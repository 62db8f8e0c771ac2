//! Reads a child's output line by line.

use std::collections::VecDeque;
use std::io::{BufRead as _, BufReader, Read};
use std::process::Child;
use std::sync::mpsc;
use std::{fmt, thread};

/// Number of lines of a command's output that are kept for its error.
const MAX_TAIL_LINES: usize = 40;

/// The last lines of standard output and standard error, in the order of their arrival. It is
/// displayed with one line each.
#[derive(Debug, Default)]
pub struct OutputTail(VecDeque<String>);

impl OutputTail {
    /// Appends a line, and drops the oldest beyond [`MAX_TAIL_LINES`].
    pub fn push(&mut self, line: String) {
        if self.0.len() == MAX_TAIL_LINES {
            self.0.pop_front();
        }
        self.0.push_back(line);
    }

    pub fn lines(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }
}

impl fmt::Display for OutputTail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&Vec::from_iter(self.lines()).join("\n"))
    }
}

/// Takes the child's piped standard output and standard error, and returns the lines of both. The
/// channel disconnects when both have ended.
pub fn read_output_lines(child: &mut Child) -> mpsc::Receiver<String> {
    let (sender, lines) = mpsc::channel();
    if let Some(out) = child.stdout.take() {
        forward_lines(out, sender.clone());
    }
    if let Some(err) = child.stderr.take() {
        forward_lines(err, sender);
    }
    lines
}

/// Sends each line of a stream to a channel, from a thread that ends with the stream.
fn forward_lines(stream: impl Read + Send + 'static, lines: mpsc::Sender<String>) {
    thread::spawn(move || {
        let mut stream = BufReader::new(stream);
        let mut line = Vec::new();
        while matches!(stream.read_until(b'\n', &mut line), Ok(n) if n > 0) {
            let text = String::from_utf8_lossy(&line).trim_end_matches(['\n', '\r']).to_owned();
            line.clear();
            // Keep reading even without a receiver: a full pipe would block the child.
            let _ = lines.send(text);
        }
    });
}
