//! The runs of a comparison with the styles that charts draw them in.

use fwit_analysis::run::view::RunView;

use crate::comparison::compared_runs::RunStyle;

/// The lists have one entry per run.
#[derive(Default)]
pub(super) struct StyledRuns<'a> {
    pub selected: Vec<&'a RunView>,
    pub whole: Vec<&'a RunView>,
    /// Repeats have the same style, and follow each other.
    pub styles: Vec<RunStyle>,
}

impl<'a> StyledRuns<'a> {
    pub fn push(&mut self, selected: &'a RunView, whole: &'a RunView, style: &RunStyle) {
        self.selected.push(selected);
        self.whole.push(whole);
        self.styles.push(style.clone());
    }

    /// The first run of each group.
    pub fn without_repeats(&self) -> StyledRuns<'a> {
        let mut firsts = StyledRuns::default();
        for (index, style) in self.styles.iter().enumerate() {
            if firsts.styles.last() != Some(style) {
                firsts.push(self.selected[index], self.whole[index], style);
            }
        }
        firsts
    }
}
