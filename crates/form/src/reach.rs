//! Which addresses the browser allows this page to reach, by the rules for mixed content and Local
//! Network Access. The page shows this before the start.
//!
//! Rules: Mixed Content (W3C), and Local Network Access as in Chromium since version 142, and
//! gradually in Firefox. A page from a more public address space needs the user's permission to
//! reach this machine or the local network, and can get it only if it was loaded over https (or
//! from this machine).

use fwit_model::plan::BaseUrl;

/// The address space of a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Space {
    /// This machine.
    Loopback,
    /// A private network.
    Local,
    /// All other addresses, and names: it is not known here where they lead.
    Public,
}

impl Space {
    /// The space of a host, as far as its name shows it.
    pub fn of(url: &BaseUrl) -> Space {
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
            (true, _) => Space::Loopback,
            (_, true) => Space::Local,
            _ => Space::Public,
        }
    }

    /// Names of the browser's permission to reach this space, newest first.
    pub fn permissions(self) -> &'static [&'static str] {
        match self {
            Space::Loopback => &["loopback-network", "local-network-access"],
            Space::Local => &["local-network", "local-network-access"],
            Space::Public => &[],
        }
    }

    fn words(self) -> &'static str {
        match self {
            Space::Loopback => "this machine",
            Space::Local => "your local network",
            Space::Public => "the internet",
        }
    }
}

/// The state of a permission in the browser.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// Granted, or not needed.
    Granted,
    /// The browser will ask the user.
    Prompt,
    /// Refused by the user or by a policy.
    Denied,
}

impl Permission {
    /// Converts the browser's name of a state.
    pub fn of_state(state: &str) -> Permission {
        match state {
            "granted" => Permission::Granted,
            "denied" => Permission::Denied,
            _ => Permission::Prompt,
        }
    }
}

/// What may prevent a page from reaching a plan's nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// Reasons why the load can't start: sentences.
    pub blocked: Vec<String>,
    /// Possible problems: sentences.
    pub notes: Vec<String>,
    /// Nodes to send a request to before the start, so that the browser asks for permission before
    /// the run. A name may lead to the local network, so all hosts with names are included.
    pub ask_first: Vec<BaseUrl>,
}

fn has_name(address: &&BaseUrl) -> bool {
    let host = address.host();
    !host.starts_with('[') && host.bytes().any(|b| b != b'.' && !b.is_ascii_digit())
}

/// Which of these addresses the browser allows a page to reach. `secure`: whether the page is a
/// secure context (over https, or from this machine). `permission`: the state of the permission for
/// a space; `None` if the browser has no such permission.
pub fn reach(
    page: &BaseUrl,
    secure: bool,
    addresses: &[BaseUrl],
    permission: impl Fn(Space) -> Option<Permission>,
) -> Reach {
    let page_space = Space::of(page);
    let mut found = Reach::default();
    let list = |some: &[&BaseUrl]| {
        let words: Vec<String> = some.iter().take(3).map(ToString::to_string).collect();
        let more = some.len().saturating_sub(3);
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        format!("{}{more}", words.join(", "))
    };
    let mixed = |space: Space| -> Vec<&BaseUrl> {
        let all = addresses.iter().filter(|_| page.is_secure());
        all.filter(|a| !a.is_secure() && Space::of(a) == space).collect()
    };
    let (named, public): (Vec<_>, Vec<_>) = mixed(Space::Public).into_iter().partition(has_name);
    if !named.is_empty() {
        found.notes.push(format!(
            "{} is http, and this page came over https: Chromium allows that where the name leads \
             into your local network and you permit it; Firefox and Safari refuse it. An https \
             address works everywhere.",
            list(&named)
        ));
    }
    if !public.is_empty() {
        found.blocked.push(format!(
            "This page uses https, so the browser blocks requests to http addresses: {}. Give \
             the nodes https addresses, put fwit-gateway in front of them, or open the page from \
             your own machine (cargo xtask demo).",
            list(&public)
        ));
    }
    let local = mixed(Space::Local);
    if !local.is_empty() {
        found.notes.push(format!(
            "{} is http, and this page came over https: Chromium allows that once you permit the \
             local network; Firefox and Safari refuse it.",
            list(&local)
        ));
    }
    for space in [Space::Loopback, Space::Local] {
        let nearer: Vec<&BaseUrl> =
            addresses.iter().filter(|a| Space::of(a) == space && space < page_space).collect();
        let Some(first) = nearer.first() else { continue };
        let (words, all) = (space.words(), list(&nearer));
        match permission(space) {
            _ if !secure => found.notes.push(format!(
                "Chromium blocks http pages of other machines from reaching {words} ({all}): open \
                 this page over https or from this machine."
            )),
            Some(Permission::Denied) => found.blocked.push(format!(
                "This browser does not let this page reach {words} ({all}). Allow it with the \
                 icon beside the address, then reload."
            )),
            Some(Permission::Prompt) => {
                found.notes.push(format!(
                    "The browser will ask whether this page may reach {words} ({all}). It asks \
                     before the load starts, so your answer does not affect the results."
                ));
                found.ask_first.push((*first).clone());
            }
            Some(Permission::Granted) | None => {}
        }
    }
    if secure && page_space == Space::Public && permission(Space::Local) == Some(Permission::Prompt)
    {
        let mut hosts = vec![page.host()];
        for named in addresses.iter().filter(|a| Space::of(a) == Space::Public && has_name(a)) {
            if !hosts.contains(&named.host()) {
                hosts.push(named.host());
                found.ask_first.push(named.clone());
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(text: &str) -> BaseUrl {
        BaseUrl::parse(text).unwrap()
    }

    fn look(page: &str, nodes: &[&str], permission: Option<Permission>) -> Reach {
        let nodes: Vec<BaseUrl> = nodes.iter().map(|n| url(n)).collect();
        let page = url(page);
        let secure = page.is_secure() || page.is_loopback();
        reach(&page, secure, &nodes, |_| permission)
    }

    #[test]
    fn spaces_are_told_by_their_addresses() {
        for (address, space) in [
            ("http://127.0.0.9:1", Space::Loopback),
            ("http://l1.localhost", Space::Loopback),
            ("http://10.1.2.3", Space::Local),
            ("http://172.31.0.1", Space::Local),
            ("http://172.32.0.1", Space::Public),
            ("http://192.168.1.1:8080", Space::Local),
            ("http://nas.local", Space::Local),
            ("http://100.100.1.2", Space::Local),
            ("http://100.128.0.1", Space::Public),
            ("http://[fd00::1]", Space::Local),
            ("http://10.example.org", Space::Public),
            ("https://8.8.8.8", Space::Public),
        ] {
            assert_eq!(Space::of(&url(address)), space, "{address}");
        }
    }

    #[test]
    fn a_page_of_this_machine_may_ask_all() {
        let nodes = ["http://127.0.0.1:7101", "http://10.0.0.1", "http://node.example"];
        assert_eq!(
            look("http://localhost:8080", &nodes, Some(Permission::Prompt)),
            Reach::default()
        );
    }

    #[test]
    fn mixed_content_is_said() {
        let found = look("https://fwit.example", &["http://8.8.8.8"], None);
        assert!(found.blocked[0].contains("http://8.8.8.8") && found.notes.is_empty());
        let named = look("https://fwit.example", &["http://n1.example"], None);
        assert!(named.blocked.is_empty() && named.notes[0].contains("where the name leads"));
        assert_eq!(look("https://fwit.example", &["https://n1.example"], None), Reach::default());
        let local = look("https://fwit.example", &["http://10.0.0.1:1"], None);
        assert!(local.blocked.is_empty() && local.notes[0].contains("Firefox and Safari refuse"));
        // A request to this machine over http is not mixed content.
        assert_eq!(look("https://fwit.example", &["http://127.0.0.1:1"], None), Reach::default());
    }

    #[test]
    fn the_browsers_question_comes_before_the_load() {
        let nodes = ["http://127.0.0.1:7101", "http://127.0.0.1:7102"];
        let page = "https://fwit.example";
        let asks = look(page, &nodes, Some(Permission::Prompt));
        assert_eq!(asks.ask_first, [url(nodes[0])]);
        assert!(asks.notes[0].contains("this machine") && asks.blocked.is_empty());
        let denied = look(page, &nodes, Some(Permission::Denied));
        assert!(
            denied.blocked[0].contains("does not let this page") && denied.ask_first.is_empty()
        );
        assert_eq!(look(page, &nodes, Some(Permission::Granted)), Reach::default());
        let insecure = look("http://fwit.example", &nodes, Some(Permission::Prompt));
        assert!(insecure.notes[0].contains("http pages") && insecure.ask_first.is_empty());
        // This machine is also a less public space than the local network.
        let near = look("https://10.0.0.5", &nodes, Some(Permission::Prompt));
        assert!(!near.ask_first.is_empty());
    }

    #[test]
    fn each_named_host_is_asked_once_because_it_may_be_in_the_local_network() {
        let nodes = ["https://db1.corp.example:1", "https://db1.corp.example:2", "http://db2"];
        let hosts = [url(nodes[0]), url(nodes[2])];
        let page = "https://fwit.example";
        assert_eq!(look(page, &nodes, Some(Permission::Prompt)).ask_first, hosts);
        for (page, permission) in [
            (page, Some(Permission::Granted)),
            (page, None),
            ("http://fwit.example", Some(Permission::Prompt)),
            ("http://127.0.0.1", Some(Permission::Prompt)),
            ("https://db1.corp.example", Some(Permission::Prompt)),
        ] {
            let asked = look(page, &nodes[..2], permission).ask_first;
            assert!(asked.is_empty(), "{page} {permission:?}: {asked:?}");
        }
    }
}
