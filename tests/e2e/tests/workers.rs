//! The workers' program is a file of its own, which a host may have in another version.

use std::fs;
use std::process::Command;

use fwit_e2e::{Browser, Page};

use crate::runs::PATIENCE;

#[test]
fn a_link_opens_without_workers_and_workers_of_another_build_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("page");
    assert!(
        Command::new("cp")
            .arg("-r")
            .args([&Page::built().unwrap(), &copy])
            .status()
            .unwrap()
            .success()
    );
    let mut paths =
        fs::read_dir(&copy).unwrap().map(|entry| entry.unwrap().path().join("fwit-worker_bg.wasm"));
    let program = paths.find(|path| path.exists()).unwrap();
    let (mut bytes, build) = (fs::read(&program).unwrap(), b"fwit-messages-");
    let at = bytes.windows(build.len()).position(|part| part == build).unwrap();
    bytes[at] = b'F';
    fs::write(program, bytes).unwrap();

    let (page, browser) = (Page::serve_folder(&copy).unwrap(), Browser::start().unwrap());
    let link = include_str!("../../fixtures/formats/link-1.txt").trim();
    browser.open(&page.url(&format!("#/link?run={link}"))).unwrap();
    browser.wait("document.querySelector('.chart-plot')", PATIENCE).unwrap();
    let error = browser
        .eval("return fwit.start(fwit.preset('three regions')).then(() => '', String);", &[])
        .unwrap();
    assert!(error.as_str().unwrap().contains("another build"), "{error}");
}
