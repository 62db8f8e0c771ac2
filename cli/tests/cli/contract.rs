//! A snapshot of the names that scripts rely on: flags, JSON fields, metric names and JUnit test
//! names. `UPDATE_GOLDEN=1` writes `fixtures/contract.txt`. Removing a documented name needs an
//! upgrade step in the changelog.
#![cfg(unix)]

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::{env, fs};

use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use serde_json::{Value, json};
use tempfile::TempDir;

const CONTRACT_PATH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/contract.txt");
const FORMAT_FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fixtures/formats");
const IMPORT_FIXTURES: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/import/tests/fixtures");

/// Objects whose members are named by the data, and not by the format.
const MAPS: [&str; 10] = [
    "totals",
    ".ops",
    ".mix",
    ".statuses",
    ".headers",
    ".capture",
    ".data",
    "sample.labels",
    "sample.constant_labels",
    "sample.server_us",
];

/// The name of an output, and a shell command that prints one or more of it. Later commands read
/// earlier files. Optional fields appear only in some results, so most outputs have several.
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
    ("plan", "for f in $FORMATS/plan-?.json $FORMATS/*/plan.json; do $FWIT plan $f; done"),
    ("plan", "$FWIT plan faults.json; $FWIT plan open.json; $FWIT plan drifting"),
    ("protocol", "for p in $PROTOCOLS; do $FWIT plan http://a.test --protocol $p -H 'A: b'; done"),
    // As released, with a condition that no built-in protocol has now.
    ("protocol", "$FWIT plan $FORMATS/release-2026-12-29/vault-plan.json"),
    ("run", "for p in faults open; do $FWIT run $p.json --tag a=b -o - | tee $p-run.json; done"),
    ("run", "$FWIT run 'loses values' -z 20s -o - | tee loses.json; cat capacity.json"),
    (
        "run",
        "for f in $FORMATS/run-?.json* $FORMATS/*/run* $FORMATS/*/capa*; do $FWIT convert $f; done",
    ),
    (
        "run",
        "for f in k6/points.json k6/legacy.json jmeter/mix.csv.jtl; do $FWIT convert $IMPORTS/$f; done",
    ),
    // A run to which the fields were added that only browsers and real clusters produce.
    ("run", "$FWIT convert $FORMATS/release-2026-12-29/optional-fields.json.gz"),
    ("run result", "for p in plan faults; do $FWIT run $p.json --sim --no-save --json; done"),
    (
        "check",
        "$FWIT check run.json --baseline other-run.json --fail-on 'rate -10 %' --json; \
         $FWIT check loses.json --allow-findings --json",
    ),
    (
        "sweep",
        "$FWIT run plan.json --sim -z 9s --vary clients=2,8 --vary sticky=on,off --repeat 3 -o sweep --json",
    ),
    ("compare", "$FWIT compare sweep --json; $FWIT compare capacity.json $FORMATS/*/capa* --json"),
    (
        "compare",
        "for f in faults-run open-run loses; do $FWIT compare run.json $f.json --json; done",
    ),
    ("compare", "$FWIT compare run.json $IMPORTS/k6/points.json $FORMATS/*/run-url* --json"),
    ("experiment", "$FWIT experiment faulty-experiment.json -o -"),
    (
        "experiment result",
        "for f in experiment faulty-experiment; do $FWIT experiment $f.json --sim --json; done",
    ),
    (
        "ab sweep",
        "$FWIT ab --a 'sleep 600' --b 'sleep 600' --ready true --pairs 6 --vary n=1,2 --json -o rows \
         --load 'echo >> calls; echo put: $(wc -l < calls) ms; echo errors: 0'",
    ),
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
        command.env("FORMATS", FORMAT_FIXTURES).env("IMPORTS", IMPORT_FIXTURES);
        command.env("PROTOCOLS", fwit_plan::protocol::BUILT_IN_PROTOCOLS.join(" "));
        command.env_remove("XDG_CACHE_HOME").env_remove("GITHUB_STEP_SUMMARY");
        let output = command.output().unwrap();
        let has_error = String::from_utf8_lossy(&output.stderr).contains("fwit: ");
        assert!(
            !output.stdout.is_empty() && !has_error,
            "{script}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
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
        let mut plan: Value =
            serde_json::from_str(&self.run_script("$FWIT plan 'busy leader'")).unwrap();
        (plan["load"]["duration_s"], plan["load"]["entities"]) = (json!(30), json!(8));
        let mut experiment = experiment;
        experiment["base"] = plan.clone();
        experiment["arms"][1]["changes"] = json!({ "load.timeout_ms": 100, "mix.set": 0 });
        write("faulty-experiment.json", &experiment).unwrap();
        (plan["verify"], plan["cleanup"], plan["subscribers"]) =
            (json!(true), json!(true), json!(2));
        plan["chaos"] = json!(["at 5s: pause leader for 5s", "at 15s: say deployed"]);
        (plan["load"]["timeout_ms"], plan["thresholds"]) = (json!(900), json!(["outage < 1s"]));
        write("faults.json", &plan).unwrap();
        let stages =
            json!([{ "duration_s": 9, "rate_per_s": 50 }, { "duration_s": 9, "rate_per_s": 900 }]);
        plan["load"] = json!({ "model": "open", "rate_per_s": 10, "queue_max": 5, "entities": 5, "stages": stages });
        (plan["chaos"], plan["mix"]) = (json!([]), json!({ "get": 9, "set": 1 }));
        write("open.json", &plan).unwrap();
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
            let text = self.run_script(script);
            for json in serde_json::Deserializer::from_str(&text).into_iter::<Value>() {
                let json = json.unwrap();
                let protocol = json.pointer("/cluster/custom").filter(|_| *output == "protocol");
                collect_json_field_paths(
                    &format!("{output}: "),
                    protocol.unwrap_or(&json),
                    &mut names,
                );
            }
        }
        let rule = "$FWIT check run.json --baseline other-run.json --fail-on 'rate -10 %' --junit check.xml";
        self.run_script(rule);
        for file in ["run.xml", "check.xml", "experiment.xml", "ab.xml"] {
            for case in self.run_script(&format!("cat {file}")).split("<testcase ").skip(1) {
                let name = case.split(" name=\"").nth(1).unwrap().split('"').next().unwrap();
                names.insert(format!("junit {file}: {name}"));
            }
        }
        for (format, command) in [
            ("seconds-csv", "convert run.json --to seconds-csv"),
            ("summary-csv", "convert run.json --to summary-csv"),
            ("groups-csv", "compare sweep --csv"),
        ] {
            let text = self.run_script(&format!("$FWIT {command}"));
            let columns = text.lines().next().unwrap().split(',').enumerate();
            names.extend(columns.map(|(index, name)| format!("{format}: {index:02} {name}")));
        }
        let metrics = self
            .run_script("for f in run faults-run; do $FWIT convert $f.json --to openmetrics; done");
        let types = metrics.lines().filter_map(|line| line.strip_prefix("# TYPE "));
        names.extend(types.map(|metric| format!("openmetrics: {metric}")));
        names
    }
}

/// Adds the path of each field, and the name of each metric.
fn collect_json_field_paths(path: &str, json: &Value, names: &mut BTreeSet<String>) {
    let is_in = |fields: &[&str]| fields.iter().any(|field| path.ends_with(field));
    match json {
        // Runs and plans inside other outputs have the fields of `run` and `plan`. A body is data.
        Value::Object(_)
            if is_in(&["periods[].run", ".plan", ".plan_source", ".base", ".body"]) => {}
        Value::Object(fields) => {
            for (name, value) in fields {
                let path = format!("{path}.{}", if is_in(&MAPS) { "*" } else { name });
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

#[test]
fn public_names_match_their_snapshot() {
    let binary = BinaryUnderTest {
        path: env!("CARGO_BIN_EXE_fwit").into(),
        folder: TempDir::new().unwrap(),
    };
    let current = binary.collect_public_names();
    if env::var_os("UPDATE_GOLDEN").is_some() {
        let lines = current.iter().flat_map(|name| [name, "\n"]);
        fs::write(CONTRACT_PATH, lines.collect::<String>()).unwrap();
    }
    let snapshot = fs::read_to_string(CONTRACT_PATH).unwrap().lines().map(Into::into).collect();
    let (gone, new) = (BTreeSet::difference(&snapshot, &current), current.difference(&snapshot));
    assert!(
        current == snapshot,
        "gone: {:#?}, new: {:#?}",
        Vec::from_iter(gone),
        Vec::from_iter(new)
    );
}

/// Each released address, as the page writes it.
const ADDRESSES: &[&str] = &[
    "#/",
    "#/?preset=quick",
    "#/?plan=abc",
    "#/?nodes=n1=a,n2=b&extra_ports=1-2&raft=c&demo_rtt=400&dialect=etcd",
    "#/run",
    "#/run/a",
    "#/watch",
    "#/runs",
    "#/runs?q=nightly",
    "#/link?run=abc",
    "#/experiment",
    "#/experiment/a",
    "#/compare/a,b?names=x,y&colors=3,7&lines=2,4&pairs=c,d",
    "#/compare/a,b?by=c&across=d&baseline=e&repeats=f&row=g",
    "#/compare/a,b?from=a.json,b.json",
    "#/trend",
    "#/trend/a,b?by=time",
    "#/trend?q=nightly",
    "#/open?run=a&run=b&title=c",
];

/// Each released parameter of a result's view, with its values except the default.
const VIEW_PARAMETERS: &[(&str, &[&str])] = &[
    ("show", &["nodes", "charts", "statistics", "details", "by-operation", "curves", "time"]),
    ("measure", &["service", "wait", "response", "first_byte"]),
    ("percentile", &["p90", "p95", "p99", "p99.9"]),
    ("kind", &["reads", "writes"]),
    ("at", &["10-20"]),
    ("op", &["get"]),
    ("node", &["n1"]),
    ("hide", &["p99%40Latency"]),
    ("intervals", &["on", "off"]),
];

#[test]
fn a_link_to_a_removed_tab_opens_the_nearest_tab_with_its_filters() {
    let nearest = [
        ("all", ""),
        ("clients", "show=nodes&"),
        ("errors", "show=details&"),
        ("events", "show=details&"),
    ];
    for (removed, tab) in nearest {
        let state = ResultViewState::from_fragment(&format!("#/run/a?show={removed}&op=get"));
        assert_eq!(state.apply_to_fragment("#/run/a"), format!("#/run/a?{tab}op=get"));
    }
}

/// A parameter that the page ignored would be missing from the address that it writes.
#[test]
fn no_released_route_or_link_parameter_disappears() {
    for address in ADDRESSES {
        let route = Route::parse(address);
        assert!(!matches!(route, Route::Unknown(_)), "{address}");
        assert_eq!(route.to_string(), *address);
    }
    for (name, values) in VIEW_PARAMETERS {
        for address in values.iter().map(|value| format!("#/run/a?{name}={value}")) {
            assert_eq!(
                ResultViewState::from_fragment(&address).apply_to_fragment("#/run/a"),
                address
            );
        }
    }
}
