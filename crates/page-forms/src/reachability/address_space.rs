//! Classifies a host as this machine, the local network or the internet.

use fwit_plan::plan::BaseUrl;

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
    pub fn from_url(url: &BaseUrl) -> IpAddressSpace {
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

    pub(super) fn label(self) -> &'static str {
        match self {
            IpAddressSpace::Loopback => "this machine",
            IpAddressSpace::Local => "your local network",
            IpAddressSpace::Public => "the internet",
        }
    }
}
