//! Draws the first screen of a result on one canvas, to be copied as a picture.

mod columns;
mod heading;
mod pen;
mod tiles;

use fwit_chart::color::ColorName;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_view_model::document::{Document, MetricTile};
use fwit_view_model::page::view_state::EnlargedView;
use wasm_bindgen::{JsCast as _, JsValue};
use web_sys::HtmlCanvasElement;

use self::columns::{Column, draw_chart, list_columns};
use self::heading::{lay_out_text, write_line};
use self::pen::Pen;
use self::tiles::write_tiles;
use super::canvas::{CanvasPainter, CanvasSurface};

/// Lengths are in CSS pixels.
const WIDTH: f64 = 1280.0;
const MARGIN: f64 = 40.0;
const COLUMN_PADDING: f64 = 24.0;
const TILES_HEIGHT: f64 = 92.0;

const PIXEL_RATIO: f64 = 2.0;

/// Between two lines of text, and below a chart.
const LINE_GAP: f64 = 12.0;

/// A column with its place in the picture.
struct PlacedColumn {
    tiles: Vec<MetricTile>,
    width: f64,
    chart: Option<Scene>,
}

fn place_columns(
    document: &Document,
    columns: &[Column],
    painter: &CanvasPainter,
) -> Vec<PlacedColumn> {
    let board = Vec::from_iter(columns.iter().map(|column| column.board.clone()));
    let place = |column: &Column| {
        let width = column.board.width_in(&board, WIDTH - 2.0 * MARGIN);
        let chart = draw_chart(document, column, width - 2.0 * COLUMN_PADDING, painter);
        PlacedColumn { tiles: column.board.tiles.clone(), width, chart }
    };
    columns.iter().map(place).collect()
}

/// Returns the canvas, which is not part of the page. It has the colours of the result on screen.
pub fn draw_first_screen(
    document: &Document,
    enlarged: Option<EnlargedView>,
) -> Result<HtmlCanvasElement, JsValue> {
    let page = web_sys::window().and_then(|window| window.document()).ok_or("no document")?;
    let painter =
        CanvasPainter::new(&page.query_selector(".board, .stage")?.ok_or("there is no result")?)?;
    let new_surface = || CanvasSurface::new(&page.create_element("canvas")?.unchecked_into());
    let sheet = new_surface()?;
    let scratch = new_surface()?;
    let pen = Pen { painter: &painter, context: sheet.context() };

    let lines = lay_out_text(&pen, document);
    let columns = place_columns(document, &list_columns(document, enlarged), &painter);
    let top = lines.last().map_or(COLUMN_PADDING, |line| line.baseline) + COLUMN_PADDING;
    let charts = columns.iter().filter_map(|column| column.chart.as_ref());
    let board_height =
        TILES_HEIGHT + charts.map(|scene| scene.height + LINE_GAP).fold(0.0, f64::max);

    let background = Scene::new(ChartSize::new(WIDTH, top + board_height + MARGIN));
    painter.paint_opaque(&sheet, &background, PIXEL_RATIO);
    for line in &lines {
        write_line(&pen, line)?;
    }
    paint_board(&pen, &scratch, &columns, top, board_height)?;
    Ok(sheet.canvas().clone())
}

/// Each chart is painted on `scratch` first, because painting a scene clears its canvas.
fn paint_board(
    pen: &Pen<'_>,
    scratch: &CanvasSurface,
    columns: &[PlacedColumn],
    top: f64,
    height: f64,
) -> Result<(), JsValue> {
    pen.context.set_stroke_style_str(&pen.painter.palette().color(ColorName::Axis).to_css_hex());
    let mut left = MARGIN;
    for column in columns {
        pen.context.stroke_rect(left, top, column.width, height);
        let x = left + COLUMN_PADDING;
        write_tiles(pen, &column.tiles, x, top, left + column.width)?;
        if let Some(scene) = &column.chart {
            pen.painter.paint(scratch, scene, PIXEL_RATIO);
            pen.context.draw_image_with_html_canvas_element_and_dw_and_dh(
                scratch.canvas(),
                x,
                top + TILES_HEIGHT,
                scene.width,
                scene.height,
            )?;
        }
        left += column.width;
    }
    Ok(())
}
