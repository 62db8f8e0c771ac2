//! Opens the built page in each of its states: form, check, live view, library, results,
//! comparisons, experiments. The caller decides what to do in each state.
//!
//! Runs use the simulated cluster, whose numbers are always the same. States that need a real
//! cluster or server are marked as moving. Elements are found by their text, by label, or by an id
//! of the page.
//!
//! Used by the program `states`, which writes each state's DOM, and by tests/axe.rs.

mod form;
mod results;
mod runs;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use serde_json::{Value, json};

use crate::{Browser, Page};

/// Maximum time to reach a state.
const PATIENCE: Duration = Duration::from_secs(60);

/// The base plan of all runs here. It is small, and its only random input is the seed.
const PLAN: &str = r#"{
    "name": "sim", "cluster": { "dialect": "sim", "sim": { "preset": "three regions" } },
    "load": { "entities": 30, "warmup_s": 2, "duration_s": 60 }, "subscribers": 2 }"#;

/// The name of a group of states, and the function that visits them.
type Group = (&'static str, fn(&mut Stage<'_>) -> Result<()>);

const GROUPS: [Group; 9] = [
    ("form", form::plan),
    ("fields", form::fields),
    ("check", form::check),
    ("frame", form::frame),
    ("live", runs::live),
    ("library", runs::library),
    ("result", results::result),
    ("compare", results::compare),
    ("experiment", results::experiment),
];

/// One state of the page.
#[derive(Debug)]
pub struct State<'a> {
    /// The name of its group.
    pub group: &'static str,
    /// Its number in the group, from 1.
    pub number: usize,
    /// Its name, which is unique in the group.
    pub name: &'a str,
    /// Whether the page keeps changing, so that its numbers differ between runs.
    pub moves: bool,
    /// Texts that differ between runs, such as addresses, with their replacements.
    pub replace: &'a [(String, String)],
}

/// A function that is called in each state. It may resize the page, but must restore it.
pub type Look<'a> = dyn FnMut(&Browser, &State<'_>) -> Result<()> + 'a;

/// The page in a browser, and the function to call in each state.
struct Stage<'a> {
    page: Page,
    browser: Browser,
    look: &'a mut Look<'a>,
    group: &'static str,
    number: usize,
    count: usize,
    replace: Vec<(String, String)>,
    /// Runs that were already created: name of the plan, and file.
    runs: Vec<(String, String)>,
}

/// Visits all states of the groups selected by `wanted`, and returns their number.
///
/// # Errors
/// When a state is not reached, the console has an error, or `look` fails.
pub fn visit(
    browser: Browser,
    wanted: impl Fn(&str) -> bool,
    look: &mut Look<'_>,
) -> Result<usize> {
    let mut stage = Stage::new(browser, look)?;
    for (name, act) in GROUPS.into_iter().filter(|(name, _)| wanted(name)) {
        let started = Instant::now();
        (stage.group, stage.number) = (name, 0);
        act(&mut stage).with_context(|| format!("in the group `{name}`"))?;
        println!("{name}: {:.1} s", started.elapsed().as_secs_f64());
    }
    Ok(stage.count)
}

impl<'a> Stage<'a> {
    fn new(browser: Browser, look: &'a mut Look<'a>) -> Result<Self> {
        let page = Page::serve()?;
        let replace = vec![(page.origin(), "http://page".to_owned())];
        Ok(Self { page, browser, look, group: "", number: 0, count: 0, replace, runs: Vec::new() })
    }

    /// The page's origin, which a cluster has to allow.
    fn origin(&self) -> String {
        self.page.origin()
    }

    /// Replaces a text that differs between runs, such as an address, from now on.
    fn replace(&mut self, from: &str, to: &str) {
        self.replace.push((from.to_owned(), to.to_owned()));
    }

    /// Opens the page at a route, with empty storage as on a first visit.
    fn first_visit(&self, route: &str) -> Result<()> {
        // A page of the same origin that does not open the database.
        self.browser.open(&self.page.url("docs/index.html"))?;
        let clear = "localStorage.clear();
            sessionStorage.clear();
            for (const { name } of await indexedDB.databases()) {
                await new Promise((onsuccess, onerror) => Object.assign(indexedDB.deleteDatabase(name), { onsuccess, onerror }));
            }";
        self.browser.eval(clear, &[])?;
        self.visit(route)
    }

    /// Opens the page at a route, and keeps what the browser has stored.
    fn visit(&self, route: &str) -> Result<()> {
        // Open a blank page first, since a change of only the hash would not reload the page.
        self.browser.open("about:blank")?;
        self.browser.open(&self.page.url(route))?;
        self.browser.wait("window.fwit && document.documentElement.dataset.fwit", PATIENCE)?;
        self.browser.eval(include_str!("dom.js"), &[])?;
        Ok(())
    }

    /// Changes the route of the open page.
    fn go(&self, route: &str) -> Result<()> {
        self.act("location.hash = args[0];", &[json!(route)]).map(drop)
    }

    /// Runs JavaScript that simulates a user. `click`, `type`, `field` and similar functions are
    /// defined in `dom.js`.
    fn act(&self, script: &str, args: &[Value]) -> Result<Value> {
        let tools = "const { all, button, field, click, type, choose, give } = window.states;";
        self.browser.eval(&format!("{tools} {script}"), args)
    }

    /// Waits until a JavaScript expression is truthy.
    fn wait(&self, expression: &str) -> Result<()> {
        self.browser.wait(expression, PATIENCE).map(drop).with_context(|| {
            let said =
                "return states.all('h1, .notices [role], #check').map((part) => part.textContent);";
            format!("the page says {:?}", self.browser.eval(said, &[]))
        })
    }

    /// Waits until the page contains a text, then calls `look`.
    fn keep_saying(&mut self, name: &str, text: &str) -> Result<()> {
        self.keep(name, &format!("states.says({})", json!(text)))
    }

    /// Waits for a condition and until the page no longer changes, then calls `look`.
    fn keep(&mut self, name: &str, condition: &str) -> Result<()> {
        self.wait(condition).with_context(|| format!("before `{name}`"))?;
        self.browser.eval("return states.settled();", &[])?;
        self.show(name, false)
    }

    /// Waits for a condition, then calls `look` while the page keeps changing.
    fn keep_moving(&mut self, name: &str, condition: &str) -> Result<()> {
        self.wait(condition).with_context(|| format!("before `{name}`"))?;
        self.show(name, true)
    }

    fn show(&mut self, name: &str, moves: bool) -> Result<()> {
        self.number += 1;
        self.count += 1;
        let (group, number) = (self.group, self.number);
        let state = State { group, number, name, moves, replace: &self.replace };
        (self.look)(&self.browser, &state).with_context(|| format!("at `{group}/{name}`"))?;
        let errors =
            if self.browser.has_console() { self.browser.console_errors()? } else { Vec::new() };
        let errors: Vec<_> = errors.iter().filter(|error| !is_expected(error)).collect();
        if !errors.is_empty() {
            bail!("`{group}/{name}`: the console has {errors:#?}");
        }
        Ok(())
    }

    /// Returns the file of a run. Each run is created once. Its id and times are fixed, so that the
    /// file is always the same.
    fn run(&mut self, name: &str, changes: &Value) -> Result<String> {
        if let Some((_, text)) = self.runs.iter().find(|(of, _)| of == name) {
            return Ok(text.clone());
        }
        let mut plan: Value = serde_json::from_str(PLAN)?;
        plan["name"] = json!(name);
        merge(&mut plan, changes);
        let text = self.carried_out("start", &plan, &format!("run-{}", self.runs.len() + 1))?;
        self.runs.push((name.to_owned(), text.clone()));
        Ok(text)
    }

    /// Calls a function of `window.fwit`, and returns the resulting file with this id and fixed
    /// times.
    fn carried_out(&self, call: &str, what: &Value, id: &str) -> Result<String> {
        let script = "
            const [call, what, id] = args;
            const file = await fwit[call](what);
            file.id = id;
            file.started_at = '2026-01-02T03:04:05.678Z';
            if ('finished_at' in file) file.finished_at = '2026-01-02T03:05:05.678Z';
            return JSON.stringify(file);";
        let text = self.browser.eval(script, &[json!(call), what.clone(), json!(id)])?;
        Ok(text.as_str().context("no file")?.to_owned())
    }

    /// Opens files in the library.
    fn open(&self, files: &[String]) -> Result<()> {
        self.browser
            .eval("for (const text of args[0]) await fwit.open(text);", &[json!(files)])
            .map(drop)
    }
}

/// Failed requests to addresses without a server are logged as console errors too.
fn is_expected(error: &str) -> bool {
    error.contains("Failed to load resource") || error.contains("WebSocket connection")
}

/// Merges changes into a plan. A mix or a simulated cluster is replaced as a whole.
fn merge(into: &mut Value, changes: &Value) {
    match (into, changes) {
        (Value::Object(into), Value::Object(changes)) => {
            for (key, value) in changes {
                if key == "mix" || key == "sim" {
                    into.insert(key.clone(), value.clone());
                } else {
                    merge(into.entry(key.clone()).or_insert(Value::Null), value);
                }
            }
        }
        (into, value) => *into = value.clone(),
    }
}
