//! Chooses what the columns of the picture show.

use fwit_chart::caption::append_legend;
use fwit_chart::readout::LegendEntry;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::viewport::Viewport;
use fwit_view_model::charts::explorer::explore;
use fwit_view_model::document::{BoardColumn, ChartSync, Document};
use fwit_view_model::page::view_state::EnlargedView;

use crate::browser::canvas::CanvasPainter;

/// A column of the picture.
pub(super) struct Column {
    pub board: BoardColumn,
    /// Those of an enlarged chart.
    keys: Vec<LegendEntry>,
    range: Option<[f64; 2]>,
    zoom: Option<[f64; 2]>,
}

/// All columns of the board, or the enlarged one.
pub(super) fn list_columns(document: &Document, enlarged: Option<EnlargedView>) -> Vec<Column> {
    let Some((view, column)) =
        enlarged.and_then(|view| Some((view, document.board.get(view.column)?)))
    else {
        let plain = |board: &BoardColumn| Column {
            board: board.clone(),
            keys: Vec::new(),
            range: None,
            zoom: None,
        };
        return document.board.iter().map(plain).collect();
    };
    let explored = column.explorer.as_ref().and_then(|explorer| explore(explorer, &view).ok());
    vec![Column {
        board: BoardColumn { chart: column.enlarged_panel(explored.as_ref()), ..column.clone() },
        keys: explored.map(|explored| explored.keys).unwrap_or_default(),
        zoom: view.zoom,
        range: view.range.map(|(from, to)| [from, to].map(f64::from)),
    }]
}

pub(super) fn draw_chart(
    document: &Document,
    column: &Column,
    width: f64,
    painter: &CanvasPainter,
) -> Option<Scene> {
    let panel = column.board.chart.as_ref()?;
    let chart = panel.chart.as_ref().ok()?.as_ref()?;
    let view = Viewport {
        x_range: if panel.link == ChartSync::Time { document.time_range } else { column.zoom },
        range: column.range,
        ..Viewport::default()
    };
    let measure = |text: &str, size| painter.measure_text_width(text, size);
    let mut scene = chart.draw(&view, ChartSize::new(width, panel.height), &measure).scene;
    let series = chart.legend().into_iter().filter(|_| !chart.has_direct_labels());
    append_legend(&mut scene, series.chain(column.keys.clone()).collect(), &measure);
    Some(scene)
}
