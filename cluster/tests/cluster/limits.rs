//! Rate limits: separate ones for data and events.

use serde_json::json;

use crate::harness::{TestCluster, header_value};

#[tokio::test]
async fn data_and_events_have_separate_rate_limits() {
    let c = TestCluster::start(&["--nodes=1", "--rate=20", "--event-rate=5"]);
    let (mut passed, mut refused) = (0, 0);
    for _ in 0..60 {
        let response = c.get_api(0, "get?key=k").await;
        match response.status().as_u16() {
            404 => passed += 1,
            429 => {
                refused += 1;
                assert_eq!(header_value(&response, "retry-after"), "1");
                assert_eq!(response.text().await.unwrap(), "Too Many Requests\n");
            }
            other => panic!("{other}"),
        }
    }
    assert!(passed >= 20, "the burst is one second's worth: {passed}");
    assert!(refused > 0, "60 requests in well under two seconds");
    let publish =
        async || c.post_api(0, "events", &json!({"topic":"t","data":1})).await.status().as_u16();
    let mut codes = Vec::new();
    for _ in 0..5 {
        codes.push(publish().await);
    }
    assert_eq!(codes, [200; 5], "events have a budget of their own");
    assert!(
        c.fetch_metric_value(0, "fwit_rejected_total{reason=\"ratelimited\"}").await
            >= f64::from(refused)
    );
    let limits = c.get_api(0, "limits").await.json::<serde_json::Value>().await.unwrap();
    assert_eq!(limits["max_limits"]["rate_per_second_data_limit"], 20);
    assert_eq!(limits["max_limits"]["rate_per_second_event_limit"], 5);
}
