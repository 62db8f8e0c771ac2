//! `--number`: finds a number in a benchmark's output with a regular expression.

use anyhow::{Context as _, Result, ensure};
use regex_lite::Regex;

/// A number that `--number NAME=REGEX` selects.
pub struct SelectedNumber {
    pub name: String,
    /// The whole flag as an expression, for an output that has `NAME=` before the number.
    with_name: Regex,
    without_name: Regex,
}

impl SelectedNumber {
    pub fn parse(flag: &str) -> Result<SelectedNumber> {
        let usage_message = || {
            format!("--number {flag}: write NAME=REGEX with one group, such as 'p99=([0-9.]+) ms'")
        };
        let (name, expression) = flag.split_once('=').with_context(usage_message)?;
        let without_name = Regex::new(&format!("(?m){expression}")).with_context(usage_message)?;
        // The whole match counts as a capture too.
        let has_one_group = without_name.captures_len() == 2;
        ensure!(has_one_group && !name.is_empty(), usage_message());
        let with_name = Regex::new(&format!("(?m){}=(?:{expression})", regex_lite::escape(name)))?;
        Ok(SelectedNumber { name: name.to_owned(), with_name, without_name })
    }

    /// The last match, and the rest of its line, which may have the unit.
    pub fn find_in<'t>(&self, text: &'t str) -> Option<(&'t str, &'t str)> {
        let last_match = |expression: &Regex| expression.captures_iter(text).last()?.get(1);
        let found = last_match(&self.with_name).or_else(|| last_match(&self.without_name))?;
        Some((found.as_str(), text[found.end()..].lines().next().unwrap_or_default()))
    }
}
