//! Requests before and after the load, at servers with rate limits and redirects.

use super::*;

/// Preloads 60 keys, reads about four per second, verifies them and deletes them.
fn preloading_scenario() -> Scenario {
    let mut scenario = Scenario::with_operations(&json!([
        operation("set", "any", "PUT /items/${key}", &json!({ "body": { "text": "${value}" } })),
        operation("get", "known", "GET /items/${key}", &json!({})),
        operation("delete", "forget", "DELETE /items/${key}", &json!({})),
    ]));
    scenario.plan["keys"] = json!({ "space": 60, "preload": true });
    scenario.plan["load"]["think_ms"] = json!(1500);
    (scenario.plan["mix"], scenario.plan["verify"]) = (json!({ "get": 1 }), json!(true));
    scenario
}

#[test]
fn a_rate_limit_delays_unmeasured_requests_and_recovers_before_the_load() {
    for (window_s, has_retry_after) in [(1.0, true), (1.0, false), (10.0, true), (10.0, false)] {
        let api = RestApi::default();
        let mut window_end = 0.0;
        let mut count = 0;
        api.respond_instead(move |request, _| {
            let now = request.at.as_secs();
            if now >= window_end {
                window_end = now + window_s;
                count = 0;
            }
            count += u32::from(request.path != "/");
            let retry_after = has_retry_after.then(|| (window_end - now).ceil());
            (count > 20).then(|| (429, json!({ "retry_after": retry_after })))
        });
        let file = preloading_scenario().run(&api).unwrap();
        assert!(file.totals["get"].ok > 0 && file.totals["get"].errors() == 0, "{:?}", file.totals);
        assert_check(&file, CheckKind::WritesKept, CheckStatus::Passed, "60 keys");
        assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "60 keys deleted");
        assert!(api.state().items.is_empty());
    }
}

#[test]
fn a_rate_limit_that_never_ends_is_an_error() {
    for retry_after in [None, Some(1.0), Some(1e18)] {
        let api = RestApi::default();
        api.respond_instead(move |_, _| Some((429, json!({ "retry_after": retry_after }))));
        let error = preloading_scenario().run(&api).unwrap_err().to_string();
        assert!(error.contains("HTTP 429") && api.clock.now().as_secs() < 200.0, "{error}");
    }
}

#[test]
fn cleanup_follows_redirects_to_a_new_leader() {
    let api = RestApi::default();
    api.respond_instead(|request, _| {
        let leader = if request.method == "DELETE" { "http://c:1" } else { "http://b:1" };
        (request.headers["host"] != leader).then(|| (307, json!({ "location": leader })))
    });
    let file = preloading_scenario().run(&api).unwrap();
    assert_check(&file, CheckKind::Cleanup, CheckStatus::Passed, "60 keys deleted");
    assert!(api.state().items.is_empty());
}
