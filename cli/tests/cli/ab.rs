//! `fwit ab` with builds that are nodes of the local cluster. One of them is slower.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::json;
use tempfile::TempDir;

/// Starts one node, and records its port and its data folder.
const START_NODE_COMMAND: &str = "echo $FWIT_PORT $FWIT_DATA >> \"$SEEN\"; exec \"$FWIT\" node --id 1 --nodes 1 \
    --port $FWIT_PORT --peer-port $((FWIT_PORT+10)) --data \"$FWIT_DATA\"";

fn ab_command(folder: &Path, args: &[&str]) -> Command {
    let plan = json!({
        "format": "fwit-plan", "name": "ab",
        "cluster": { "dialect": "insi", "nodes": [{ "name": "n1", "url": "http://192.0.2.1:1" }] },
        "load": { "entities": 4, "think_ms": 5, "warmup_s": 1, "duration_s": 2 },
        "mix": { "get": 9, "set": 1 },
        "subscribers": 0,
    });
    fs::write(folder.join("plan.json"), plan.to_string()).unwrap();
    let mut command = crate::fwit_command(folder, &["ab", "plan.json", "-o", "ab.fwit.json"]);
    command.args(args).env("FWIT", env!("CARGO_BIN_EXE_fwit"));
    command.env("SEEN", folder.join("seen")).env("TMPDIR", folder);
    command
}

/// Ports and data folders of the builds that were started.
fn started_build_ports_and_folders(folder: &Path) -> Vec<(u16, String)> {
    let text = fs::read_to_string(folder.join("seen")).unwrap_or_default();
    let line = |line: &str| {
        let (port, data) = line.split_once(' ').unwrap();
        (port.parse().unwrap(), data.to_owned())
    };
    text.lines().map(line).collect()
}

/// Waits until nothing listens on the ports, and the folders are gone.
fn assert_builds_cleaned_up(builds: &[(u16, String)]) {
    let deadline = Instant::now() + Duration::from_secs(30);
    for (port, data) in builds {
        let state =
            || [TcpStream::connect(("127.0.0.1", *port)).is_ok(), fs::exists(data).unwrap()];
        while state() != [false; 2] {
            assert!(Instant::now() < deadline, "{port}, {data}: {:?}", state());
            std::thread::yield_now();
        }
    }
}

#[test]
fn reports_slower_build_and_cleans_up() {
    let folder = TempDir::new().unwrap();
    let slow = format!("{START_NODE_COMMAND} --read-ms 30");
    let args = [
        "--a",
        START_NODE_COMMAND,
        "--b",
        &slow,
        "--pairs",
        "6",
        "--period",
        "2",
        "--fail-if-worse",
    ];
    let output = ab_command(folder.path(), &args).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let last = text.trim_end().lines().last().unwrap_or_default();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(last.starts_with("B: reads ") && last.contains(" slower"), "{text}\n{stderr}");
    assert_eq!(output.status.code(), Some(99), "{text}");
    let builds = started_build_ports_and_folders(folder.path());
    assert_eq!(builds.len(), 2, "{builds:?}");
    assert_builds_cleaned_up(&builds);
    // The file can be opened, and does not contain the commands.
    let saved = fs::read_to_string(folder.path().join("ab.fwit.json")).unwrap();
    assert!(!saved.contains("read-ms") && !saved.contains("192.0.2.1"));
    fwit_analysis::experiment::read_and_analyze_experiment(saved.as_bytes()).unwrap();
}

#[test]
fn reports_output_of_build_that_exits() {
    let folder = TempDir::new().unwrap();
    let args = ["--a", "echo no such disk; exit 3", "--b", START_NODE_COMMAND];
    let output = ab_command(folder.path(), &args).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(
        stderr.contains("A has exited (exit status: 3)") && stderr.contains("no such disk"),
        "{stderr}"
    );
}

#[test]
#[cfg(target_os = "linux")]
fn nodes_are_paused_and_killed_without_a_command() {
    let folder = TempDir::new().unwrap();
    let nodes = "echo $FWIT_PORT $FWIT_DATA >> \"$SEEN\"; for i in 1 2 3; do \"$FWIT\" node --id $i \
        --nodes 3 --port $FWIT_PORT --peer-port $((FWIT_PORT+10)) --data \"$FWIT_DATA\" & done; wait";
    let args = ["--a", nodes, "--b", nodes, "--pairs", "2", "--period", "4"];
    let mut command = ab_command(folder.path(), &args);
    // The protocol's own faults would need requests to the nodes.
    let mut protocol =
        fwit_plan::protocol::built_in_protocol("insi").unwrap().source_file().clone();
    protocol.faults.clear();
    let node = |port: u16| json!({ "name": format!("n{port}"), "url": format!("http://192.0.2.1:{port}") });
    let mut plan: serde_json::Value =
        serde_json::from_slice(&fs::read(folder.path().join("plan.json")).unwrap()).unwrap();
    plan["cluster"] =
        json!({ "dialect": "custom", "custom": protocol, "nodes": [node(1), node(2), node(3)] });
    plan["chaos"] = json!(["at 1s: pause n2 for 1s", "at 3s: kill n3"]);
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let output = command.output().unwrap();
    // 4: no pair counts, because this machine is busy.
    assert!(matches!(output.status.code(), Some(0 | 4)), "{output:?}");
    let (file, _) = fwit_analysis::experiment::read_and_analyze_experiment(
        &fs::read(folder.path().join("ab.fwit.json")).unwrap(),
    )
    .unwrap();
    for period in &file.periods {
        let events: Vec<&str> =
            period.run.timeline.iter().map(|e| e.description.as_str()).collect();
        assert_eq!(events, ["pause n2 for 1.00 s", "kill n3"]);
    }
    // A build with a killed node is started again before the next period.
    assert_eq!(started_build_ports_and_folders(folder.path()).len(), file.periods.len() + 1);
    assert_builds_cleaned_up(&started_build_ports_and_folders(folder.path()));

    plan["chaos"] = json!(["at 1s: cut n2"]);
    fs::write(folder.path().join("plan.json"), plan.to_string()).unwrap();
    let output = command.output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(stderr.contains("“cut” is not a fault") && stderr.contains("“kill any”"), "{stderr}");
}

/// A repository with a commit for each text of the file `version`.
fn create_repository(repo: &Path, versions: &[&str]) {
    fs::create_dir(repo).unwrap();
    run_git(repo, &["init", "--quiet"]);
    for version in versions {
        fs::write(repo.join("version"), version).unwrap();
        run_git(repo, &["add", "."]);
        run_git(repo, &["commit", "--quiet", "--allow-empty", "-m", version]);
    }
}

fn run_git(repo: &Path, args: &[&str]) -> String {
    let settings = ["-c", "user.name=a", "-c", "user.email=a@example.org"];
    let output = Command::new("git").args(settings).args(args).current_dir(repo).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "takes two minutes: `cargo xtask prove ab` runs it"]
fn the_slow_commit_is_found_and_an_interrupted_bisect_resumes() {
    let folder = TempDir::new().unwrap();
    let repo = folder.path().join("repository");
    create_repository(
        &repo,
        &["0", "0 second", "broken", "0 fourth", "20 guilty", "20 later", "20 last"],
    );
    let run = format!("{START_NODE_COMMAND} --read-ms $(cut -d' ' -f1 version)");
    let bisect = || {
        // `ab_command` also writes the plan.
        let mut command = ab_command(&repo, &[]);
        let seen = folder.path().join("seen");
        command
            .env("SEEN", &seen)
            .env("XDG_CACHE_HOME", folder.path())
            .env("TMPDIR", folder.path());
        let mut bisect_command =
            crate::fwit_command(&repo, &["bisect", "plan.json", "--good", "HEAD~6"]);
        bisect_command.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
        bisect_command.args(["--build", "! grep broken version", "--run", &run, "--period", "2"]);
        bisect_command
    };
    let output = bisect().output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success() && text.contains("“20 guilty”. Against the commit before: "),
        "{text}\n{stderr}"
    );
    assert_builds_cleaned_up(&started_build_ports_and_folders(folder.path()));
    // All commits have saved verdicts, so no build starts.
    let before = started_build_ports_and_folders(folder.path()).len();
    assert_eq!(String::from_utf8_lossy(&bisect().output().unwrap().stdout), text);
    assert_eq!(started_build_ports_and_folders(folder.path()).len(), before);
}

#[test]
fn revisions_run_one_at_a_time_and_a_killed_comparison_leaves_nothing() {
    let folder = TempDir::new().unwrap();
    let repo = folder.path().join("repository");
    create_repository(&repo, &["one", "two"]);
    let run = format!("cat version built >> \"$SEEN.versions\"; {START_NODE_COMMAND}");
    let args = [
        "--git",
        "HEAD~1..HEAD",
        "--build",
        "echo built > built",
        "--run",
        &run,
        "--one-at-a-time",
        "--pairs",
        "2",
        "--period",
        "2",
    ];
    let command = || {
        let mut command = ab_command(&repo, &args);
        command.env("SEEN", folder.path().join("seen")).env("TMPDIR", folder.path());
        command
    };
    let output = command().output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("A (") && text.contains("B ("), "{output:?}");
    let versions = fs::read_to_string(folder.path().join("seen.versions")).unwrap();
    assert_eq!(
        (versions.matches("onebuilt").count(), versions.matches("twobuilt").count()),
        (2, 2)
    );
    assert_eq!(run_git(&repo, &["worktree", "list"]).lines().count(), 1);

    // If `fwit ab` is killed while a build runs, its guard stops the build, and the next `fwit ab`
    // removes the worktrees.
    let before = started_build_ports_and_folders(folder.path()).len();
    let mut child = command().stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap());
    let mut line = String::new();
    while !line.contains(" of ") {
        line.clear();
        assert!(lines.read_line(&mut line).unwrap() > 0, "it ended before a period began");
    }
    child.kill().unwrap();
    child.wait().unwrap();
    // Only the killed process held the pipe, so the read returns.
    lines.read_to_string(&mut line).unwrap();
    assert!(started_build_ports_and_folders(folder.path()).len() > before);
    assert_builds_cleaned_up(&started_build_ports_and_folders(folder.path()));
    assert_eq!(run_git(&repo, &["worktree", "list"]).lines().count(), 3);
    let output = ab_command(&repo, &["--git", "no-such", "--run", "true"]).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(stderr.contains("no revision “no-such”"), "{stderr}");
    assert_eq!(run_git(&repo, &["worktree", "list"]).lines().count(), 1);
}

/// Runs `fwit ab` for a revision, with a build that prints its files and exits.
fn ab_stderr_for_revision(repo: &Path, revision: &str, extra_env: &[(&str, &str)]) -> String {
    let run = "cat version library/version; exit 3";
    let mut command = ab_command(repo, &["--git", revision, "--run", run]);
    command.env("TMPDIR", repo.parent().unwrap()).env("GIT_ALLOW_PROTOCOL", "file");
    let output = command.envs(extra_env.iter().copied()).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    String::from_utf8(output.stderr).unwrap()
}

/// GitHub and GitLab fetch only the last commit of the job's own branch.
#[test]
fn fetches_main_branch_and_submodules_in_shallow_ci_clone() {
    let folder = TempDir::new().unwrap();
    let path_of = |name: &str| folder.path().join(name);
    let allow = ["-c", "protocol.file.allow=always"];
    create_repository(&path_of("library"), &["the library"]);
    create_repository(&path_of("origin"), &["the main branch"]);
    let library = format!("file://{}", path_of("library").display());
    run_git(&path_of("origin"), &[&allow[..], &["submodule", "add", "--quiet", &library]].concat());
    run_git(&path_of("origin"), &["commit", "--quiet", "-m", "library"]);
    run_git(&path_of("origin"), &["branch", "-M", "main"]);
    run_git(&path_of("origin"), &["checkout", "--quiet", "-b", "change"]);
    fs::write(path_of("origin").join("version"), "the change").unwrap();
    run_git(&path_of("origin"), &["commit", "--quiet", "--all", "-m", "change"]);
    fs::create_dir(path_of("job")).unwrap();
    let origin = format!("file://{}", path_of("origin").display());
    run_git(&path_of("job"), &["init", "--quiet"]);
    run_git(&path_of("job"), &["remote", "add", "origin", &origin]);
    let refs = "+refs/heads/change:refs/remotes/pull/1/merge";
    run_git(&path_of("job"), &["fetch", "--quiet", "--no-tags", "--depth=1", "origin", refs]);
    run_git(&path_of("job"), &["checkout", "--quiet", "refs/remotes/pull/1/merge"]);
    run_git(&path_of("job"), &[&allow[..], &["submodule", "update", "--quiet", "--init"]].concat());

    let text = ab_stderr_for_revision(&path_of("job"), "origin/main", &[]);
    assert!(text.contains("the main branch") && text.contains("the library"), "{text}");
    // A search that is resumed fetches the submodules that it could not fetch before.
    let bisect = |protocols: &str| {
        let args = [
            "bisect",
            "--good",
            "HEAD~1",
            "--run",
            "cat library/version; exit 3",
            "--load",
            "true",
        ];
        let mut command = crate::fwit_command(path_of("origin"), &args);
        command.env("XDG_CACHE_HOME", path_of("cache")).env("GIT_ALLOW_PROTOCOL", protocols);
        String::from_utf8(command.output().unwrap().stderr).unwrap()
    };
    assert!(!bisect("https").contains("the library"));
    assert!(bisect("file").contains("the library"), "{}", bisect("file"));
    let text = ab_stderr_for_revision(&path_of("job"), "origin/nothing", &[]);
    assert!(text.contains("find remote ref") && text.contains("fetch-depth: 0"), "{text}");
    let text = ab_stderr_for_revision(&path_of("job"), "v1", &[]);
    assert!(text.contains("no revision “v1”") && text.contains("GIT_DEPTH: 0"), "{text}");
    // As in a container whose user does not own the files.
    let text = ab_stderr_for_revision(
        &path_of("job"),
        "HEAD",
        &[("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1")],
    );
    assert!(text.contains("dubious ownership") && text.contains("safe.directory"), "{text}");
}

#[cfg(target_os = "linux")]
#[test]
fn terminates_daemonized_process_with_its_build() {
    let folder = TempDir::new().unwrap();
    let daemon = "setsid sh -c 'echo $$ > \"$SEEN.id\"; exec sleep 7000' & \
                  until [ -s \"$SEEN.id\" ]; do sleep 0.01; done; exit 3";
    let output =
        ab_command(folder.path(), &["--a", daemon, "--b", START_NODE_COMMAND]).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let id = fs::read_to_string(folder.path().join("seen.id")).unwrap();
    assert!(!fs::exists(format!("/proc/{}", id.trim())).unwrap(), "it still runs");
}

#[test]
fn summary_line_reports_why_a_build_exited() {
    let folder = TempDir::new().unwrap();
    let dies = format!(
        "({START_NODE_COMMAND}) & until [ -e \"$SEEN.stop\" ]; do sleep 0.1; done; echo no such disk; exit 3"
    );
    let args = ["--a", START_NODE_COMMAND, "--b", &dies, "--pairs", "10", "--period", "2"];
    let mut command = ab_command(folder.path(), &args);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains(" of ")), "no period began");
    fs::write(folder.path().join("seen.stop"), "").unwrap();
    let mut text = String::new();
    child.stdout.take().unwrap().read_to_string(&mut text).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(4), "{text}");
    let last = text.trim_end().lines().last().unwrap();
    assert!(last.starts_with("B has exited (exit status: 3): no such disk. "), "{text}");
}

#[test]
fn rejects_conflicting_flags_before_building() {
    let folder = TempDir::new().unwrap();
    let repo = folder.path().join("repository");
    create_repository(&repo, &["one", "two"]);
    let built = folder.path().join("built");
    let build = format!("touch {}", built.display());
    let args = ["ab", "--git", "HEAD~1", "--build", &build, "--run", "true", "--load", "true"];
    let output = crate::fwit_command(&repo, &args).args(["--browsers", "2"]).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("--browsers"), "{output:?}");
    assert!(!built.exists());
}

#[test]
fn a_link_at_a_predictable_temporary_path_is_not_followed() {
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("victim"), "kept").unwrap();
    // `exec` keeps the shell's process id.
    let script =
        "ln -s victim fwit-ab-$$-a.log; exec \"$0\" ab --a 'exit 3' --b 'exit 3' --load true";
    let mut command = Command::new("sh");
    command.args(["-c", script, env!("CARGO_BIN_EXE_fwit")]).current_dir(&folder);
    assert_eq!(command.env("TMPDIR", folder.path()).output().unwrap().status.code(), Some(1));
    assert_eq!(fs::read_to_string(folder.path().join("victim")).unwrap(), "kept");
}
