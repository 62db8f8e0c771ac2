//! Controls the page by keyboard only, with real key events, and checks after each key where the
//! focus is.

use anyhow::{Context as _, Result, bail, ensure};
use fantoccini::actions::{InputSource as _, KeyAction, KeyActions};
use fantoccini::key::Key;
use serde_json::json;

use crate::Browser;

/// Maximum number of Tab presses on the way to an element.
const MAX_TAB_PRESSES: usize = 400;

/// Returns the name of the focused element, and a problem if it is hidden. An element is hidden if
/// a fixed or sticky element, such as a bar, covers it. Elements taller than 100 pixels may be
/// partly covered.
const FOCUS_SCRIPT: &str = r"
    await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
    const at = document.activeElement;
    const labels = [...(at.labels ?? [])].map((label) => label.innerText).join(' ');
    const named = (at.getAttribute('aria-labelledby') ?? '').split(' ')
        .map((id) => document.getElementById(id)?.innerText ?? '').join(' ').trim();
    const name = (at.ariaLabel || named || labels || at.innerText || at.id || at.tagName).trim();
    if (at === document.body) return { name: 'body', wrong: 'the focus is on the body' };
    const box = at.getBoundingClientRect();
    const covers = ([x, y]) => {
        if (x < 0 || y < 0 || x >= innerWidth || y >= innerHeight) return 'outside of the window';
        for (let over = document.elementFromPoint(x, y); over && !over.contains(at) && !at.contains(over); over = over.parentElement) {
            const { position } = getComputedStyle(over);
            if (position === 'fixed' || position === 'sticky') return `under ${over.className || over.tagName}`;
        }
        return '';
    };
    const middle = box.left + box.width / 2;
    const places = [[middle, box.top + 3], [middle, box.top + box.height / 2], [middle, box.bottom - 3]].map(covers);
    const hidden = box.height > 100 ? places.every(Boolean) : places.some(Boolean);
    const where = `${Math.round(box.top)} to ${Math.round(box.bottom)} of ${innerHeight} px`;
    return { name, wrong: hidden && box.width > 1 ? `${places.find(Boolean)} (${where})` : '' };";

/// The keyboard of a browser.
#[derive(Debug, Clone, Copy)]
pub struct Keyboard<'a>(pub &'a Browser);

impl Keyboard<'_> {
    /// Presses keys one after another, holding down all but the last: `[Shift, Tab]`.
    pub fn press_combination(self, keys: &[Key]) -> Result<()> {
        self.press_character_combination(
            &keys.iter().map(|key| char::from(*key)).collect::<Vec<_>>(),
        )
    }

    /// Types a text into the focused element. A single character may be a keyboard shortcut of the
    /// page.
    pub fn type_text(self, text: &str) -> Result<()> {
        text.chars().try_for_each(|character| self.press_character_combination(&[character]))
    }

    /// Replaces a field's text.
    pub fn replace_text(self, text: &str) -> Result<()> {
        self.press_character_combination(&[char::from(Key::Control), 'a'])?;
        self.type_text(text)
    }

    fn press_character_combination(self, keys: &[char]) -> Result<()> {
        let down = keys.iter().map(|value| KeyAction::Down { value: *value });
        let up = keys.iter().rev().map(|value| KeyAction::Up { value: *value });
        let actions = down.chain(up).fold(KeyActions::new("keys".into()), KeyActions::then);
        self.0.run_webdriver_command("press a key", async |client| {
            client.perform_actions(actions).await
        })
    }

    /// The name of the focused element.
    ///
    /// # Errors
    /// When the body has the focus, or the element is hidden.
    pub fn focused_element_name(self) -> Result<String> {
        let mut found = self.0.eval(FOCUS_SCRIPT, &[])?;
        let name = found["name"].take().as_str().context("no name")?.to_owned();
        let problem = found["wrong"].as_str().unwrap_or_default();
        ensure!(problem.is_empty(), "`{name}` has the focus, and is hidden: {problem}");
        Ok(name)
    }

    /// Presses Tab until an element whose name begins with this text has the focus.
    ///
    /// # Errors
    /// When there is none, or an element on the way is hidden. The error lists all elements on the
    /// way.
    pub fn tab_to(self, name_prefix: &str) -> Result<()> {
        let mut stops = Vec::new();
        let at_end = "return document.activeElement === document.body;";
        while stops.len() < MAX_TAB_PRESSES {
            self.press_combination(&[Key::Tab])?;
            // After the last element, the browser's own controls get the focus, then the first
            // element again.
            if self.0.eval(at_end, &[])? == json!(true) {
                self.press_combination(&[Key::Tab])?;
            }
            let stop = self
                .focused_element_name()
                .with_context(|| format!("on the way to `{name_prefix}`"))?;
            if stop.starts_with(name_prefix) {
                return Ok(());
            }
            stops.push(stop);
        }
        stops.dedup();
        bail!("Tab leads to no `{name_prefix}`, but to {stops:?}")
    }
}
