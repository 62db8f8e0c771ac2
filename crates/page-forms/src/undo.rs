//! The earlier contents of the form, which the user can bring back.

use serde::{Deserialize, Serialize};

const MAX_STEPS: usize = 100;
/// Each step may have a plan of several hundred kilobytes.
const MAX_STORED_STEPS: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Undo,
    Redo,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Step<T> {
    /// What has replaced the contents, such as `New test`.
    action: String,
    contents: T,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UndoHistory<T> {
    /// The latest step is the last.
    undo: Vec<Step<T>>,
    redo: Vec<Step<T>>,
    /// The field in which the user is still typing the change of the latest step.
    #[serde(skip)]
    open_field: Option<String>,
}

impl<T> Default for UndoHistory<T> {
    fn default() -> Self {
        UndoHistory { undo: Vec::new(), redo: Vec::new(), open_field: None }
    }
}

impl<T: PartialEq> UndoHistory<T> {
    /// Call it with the contents that `action` is about to replace.
    pub fn record(&mut self, action: &str, contents: T) {
        self.end_step();
        self.redo.clear();
        self.undo.pop_if(|latest| latest.contents == contents);
        self.undo.push(Step { action: action.into(), contents });
        self.undo.drain(..self.undo.len().saturating_sub(MAX_STEPS));
    }

    /// Further changes in this field belong to the latest step, until [`UndoHistory::end_step`] or
    /// another step.
    pub fn keep_step_open(&mut self, field: &str) {
        self.open_field = Some(field.into());
    }

    pub fn open_field(&self) -> Option<&str> {
        self.open_field.as_deref()
    }

    pub fn end_step(&mut self) {
        self.open_field = None;
    }

    /// The steps that survive a reload, with contents as they may be stored.
    #[must_use]
    pub fn for_storage(&self, convert: impl Fn(&T) -> T) -> UndoHistory<T> {
        let latest = |steps: &[Step<T>]| {
            let kept = steps[steps.len().saturating_sub(MAX_STORED_STEPS)..].iter();
            kept.map(|it| Step { action: it.action.clone(), contents: convert(&it.contents) })
                .collect()
        };
        UndoHistory { undo: latest(&self.undo), redo: latest(&self.redo), open_field: None }
    }

    /// The action that a step in this direction undoes or repeats.
    pub fn next_action(&self, direction: Direction) -> Option<&str> {
        let steps = if direction == Direction::Undo { &self.undo } else { &self.redo };
        Some(&steps.last()?.action)
    }

    /// Returns the contents to show. A step in the other direction brings `current` back.
    pub fn step(&mut self, direction: Direction, current: T) -> Option<T> {
        self.end_step();
        let (from, to) = match direction {
            Direction::Undo => (&mut self.undo, &mut self.redo),
            Direction::Redo => (&mut self.redo, &mut self.undo),
        };
        let Step { action, contents } = from.pop()?;
        to.push(Step { action, contents: current });
        Some(contents)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_undo_loses_nothing() {
        let mut history = UndoHistory::default();
        for contents in ["first", "first", "second"] {
            history.record("Edit", contents);
        }
        assert_eq!(history.step(Direction::Undo, "third, edited"), Some("second"));
        assert_eq!(history.step(Direction::Undo, "second"), Some("first"));
        assert_eq!(history.next_action(Direction::Undo), None);
        assert_eq!(history.step(Direction::Redo, "first"), Some("second"));
        assert_eq!(history.step(Direction::Redo, "second"), Some("third, edited"));
    }
}
