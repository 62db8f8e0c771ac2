//! Which rows of a JMeter CSV are parts of other samples: newer versions write the hops of a
//! redirect and the resources of the page `Login` as `Login-0`, `Login-1` …
//!
//! If the beginning of the file has such rows, their times show whether they are parts, or requests
//! whose names happen to end in a number. After that the names decide, because a spreadsheet may
//! have sorted the rows. If they come later, each row's time decides.

use std::collections::HashSet;

/// Most names that are remembered.
const NAMES_MAX: usize = 10_000;

/// A sample at the beginning of the file.
pub(super) struct Early {
    pub(super) thread: String,
    pub(super) label: String,
    /// `timeStamp`, µs; `None` if it is not exact.
    pub(super) at_us: Option<i64>,
    pub(super) took_us: i64,
    /// Pauses within it, which `took_us` does not include.
    pub(super) idle_us: i64,
    pub(super) is_transaction: bool,
    /// Number of samples of a transaction; 0 if unknown.
    pub(super) samples: usize,
}

/// Whether a sample is a part of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Yes,
    No,
    /// It is if it lies within another, or if the times are unknown.
    IfWithin,
}

/// The names of samples, and what those with a number are.
pub(super) struct Parts {
    names: HashSet<String>,
    numbered: Part,
}

impl Default for Parts {
    fn default() -> Parts {
        Parts { names: HashSet::new(), numbered: Part::IfWithin }
    }
}

impl Parts {
    /// `step_us`: the precision of the times.
    pub(super) fn of(early: &[Early], step_us: i64) -> Parts {
        let mut parts = Parts::default();
        early.iter().for_each(|sample| parts.see(&sample.label));
        let (mut inside, mut outside) = (0, 0);
        for (sample, at) in early.iter().filter_map(|sample| Some((sample, sample.at_us?))) {
            let mut around = early.iter().filter(|other| {
                other.thread == sample.thread && wholes(&sample.label).any(|l| l == other.label)
            });
            if parts.part(&sample.label) == Part::No {
                continue;
            }
            let within = around.any(|other| {
                let Some(other_at) = other.at_us else { return false };
                // `timeStamp` is the start or the end, depending on JMeter's settings.
                let late = at - other_at;
                let room = other.took_us - sample.took_us + 2 * step_us;
                (0..=room).contains(&late) || (0..=room).contains(&-late)
            });
            if within { inside += 1 } else { outside += 1 }
        }
        parts.numbered = match (inside, outside) {
            (0, 0) => Part::IfWithin,
            _ if outside > inside => Part::No,
            _ => Part::Yes,
        };
        parts
    }

    /// Remembers the name of a sample.
    pub(super) fn see(&mut self, label: &str) {
        if self.names.len() < NAMES_MAX && !self.names.contains(label) {
            self.names.insert(label.to_string());
        }
    }

    /// Whether samples with this name are parts of others.
    pub(super) fn part(&self, label: &str) -> Part {
        let numbered = wholes(label).any(|whole| self.names.contains(whole));
        if numbered { self.numbered } else { Part::No }
    }
}

/// `Login-0` and `Login` for `Login-0-1`.
fn wholes(label: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(label), |label| {
        let (whole, number) = label.rsplit_once('-')?;
        let numbered = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
        numbered.then_some(whole)
    })
    .skip(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn early(rows: &[(&str, &str, i64, i64)]) -> Vec<Early> {
        let sample = |&(thread, label, at, took): &(&str, &str, i64, i64)| Early {
            thread: thread.into(),
            label: label.into(),
            at_us: (at >= 0).then_some(at * 1_000),
            took_us: took * 1_000,
            idle_us: 0,
            is_transaction: false,
            samples: 0,
        };
        rows.iter().map(sample).collect()
    }

    #[test]
    fn names_decide_unless_times_show_otherwise() {
        let login = [("1", "Login", 0, 300), ("1", "Login-0", 0, 100), ("1", "Login-1", 100, 200)];
        let ends = login.map(|(thread, label, at, took)| (thread, label, at + took, took));
        let mut sorted = login;
        sorted.reverse();
        let rounded = login.map(|(thread, label, _, took)| (thread, label, -1, took));
        for (rows, part) in
            [(login, Part::Yes), (ends, Part::Yes), (sorted, Part::Yes), (rounded, Part::IfWithin)]
        {
            let parts = Parts::of(&early(&rows), 1_000);
            let names = ["Login", "Login-0", "Login-0-2", "GET-1", "Login-x"];
            let found = names.map(|name| parts.part(name));
            assert_eq!(found, [Part::No, part, part, Part::No, Part::No], "{rows:?}");
        }
        let steps = [("1", "Step", 0, 30), ("1", "Step-1", 40, 100), ("1", "Step-2", 150, 10)];
        assert_eq!(Parts::of(&early(&steps), 1_000).part("Step-1"), Part::No);
    }
}
