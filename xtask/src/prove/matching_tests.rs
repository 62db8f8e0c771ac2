//! Runs the tests that match a filter, and fails if there are none.

use std::process::Command;

use anyhow::{Result, ensure};

use crate::process;

/// Runs a `cargo test` command. Cargo succeeds if a filter matches no test, for example after a
/// rename, so that case is an error here.
pub(super) fn run_tests_requiring_match(command: &mut Command) -> Result<()> {
    let mut has_passed_test = false;
    let outcome = process::run_command(command, |line| {
        has_passed_test |= line.is_some_and(is_passed_tests_summary);
        line.inspect(|line| eprintln!("{line}"));
    })?;
    let name = process::format_command(command);
    ensure!(outcome.success, "`{name}` failed: {}", outcome.failure_reason());
    ensure!(
        has_passed_test,
        "`{name}` ran no test: correct the filter in xtask/src/prove/catalog.rs"
    );
    Ok(())
}

/// Whether a line is the test harness's summary of at least one passed test.
fn is_passed_tests_summary(line: &str) -> bool {
    line.strip_prefix("test result: ok. ").is_some_and(|counts| !counts.starts_with("0 passed"))
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_that_matches_no_test_fails_the_proof() {
        let run = |summary| run_tests_requiring_match(Command::new("echo").arg(summary));
        run("test result: ok. 10 passed; 0 failed").unwrap();
        let error = run("test result: ok. 0 passed; 0 failed; 9 filtered out").unwrap_err();
        assert!(error.to_string().contains("ran no test"), "{error}");
    }
}
