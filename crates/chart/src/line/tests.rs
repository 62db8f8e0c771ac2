//! Tests of the line chart.

use super::*;
use crate::figure::Chart;
use crate::number::AxisQuantity;
use crate::readout::CursorReadout;
use crate::scene::{ChartSize, SceneItem, StrokeWidth, estimate_text_width};

fn three_series_chart(n: usize) -> LineChart {
    let x: Arc<[f64]> = (0..n).map(|i| i as f64).collect();
    let time = ChartAxis::linear("time", AxisQuantity::Elapsed);
    let lat = ChartAxis::linear("latency", AxisQuantity::Micros);
    let mut c = LineChart::new("Latency", time, lat, x).unwrap();
    for s in 0..3 {
        let y = (0..n)
            .map(|i| (i % 10 != 9).then_some(1000.0 * (s + 1) as f64 + (i % 7) as f64 * 50.0));
        c = c.with_series_from_values(["get", "set", "delete"][s], y).unwrap();
    }
    c
}

fn default_size() -> ChartSize {
    ChartSize::new(600.0, 300.0)
}

#[test]
fn rejects_series_of_wrong_length() {
    let e = three_series_chart(10).with_series_from_values("bump", [Some(1.0)]).unwrap_err();
    assert_eq!(e, ChartError::LengthMismatch { subject: "bump".into(), found: 1, expected: 10 });
}

#[test]
fn missing_values_interrupt_the_line() {
    let f = three_series_chart(20).draw(&Viewport::default(), default_size(), &estimate_text_width);
    let Some(SceneItem::Clip { items, .. }) =
        f.scene.items.iter().find(|i| matches!(i, SceneItem::Clip { .. }))
    else {
        panic!("no data");
    };
    let paths: Vec<_> = items
        .iter()
        .filter_map(|i| if let SceneItem::Path { points, .. } = i { Some(points) } else { None })
        .collect();
    assert_eq!(paths.len(), 3);
    assert_eq!(paths[0].iter().filter(|p| !p.is_drawable()).count(), 2);
}

#[test]
fn draws_line_breaks_and_error_bars() {
    let edge = |by: f64| (0..20).map(|i| 1000.0 + by * f64::from(i)).collect::<Arc<[f64]>>();
    let x: Arc<[f64]> = (0..20).map(f64::from).collect();
    let time = ChartAxis::linear("", AxisQuantity::Date);
    let lat = ChartAxis::log("", AxisQuantity::Micros);
    let band = Some([edge(0.5), edge(2.0)]);
    let series =
        LineSeries { label: "p50".into(), color: ColorName::for_series(0), y: edge(1.0), band };
    let c = LineChart::new("Trend", time, lat, x).unwrap().with_series(series).unwrap();
    let f = c.with_breaks(vec![5, 12]).with_error_bars().draw(
        &Viewport::default(),
        default_size(),
        &estimate_text_width,
    );
    let Some(SceneItem::Clip { items, .. }) = f.scene.items.last() else { panic!("no data") };
    let Some(SceneItem::Segments { ends, .. }) = items.first() else { panic!("no whiskers") };
    assert_eq!(ends.len(), 3 * 20);
    let breaks = items.iter().find_map(|i| match i {
        SceneItem::Path { points, .. } => Some(points.iter().filter(|p| !p.is_drawable()).count()),
        _ => None,
    });
    assert_eq!(breaks, Some(2));
}

#[test]
fn hidden_series_is_excluded_from_scale_and_readout() {
    let mut view =
        Viewport { cursor: Some(ChartCursor { x: 3.2, y: None }), ..Viewport::default() };
    let c = three_series_chart(20);
    let all = c.draw(&view, default_size(), &estimate_text_width);
    view.hidden_series = [1, 2].into();
    let one_series = c.draw(&view, default_size(), &estimate_text_width);
    assert!(one_series.frame.y.domain()[1] < all.frame.y.domain()[1] / 2.0);
    let r = c.readout(&view, &one_series.frame);
    assert_eq!(
        (r.position_label.as_str(), r.values.len(), r.value_for_series(0)),
        ("3 s", 1, Some("1.15 ms"))
    );
}

#[test]
fn no_data_is_an_empty_chart_not_a_panic() {
    let c = three_series_chart(0);
    let f = c.draw(&Viewport::default(), default_size(), &estimate_text_width);
    let view = Viewport { cursor: Some(ChartCursor { x: 0.5, y: None }), ..Viewport::default() };
    assert_eq!(c.readout(&view, &f.frame), CursorReadout::default());
    assert!(c.step_cursor(&view, &f.frame, CursorStep::Next).is_none());
    assert!(c.summary_text().contains("get: no values"));
    assert_eq!(c.data_table().len, 0);
}

#[test]
fn dense_series_are_decimated_and_drawn_as_hairlines() {
    let f = three_series_chart(100_000).draw(
        &Viewport::default(),
        default_size(),
        &estimate_text_width,
    );
    for item in &f.scene.items {
        if let SceneItem::Clip { items, .. } = item {
            for i in items {
                if let SceneItem::Path { points, stroke } = i {
                    assert!(points.len() < 600 * 10 && stroke.width == StrokeWidth::Hairline);
                }
            }
        }
    }
}

#[test]
fn the_table_has_a_row_for_each_time_and_a_cell_for_each_header() {
    let c = three_series_chart(30);
    let t = c.data_table();
    assert_eq!((t.len, t.headers.len()), (30, 4));
    assert!(t.rows(0, 30).all(|r| r.len() == 4));
    assert_eq!(t.rows(9, 1).next().unwrap(), ["9 s", "–", "–", "–"]);
}

#[test]
fn the_cursor_of_a_zoomed_chart_stays_on_visible_points() {
    let chart = three_series_chart(20);
    let index_at = |x, visible| {
        let cursor = Some(ChartCursor { x, y: None });
        chart.index_at_cursor(&Viewport { cursor, x_range: Some(visible), ..Viewport::default() })
    };
    assert_eq!(index_at(4.2, [4.1, 8.9]), Some(5));
    assert_eq!(index_at(8.8, [4.1, 8.9]), Some(8));
    assert_eq!(index_at(9.0, [4.0, 9.0_f64.next_down()]), Some(9));
    assert_eq!(index_at(4.5, [4.1, 4.9]), None);
}
