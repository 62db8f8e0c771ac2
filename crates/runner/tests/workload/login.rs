//! Logins: their rate, renewal, failures and origin.

use fwit_run_file::timeline::RunEndReason;

use super::*;

/// The times of the logins, in seconds.
fn login_times(api: &RestApi) -> Vec<f64> {
    api.state().requests_to("POST", "/login").iter().map(|login| login.at.as_secs()).collect()
}

fn count_unauthorized(api: &RestApi) -> usize {
    api.state().requests.iter().filter(|request| request.status == 401).count()
}

#[test]
fn a_token_is_renewed_before_it_expires() {
    // The last token's claims are {"iat":100,"exp":110}.
    for (response, unauthorized) in [
        (json!({ "token": "a-token", "expires_in": 10 }), 0..1),
        (json!({ "token": "e30.eyJpYXQiOjEwMCwiZXhwIjoxMTB9.x" }), 0..1),
        // The lifetime is learned from the first 401.
        (json!({ "token": "a-token" }), 1..7),
    ] {
        let api = RestApi::default();
        let mut scenario = Scenario::from_curl();
        scenario.plan["load"]["duration_s"] = json!(45);
        let mut expiry = Micros::ZERO;
        api.respond_instead(move |request, _| match request.path.as_str() {
            "/login" => {
                expiry = request.at + Micros::from_secs(10.0);
                Some((200, response.clone()))
            }
            _ => (request.at >= expiry).then(|| (401, Value::Null)),
        });
        let file = scenario.run(&api).unwrap();
        assert!(unauthorized.contains(&count_unauthorized(&api)), "{}", count_unauthorized(&api));
        assert_check(&file, CheckKind::Login, CheckStatus::Passed, "6 logins");
    }
}

#[test]
fn constant_401s_cause_one_login_per_second_and_do_not_stall_the_load() {
    let api = RestApi::with_tokens_for(1000.0);
    let mut scenario = Scenario::from_curl();
    scenario.plan["load"]["duration_s"] = json!(10);
    api.respond_instead(|request, _| (request.method == "GET").then(|| (401, Value::Null)));
    let file = scenario.run(&api).unwrap();
    let times = login_times(&api);
    assert!(times.len() > 5 && times.windows(2).all(|pair| pair[1] - pair[0] >= 1.0), "{times:?}");
    // Six clients with cycles of 57 ms.
    assert!(file.totals.values().map(|counts| counts.issued).sum::<u64>() > 1_000);
    assert_check(&file, CheckKind::Operations, CheckStatus::Failed, "get_items");
}

#[test]
fn rejected_or_missing_credentials_prevent_the_start() {
    for (key, expected, logins) in [
        (Some("alice:guessed"), "was rejected with “HTTP 403: wrong credentials", 1),
        (Some("alice"), "user:password", 0),
        (None, "user:password", 0),
    ] {
        let api = RestApi::with_tokens_for(10.0);
        let error = Scenario { key, ..Scenario::from_curl() }.run(&api).unwrap_err().to_string();
        assert!(
            error.contains(expected) && !error.contains("guessed") && !error.contains("alice"),
            "{error}"
        );
        assert_eq!(api.state().requests.len(), logins);
    }
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["login"]["token"] = json!({ "pointer": "/jwt" });
    assert!(
        scenario.run(&RestApi::default()).unwrap_err().to_string().contains("no token at /jwt")
    );
}

#[test]
fn server_errors_are_retried_but_a_rejection_stops_the_run() {
    let api = RestApi::with_tokens_for(5.0);
    let mut scenario = Scenario::from_curl();
    scenario.plan["load"]["duration_s"] = json!(60);
    let mut statuses = [503, 500, 200, 502, 200, 401].into_iter();
    api.respond_instead(move |request, _| {
        let status = (request.path == "/login").then(|| statuses.next().unwrap());
        status.filter(|status| *status != 200).map(|status| (status, json!({ "error": "locked" })))
    });
    let file = scenario.run(&api).unwrap();
    assert_eq!(
        (file.ended, login_times(&api).len(), file.login.as_ref().unwrap().retried),
        (RunEndReason::Stopped, 6, 3)
    );
    assert_check(&file, CheckKind::Login, CheckStatus::Failed, "rejected with “HTTP 401: locked”");
}

#[test]
fn only_the_user_can_trust_the_origin_of_a_login() {
    let api = RestApi::with_tokens_for(10.0);
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["login"]["origin"] = json!("http://auth:2");
    scenario.plan["cluster"]["trusted_origins"] = json!(["http://auth:2"]);
    assert_eq!(
        scenario.run(&api).unwrap_err(),
        RunStartError::UntrustedLogin("http://auth:2".into())
    );
    assert!(api.state().requests.is_empty());
    scenario.inputs.confirmed_origins.push("http://auth:2".into());
    scenario.run(&api).unwrap();
    assert!(
        api.state()
            .requests
            .iter()
            .all(|request| (request.headers["host"] == "http://auth:2")
                == (request.path == "/login"))
    );
}

#[test]
fn an_optional_login_is_sent_only_for_a_user_and_a_password() {
    for (key, logs_in) in [(Some(CREDENTIALS), true), (Some("a-token"), false), (None, false)] {
        let mut scenario = Scenario { key, ..Scenario::from_curl() };
        scenario.protocol()["login"]["optional"] = json!(true);
        let api = RestApi::default();
        let file = scenario.run(&api).unwrap();
        assert_eq!(
            (file.login.is_some(), api.state().requests_to("POST", "/login").len()),
            (logs_in, logs_in.into())
        );
    }
    let etcd = fwit_plan::protocol::built_in_protocol("etcd").unwrap();
    assert!(etcd.auth_header("root:secret").is_none() && etcd.auth_header("token").is_some());
}

#[test]
fn every_s3_request_is_signed_and_the_secret_is_never_sent() {
    let mut scenario = Scenario { key: Some("access:s3cret:garage"), ..Scenario::from_curl() };
    scenario.plan["cluster"] =
        json!({ "dialect": "s3", "nodes": [{ "name": "a", "url": "http://a:1/bucket" }] });
    let api = RestApi::default();
    scenario.run(&api).unwrap();
    assert!(!api.state().requests_to("PUT", "/fwit/").is_empty());
    for request in &api.state().requests {
        let signature = &request.headers["authorization"];
        assert!(
            signature.contains("/garage/s3/aws4_request") && !signature.contains("s3cret"),
            "{signature}"
        );
    }
    scenario.key = Some("only-one-part");
    assert!(scenario.run(&api).unwrap_err().to_string().contains("ACCESS_KEY:SECRET"));
}

#[test]
fn a_hanging_renewal_is_retried_before_the_token_expires() {
    let api = RestApi::with_tokens_for(5.0);
    let mut scenario = Scenario::from_curl();
    scenario.plan["load"]["duration_s"] = json!(15);
    scenario.protocol()["login"]["lifetime_s"] = json!(5);
    let mut hangs = [false, true, true].into_iter();
    api.respond_instead(move |request, _| {
        (request.path == "/login" && hangs.next()?).then_some((0, Value::Null))
    });
    let file = scenario.run(&api).unwrap();
    assert_eq!(count_unauthorized(&api), 0);
    assert_check(&file, CheckKind::Login, CheckStatus::Passed, "2 more failed temporarily");
}

#[test]
fn only_the_responses_that_the_protocol_names_cause_a_login() {
    for (status, text, logins) in [(403, "expired", 2), (200, "expired", 2), (403, "denied", 1)] {
        let api = RestApi::default();
        let mut scenario = Scenario::from_curl();
        scenario.protocol()["login"]["renew_on"] =
            json!([{ "status": "200,403", "when": { "contains": "expired" } }]);
        api.respond_instead(move |request, _| {
            let has_first_token = request.headers.get("authorization")?.ends_with("-0");
            (has_first_token && request.at.as_secs() > 1.5).then(|| (status, json!(text)))
        });
        scenario.run(&api).unwrap();
        assert_eq!(login_times(&api).len(), logins, "{status} {text}");
    }
}

#[test]
fn the_load_waits_for_a_first_login_that_is_postponed() {
    let api = RestApi::default();
    let mut statuses = [429, 503].into_iter();
    api.respond_instead(move |request, _| {
        (request.path == "/login").then(|| Some((statuses.next()?, json!({ "retry_after": 3 }))))?
    });
    Scenario::from_curl().run(&api).unwrap();
    assert_eq!(count_unauthorized(&api), 0);
}

#[test]
fn a_second_secret_is_sent_and_masked() {
    let api = RestApi::default();
    let mut scenario = Scenario::from_curl();
    scenario.protocol()["login"]["request"]["body"]["client_secret"] = json!("${client_secret}");
    assert!(scenario.run(&api).unwrap_err().to_string().contains("user:password:client_secret"));
    scenario.key = Some("alice:correct:horse:battery-staple");
    let error = scenario.run(&api).unwrap_err().to_string();
    let sent = json!({ "username": "alice", "password": "correct:horse", "client_secret": "battery-staple" });
    assert_eq!(api.state().requests_to("POST", "/login")[0].json(), sent);
    assert!(
        error.contains("wrong credentials")
            && !error.contains("horse")
            && !error.contains("staple"),
        "{error}"
    );
}
