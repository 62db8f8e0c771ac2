//! Messages about CORS preflights: the forecast in the plan form, and how to avoid them.

use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_engine::diagnostics::preflights::{
    DEFAULT_PREFLIGHT_AGE, DEFAULT_RESPONSE_TIME, ForecastAssumptions, OperationPreflights,
    PreflightCacheLimits,
};
use fwit_quantities::units::Micros;

use fwit_view_model::number_format::format_percent;

/// Derives the inputs of the preflight forecast from a connection check: the shortest time for
/// which a preflight is cached, and the longest round trip. If a node does not report the time, the
/// browsers' default is used. `user_agent` identifies the browser.
pub fn preflight_assumptions_from_checks(
    checked: &[NodeConnectionCheck],
    user_agent: &str,
) -> ForecastAssumptions {
    let addresses = || checked.iter().flat_map(|node| &node.addresses).filter(|a| a.readable);
    let seconds_to_micros = |seconds: u32| Micros(u64::from(seconds) * 1_000_000);
    let age = |a: &fwit_engine::diagnostics::connection_check::AddressProbeResult| {
        a.max_age_s.map_or(DEFAULT_PREFLIGHT_AGE, seconds_to_micros)
    };
    ForecastAssumptions {
        max_age: addresses().map(age).min().unwrap_or(DEFAULT_PREFLIGHT_AGE),
        response_time: addresses()
            .filter_map(|a| a.round_trip_us)
            .max()
            .map_or(DEFAULT_RESPONSE_TIME, |us| Micros(us).max(Micros(1_000))),
        limits: PreflightCacheLimits::from_user_agent(user_agent),
    }
}

/// `None` if no request in the measured window needs a preflight.
pub fn describe_preflight_forecast(
    list: &[OperationPreflights],
    has_key: bool,
    assumptions: ForecastAssumptions,
    was_connection_checked: bool,
) -> Option<String> {
    let significant_ops = || list.iter().filter(|op| op.preflights_per_request() >= 0.001);
    significant_ops().next()?;
    let shares: Vec<String> = significant_ops()
        .map(|op| format!("{} {}", op.op, format_percent(op.preflights_per_request())))
        .collect();
    let cache_clause = if assumptions.max_age == DEFAULT_PREFLIGHT_AGE && !was_connection_checked {
        format!(
            "if the browser caches each preflight for {DEFAULT_PREFLIGHT_AGE} (“Check connections” \
             reads the nodes’ own value)"
        )
    } else {
        format!("with each preflight cached for {}", assumptions.max_age)
    };
    let mut text = format!(
        "The browser will send extra requests (CORS preflights), because {}. Share of requests \
         that need one: {}, {cache_clause}.",
        if has_key {
            "the API key is a header"
        } else {
            "their methods, content types or headers are not those of a plain form"
        },
        shares.join(", ")
    );
    let by_key: Vec<&str> =
        significant_ops().filter(|op| op.url_contains_key).map(|op| op.op.as_str()).collect();
    if by_key.is_empty() {
        text.push_str(" A longer Access-Control-Max-Age at the nodes avoids them.");
    } else {
        text.push_str(&format!(
            " {} put the key into the address, and each address needs a preflight: use fewer \
             keys{}.",
            by_key.join(", "),
            if has_key { ", or a gateway that adds the API key" } else { "" }
        ));
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_engine::diagnostics::connection_check::AddressProbeResult;

    fn operation_forecast(op: &'static str, preflights: u64, by_key: bool) -> OperationPreflights {
        OperationPreflights {
            op: op.to_string(),
            requests: 1_000,
            preflights,
            url_contains_key: by_key,
        }
    }

    #[test]
    fn forecast_lists_fractions_and_remedies() {
        let long_cache = ForecastAssumptions {
            max_age: Micros::from_secs(7_200.0),
            ..ForecastAssumptions::default()
        };
        assert_eq!(describe_preflight_forecast(&[], true, long_cache, true), None);
        assert_eq!(
            describe_preflight_forecast(
                &[operation_forecast("set", 0, false)],
                true,
                long_cache,
                true
            ),
            None
        );
        let list = [operation_forecast("get", 300, true), operation_forecast("set", 4, false)];
        let text = describe_preflight_forecast(&list, true, long_cache, true).unwrap();
        assert!(text.contains("get 30.0") && text.contains("set 0.40"), "{text}");
        assert!(
            text.contains("a gateway that adds the API key")
                && text.contains("with each preflight cached for")
        );
        let text = describe_preflight_forecast(
            &[operation_forecast("set", 4, false)],
            false,
            ForecastAssumptions::default(),
            false,
        )
        .unwrap();
        assert!(text.contains("“Check connections”") && text.contains("Max-Age"), "{text}");
    }

    #[test]
    fn uses_the_shortest_max_age() {
        let facts = |max_age_s, round_trip_us| AddressProbeResult {
            readable: true,
            max_age_s,
            round_trip_us: Some(round_trip_us),
            ..AddressProbeResult::default()
        };
        let node = |addresses| NodeConnectionCheck { name: "n1".into(), addresses };
        assert_eq!(preflight_assumptions_from_checks(&[], ""), ForecastAssumptions::default());
        let found = preflight_assumptions_from_checks(
            &[node(vec![facts(Some(7_200), 900), facts(Some(60), 40_000)])],
            "Mozilla/5.0 Gecko/20100101 Firefox/145.0",
        );
        assert_eq!(found.limits, PreflightCacheLimits::FIREFOX);
        assert_eq!(found.max_age, Micros::from_secs(60.0));
        assert_eq!(found.response_time, Micros(40_000));
        assert_eq!(
            preflight_assumptions_from_checks(&[node(vec![facts(None, 9)])], "").max_age,
            DEFAULT_PREFLIGHT_AGE
        );
    }
}
