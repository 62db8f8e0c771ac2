//! The values that a script assigns to its variables.

mod assignments;
mod substitution;

use std::collections::BTreeMap;

pub(super) use self::assignments::record_variable_assignments;
pub(super) use self::substitution::{MAX_VARIABLE_DEPTH, substitute_non_secret_variables};

/// No variable's name can have this sign, so it gives the variables of loops keys of their own.
const LOOP_KEY_PREFIX: char = '@';

/// The variables that are set in a script. Those of loops are only substituted in hosts, so
/// [`ShellVariables::get`] does not find them by their names.
#[derive(Default)]
pub(super) struct ShellVariables {
    by_key: BTreeMap<String, String>,
}

impl ShellVariables {
    fn set(&mut self, name: &str, value: &str) {
        self.by_key.insert(name.into(), value.into());
    }

    fn set_loop(&mut self, name: &str, values: &[String]) {
        self.by_key.insert(format!("{LOOP_KEY_PREFIX}{name}"), format!("{{{}}}", values.join(",")));
    }

    pub fn get(&self, name: &str) -> Option<&String> {
        self.by_key.get(name)
    }

    /// The name of each loop's variable, with its values in curl's list syntax: `{a,b}`.
    pub fn loops(&self) -> impl Iterator<Item = (&str, &str)> {
        self.iter()
            .filter_map(|(key, list)| Some((key.strip_prefix(LOOP_KEY_PREFIX)?, list.as_str())))
    }

    /// The keys and values of all variables. Except for a loop, the key is the name.
    pub fn iter(&self) -> impl Iterator<Item = (&String, &String)> {
        self.by_key.iter()
    }

    /// `keep` gets the same keys and values as [`ShellVariables::iter`] yields.
    pub fn retain(&mut self, keep: impl Fn(&String, &String) -> bool) {
        self.by_key.retain(|key, value| keep(key, value));
    }
}
