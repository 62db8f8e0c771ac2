//! Draws the first screen of a result on one canvas, to be copied as a picture.

use fwit_chart::caption::Caption;
use fwit_chart::color::ColorName;
use fwit_chart::scene::{ChartSize, Scene};
use fwit_chart::viewport::Viewport;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::{
    BoardColumn, ChartPanel, Document, Headline, MetricTile, caveats_line,
};
use fwit_view_model::tone::ColorTone;
use wasm_bindgen::{JsCast as _, JsValue};
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement};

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

/// All columns of the board, or the enlarged one.
fn place_columns(document: &Document, painter: &CanvasPainter) -> Vec<PlacedColumn> {
    let board = document.enlarged.as_ref().map_or(&document.board[..], std::slice::from_ref);
    let place = |column: &BoardColumn| {
        let width = column.width_in(board, WIDTH - 2.0 * MARGIN);
        let chart = draw_chart(document, column, width - 2.0 * COLUMN_PADDING, painter);
        PlacedColumn { tiles: column.tiles.clone(), width, chart }
    };
    board.iter().map(place).collect()
}

/// Returns the canvas, which is not part of the page. It has the colours of the result on screen.
pub fn draw_first_screen(document: &Document) -> Result<HtmlCanvasElement, JsValue> {
    let page = web_sys::window().and_then(|window| window.document()).ok_or("no document")?;
    let painter =
        CanvasPainter::new(&page.query_selector(".board, .stage")?.ok_or("there is no result")?)?;
    let new_surface = || CanvasSurface::new(&page.create_element("canvas")?.unchecked_into());
    let sheet = new_surface()?;
    let scratch = new_surface()?;
    let pen = Pen { painter: &painter, context: sheet.context() };

    let lines = lay_out_text(&pen, document);
    let columns = place_columns(document, &painter);
    let top = lines.last().map_or(COLUMN_PADDING, |line| line.baseline) + COLUMN_PADDING;
    let charts = columns.iter().filter_map(|column| column.chart.as_ref());
    let board_height =
        TILES_HEIGHT + charts.map(|scene| scene.height + LINE_GAP).fold(0.0, f64::max);

    // They are of whole runs, whatever the filter.
    let has_clusters = document.enlarged.is_none() && !document.is_filtered;
    let clusters =
        has_clusters.then(|| draw_clusters(document, &painter)).flatten().unwrap_or_default();
    let clusters_top = top + board_height + COLUMN_PADDING;
    let bottom =
        clusters.iter().map(|scene| clusters_top + scene.height).fold(top + board_height, f64::max);

    let background = Scene::new(ChartSize::new(WIDTH, bottom + MARGIN));
    painter.paint_opaque(&sheet, &background, PIXEL_RATIO);
    for line in &lines {
        write_line(&pen, line)?;
    }
    paint_board(&pen, &scratch, &columns, top, board_height)?;
    for (index, scene) in clusters.iter().enumerate() {
        paint_scene(&pen, &scratch, scene, MARGIN + scene.width * index as f64, clusters_top)?;
    }
    Ok(sheet.canvas().clone())
}

/// The pictures of the cluster, to be placed side by side. `None` if one is missing.
fn draw_clusters(document: &Document, painter: &CanvasPainter) -> Option<Vec<Scene>> {
    let panels = document.cluster_panels();
    let width = (WIDTH - 2.0 * MARGIN) / panels.len() as f64;
    let measure = |text: &str, size| painter.measure_text_width(text, size);
    let draw = |panel: &ChartPanel| {
        let chart = panel.chart.as_ref().ok()?.as_ref()?;
        Some(chart.draw(&Viewport::default(), ChartSize::new(width, panel.height), &measure).scene)
    };
    panels.iter().map(draw).collect()
}

/// It is painted on `scratch` first, because painting a scene clears its canvas.
fn paint_scene(
    pen: &Pen<'_>,
    scratch: &CanvasSurface,
    scene: &Scene,
    x: f64,
    y: f64,
) -> Result<(), JsValue> {
    pen.painter.paint(scratch, scene, PIXEL_RATIO);
    pen.context.draw_image_with_html_canvas_element_and_dw_and_dh(
        scratch.canvas(),
        x,
        y,
        scene.width,
        scene.height,
    )
}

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
            paint_scene(pen, scratch, scene, x, top + TILES_HEIGHT)?;
        }
        left += column.width;
    }
    Ok(())
}

fn draw_chart(
    document: &Document,
    column: &BoardColumn,
    width: f64,
    painter: &CanvasPainter,
) -> Option<Scene> {
    let panel = column.chart.as_ref()?;
    let measure = |text: &str, size| painter.measure_text_width(text, size);
    let Ok(Some(chart)) = &panel.chart else {
        let mut scene = Scene::new(ChartSize::new(width, 0.0));
        let notes = vec![panel.note.clone()];
        Caption { title: String::new(), legend: Vec::new(), notes }.append_to(&mut scene, &measure);
        return Some(scene);
    };
    let view = document.viewport_of(panel, chart);
    let mut scene = chart.draw(&view, ChartSize::new(width, panel.height), &measure).scene;
    let mut caption = panel.caption(chart, &view);
    // Tiles title the small charts.
    if document.enlarged.is_none() {
        caption.title.clear();
    }
    caption.append_to(&mut scene, &measure);
    Some(scene)
}

#[derive(Clone, Copy)]
struct Font {
    weight: u16,
    /// CSS pixels.
    size: f64,
}

const HEADLINE: Font = Font { weight: 700, size: 30.0 };

const LONG_VALUE: Font = Font { weight: 700, size: 22.0 };

const EARLIER_VALUE: Font = Font { weight: 400, size: 20.0 };

const REASON: Font = Font { weight: 400, size: 16.0 };

const STRONG: Font = Font { weight: 600, size: 14.0 };

const PLAIN: Font = Font { weight: 400, size: 14.0 };

/// Writes text on the picture.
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

    fn wrap(&self, font: Font, text: &str, max_width: f64) -> Vec<String> {
        let mut lines = Vec::<String>::new();
        for word in text.split_inclusive(' ') {
            match lines.last_mut() {
                Some(line) if self.width(font, &format!("{line}{word}")) <= max_width => {
                    *line += word;
                }
                _ => lines.push(word.into()),
            }
        }
        lines
    }
}

struct Paragraph {
    font: Font,
    color: ColorName,
    text: String,
    is_failure: bool,
}

/// A line of the text above the board.
struct TextLine {
    font: Font,
    color: ColorName,
    text: String,
    baseline: f64,
    is_failure: bool,
}

/// The context, the headline, its reason and the caveats.
fn lay_out_text(pen: &Pen<'_>, document: &Document) -> Vec<TextLine> {
    let plain = |font, color, text| Paragraph { font, color, text, is_failure: false };
    let headline = plain(HEADLINE, ColorName::Text, document.headline.text.clone());
    let paragraphs = [
        plain(PLAIN, ColorName::Muted, format!("{} · {}", document.title, document.byline())),
        Paragraph { is_failure: document.headline.is_failure, ..headline },
        plain(REASON, ColorName::Muted, document.headline.reason()),
        plain(PLAIN, ColorName::Warn, caveats_line(&document.caveats).unwrap_or_default()),
    ];
    let mut lines = Vec::new();
    let mut baseline = COLUMN_PADDING;
    for Paragraph { font, color, text: paragraph, is_failure } in paragraphs {
        for text in pen.wrap(font, &paragraph, WIDTH - 2.0 * MARGIN) {
            baseline += font.size + LINE_GAP;
            lines.push(TextLine { font, color, text, baseline, is_failure });
        }
    }
    lines
}

/// The word that begins a failed headline has a colour of its own.
fn write_line(pen: &Pen<'_>, line: &TextLine) -> Result<(), JsValue> {
    let mut x = MARGIN;
    let mut text = line.text.as_str();
    if line.is_failure
        && let Some(rest) = text.strip_prefix(Headline::FAILED)
    {
        x = pen.write(line.font, ColorName::Bad, Headline::FAILED, x, line.baseline)?;
        text = rest;
    }
    pen.write(line.font, line.color, text, x, line.baseline)?;
    Ok(())
}

const TILE_GAP: f64 = 48.0;

/// From the top of the board to the baselines of a tile's two lines.
const TILE_NAME_BASELINE: f64 = 32.0;

const TILE_VALUE_BASELINE: f64 = 68.0;

/// The space before these parts of a tile.
const QUALIFIER_GAP: f64 = 6.0;

const UNIT_GAP: f64 = 4.0;

const CHANGE_GAP: f64 = 12.0;

/// The tiles of the picture. Lengths are in CSS pixels.
fn write_tiles(
    pen: &Pen<'_>,
    tiles: &[MetricTile],
    mut x: f64,
    top: f64,
    right: f64,
) -> Result<(), JsValue> {
    for tile in tiles {
        x = write_tile(pen, tile, x, top, right)? + TILE_GAP;
    }
    Ok(())
}

/// Returns where the tile ends. A change that would cross `right` follows the name instead.
fn write_tile(
    pen: &Pen<'_>,
    tile: &MetricTile,
    x: f64,
    top: f64,
    right: f64,
) -> Result<f64, JsValue> {
    let name_end = pen.write(STRONG, ColorName::Text, &tile.name, x, top + TILE_NAME_BASELINE)?;
    let note =
        if tile.chart_note.is_empty() { String::new() } else { format!(", {}", tile.chart_note) };
    let title_end = pen.write(
        PLAIN,
        ColorName::Muted,
        &(tile.qualifier.clone() + &note),
        name_end + QUALIFIER_GAP,
        top + TILE_NAME_BASELINE,
    )?;
    let before = tile.before.as_ref().map(|before| format!("{before} → ")).unwrap_or_default();
    let y = top + TILE_VALUE_BASELINE;
    let [earlier_font, font] =
        if tile.has_long_figures() { [PLAIN, LONG_VALUE] } else { [EARLIER_VALUE, HEADLINE] };
    let write_key = |key: Option<&RunStyle>, x: f64| match key {
        Some(style) => pen.write(PLAIN, style.color(), "● ", x, y),
        None => Ok(x),
    };
    let mut end = write_key(tile.keys.as_ref().map(|keys| &keys.baseline), x)?;
    end = pen.write(earlier_font, ColorName::Muted, &before, end, y)?;
    end = write_key(tile.keys.as_ref().map(|keys| &keys.candidate), end)?;
    end = pen.write(font, color_of(tile.tone), &tile.value, end, y)?;
    end = pen.write(PLAIN, ColorName::Muted, &tile.unit, end + UNIT_GAP, y)?;
    if let Some((tone, change)) = &tile.change {
        let fits = end + pen.width(STRONG, change) + 2.0 * CHANGE_GAP <= right;
        let (left, y) = if fits { (end, y) } else { (title_end, top + TILE_NAME_BASELINE) };
        end = end.max(pen.write(STRONG, color_of(*tone), change, left + CHANGE_GAP, y)?);
    }
    Ok(end.max(title_end))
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
