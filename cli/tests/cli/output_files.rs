//! What an output may replace.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};

use fwit_test_support::rest_api::{RestApi, read_plan};
use tempfile::TempDir;

use crate::shell::{run_fwit, write_simulated_plan};

fn run(folder: &TempDir, line: &str) -> (Option<i32>, String, String) {
    run_fwit(folder.path(), &Vec::from_iter(line.split(' ')))
}

fn folder_with_run() -> TempDir {
    let folder = TempDir::new().unwrap();
    write_simulated_plan(folder.path(), "sim", 60.0, 1.0, &["errors < 50%"]);
    assert_eq!(run(&folder, "run sim.json -o run.json").0, Some(0));
    folder
}

#[test]
fn outputs_that_replace_each_other_or_an_input_are_refused_before_any_load() {
    let folder = folder_with_run();
    let api = RestApi::default();
    let url = api.serve();
    let path = |name: &str| folder.path().join(name);
    fs::write(path("plan.json"), read_plan(&url, "/items", 1).to_string()).unwrap();
    fs::write(path("text"), format!("curl {url}/items")).unwrap();
    symlink(".", path("here")).unwrap();
    let inputs = || ["plan.json", "run.json", "text"].map(|name| fs::read(path(name)).unwrap());
    let before = inputs();
    for line in [
        "run URL -o same --junit ./same",
        "run URL --junit same --markdown here/same",
        "run URL --repeat 2 -o same --junit same/",
        "run URL --body @text -o text",
        "run plan.json --native -o here/plan.json",
        "run plan.json --native --data users=text --markdown text",
        "run URL --baseline run.json --fail-on rate-10% --junit run.json",
        "capacity plan.json -o plan.json",
        "experiment plan.json --native -o plan.json",
        "ab plan.json --a true --b true -o plan.json",
        "check run.json --junit run.json",
        "convert run.json --to markdown -o run.json",
        "report run.json -o run.json",
        "protocol text -o text",
        "export k6 plan.json -o plan.json",
    ] {
        let (code, _, error) = run(&folder, &line.replace("URL", &url));
        let is_explained = error.contains("name two files") || error.contains("name another file");
        assert!(code == Some(1) && is_explained, "{line}: {error}");
    }
    assert!(inputs() == before && !path("same").exists() && api.state().requests.is_empty());
}

#[test]
fn a_result_is_updated_in_place_with_its_permissions_and_streams_are_shared() {
    let folder = folder_with_run();
    let baseline = folder.path().join("run.json");
    fs::set_permissions(&baseline, fs::Permissions::from_mode(0o600)).unwrap();
    for line in [
        "run sim.json --baseline run.json --fail-on rate-50% -o run.json",
        "run run.json -o run.json",
        "convert run.json -o run.json",
        "experiment sim.json --pairs 6 --period 4 -o experiment.json",
        "experiment experiment.json -o experiment.json",
        "run sim.json -o /dev/null --junit /dev/null",
        "check run.json --junit - --markdown -",
    ] {
        let (code, _, error) = run(&folder, line);
        assert_eq!(code, Some(0), "{line}: {error}");
    }
    assert_eq!(fs::metadata(baseline).unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_sweep_first_says_that_its_folder_has_runs() {
    let folder = folder_with_run();
    let sweep = || run(&folder, "run sim.json --repeat 2 -o sweep").2;
    assert!(sweep().starts_with("A sweep of 2 runs"));
    assert!(sweep().starts_with("sweep already has 2 results."));
}

#[test]
fn the_advice_for_several_runs_leads_to_a_single_run() {
    let folder = folder_with_run();
    assert_eq!(run(&folder, "run sim.json --vary clients=2,4 -o sweep").0, Some(0));
    assert_eq!(run(&folder, "report sweep -o both.html").0, Some(0));
    let assert_refused = |line: &str, advice: &str| {
        let printed = crate::run_line(folder.path(), line);
        assert!(printed.code == 1 && printed.text.contains(advice), "{line}: {printed:?}");
    };
    assert_refused("check both.html", "`fwit convert FILE -o FOLDER/`");
    assert_refused("convert both.html -o runs", "as in `-o runs/`");
    assert!(!folder.path().join("runs").exists());

    assert_eq!(run(&folder, "convert both.html -o runs/").0, Some(0));
    assert_refused("check runs", "name the file of one run");
    let files = fs::read_dir(folder.path().join("runs")).unwrap();
    let names = Vec::from_iter(files.map(|file| file.unwrap().file_name().into_string().unwrap()));
    assert_eq!(names.len(), 2);
    for name in names {
        assert_eq!(run(&folder, &format!("check runs/{name}")).0, Some(0));
    }
}
