//! Tells the user that a file is still being read.

use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use crate::terminal;

/// Time between two notices that a file is still being read.
const NOTICE_INTERVAL: Duration = Duration::from_secs(10);

/// Prints every few seconds that a file is still being read, until the returned sender is dropped.
/// A small archive can contain gigabytes.
pub fn spawn_still_reading_notices(name: &str) -> mpsc::Sender<()> {
    let (done, until_done) = mpsc::channel();
    let name = terminal::replace_control_chars_with_spaces(name);
    let start = Instant::now();
    thread::spawn(move || {
        while until_done.recv_timeout(NOTICE_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
            let seconds = start.elapsed().as_secs();
            terminal::print_stderr_line(&format!("Still reading {name} after {seconds} s."));
        }
    });
    done
}
