//! Which addresses the browser allows this page to reach, by the rules for mixed content and Local
//! Network Access. The page shows this before the start.
//!
//! Rules: Mixed Content (W3C), and Local Network Access as in Chromium since version 142, and
//! gradually in Firefox. A page from a more public address space needs the user's permission to
//! reach this machine or the local network, and can get it only if it was loaded over https (or
//! from this machine). Chromium exempts the local network from the rules for mixed content only in
//! documents, and not in workers, which send the load.

use fwit_engine::diagnostics::preflights::is_webkit;
use fwit_plan::plan::BaseUrl;
use fwit_view_model::number_format::join_some_with_and;

/// The state of a permission in the browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrowserPermissionState {
    /// Granted, or not needed.
    Granted,
    /// The browser will ask the user.
    Prompt,
    /// Refused by the user or by a policy.
    Denied,
}

impl BrowserPermissionState {
    /// Converts the browser's name of a state.
    pub fn from_browser_state(state: &str) -> BrowserPermissionState {
        match state {
            "granted" => BrowserPermissionState::Granted,
            "denied" => BrowserPermissionState::Denied,
            _ => BrowserPermissionState::Prompt,
        }
    }
}

/// What may prevent a page from reaching a plan's nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReachabilityReport {
    /// Reasons why the load can't start, one sentence each.
    pub blocked: Vec<String>,
    /// Possible problems, one sentence each.
    pub notes: Vec<String>,
    /// Nodes to send a request to before the start, so that the browser asks for permission before
    /// the run. A name may lead to the local network, so all hosts with names are included.
    pub probe_before_start: Vec<BaseUrl>,
}

fn has_host_name(address: &&BaseUrl) -> bool {
    let host = address.host();
    !host.starts_with('[') && host.bytes().any(|b| b != b'.' && !b.is_ascii_digit())
}

/// Safari treats requests from an https page to this machine as mixed content, unlike Chromium and
/// Firefox. This is a warning and not an error, because newer versions may allow them.
pub fn safari_loopback_warning(
    page: &BaseUrl,
    addresses: &[BaseUrl],
    user_agent: &str,
) -> Option<String> {
    let blocked = addresses.iter().find(|address| address.is_loopback() && !address.is_secure())?;
    (page.is_secure() && is_webkit(user_agent)).then(|| {
        format!(
            "Safari blocks requests from an https page to {blocked}, even though it is on this \
             machine. Open this page in Chrome or Firefox, or serve it locally with `fwit serve`."
        )
    })
}

/// Which of these addresses the browser allows a page to reach. `is_secure_context`: whether the
/// page is a secure context (over https, or from this machine). `permission`: the state of the
/// permission for a space; `None` if the browser has no such permission.
pub fn predict_browser_reachability(
    page: &BaseUrl,
    is_secure_context: bool,
    addresses: &[BaseUrl],
    permission: impl Fn(IpAddressSpace) -> Option<BrowserPermissionState>,
) -> ReachabilityReport {
    let mut report = ReachabilityReport::default();
    let is_mixed_content =
        |url: &&BaseUrl| page.is_secure() && !url.is_secure() && !url.is_loopback();
    let mixed = Vec::from_iter(addresses.iter().filter(is_mixed_content));
    if let Some(first) = mixed.first() {
        report.blocked.push(describe_mixed_content(&mixed, first));
        return report;
    }

    let page_space = IpAddressSpace::from_url(page);
    for space in [IpAddressSpace::Loopback, IpAddressSpace::Local] {
        let targets =
            Vec::from_iter(addresses.iter().filter(|url| IpAddressSpace::from_url(url) == space));
        let Some(&first) = targets.first().filter(|_| space < page_space) else { continue };
        let Some(obstacle) = Obstacle::find(page_space, is_secure_context, permission(space))
        else {
            continue;
        };
        let sentence = obstacle.describe(space, &targets);
        match obstacle {
            Obstacle::InsecurePage => report.notes.push(sentence),
            Obstacle::PermissionDenied => report.blocked.push(sentence),
            Obstacle::PermissionPrompt => {
                report.notes.push(sentence);
                report.probe_before_start.push(first.clone());
            }
        }
    }

    if is_secure_context
        && page_space == IpAddressSpace::Public
        && permission(IpAddressSpace::Local) == Some(BrowserPermissionState::Prompt)
    {
        report.probe_before_start.extend(other_named_hosts(page, addresses));
    }
    report
}

/// One address for each host name besides the page's. A name may resolve to the local network.
fn other_named_hosts(page: &BaseUrl, addresses: &[BaseUrl]) -> Vec<BaseUrl> {
    let mut found = Vec::<BaseUrl>::new();
    for url in addresses.iter().filter(has_host_name) {
        let is_new =
            url.host() != page.host() && found.iter().all(|known| known.host() != url.host());
        if is_new && IpAddressSpace::from_url(url) == IpAddressSpace::Public {
            found.push(url.clone());
        }
    }
    found
}

/// The address space of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum IpAddressSpace {
    /// This machine.
    Loopback,
    /// A private network.
    Local,
    /// All other addresses, and host names, which are not resolved here.
    Public,
}

impl IpAddressSpace {
    /// The space of a host, as far as its name shows it.
    fn from_url(url: &BaseUrl) -> IpAddressSpace {
        let host = url.host();
        let ends_like_ip = host.bytes().all(|b| b == b'.' || b.is_ascii_digit());
        let bytes: Vec<u8> = host.split('.').filter_map(|part| part.parse().ok()).collect();
        let private = match bytes.as_slice() {
            [10, ..] | [192, 168, ..] | [169, 254, ..] => ends_like_ip,
            // Shared addresses of carriers and Tailscale (100.64.0.0/10).
            [100, second, ..] => ends_like_ip && (64..128).contains(second),
            [172, second, ..] => ends_like_ip && (16..32).contains(second),
            _ => {
                host.ends_with(".local")
                    || ["[fc", "[fd", "[fe8"].iter().any(|prefix| host.starts_with(prefix))
            }
        };
        match (url.is_loopback(), private) {
            (true, _) => IpAddressSpace::Loopback,
            (_, true) => IpAddressSpace::Local,
            _ => IpAddressSpace::Public,
        }
    }

    /// Names of the browser's permission to reach this space, newest first.
    pub fn browser_permission_names(self) -> &'static [&'static str] {
        match self {
            IpAddressSpace::Loopback => &["loopback-network", "local-network-access"],
            IpAddressSpace::Local => &["local-network", "local-network-access"],
            IpAddressSpace::Public => &[],
        }
    }

    fn label(self) -> &'static str {
        match self {
            IpAddressSpace::Loopback => "this machine",
            IpAddressSpace::Local => "your local network",
            IpAddressSpace::Public => "the internet",
        }
    }
}

/// What stands between a page and a less public address space.
#[derive(Clone, Copy)]
enum Obstacle {
    /// Only a secure context may ask for the permission.
    InsecurePage,
    PermissionDenied,
    PermissionPrompt,
}

impl Obstacle {
    fn find(
        page_space: IpAddressSpace,
        is_secure_context: bool,
        permission: Option<BrowserPermissionState>,
    ) -> Option<Obstacle> {
        if !is_secure_context {
            return (page_space != IpAddressSpace::Local).then_some(Obstacle::InsecurePage);
        }
        match permission? {
            BrowserPermissionState::Denied => Some(Obstacle::PermissionDenied),
            BrowserPermissionState::Prompt => Some(Obstacle::PermissionPrompt),
            BrowserPermissionState::Granted => None,
        }
    }

    fn describe(self, space: IpAddressSpace, addresses: &[&BaseUrl]) -> String {
        let target = format!("{} ({})", space.label(), list_addresses(addresses));
        match self {
            Obstacle::InsecurePage => format!(
                "If this page is on the internet, Chromium blocks it from reaching {target}, \
                 because it uses http. Then open it over https or from this machine."
            ),
            Obstacle::PermissionDenied => format!(
                "This browser does not let this page reach {target}. Allow it with the icon \
                 beside the address, then reload."
            ),
            Obstacle::PermissionPrompt => format!(
                "The browser will ask whether this page may reach {target}. It asks before the \
                 load starts, so your choice does not affect the results."
            ),
        }
    }
}

fn describe_mixed_content(addresses: &[&BaseUrl], example: &BaseUrl) -> String {
    format!(
        "This page uses https, so the browser blocks its load to http addresses: {}. Run `fwit \
         gateway --node n1={example}` on your machine, and use the page that it serves. Or give \
         the nodes https addresses.",
        list_addresses(addresses)
    )
}

fn list_addresses(addresses: &[&BaseUrl]) -> String {
    const MAX_LISTED: usize = 4;
    join_some_with_and(&Vec::from_iter(addresses.iter().map(ToString::to_string)), MAX_LISTED)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_url(text: &str) -> BaseUrl {
        BaseUrl::parse(text).unwrap()
    }

    fn check_from_page(
        page: &str,
        nodes: &[&str],
        permission: Option<BrowserPermissionState>,
    ) -> ReachabilityReport {
        let nodes: Vec<BaseUrl> = nodes.iter().map(|n| parse_url(n)).collect();
        let page = parse_url(page);
        let secure = page.is_secure() || page.is_loopback();
        predict_browser_reachability(&page, secure, &nodes, |_| permission)
    }

    #[test]
    fn classifies_hosts_into_address_spaces() {
        for (address, space) in [
            ("http://127.0.0.9:1", IpAddressSpace::Loopback),
            ("http://l1.localhost", IpAddressSpace::Loopback),
            ("http://10.1.2.3", IpAddressSpace::Local),
            ("http://172.31.0.1", IpAddressSpace::Local),
            ("http://172.32.0.1", IpAddressSpace::Public),
            ("http://192.168.1.1:8080", IpAddressSpace::Local),
            ("http://nas.local", IpAddressSpace::Local),
            ("http://100.100.1.2", IpAddressSpace::Local),
            ("http://100.128.0.1", IpAddressSpace::Public),
            ("http://[fd00::1]", IpAddressSpace::Local),
            ("http://10.example.org", IpAddressSpace::Public),
            ("https://8.8.8.8", IpAddressSpace::Public),
        ] {
            assert_eq!(IpAddressSpace::from_url(&parse_url(address)), space, "{address}");
        }
    }

    #[test]
    fn localhost_page_may_reach_every_address() {
        let nodes = ["http://127.0.0.1:7101", "http://10.0.0.1", "http://node.example"];
        assert_eq!(
            check_from_page("http://localhost:8080", &nodes, Some(BrowserPermissionState::Prompt)),
            ReachabilityReport::default()
        );
    }

    #[test]
    fn reports_mixed_content() {
        for node in ["http://8.8.8.8", "http://n1.example", "http://nas.local", "http://10.0.0.1:1"]
        {
            let found = check_from_page(
                "https://fwit.example",
                &[node],
                Some(BrowserPermissionState::Granted),
            );
            assert!(
                found.blocked[0].contains(&format!("fwit gateway --node n1={node}"))
                    && found.notes.is_empty()
            );
        }
        assert_eq!(
            check_from_page("https://fwit.example", &["https://n1.example"], None),
            ReachabilityReport::default()
        );
        // A request to this machine over http is not mixed content.
        assert_eq!(
            check_from_page("https://fwit.example", &["http://127.0.0.1:1"], None),
            ReachabilityReport::default()
        );
    }

    #[test]
    fn permission_prompt_is_triggered_before_the_load() {
        let nodes = ["http://127.0.0.1:7101", "http://127.0.0.1:7102"];
        let page = "https://fwit.example";
        let prompted = check_from_page(page, &nodes, Some(BrowserPermissionState::Prompt));
        assert_eq!(prompted.probe_before_start, [parse_url(nodes[0])]);
        assert!(prompted.notes[0].contains("this machine") && prompted.blocked.is_empty());
        let denied = check_from_page(page, &nodes, Some(BrowserPermissionState::Denied));
        assert!(
            denied.blocked[0].contains("does not let this page")
                && denied.probe_before_start.is_empty()
        );
        assert_eq!(
            check_from_page(page, &nodes, Some(BrowserPermissionState::Granted)),
            ReachabilityReport::default()
        );
        let insecure =
            check_from_page("http://fwit.example", &nodes, Some(BrowserPermissionState::Prompt));
        assert!(
            insecure.notes[0].contains("on the internet") && insecure.probe_before_start.is_empty()
        );
        let in_network =
            check_from_page("http://10.0.0.5", &nodes, Some(BrowserPermissionState::Prompt));
        assert_eq!(in_network, ReachabilityReport::default());
        // This machine is also a less public space than the local network.
        let near =
            check_from_page("https://10.0.0.5", &nodes, Some(BrowserPermissionState::Prompt));
        assert!(!near.probe_before_start.is_empty());
    }

    #[test]
    fn each_named_host_is_asked_once_because_it_may_be_in_the_local_network() {
        let nodes = ["https://db1.corp.example:1", "https://db1.corp.example:2", "https://db2"];
        let hosts = [parse_url(nodes[0]), parse_url(nodes[2])];
        let page = "https://fwit.example";
        assert_eq!(
            check_from_page(page, &nodes, Some(BrowserPermissionState::Prompt)).probe_before_start,
            hosts
        );
        for (page, permission) in [
            (page, Some(BrowserPermissionState::Granted)),
            (page, None),
            ("http://fwit.example", Some(BrowserPermissionState::Prompt)),
            ("http://127.0.0.1", Some(BrowserPermissionState::Prompt)),
            ("https://db1.corp.example", Some(BrowserPermissionState::Prompt)),
        ] {
            let to_probe = check_from_page(page, &nodes[..2], permission).probe_before_start;
            assert!(to_probe.is_empty(), "{page} {permission:?}: {to_probe:?}");
        }
    }

    #[test]
    fn only_safari_is_warned_about_local_http_nodes_on_an_https_page() {
        let safari = "AppleWebKit/605.1.15 Version/26.0 Safari/605.1.15";
        for (page, node, browser, warns) in [
            ("https://team.example", "http://127.0.0.1:7101", safari, true),
            ("https://team.example", "https://localhost:7101", safari, false),
            ("http://127.0.0.1:8080", "http://127.0.0.1:7101", safari, false),
            ("https://team.example", "http://127.0.0.1:7101", "Chrome/148.0 Safari/537.36", false),
        ] {
            let warning = safari_loopback_warning(&parse_url(page), &[parse_url(node)], browser);
            assert_eq!(warning.is_some(), warns, "{page} {node} {browser}");
        }
    }
}
