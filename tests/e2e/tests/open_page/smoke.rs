//! Checks that the page starts, and that it reports why it can't.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use fwit_e2e::{Browser, ColorScheme, PageServer};
use serde_json::json;

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// A file is missing, truncated or from another build, or the host responds with its own page.
#[test]
fn a_page_that_cannot_be_loaded_says_which_file_and_why() {
    let built = PageServer::dist_folder().unwrap();
    let browser = Browser::from_pool().unwrap();
    let assert_load_error = |name: &str, content: Option<Vec<u8>>, reason: &str| {
        // Use a new address for each case, so that nothing comes from the browser's cache.
        let copy = TempPageCopy::new(&built);
        match content {
            Some(content) => fs::write(copy.path_in_build_folder(name), content).unwrap(),
            None => fs::remove_file(copy.path_in_build_folder(name)).unwrap(),
        }
        let page = PageServer::serve_folder(&copy.0).unwrap();
        browser.open(&page.url("")).unwrap();
        browser.wait_for("document.querySelector('[role=alert]')", WAIT_TIMEOUT).unwrap();
        let message =
            browser.eval("return document.querySelector('[role=alert]').innerText;", &[]).unwrap();
        let start = format!("fwit could not be loaded. {name}: {reason}. Reload the page");
        assert!(message.as_str().unwrap().starts_with(&start), "{start}: {message}");
    };
    let cut = "it is cut, or of another build";
    for name in ["page_bg.wasm", "split_rest.wasm", "page.js"] {
        assert_load_error(name, None, "the host responded with 404");
        let whole = fs::read(built.join(fwit_builder::read_build_name(&built).unwrap()).join(name))
            .unwrap();
        assert_load_error(name, Some([&whole, &b"\n"[..]].concat()), cut);
        if name == "page_bg.wasm" {
            assert_load_error(name, Some(whole[..whole.len() - 100].to_vec()), cut);
            assert_load_error(name, Some(b"<!DOCTYPE html>".to_vec()), cut);
        }
    }
}

/// A copy of the built page. It is removed when dropped.
struct TempPageCopy(PathBuf);

impl TempPageCopy {
    fn new(built: &Path) -> Self {
        static NEXT_COPY_ID: AtomicUsize = AtomicUsize::new(0);
        let number = NEXT_COPY_ID.fetch_add(1, Ordering::Relaxed);
        let copy = env::temp_dir().join(format!("fwit-e2e-copy-{}-{number}", std::process::id()));
        copy_folder(built, &copy);
        Self(copy)
    }

    /// The path of a file in the build's folder.
    fn path_in_build_folder(&self, name: &str) -> PathBuf {
        self.0.join(fwit_builder::read_build_name(&self.0).unwrap()).join(name)
    }
}

impl Drop for TempPageCopy {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Elements that are visible before the WebAssembly module is loaded do not move when it starts.
#[test]
fn page_frame_renders_before_wasm_without_layout_shift() {
    let built = PageServer::dist_folder().unwrap();
    let browser = Browser::start().unwrap();
    let frame = "return [...document.querySelectorAll('header, header :is(a, .button-quiet, .button-icon), \
                 main')].map((element) => {
        const { x, y, width, height } = element.getBoundingClientRect();
        const isMain = element.localName === 'main';
        return [element.localName === 'a' && element.innerText, x, y, width, isMain || height];
    });";
    for (route, width) in [("#/?preset=quick", 1280), ("#/runs", 1280), ("#/", 400)] {
        browser.resize_viewport(width, 800).unwrap();
        // Without the WebAssembly module, the page shows only the frame.
        let copy = TempPageCopy::new(&built);
        fs::remove_file(copy.path_in_build_folder("page_bg.wasm")).unwrap();
        let page = PageServer::serve_folder(&copy.0).unwrap();
        browser.open(&page.url(route)).unwrap();
        browser.wait_for("document.querySelector('[role=alert]')", WAIT_TIMEOUT).unwrap();
        let before = browser.eval(frame, &[]).unwrap();
        assert_eq!(before.as_array().unwrap().len(), 8, "{before}");

        let page = PageServer::serve_folder(&built).unwrap();
        browser.open(&page.url(route)).unwrap();
        browser.wait_for("window.fwit && !document.getElementById('start')", WAIT_TIMEOUT).unwrap();
        assert_eq!(browser.eval(frame, &[]).unwrap(), before, "{route} at {width}");
        let shifted = "const drawn = () => new Promise((done) => requestAnimationFrame(done));
            const shifts = [];
            const observer = new PerformanceObserver((list) => shifts.push(...list.getEntries()));
            observer.observe({ type: 'layout-shift', buffered: true });
            await drawn();
            await drawn();
            shifts.push(...observer.takeRecords());
            // What the view itself finds out a moment later may move what is below it.
            return shifts.flatMap(({ sources }) => sources).map(({ node }) => node?.parentElement)
                .filter((parent) => parent?.closest('header')).map((parent) => parent.outerHTML);";
        assert_eq!(browser.eval(shifted, &[]).unwrap(), json!([]), "{route} at {width}");
    }
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let path = entry.unwrap().path();
        let copy = to.join(path.file_name().unwrap());
        if path.is_dir() {
            copy_folder(&path, &copy);
        } else {
            fs::copy(&path, &copy).unwrap();
        }
    }
}

/// The form is replaced while it changes, in both directions and more than once.
#[test]
fn following_a_link_refills_the_open_form() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::from_pool().unwrap();
    browser.open(&page.url("#/?preset=quick")).unwrap();
    browser.wait_for("window.fwit", WAIT_TIMEOUT).unwrap();
    assert_eq!(browser.eval("return crossOriginIsolated;", &[]).unwrap(), json!(true));
    for (link, shown) in [
        (
            "#/?nodes=http://127.0.0.1:1,http://127.0.0.1:2",
            "document.querySelectorAll('.node').length === 2",
        ),
        (
            "#/?preset=busy leader",
            "document.getElementById('f-sim-preset')?.value === 'busy leader'",
        ),
        ("#/?nodes=http://127.0.0.1:3", "document.querySelectorAll('.node').length === 1"),
        ("#/?preset=quick", "document.querySelector('input[name=model]').checked"),
    ] {
        // The other load model has different fields, which are replaced too.
        browser.eval("document.querySelectorAll('input[name=model]')[1].click();", &[]).unwrap();
        browser.eval("location.hash = args[0];", &[json!(link)]).unwrap();
        browser.wait_for(shown, WAIT_TIMEOUT).unwrap();
        assert_eq!(browser.take_console_errors().unwrap(), Vec::<String>::new(), "{link}");
    }
}

#[test]
fn the_harness_sees_errors_and_sets_size_and_scheme() {
    let page = PageServer::serve().unwrap();
    let browser = Browser::start().unwrap();
    browser.open(&page.url("")).unwrap();
    assert_eq!(
        browser.eval("return args[0] + await args[1];", &[json!(1), json!(2)]).unwrap(),
        json!(3)
    );
    let error = browser.eval("throw new Error('thrown');", &[]).unwrap_err();
    assert!(error.to_string().contains("thrown"), "{error}");
    let error = browser.eval("return Promise.reject(['rejected']);", &[]).unwrap_err();
    assert!(error.to_string().contains("[\"rejected\"]"), "{error}");
    browser.eval("console.error('logged'); await fetch('missing');", &[]).unwrap();
    let errors = browser.take_console_errors().unwrap().join("\n");
    assert!(errors.contains("logged") && errors.contains("404"), "{errors}");
    let error = browser.wait_for("document.title === 'other'", Duration::ZERO).unwrap_err();
    assert!(error.to_string().contains("was false"), "{error}");

    browser.resize_viewport(400, 700).unwrap();
    browser.set_color_scheme(ColorScheme::Dark).unwrap();
    let seen =
        "return [innerWidth, innerHeight, matchMedia('(prefers-color-scheme: dark)').matches];";
    assert_eq!(browser.eval(seen, &[]).unwrap(), json!([400, 700, true]));
    browser.set_color_scheme(ColorScheme::Light).unwrap();
    assert_eq!(browser.eval(seen, &[]).unwrap(), json!([400, 700, false]));
    let picture = std::env::temp_dir().join(format!("fwit-e2e-{}.png", std::process::id()));
    browser.save_screenshot(&picture).unwrap();
    let png = std::fs::read(&picture).unwrap();
    std::fs::remove_file(&picture).unwrap();
    // Bytes 16 to 19 of a PNG are its width.
    assert_eq!(png[..8], *b"\x89PNG\r\n\x1a\n");
    assert_eq!(png[16..20], 400_u32.to_be_bytes());

    browser.eval("window.looks = 0;", &[]).unwrap();
    assert_eq!(
        browser.wait_for("++window.looks > 3 && window.looks", WAIT_TIMEOUT).unwrap(),
        json!(4)
    );
}
