//! Draws the first screen of a result on one canvas: context, headline, reason, caveats and board.

use fwit_chart::caption::append_legend;
use fwit_chart::color::ColorName;
use fwit_chart::readout::LegendEntry;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::viewport::Viewport;
use fwit_view_model::charts::explorer::explore;
use fwit_view_model::document::{
    BoardColumn, ChartSync, Document, Headline, MetricTile, caveats_line,
};
use fwit_view_model::page::view_state::EnlargedView;
use fwit_view_model::tone::ColorTone;
use wasm_bindgen::{JsCast as _, JsValue};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

use super::canvas::{CanvasPainter, CanvasSurface};

/// Lengths are in CSS pixels.
const WIDTH: f64 = 1280.0;
const MARGIN: f64 = 40.0;
const COLUMN_PADDING: f64 = 24.0;
const TILES_HEIGHT: f64 = 92.0;
const TILE_GAP: f64 = 48.0;
const PIXEL_RATIO: f64 = 2.0;

/// Between two lines of text, and below a chart.
const LINE_GAP: f64 = 12.0;
/// From the top of the board to the baselines of a tile's two lines.
const TILE_NAME_BASELINE: f64 = 32.0;
const TILE_VALUE_BASELINE: f64 = 68.0;
/// The space before these parts of a tile.
const QUALIFIER_GAP: f64 = 6.0;
const UNIT_GAP: f64 = 4.0;
const CHANGE_GAP: f64 = 12.0;

#[derive(Clone, Copy, PartialEq)]
struct Font {
    weight: u16,
    size: f64,
}

const HEADLINE: Font = Font { weight: 700, size: 30.0 };
const EARLIER_VALUE: Font = Font { weight: 400, size: 20.0 };
const REASON: Font = Font { weight: 400, size: 16.0 };
const STRONG: Font = Font { weight: 600, size: 14.0 };
const PLAIN: Font = Font { weight: 400, size: 14.0 };

/// A line of the text above the board.
struct TextLine {
    font: Font,
    color: ColorName,
    text: String,
    baseline: f64,
}

struct Pen<'a> {
    painter: &'a CanvasPainter,
    context: &'a CanvasRenderingContext2d,
}

impl Pen<'_> {
    fn width(&self, Font { weight, size }: Font, text: &str) -> f64 {
        self.context.set_font(&format!("{weight} {size}px {}", self.painter.font_family()));
        self.context.measure_text(text).map_or(0.0, |metrics| metrics.width())
    }

    /// Returns where the text ends.
    fn write(
        &self,
        font: Font,
        color: ColorName,
        text: &str,
        x: f64,
        y: f64,
    ) -> Result<f64, JsValue> {
        let end = x + self.width(font, text);
        self.context.set_fill_style_str(&self.painter.palette().color(color).to_css_hex());
        self.context.fill_text(text, x, y).map(|()| end)
    }

    fn wrap(&self, font: Font, text: &str) -> Vec<String> {
        let mut lines = Vec::<String>::new();
        for word in text.split_inclusive(' ') {
            match lines.last_mut() {
                Some(line)
                    if self.width(font, &format!("{line}{word}")) <= WIDTH - 2.0 * MARGIN =>
                {
                    *line += word;
                }
                _ => lines.push(word.into()),
            }
        }
        lines
    }

    /// The context, the headline, its reason and the caveats.
    fn lay_out_text(&self, document: &Document) -> Vec<TextLine> {
        let paragraphs = [
            (PLAIN, ColorName::Muted, format!("{} · {}", document.title, document.byline())),
            (HEADLINE, ColorName::Text, document.headline.text.clone()),
            (REASON, ColorName::Muted, document.headline.reason.clone()),
            (PLAIN, ColorName::Warn, caveats_line(&document.caveats).unwrap_or_default()),
        ];
        let mut lines = Vec::new();
        let mut baseline = COLUMN_PADDING;
        for (font, color, paragraph) in paragraphs {
            for text in self.wrap(font, &paragraph) {
                baseline += font.size + LINE_GAP;
                lines.push(TextLine { font, color, text, baseline });
            }
        }
        lines
    }

    /// The word that begins a failed headline has a colour of its own.
    fn write_line(&self, line: &TextLine) -> Result<(), JsValue> {
        let mut x = MARGIN;
        let mut text = line.text.as_str();
        if line.font == HEADLINE
            && let Some(rest) = text.strip_prefix(Headline::FAILED)
        {
            x = self.write(line.font, ColorName::Bad, Headline::FAILED, x, line.baseline)?;
            text = rest;
        }
        self.write(line.font, line.color, text, x, line.baseline)?;
        Ok(())
    }

    fn write_tiles(&self, tiles: &[MetricTile], mut x: f64, top: f64) -> Result<(), JsValue> {
        for tile in tiles {
            x = self.write_tile(tile, x, top)? + TILE_GAP;
        }
        Ok(())
    }

    /// Returns where the tile ends.
    fn write_tile(&self, tile: &MetricTile, x: f64, top: f64) -> Result<f64, JsValue> {
        let name_end =
            self.write(STRONG, ColorName::Text, &tile.name, x, top + TILE_NAME_BASELINE)?;
        let title_end = self.write(
            PLAIN,
            ColorName::Muted,
            &tile.qualifier,
            name_end + QUALIFIER_GAP,
            top + TILE_NAME_BASELINE,
        )?;
        let before = tile.before.as_ref().map(|before| format!("{before} → ")).unwrap_or_default();
        let y = top + TILE_VALUE_BASELINE;
        let mut end = self.write(EARLIER_VALUE, ColorName::Muted, &before, x, y)?;
        end = self.write(HEADLINE, color_of(tile.tone), &tile.value, end, y)?;
        end = self.write(PLAIN, ColorName::Muted, &tile.unit, end + UNIT_GAP, y)?;
        if let Some((tone, change)) = &tile.change {
            end = self.write(STRONG, color_of(*tone), change, end + CHANGE_GAP, y)?;
        }
        Ok(end.max(title_end))
    }
}

fn color_of(tone: ColorTone) -> ColorName {
    match tone {
        ColorTone::Plain => ColorName::Text,
        ColorTone::Faint => ColorName::Muted,
        ColorTone::Good => ColorName::Good,
        ColorTone::Warn => ColorName::Warn,
        ColorTone::Bad => ColorName::Bad,
    }
}

/// A column of the picture.
struct Column {
    board: BoardColumn,
    /// Those of an enlarged chart.
    keys: Vec<LegendEntry>,
    range: Option<[f64; 2]>,
}

/// All columns of the board, or the enlarged one.
fn list_columns(document: &Document, enlarged: Option<EnlargedView>) -> Vec<Column> {
    let Some((view, column)) =
        enlarged.and_then(|view| Some((view, document.board.get(view.column)?)))
    else {
        let plain =
            |board: &BoardColumn| Column { board: board.clone(), keys: Vec::new(), range: None };
        return document.board.iter().map(plain).collect();
    };
    let explored = column.explorer.as_ref().and_then(|explorer| explore(explorer, &view).ok());
    vec![Column {
        board: BoardColumn { chart: column.enlarged_panel(explored.as_ref()), ..column.clone() },
        keys: explored.map(|explored| explored.keys).unwrap_or_default(),
        range: view.range.map(|(from, to)| [from, to].map(f64::from)),
    }]
}

fn draw_chart(
    document: &Document,
    column: &Column,
    width: f64,
    painter: &CanvasPainter,
) -> Option<Scene> {
    let panel = column.board.chart.as_ref()?;
    let chart = panel.chart.as_ref().ok()?.as_ref()?;
    let view = Viewport {
        x_range: document.time_range.filter(|_| panel.link == ChartSync::Time),
        range: column.range,
        ..Viewport::default()
    };
    let measure = |text: &str, size| painter.measure_text_width(text, size);
    let mut scene = chart.draw(&view, ChartSize::new(width, panel.height), &measure).scene;
    let series = chart.legend().into_iter().filter(|_| !chart.has_direct_labels());
    append_legend(&mut scene, series.chain(column.keys.clone()).collect(), &measure);
    Some(scene)
}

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

    let lines = pen.lay_out_text(document);
    let columns = list_columns(document, enlarged);
    let board = Vec::from_iter(columns.iter().map(|column| column.board.clone()));
    let width_of = |column: &BoardColumn| column.width_in(&board, WIDTH - 2.0 * MARGIN);
    let scenes = columns.iter().map(|column| {
        draw_chart(document, column, width_of(&column.board) - 2.0 * COLUMN_PADDING, &painter)
    });
    let scenes = Vec::from_iter(scenes);
    let top = lines.last().map_or(COLUMN_PADDING, |line| line.baseline) + COLUMN_PADDING;
    let board_height = TILES_HEIGHT
        + scenes.iter().flatten().map(|scene| scene.height + LINE_GAP).fold(0.0, f64::max);

    painter.paint_opaque(
        &sheet,
        &Scene::new(ChartSize::new(WIDTH, top + board_height + MARGIN)),
        PIXEL_RATIO,
    );
    for line in &lines {
        pen.write_line(line)?;
    }
    pen.context.set_stroke_style_str(&painter.palette().color(ColorName::Axis).to_css_hex());
    let mut left = MARGIN;
    for (column, scene) in board.iter().zip(scenes) {
        pen.context.stroke_rect(left, top, width_of(column), board_height);
        let x = left + COLUMN_PADDING;
        pen.write_tiles(&column.tiles, x, top)?;
        if let Some(scene) = scene {
            painter.paint(&scratch, &scene, PIXEL_RATIO);
            pen.context.draw_image_with_html_canvas_element_and_dw_and_dh(
                scratch.canvas(),
                x,
                top + TILES_HEIGHT,
                scene.width,
                scene.height,
            )?;
        }
        left += width_of(column);
    }
    Ok(sheet.canvas().clone())
}
