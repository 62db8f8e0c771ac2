//! The labelled options from which the user chooses an arrangement.

use super::Grouping;
use super::user_choice::{BY_ALL, BY_RUN, NO_DIMENSION};
use crate::grouping::dimensions::Dimension;

impl Grouping {
    /// The possible values of [`super::GroupingChoice::by`], each with its label.
    pub fn by_options(&self) -> Vec<(String, String)> {
        let mut options = Vec::new();
        for dimension in &self.dimensions {
            options.push((dimension.name.clone(), self.label_of(&dimension.name)));
        }
        if self.dimensions.len() > 1 {
            options.push((BY_ALL.into(), "each combination".into()));
        }
        options.push((BY_RUN.into(), "single runs".into()));
        options.push((NO_DIMENSION.into(), "nothing".into()));
        options
    }

    /// The possible values of [`super::GroupingChoice::repeats`].
    pub fn repeats_options(&self) -> impl Iterator<Item = &String> {
        let labels =
            self.dimensions.iter().filter(|known| known.is_label() && known.name != self.by);
        self.repeats.iter().chain(labels.map(|known| &known.name))
    }

    /// `build + url` for dimensions that change together.
    pub fn label_of(&self, name: &str) -> String {
        const MAX_NAMED: usize = 3;
        const MAX_NAME_BYTES: usize = 20;
        let members =
            self.dimensions.iter().filter(|known| known.name == name).flat_map(Dimension::members);
        let mut names = Vec::from_iter(members.map(|member| member.name.clone()));
        let short = names.iter().skip(1).take_while(|name| name.len() <= MAX_NAME_BYTES).count();
        let named = MAX_NAMED.min(1 + short);
        if let more @ 1.. = names.len().saturating_sub(named) {
            names.splice(named.., [format!("{more} more")]);
        }
        if !names.is_empty() {
            names.join(" + ")
        } else if name == BY_ALL {
            "all their differences".into()
        } else {
            name.into()
        }
    }
}
