//! Scripts rely on the flags, JSON fields, metric names and JUnit test names of a release, so none
//! of them may disappear. `fixtures/contract.txt` lists them.
//!
//! To add the names of a release, run this test with `FWIT_RELEASE` set to that release's binary.
//! Lines are never removed.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

use serde_json::{Value, json};
use tempfile::TempDir;

const CONTRACT_PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/contract.txt");

/// The name of an output, and a shell command that prints it. Later commands read earlier files.
const JSON_OUTPUTS: &[(&str, &str)] = &[
    ("plan", "$FWIT plan quick"),
    ("protocol", "echo 'curl -X PUT http://a.test/v1/k1 -d x' | $FWIT protocol -"),
    ("run", "$FWIT run plan.json --sim --junit run.xml -o - | tee run.json"),
    ("run", "$FWIT run other.json --sim -o - | tee other-run.json"),
    ("compare", "$FWIT compare run.json other-run.json --json"),
    ("capacity", "$FWIT capacity quick --sim --time 30 --at-most 200 --json -o capacity.json"),
    ("experiment", "$FWIT experiment experiment.json --sim --junit experiment.xml -o -"),
    (
        "ab",
        "$FWIT ab --a 'sleep 600' --b 'sleep 600' --ready true --pairs 6 --json --junit ab.xml \
         -o ab.json --load 'echo $FWIT_SIDE >> calls; echo put: $(wc -l < calls) ms'",
    ),
    ("ab file", "cat ab.json"),
    (
        "bisect",
        "git init -q . && for n in 1 2; do echo $n > n; git add n; git -c user.name=a \
         -c user.email=a@example.org commit -qm $n; done; $FWIT bisect --good HEAD~1 --json \
         --run 'echo $PWD > $HOME/$FWIT_SIDE; exec sleep 600' --ready 'test -s $HOME/$FWIT_SIDE' \
         --load 'echo >> $HOME/calls; echo put: $(cat $(cat $HOME/$FWIT_SIDE)/n)0$(($(wc -l < $HOME/calls) % 7)) ms'",
    ),
];

struct BinaryUnderTest {
    path: PathBuf,
    folder: TempDir,
}

impl BinaryUnderTest {
    fn run_script(&self, script: &str) -> String {
        let mut command = Command::new("sh");
        command.args(["-c", script]).current_dir(&self.folder).stdin(Stdio::null());
        command.env("FWIT", &self.path).env("HOME", self.folder.path());
        command.env_remove("XDG_CACHE_HOME").env_remove("GITHUB_STEP_SUMMARY");
        let output = command.output().unwrap();
        assert!(!output.stdout.is_empty(), "{script}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn write_input_files(&self) {
        let mut plan: Value = serde_json::from_str(&self.run_script("$FWIT plan quick")).unwrap();
        plan["load"]["duration_s"] = json!(60);
        plan["load"]["entities"] = json!(3);
        let experiment = json!({
            "format": "fwit-experiment", "version": 3, "name": "x", "seed": 1, "base": plan,
            "arms": [{ "name": "A", "changes": {} }, { "name": "B", "changes": { "load.entities": 4 } }],
            "design": { "pairs": 6, "period_s": 4, "settle_s": 1 },
        });
        let write = |name, file: &Value| fs::write(self.folder.path().join(name), file.to_string());
        write("experiment.json", &experiment).unwrap();
        (plan["verify"], plan["thresholds"]) = (json!(true), json!(["get.cluster.p95 < 1s"]));
        write("plan.json", &plan).unwrap();
        (plan["seed"], plan["thresholds"]) = (json!(2), json!(["errors < 1%"]));
        write("other.json", &plan).unwrap();
    }

    fn collect_flag_names(&self, command: &str, names: &mut BTreeSet<String>) {
        let help = self.run_script(&format!("$FWIT {command} --help"));
        let flag_lines = help
            .lines()
            .filter(|line| line.trim_start().starts_with('-') || line.contains("alias"));
        for word in flag_lines.flat_map(|line| line.split([' ', ',', '[', ']', '='])) {
            let name = word.trim_start_matches('-');
            if name.len() < word.len()
                && !name.is_empty()
                && name.chars().all(|c| c == '-' || c.is_ascii_alphabetic())
            {
                names.insert(format!("flag:{command} {word}"));
            }
        }
        let list = help.lines().skip_while(|line| *line != "Commands:").skip(1);
        for line in list.take_while(|line| !line.is_empty()).filter(|line| !line.starts_with("   "))
        {
            let name = line.split_whitespace().next().unwrap();
            if name != "help" {
                self.collect_flag_names(&format!("{command} {name}"), names);
            }
        }
    }

    fn collect_public_names(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        self.collect_flag_names("", &mut names);
        self.write_input_files();
        for (output, script) in JSON_OUTPUTS {
            let json = serde_json::from_str(&self.run_script(script)).unwrap();
            collect_json_field_paths(&format!("{output}: "), &json, &mut names);
        }
        let rule = "$FWIT check run.json --baseline other-run.json --fail-on 'rate -10 %' --junit check.xml";
        self.run_script(rule);
        for file in ["run.xml", "check.xml", "experiment.xml", "ab.xml"] {
            for case in self.run_script(&format!("cat {file}")).split("<testcase ").skip(1) {
                let name = case.split(" name=\"").nth(1).unwrap().split('"').next().unwrap();
                names.insert(format!("junit {file}: {name}"));
            }
        }
        for format in ["seconds-csv", "summary-csv"] {
            let text = self.run_script(&format!("$FWIT convert run.json --to {format}"));
            let columns = text.lines().next().unwrap().split(',').enumerate();
            names.extend(columns.map(|(index, name)| format!("{format}: {index:02} {name}")));
        }
        let metrics = self.run_script("$FWIT convert run.json --to openmetrics");
        let types = metrics.lines().filter_map(|line| line.strip_prefix("# TYPE "));
        names.extend(types.map(|metric| format!("openmetrics: {metric}")));
        names
    }
}

/// Adds the path of each field, and the name of each metric.
fn collect_json_field_paths(path: &str, json: &Value, names: &mut BTreeSet<String>) {
    let is_in = |fields: &[&str]| fields.iter().any(|field| path.ends_with(field));
    match json {
        // Runs and plans inside other outputs have the fields of `run` and `plan`.
        Value::Object(_) if is_in(&["periods[].run", ".plan", ".base"]) => {}
        Value::Object(fields) => {
            for (name, value) in fields {
                let has_operations = is_in(&["totals", ".ops", ".mix"]);
                let path = format!("{path}.{}", if has_operations { "*" } else { name });
                collect_json_field_paths(&path, value, names);
                names.insert(path);
            }
        }
        Value::Array(items) => {
            items
                .iter()
                .for_each(|item| collect_json_field_paths(&format!("{path}[]"), item, names));
        }
        Value::String(name)
            if is_in(&["metrics[].name", "primaries[].name", "secondaries[].name"]) =>
        {
            names.insert(format!("{path} = {name}"));
        }
        _ => {}
    }
}

fn public_names_of_binary(binary: impl AsRef<Path>) -> BTreeSet<String> {
    BinaryUnderTest { path: binary.as_ref().into(), folder: TempDir::new().unwrap() }
        .collect_public_names()
}

#[test]
fn no_released_name_disappears() {
    let mut released: BTreeSet<String> =
        fs::read_to_string(CONTRACT_PATH).unwrap().lines().map(Into::into).collect();
    if let Some(release) = env::var_os("FWIT_RELEASE") {
        released.extend(public_names_of_binary(release));
        fs::write(CONTRACT_PATH, released.iter().flat_map(|name| [name, "\n"]).collect::<String>())
            .unwrap();
    }
    assert!(released.len() > 500, "the list is incomplete");
    let current = public_names_of_binary(env!("CARGO_BIN_EXE_fwit"));
    let missing: Vec<&String> = released.difference(&current).collect();
    assert!(missing.is_empty(), "these names are gone: {missing:#?}");
}
