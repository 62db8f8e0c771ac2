//! The runs in a comparison: their order, and the name, colour and sign of each. The address
//! contains all of this.
//!
//! May not enter: the runs themselves.
//! Invariant: the first run is always the baseline. A run that is moved keeps its name, colour and
//! sign.
//! Tests: beside the code.

use std::fmt;

use fwit_chart::colour::{ColourName, SERIES};
use fwit_chart::figure::Sign;
use fwit_chart::scene::{Dash, Shape};
use fwit_model::protocol::encode_query;
use fwit_report::run::compare::letter;
use fwit_report::run::pairs::Pairs;

/// Most runs in one chart: there are no more colours and signs.
pub const COMPARED_MAX: usize = SERIES;

/// Longest name of a run in a comparison, characters.
pub const NAME_MAX: usize = 32;

/// The names of the colours, for users who can't see them.
pub const COLORS: [&str; SERIES] = [
    "blue", "orange", "green", "pink", "ochre", "sky blue", "wine", "violet", "olive", "red",
    "brown", "grey",
];

/// The names of the n-th series' dash and marker.
pub fn line_words(n: usize) -> String {
    let dash = match Dash::of_series(n) {
        Dash::Solid => "solid",
        Dash::Dashed => "dashed",
        Dash::Dotted => "dotted",
        Dash::DashDot => "dashes and dots",
    };
    let shape = match Shape::of_series(n) {
        Shape::Circle => "circles",
        Shape::Square => "squares",
        Shape::Diamond => "diamonds",
        Shape::Up => "triangles up",
        Shape::Down => "triangles down",
        Shape::Plus | Shape::Cross => "crosses",
    };
    format!("{dash}, {shape}")
}

/// How a run is shown in a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Look {
    /// Its name in charts and tables.
    pub name: String,
    /// Its colour: an index of the series' colours, from 0.
    pub color: usize,
    /// Its dash and marker: an index of the series' signs, from 0.
    pub sign: usize,
}

impl Look {
    /// The default look of the n-th run.
    pub fn of_place(n: usize) -> Look {
        Look { name: letter(n), color: n % SERIES, sign: n % SERIES }
    }

    /// Its colour.
    pub fn colour(&self) -> ColourName {
        ColourName::series(self.color)
    }

    /// Its sign for legends.
    pub fn legend(&self) -> Sign {
        Sign::Marked(Dash::of_series(self.sign), Shape::of_series(self.sign))
    }
}

/// One run of a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComparedRun {
    pub id: String,
    /// How it is shown. The name may be empty, see [`ComparedRuns::looks`].
    pub look: Look,
}

/// The runs of a comparison; the first is the baseline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComparedRuns {
    list: Vec<ComparedRun>,
    pub pairs: Pairs,
}

impl From<Vec<String>> for ComparedRuns {
    fn from(ids: Vec<String>) -> ComparedRuns {
        let side = |(n, id)| ComparedRun { id, look: Look::of_place(n) };
        ComparedRuns { list: ids.into_iter().enumerate().map(side).collect(), pairs: Pairs::new() }
    }
}

impl ComparedRuns {
    /// The runs, with names, colours and lines from an address. Missing or invalid values are
    /// replaced by the defaults. Colours and lines are numbered from 1.
    pub fn read(
        ids: Vec<String>,
        names: &[String],
        colors: &[String],
        lines: &[String],
    ) -> ComparedRuns {
        let mut compared_runs = ComparedRuns::from(ids);
        let number = |list: &[String], n: usize| {
            let value = list.get(n)?.parse::<usize>().ok()?;
            (1..=SERIES).contains(&value).then(|| value - 1)
        };
        for (n, side) in compared_runs.list.iter_mut().enumerate() {
            let look = &mut side.look;
            if let Some(name) = names.get(n) {
                look.name = name.chars().take(NAME_MAX).collect();
            }
            look.color = number(colors, n).unwrap_or(look.color);
            look.sign = number(lines, n).unwrap_or(look.sign);
        }
        compared_runs
    }

    /// The runs.
    pub fn list(&self) -> &[ComparedRun] {
        &self.list
    }

    /// Their ids.
    pub fn ids(&self) -> Vec<String> {
        self.list.iter().map(|side| side.id.clone()).collect()
    }

    /// How the runs are shown, in order. A run without a name gets the letter of its position.
    pub fn looks(&self) -> Vec<Look> {
        let look = |(n, side): (usize, &ComparedRun)| match side.look.name.trim() {
            "" => Look { name: letter(n), ..side.look.clone() },
            _ => side.look.clone(),
        };
        self.list.iter().enumerate().map(look).collect()
    }

    /// Like [`ComparedRuns::looks`], but a run without its own label gets the part of its name that
    /// differs from the others' names.
    pub fn looks_of(&self, names: &[&str]) -> Vec<Look> {
        let mut looks = self.looks();
        let is_letter = |name: &str| (0..COMPARED_MAX).any(|n| letter(n) == name);
        if names.len() == looks.len() {
            for (look, name) in looks.iter_mut().zip(what_differs(names)) {
                if is_letter(&look.name) {
                    look.name = name;
                }
            }
        }
        looks
    }

    /// Moves a run to another position. The others keep their order. The run at the first position
    /// is the baseline.
    pub fn moved(&self, from: usize, to: usize) -> ComparedRuns {
        let mut list = self.list.clone();
        if from < list.len() && to < list.len() {
            let side = list.remove(from);
            list.insert(to, side);
        }
        ComparedRuns { list, pairs: self.pairs.clone() }
    }

    /// Removes a run.
    pub fn without(&self, n: usize) -> ComparedRuns {
        let kept = self.list.iter().enumerate().filter(|(i, _)| *i != n);
        ComparedRuns {
            list: kept.map(|(_, side)| side.clone()).collect(),
            pairs: self.pairs.clone(),
        }
    }

    /// Changes how a run is shown.
    pub fn with_look(&self, n: usize, change: impl FnOnce(&mut Look)) -> ComparedRuns {
        let mut compared_runs = self.clone();
        if let Some(side) = compared_runs.list.get_mut(n) {
            change(&mut side.look);
        }
        compared_runs
    }
}

/// The parts of names that are not in all of them: `sticky` and `not sticky`. Empty if they are not
/// short and distinct.
fn what_differs(names: &[&str]) -> Vec<String> {
    let common = |part: &str| names.iter().all(|name| name.split(", ").any(|other| other == part));
    let difference =
        |name: &&str| name.split(", ").filter(|part| !common(part)).collect::<Vec<_>>().join(", ");
    let list: Vec<String> = names.iter().map(difference).collect();
    let is_name = |(i, name): (usize, &String)| {
        !name.is_empty() && name.chars().count() <= NAME_MAX && !list[..i].contains(name)
    };
    if list.iter().enumerate().all(is_name) { list } else { Vec::new() }
}

impl fmt::Display for ComparedRuns {
    /// `ID,ID`, followed by a query for values that differ from the defaults:
    /// `?names=…&colors=…&lines=…&pairs=…`. `pairs` has two names per pair.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.ids().join(","))?;
        let mut mark = '?';
        let mut list = |name: &str, value_of: fn(&Look) -> String| {
            let values: Vec<String> = self.list.iter().map(|side| value_of(&side.look)).collect();
            let places = (0..values.len()).map(|n| value_of(&Look::of_place(n)));
            if values.iter().cloned().eq(places) {
                return Ok(());
            }
            let sign = std::mem::replace(&mut mark, '&');
            write!(f, "{sign}{name}={}", values.join(","))
        };
        list("names", |look| encode_query(&look.name))?;
        list("colors", |look| (look.color + 1).to_string())?;
        list("lines", |look| (look.sign + 1).to_string())?;
        let names = self.pairs.iter().flat_map(|(from, to)| [from, to]);
        let names: Vec<String> = names.map(|name| encode_query(name)).collect();
        if names.is_empty() { Ok(()) } else { write!(f, "{mark}pairs={}", names.join(",")) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compared_runs(ids: &[&str]) -> ComparedRuns {
        ComparedRuns::from(ids.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn a_run_keeps_its_look_wherever_it_stands() {
        let three = compared_runs(&["x", "y", "z"]);
        assert_eq!(three.to_string(), "x,y,z");
        let turned = three.moved(2, 0);
        assert_eq!(turned.to_string(), "z,x,y?names=C,A,B&colors=3,1,2&lines=3,1,2");
        assert_eq!(turned.moved(0, 2), three);
        assert_eq!(three.without(0).looks()[0], Look::of_place(1));
        assert_eq!((three.moved(0, 9), three.without(9)), (three.clone(), three));
    }

    #[test]
    fn runs_are_called_by_what_differs() {
        let two = compared_runs(&["x", "y"]);
        let names = |compared_runs: &ComparedRuns, names: &[&str]| -> Vec<String> {
            compared_runs.looks_of(names).into_iter().map(|look| look.name).collect()
        };
        let runs = ["50 clients, sticky, 3 nodes", "50 clients, not sticky, 3 nodes"];
        assert_eq!(names(&two, &runs), ["sticky", "not sticky"]);
        assert_eq!(names(&two, &["same", "same"]), ["A", "B"]);
        assert_eq!(names(&two, &["a", &"long".repeat(9)]), ["A", "B"]);
        let named = two.with_look(0, |look| look.name = "before".into());
        assert_eq!(names(&named, &runs), ["before", "not sticky"]);
    }

    #[test]
    fn the_address_says_what_is_not_as_it_comes() {
        let two = compared_runs(&["x", "y"]).with_look(1, |look| look.name = "a,b & c".into());
        assert_eq!(two.to_string(), "x,y?names=A,a%2Cb%20%26%20c");
        let odd = ["".to_string(), "99".into()];
        let read = ComparedRuns::read(two.ids(), &odd, &odd, &odd);
        assert_eq!(read.looks()[0], Look::of_place(0), "no name is the letter");
        assert_eq!(read.looks()[1], Look { name: "99".into(), ..Look::of_place(1) });
    }

    #[test]
    fn no_two_of_the_most_runs_look_alike() {
        let looks: Vec<Look> = (0..COMPARED_MAX).map(Look::of_place).collect();
        for (n, look) in looks.iter().enumerate() {
            let (sign, colour) = (look.legend(), look.colour());
            assert!(
                looks[..n].iter().all(|other| other.legend() != sign && other.colour() != colour)
            );
        }
    }
}
