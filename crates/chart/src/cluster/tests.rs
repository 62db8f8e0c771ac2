use super::*;
use crate::scene::{Scene, SceneItem, estimate_text_width};

fn node(index: usize, clients: u32, in_progress: f64) -> ClusterNode {
    ClusterNode {
        name: format!("n{}", index + 1),
        role: if index == 0 { NodeRole::Leader } else { NodeRole::Follower },
        clients: Some(clients),
        reads: NodeReads::MedianUs(if index == 0 { 300e3 } else { 20e3 + 1e2 * index as f64 }),
        in_progress: Some(in_progress),
        share: 0.1,
        redirects_per_s: if index == 0 { 0.0 } else { 5.0 },
        ..ClusterNode::default()
    }
}

fn chart_of(nodes: Vec<ClusterNode>, is_live: bool) -> ClusterChart {
    ClusterChart {
        title: "Cluster".into(),
        heading: (!is_live).then(|| ClusterHeading {
            name: "reads from followers".into(),
            note: "1.20 % stale reads".into(),
            is_note_bad: true,
            caption: "The leader serves all writes and some reads.".into(),
        }),
        color: ColorName::Series(0),
        marker: MarkerShape::Circle,
        scale: ClusterScale::fitting([&nodes[..]].into_iter()),
        nodes,
        first_leader: Some(0),
        redirect_label: "writes redirected".into(),
        forward_label: String::new(),
        alert: String::new(),
        is_live,
        has_buttons: is_live,
        format_ms: |us| format!("{:.1}", us / 1e3),
    }
}

fn draw(chart: &ClusterChart, width: f64) -> Scene {
    let size = ChartSize::new(width, chart.height());
    Plot::from(chart.clone())
        .draw(&crate::viewport::Viewport::default(), size, &estimate_text_width)
        .scene
}

fn x_of(scene: &Scene, text: &str) -> Option<f64> {
    scene.labels().iter().find(|label| label.text == text).map(|label| label.position.x)
}

#[test]
fn no_label_overlaps_another_or_leaves_the_picture() {
    for (count, clients, in_progress) in [(2, 1, 0.4), (3, 4, 9.7), (5, 8, 3.0), (9, 111, 437.0)] {
        for (width, is_live) in [320.0, 366.0, 580.0, 1198.0, 1840.0]
            .into_iter()
            .flat_map(|it| [(it, true), (it, false)])
        {
            let requests = |index| if index == 0 { in_progress } else { in_progress / 40.0 };
            let nodes = (0..count).map(|index| node(index, clients, requests(index))).collect();
            let scene = draw(&chart_of(nodes, is_live), width);
            let labels = scene.labels();
            for (index, label) in labels.iter().enumerate() {
                let own = label.bounds(&estimate_text_width);
                let case = format!("{count} nodes, {width} px, live: {is_live}, {label:?}");
                assert!(own.x >= 0.0 && own.right() <= width + 0.5, "{case}");
                assert!(own.y >= 0.0 && own.bottom() <= scene.height, "{case}");
                let other =
                    labels[..index].iter().find(|it| it.bounds(&estimate_text_width).overlaps(own));
                assert!(other.is_none(), "{case} overlaps {other:?}");
            }
        }
    }
}

#[test]
fn each_client_has_a_marker_and_each_request_a_block() {
    let scene =
        draw(&chart_of(vec![node(0, 5, 7.0), node(1, 4, 1.0), node(2, 3, 0.0)], true), 1198.0);
    let markers = scene.items.iter().filter_map(|item| match item {
        SceneItem::Markers { points, .. } => Some(points.len()),
        _ => None,
    });
    assert_eq!(Vec::from_iter(markers), [4, 5, 3]);
    let is_block =
        |item: &&SceneItem| matches!(item, SceneItem::Area { fill, .. } if fill.alpha < 1.0);
    assert_eq!(scene.items.iter().filter(is_block).count(), 8);
}

#[test]
fn a_large_cluster_states_its_scale_and_folds_alike_followers_without_room() {
    let mut nodes = Vec::from_iter((0..9).map(|index| node(index, 111, 9.0)));
    nodes[0].in_progress = Some(437.0);
    nodes[4].problem = "no response".into();
    let chart = chart_of(nodes, true);
    let wide = draw(&chart, 1198.0);
    assert!(x_of(&wide, "A dot is 25 clients. A block is 50 requests.").is_some());
    assert_eq!(chart.button_places(1198.0).len(), 9);

    let narrow = draw(&chart, 366.0);
    for text in ["n1", "n5", "no response", "7", "followers", "63", "20.1–20.8"] {
        assert!(x_of(&narrow, text).is_some(), "{text}: {:?}", narrow.labels());
    }
    assert_eq!(Vec::from_iter(chart.button_places(366.0).iter().map(|it| it.0)), [0, 4]);
}

#[test]
fn nodes_keep_their_places_when_the_leader_changes() {
    let mut chart = chart_of(Vec::from_iter((0..3).map(|index| node(index, 4, 1.0))), true);
    let order =
        |chart: &ClusterChart| Vec::from_iter(chart.button_places(900.0).iter().map(|it| it.0));
    assert_eq!(order(&chart), [1, 0, 2]);
    (chart.nodes[0].role, chart.nodes[2].role) = (NodeRole::FormerLeader, NodeRole::Leader);
    assert_eq!(order(&chart), [1, 0, 2]);
}

#[test]
fn the_text_has_every_figure() {
    let chart = chart_of(vec![node(0, 5, 6.8), node(1, 1, 0.8)], false);
    assert_eq!(
        Plot::from(chart).summary_text().replace('\u{202f}', " "),
        "Cluster, 1.20 % stale reads. The leader serves all writes and some reads. \
         n1: leader, 5 clients, reads in 300.0 ms, 6.8 in progress on average, 10 % of requests. \
         n2: follower, 1 client, reads in 20.1 ms, 0.8 in progress on average, 10 % of requests, \
         writes redirected at 5.00/s."
    );
}

#[test]
fn no_figures_cause_a_panic() {
    for value in [0.0, -1.0, f64::NAN, f64::INFINITY, 1e300] {
        for width in [1.0, 400.0] {
            draw(&chart_of(vec![node(0, u32::MAX, value), node(1, u32::MAX, value)], false), width);
            draw(&chart_of(Vec::new(), true), width);
        }
    }
}
