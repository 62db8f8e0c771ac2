//! Lowers the CPU priority of a command.

use std::process::Command;

use crate::tools::find_on_path;

/// Returns the command with so low a CPU priority that it uses only what other builds leave idle.
/// Builds that share a core evict each other's data from its caches, and take longer together.
pub fn with_low_priority(command: Command) -> Command {
    let Some(nice) = find_on_path("nice") else { return command };
    let mut niced = Command::new(nice);
    niced.args(["-n", "15"]).arg(command.get_program()).args(command.get_args());
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => niced.env(name, value),
            None => niced.env_remove(name),
        };
    }
    if let Some(folder) = command.get_current_dir() {
        niced.current_dir(folder);
    }
    niced
}

// Only GNU's `nice` prints the niceness.
#[cfg(target_os = "linux")]
#[cfg(test)]
mod tests {
    use super::*;
    use crate::process;

    #[test]
    fn low_priority_command_keeps_its_directory_and_env() {
        let mut command = Command::new("sh");
        command.args(["-c", "echo $PWD $SET ${HOME-none}; nice"]);
        command.current_dir("/").env("SET", "yes").env_remove("HOME");
        let plain = process::capture_stdout(&mut command).unwrap();
        let lower = process::capture_stdout(&mut with_low_priority(command)).unwrap();
        let niceness: i32 = plain.strip_prefix("/ yes none\n").unwrap().parse().unwrap();
        assert_eq!(lower, format!("/ yes none\n{}", (niceness + 15).min(19)));
    }
}
