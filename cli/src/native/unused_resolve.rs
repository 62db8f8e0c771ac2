//! Finds the rules of `--resolve` that have no effect.

use fwit_native_transport::options::ConnectionOptions;
use fwit_plan::plan::Plan;

/// With a mistyped rule, the load would go to the name's real address.
pub fn unused_resolve_warnings(options: &ConnectionOptions, plans: &[&Plan]) -> Vec<String> {
    let origins = plans.iter().flat_map(|plan| plan.cluster.allowed_api_key_origins());
    let (used, reason): (Vec<_>, _) = match &options.proxy {
        Some(proxy) => {
            let (host, port) = proxy.host_and_port();
            (
                Vec::from_iter(options.resolve_rule(host, port)),
                "the proxy resolves the nodes' names",
            )
        }
        None => (
            origins.filter_map(|url| options.resolve_rule(url.host(), url.port())).collect(),
            "no node has that name and port",
        ),
    };
    let unused = options.resolve.iter().filter(|rule| !used.contains(rule));
    unused
        .map(|rule| format!("Warning: --resolve {rule} has no effect, because {reason}."))
        .collect()
}
