//! Redirects: every part of a response time is assigned correctly, whichever node was asked first.

use fwit_e2e::bare::{self, Load};
use fwit_e2e::{Browser, Page};
use fwit_report::run::view::{Measure, RunView};
use serde_json::{Value, json};

use super::super::hops::{Trio, plan};
use super::super::{
    ROUND_MEASURED, ROUND_WARMUP, Told, assert_parts, mean, open_page, percentile, standard_error,
};
use crate::runs::{finish, start_with};

/// Checks that the parts add up to the response time, in total and in each row.
fn assert_sums(view: &RunView) {
    let rows = std::iter::once(&view.total).chain(&view.by_op).chain(&view.by_op_node);
    for row in rows.filter(|row| row.answers() > 0) {
        let parts = row.parts.unwrap();
        let off = parts.response_us() / row.measure(Measure::Response).mean_us - 1.0;
        assert!(off.abs() < 1e-3, "{:?} at {:?}: off by {off}: {parts:?}", row.op, row.node);
        assert_eq!((parts.answers, parts.not_split), (row.response.count, 0));
    }
}

#[test]
fn a_redirected_hop_has_a_slot_and_its_own_part_of_the_response() {
    beside_a_loop(&Browser::shared().unwrap(), &json!({}), 3);
}

#[test]
fn so_it_is_with_an_api_key() {
    let trio = beside_a_loop(&Browser::shared().unwrap(), &json!({ "apiKey": "planted-key" }), 2);
    // The second hop has the key too, because the page sends it instead of the browser.
    let leader = trio.leader.counts();
    assert_eq!(leader.with_key, leader.requests);
}

#[test]
fn so_it_is_in_firefox() {
    let Some(browser) = Browser::firefox().unwrap() else { return };
    beside_a_loop(&browser, &json!({}), 2);
}

/// Compares the engine, which sends requests to all nodes, with a loop that only uses the leader.
/// The last round is the engine's.
fn beside_a_loop(browser: &Browser, options: &Value, rounds: usize) -> Trio {
    let (page, trio) = (Page::serve().unwrap(), Trio::start());
    open_page(browser, &page);
    let loops = Load {
        bases: vec![trio.leader.url("127.0.0.1")],
        concurrency: 6,
        think_ms: [0.0, 0.0],
        warmup: ROUND_WARMUP,
        measured: ROUND_MEASURED,
        wire: true,
        body: r#"{"key":"stress-key-1","value":"ABCDEFGHIJKLMNOPQR"}"#.into(),
        post_share: 1.0,
    };
    let (mut logs, mut engine, mut bare) = (Vec::new(), Vec::new(), Vec::new());
    for round in 0..rounds {
        // The engine and the loop take turns in going first.
        for of_engine in [round % 2 == 0, round % 2 == 1] {
            trio.servers().iter().for_each(|s| s.reset());
            if of_engine {
                start_with(browser, &plan(&trio.servers(), json!({})), options);
                let (_, file, view) = finish(browser);
                assert_eq!(view.total.errors(), 0, "{:?}", view.errors);
                assert!(view.total.redirected * 2 > view.total.answers(), "{:?}", view.total);
                assert_sums(&view);
                // No request waited outside of the engine's queue: the browser did not exceed six
                // connections per server …
                trio.servers().iter().for_each(|s| assert!(s.peak() <= 6, "{}", s.peak()));
                // … and the servers recorded at least as many requests as the run reports.
                let at: Vec<u64> =
                    trio.servers().iter().map(|s| s.records().0.len() as u64).collect();
                let hops: Vec<u64> = view.nodes.iter().map(|n| n.hops).collect();
                println!("hops measured {hops:?}, at the servers in all {at:?}");
                assert!(hops.iter().zip(&at).all(|(hops, at)| hops <= at));
                let parts = view.total.parts.unwrap();
                engine.push([parts.browser_us / 1e3, parts.page_us / 1e3]);
                println!("{parts:?}");
                let told =
                    Told { records: trio.leader.records(), all: trio.leader.records(), file, view };
                logs.push(percentile(&told.service_times(), 0.5).ln());
            } else {
                let found = bare::run(browser, &loops).unwrap();
                bare.push((
                    percentile(&found.times_ms, 0.5).ln(),
                    [mean(&found.browser_ms), mean(&found.page_ms)],
                ));
            }
        }
    }
    let differences: Vec<f64> = logs.iter().zip(&bare).map(|(e, b)| e - b.0).collect();
    let (ratio, restless) = (mean(&differences).exp(), standard_error(&differences));
    println!("service p50 at the leader, engine over loop: {ratio:.3} ± {restless:.3}");
    assert!((ratio - 1.0).abs() <= 0.05 + 2.0 * restless, "{ratio}");
    assert_parts(&[engine, bare.iter().map(|b| b.1).collect()]);
    if browser.has_console() {
        assert_eq!(browser.console_errors().unwrap(), Vec::<String>::new());
    }
    trio
}
