//! Opens the built page in each of its states: form, connection check, live view, library, results,
//! comparisons, experiments. The caller decides what to do in each state.
//!
//! Runs use the simulated cluster, whose numbers are always the same. States that need a real
//! cluster or server are marked as dynamic. Elements are found by their text, label or id.
//!
//! Used by the `states` example, which writes each state's DOM, and by tests/axe.rs.

mod form;
mod results;
mod runs;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use serde_json::{Value, json};

use crate::{Browser, PageServer};

/// Maximum time to reach a state.
const STATE_TIMEOUT: Duration = Duration::from_secs(60);

/// The base plan of all runs here. It is small, and its only random input is the seed.
const BASE_PLAN: &str = r#"{
    "name": "sim", "cluster": { "dialect": "sim", "sim": { "preset": "three regions" } },
    "load": { "entities": 30, "warmup_s": 2, "duration_s": 60 }, "subscribers": 2 }"#;

/// The name of a group of states, and the function that visits them.
type StateGroup = (&'static str, fn(&mut StateWalker<'_>) -> Result<()>);

const STATE_GROUPS: [StateGroup; 9] = [
    ("form", form::visit_preset_states),
    ("fields", form::visit_field_editing_states),
    ("check", form::visit_connection_check_states),
    ("frame", form::visit_app_shell_states),
    ("live", runs::visit_live_view_states),
    ("library", runs::visit_library_states),
    ("result", results::visit_run_result_states),
    ("compare", results::visit_comparison_states),
    ("experiment", results::visit_experiment_states),
];

/// One state of the page.
#[derive(Debug)]
pub struct VisitedPageState<'a> {
    /// The name of its group.
    pub group: &'static str,
    /// Its number in the group, from 1.
    pub number: usize,
    /// Its name, which is unique in the group.
    pub name: &'a str,
    /// Whether the page keeps changing, so that its numbers differ between runs.
    pub is_dynamic: bool,
    /// Texts that differ between runs, such as addresses, with their replacements.
    pub replacements: &'a [(String, String)],
}

/// A function that is called in each state. It may resize the page, but must restore it.
pub type StateVisitor<'a> = dyn FnMut(&Browser, &VisitedPageState<'_>) -> Result<()> + 'a;

/// The page in a browser, and the function to call in each state.
struct StateWalker<'a> {
    page: PageServer,
    browser: Browser,
    visitor: &'a mut StateVisitor<'a>,
    group: &'static str,
    number_in_group: usize,
    total_visited: usize,
    replacements: Vec<(String, String)>,
    /// Runs that were already created: name of the plan, and file.
    cached_runs: Vec<(String, String)>,
}

/// Visits all states of the groups that `is_selected` accepts, and returns their number.
///
/// # Errors
/// When a state is not reached, the console has an error, or `visitor` fails.
pub fn visit_states(
    browser: Browser,
    is_selected: impl Fn(&str) -> bool,
    visitor: &mut StateVisitor<'_>,
) -> Result<usize> {
    let mut walker = StateWalker::new(browser, visitor)?;
    for (name, visit_group) in STATE_GROUPS.into_iter().filter(|(name, _)| is_selected(name)) {
        let started = Instant::now();
        walker.group = name;
        walker.number_in_group = 0;
        visit_group(&mut walker).with_context(|| format!("in the group `{name}`"))?;
        println!("{name}: {:.1} s", started.elapsed().as_secs_f64());
    }
    Ok(walker.total_visited)
}

impl<'a> StateWalker<'a> {
    fn new(browser: Browser, visitor: &'a mut StateVisitor<'a>) -> Result<Self> {
        let page = PageServer::serve()?;
        let replacements = vec![(page.origin(), "http://page".to_owned())];
        Ok(Self {
            page,
            browser,
            visitor,
            group: "",
            number_in_group: 0,
            total_visited: 0,
            replacements,
            cached_runs: Vec::new(),
        })
    }

    /// The page's origin, which a cluster has to allow.
    fn origin(&self) -> String {
        self.page.origin()
    }

    /// Replaces a text that differs between runs, such as an address, from now on.
    fn add_text_replacement(&mut self, from: &str, to: &str) {
        self.replacements.push((from.to_owned(), to.to_owned()));
    }

    /// Opens the page at a route, with empty storage as on a first visit.
    fn load_with_empty_storage(&self, route: &str) -> Result<()> {
        // A page of the same origin that does not open the database.
        self.browser.open(&self.page.url("docs/index.html"))?;
        let clear = "localStorage.clear();
            sessionStorage.clear();
            for (const { name } of await indexedDB.databases()) {
                await new Promise((onsuccess, onerror) => Object.assign(indexedDB.deleteDatabase(name), { onsuccess, onerror }));
            }";
        self.browser.eval(clear, &[])?;
        self.load_route(route)
    }

    /// Opens the page at a route, and keeps what the browser has stored.
    fn load_route(&self, route: &str) -> Result<()> {
        // Open a blank page first, since a change of only the hash would not reload the page.
        self.browser.open("about:blank")?;
        self.browser.open(&self.page.url(route))?;
        self.browser
            .wait_for("window.fwit && document.documentElement.dataset.fwit", STATE_TIMEOUT)?;
        self.browser.eval(include_str!("states/dom.js"), &[])?;
        Ok(())
    }

    /// Changes the route of the open page.
    fn navigate(&self, route: &str) -> Result<()> {
        self.run_user_script("location.hash = args[0];", &[json!(route)]).map(drop)
    }

    /// Runs JavaScript that simulates a user. `click`, `type`, `field` and similar functions are
    /// defined in `dom.js`.
    fn run_user_script(&self, script: &str, args: &[Value]) -> Result<Value> {
        let tools = "const { all, button, field, click, type, choose, give } = window.states;";
        self.browser.eval(&format!("{tools} {script}"), args)
    }

    /// Waits until a JavaScript expression is truthy.
    fn wait_for(&self, expression: &str) -> Result<()> {
        self.browser.wait_for(expression, STATE_TIMEOUT).map(drop).with_context(|| {
            let page_text_script =
                "return states.all('h1, .notices [role], #check').map((part) => part.textContent);";
            format!("the page says {:?}", self.browser.eval(page_text_script, &[]))
        })
    }

    /// Waits until the page contains a text, then calls the visitor.
    fn capture_when_text(&mut self, state_name: &str, text: &str) -> Result<()> {
        self.capture_when(state_name, &format!("states.says({})", json!(text)))
    }

    /// Waits for a condition and until the page no longer changes, then calls the visitor.
    fn capture_when(&mut self, state_name: &str, condition: &str) -> Result<()> {
        self.wait_for(condition).with_context(|| format!("before `{state_name}`"))?;
        self.browser.eval("return states.settled();", &[])?;
        self.call_visitor(state_name, false)
    }

    /// Waits for a condition, then calls the visitor while the page keeps changing.
    fn capture_dynamic_when(&mut self, state_name: &str, condition: &str) -> Result<()> {
        self.wait_for(condition).with_context(|| format!("before `{state_name}`"))?;
        self.call_visitor(state_name, true)
    }

    fn call_visitor(&mut self, name: &str, is_dynamic: bool) -> Result<()> {
        self.number_in_group += 1;
        self.total_visited += 1;
        let group = self.group;
        let number = self.number_in_group;
        let state =
            VisitedPageState { group, number, name, is_dynamic, replacements: &self.replacements };
        (self.visitor)(&self.browser, &state).with_context(|| format!("at `{group}/{name}`"))?;
        let errors = if self.browser.can_read_console() {
            self.browser.take_console_errors()?
        } else {
            Vec::new()
        };
        let errors: Vec<_> =
            errors.iter().filter(|error| !is_expected_console_error(error)).collect();
        if !errors.is_empty() {
            bail!("`{group}/{name}`: the console has {errors:#?}");
        }
        Ok(())
    }

    /// Returns the file of a run. Each run is created once. Its id and times are fixed, so that the
    /// file is always the same.
    fn simulated_run_json(&mut self, name: &str, changes: &Value) -> Result<String> {
        if let Some((_, text)) =
            self.cached_runs.iter().find(|(cached_name, _)| cached_name == name)
        {
            return Ok(text.clone());
        }
        let mut plan: Value = serde_json::from_str(BASE_PLAN)?;
        plan["name"] = json!(name);
        merge_plan_changes(&mut plan, changes);
        let text = self.execute_with_fixed_metadata(
            "start",
            &plan,
            &format!("run-{}", self.cached_runs.len() + 1),
        )?;
        self.cached_runs.push((name.to_owned(), text.clone()));
        Ok(text)
    }

    /// Calls a function of `window.fwit`, and returns the resulting file with this id and fixed
    /// times.
    fn execute_with_fixed_metadata(
        &self,
        api_function: &str,
        plan: &Value,
        id: &str,
    ) -> Result<String> {
        let script = "
            const [call, what, id] = args;
            const file = await fwit[call](what);
            file.id = id;
            file.started_at = '2026-01-02T03:04:05.678Z';
            if ('finished_at' in file) file.finished_at = '2026-01-02T03:05:05.678Z';
            return JSON.stringify(file);";
        let text = self.browser.eval(script, &[json!(api_function), plan.clone(), json!(id)])?;
        Ok(text.as_str().context("no file")?.to_owned())
    }

    /// Opens files in the library.
    fn import_files_into_library(&self, file_contents: &[String]) -> Result<()> {
        self.browser
            .eval("for (const text of args[0]) await fwit.open(text);", &[json!(file_contents)])
            .map(drop)
    }
}

/// Failed requests to addresses without a server are logged as console errors too.
fn is_expected_console_error(error: &str) -> bool {
    error.contains("Failed to load resource") || error.contains("WebSocket connection")
}

/// Merges changes into a plan. A mix or a simulated cluster is replaced as a whole.
fn merge_plan_changes(into: &mut Value, changes: &Value) {
    match (into, changes) {
        (Value::Object(into), Value::Object(changes)) => {
            for (key, value) in changes {
                if key == "mix" || key == "sim" {
                    into.insert(key.clone(), value.clone());
                } else {
                    merge_plan_changes(into.entry(key.clone()).or_insert(Value::Null), value);
                }
            }
        }
        (into, value) => *into = value.clone(),
    }
}
