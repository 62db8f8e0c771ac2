//! Applies the reader's enlarged chart and hidden series to a document.

use fwit_chart::plot::Plot;
use fwit_chart::viewport::Viewport;

use super::{BoardColumn, ChartPanel, ChartSync, Document};
use crate::page::view_state::{EnlargedView, ResultViewState};

impl Document {
    /// The spare columns follow those of the board.
    pub fn column(&self, index: usize) -> Option<&BoardColumn> {
        self.board.iter().chain(&self.spare_columns).nth(index)
    }

    /// The view in which this column is enlarged.
    pub fn enlarge(&self, column: usize) -> EnlargedView {
        let subject = self.column(column).and_then(BoardColumn::subject);
        EnlargedView { column, subject, ..EnlargedView::default() }
    }

    /// The index of the [column](Document::column) that shows the chart of `view`.
    pub fn enlarged_column(&self, view: &EnlargedView) -> Option<usize> {
        let has_subject = |index: &usize| {
            view.subject.is_some()
                && self.column(*index).and_then(BoardColumn::subject) == view.subject
        };
        let spare = self.board.len()..self.board.len() + self.spare_columns.len();
        // Two percentiles share a subject, and the one that has lost its place is among the spare ones.
        let mut candidates = [view.column].into_iter().chain(spare).chain(0..self.board.len());
        candidates.find(has_subject).or((view.column < self.board.len()).then_some(view.column))
    }

    /// For a picture or a report, which have no state of their own.
    #[must_use]
    pub fn as_viewed(self, state: &ResultViewState) -> Document {
        let enlarged = state.enlarged.and_then(|view| {
            let mut column = self.column(self.enlarged_column(&view)?)?.clone();
            let range = view.range.map(|(from, to)| [from, to].map(f64::from));
            column.chart = Some(ChartPanel {
                view: Viewport { x_range: view.zoom, range, ..Viewport::default() },
                ..column.enlarged_panel(column.explored(&view).as_ref())?
            });
            // These notes are about the small chart.
            column.tiles.iter_mut().for_each(|tile| tile.chart_note = "");
            Some(column)
        });
        Document { enlarged, hidden_series: state.hidden.clone(), ..self }
    }

    /// What the reader sees of `chart`, which is that of `panel`.
    pub fn viewport_of(&self, panel: &ChartPanel, chart: &Plot) -> Viewport {
        let names = self.hidden_series.get(chart.title()).map_or(&[][..], Vec::as_slice);
        let hidden = chart.legend().into_iter().filter(|entry| names.contains(&entry.label));
        Viewport {
            x_range: if panel.link == ChartSync::Time {
                self.time_range
            } else {
                panel.view.x_range
            },
            hidden_series: hidden.filter_map(|entry| entry.series).collect(),
            ..panel.view.clone()
        }
    }
}
