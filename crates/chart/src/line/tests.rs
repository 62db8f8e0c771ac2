//! Tests of charts over time.

use super::*;
use crate::number::Quantity;
use crate::scene::rough_width;

fn chart(n: usize) -> LineChart {
    let x: Arc<[f64]> = (0..n).map(|i| i as f64).collect();
    let (time, lat) =
        (Axis::linear("time", Quantity::Elapsed), Axis::linear("latency", Quantity::Micros));
    let mut c = LineChart::new("Latency", time, lat, x).unwrap();
    for s in 0..3 {
        let y = (0..n)
            .map(|i| (i % 10 != 9).then_some(1000.0 * (s + 1) as f64 + (i % 7) as f64 * 50.0));
        c = c.with_values(["get", "set", "delete"][s], y).unwrap();
    }
    c
}

fn size() -> Size {
    Size::new(600.0, 300.0)
}

#[test]
fn series_that_do_not_match_the_times_are_refused() {
    let e = chart(10).with_values("bump", [Some(1.0)]).unwrap_err();
    assert_eq!(e, ChartError::Length { what: "bump".into(), found: 1, expected: 10 });
}

#[test]
fn gaps_are_gaps_in_the_line() {
    let f = chart(20).draw(&Viewport::default(), size(), &rough_width);
    let Some(Item::Clip { items, .. }) =
        f.scene.items.iter().find(|i| matches!(i, Item::Clip { .. }))
    else {
        panic!("no data");
    };
    let paths: Vec<_> = items
        .iter()
        .filter_map(|i| if let Item::Path { points, .. } = i { Some(points) } else { None })
        .collect();
    assert_eq!(paths.len(), 3);
    assert_eq!(paths[0].iter().filter(|p| !p.is_drawn()).count(), 2);
}

#[test]
fn a_line_begins_anew_at_a_break_and_whiskers_stand_alone() {
    let edge = |by: f64| (0..20).map(|i| 1000.0 + by * f64::from(i)).collect::<Arc<[f64]>>();
    let x: Arc<[f64]> = (0..20).map(f64::from).collect();
    let (time, lat) = (Axis::linear("", Quantity::Date), Axis::log("", Quantity::Micros));
    let band = Some([edge(0.5), edge(2.0)]);
    let series = Series { label: "p50".into(), colour: ColourName::series(0), y: edge(1.0), band };
    let c = LineChart::new("Trend", time, lat, x).unwrap().with(series).unwrap();
    let f =
        c.with_breaks(vec![5, 12]).with_whiskers().draw(&Viewport::default(), size(), &rough_width);
    let Some(Item::Clip { items, .. }) = f.scene.items.last() else { panic!("no data") };
    let Some(Item::Segments { ends, .. }) = items.first() else { panic!("no whiskers") };
    assert_eq!(ends.len(), 3 * 20);
    let breaks = items.iter().find_map(|i| match i {
        Item::Path { points, .. } => Some(points.iter().filter(|p| !p.is_drawn()).count()),
        _ => None,
    });
    assert_eq!(breaks, Some(2));
}

#[test]
fn a_hidden_series_is_not_drawn_read_or_scaled_for() {
    let mut view = Viewport { cursor: Some(Cursor { x: 3.2, y: None }), ..Viewport::default() };
    let c = chart(20);
    let all = c.draw(&view, size(), &rough_width);
    view.hidden = [1, 2].into();
    let one_series = c.draw(&view, size(), &rough_width);
    assert!(one_series.frame.y.domain()[1] < all.frame.y.domain()[1] / 2.0);
    let r = c.readout(&view, &one_series.frame);
    assert_eq!((r.at.as_str(), r.values.len(), r.of(0)), ("3 s", 1, Some("1.15 ms")));
}

#[test]
fn no_data_is_an_empty_chart_not_a_panic() {
    let c = chart(0);
    let f = c.draw(&Viewport::default(), size(), &rough_width);
    let view = Viewport { cursor: Some(Cursor { x: 0.5, y: None }), ..Viewport::default() };
    assert_eq!(c.readout(&view, &f.frame), Readout::default());
    assert!(c.step(&view, &f.frame, Step::On).is_none());
    assert!(c.sentence().contains("get: no values"));
    assert_eq!(c.table().len, 0);
}

#[test]
fn many_points_are_few_corners_and_hair_lines() {
    let f = chart(100_000).draw(&Viewport::default(), size(), &rough_width);
    for item in &f.scene.items {
        if let Item::Clip { items, .. } = item {
            for i in items {
                if let Item::Path { points, stroke } = i {
                    assert!(points.len() < 600 * 10 && stroke.weight == Weight::Hair);
                }
            }
        }
    }
}

#[test]
fn the_table_has_a_row_for_each_time_and_a_cell_for_each_header() {
    let c = chart(30);
    let t = c.table();
    assert_eq!((t.len, t.headers.len()), (30, 4));
    assert!(t.rows(0, 30).all(|r| r.len() == 4));
    assert_eq!(t.rows(9, 1).next().unwrap(), ["9 s", "–", "–", "–"]);
}
