//! Decides what the page may do, given the host that it came from.

use fwit_plan::plan::BaseUrl;

/// Whether a page with this host came from the user's own machine.
pub fn is_loopback_host(host: &str) -> bool {
    BaseUrl::parse(&format!("http://{host}")).is_ok_and(|url| url.is_loopback())
}

/// Checks that a page served from `host` (including the port) may send load to its own server. Only
/// loopback hosts are allowed.
pub fn check_calibration_allowed(host: &str) -> Result<(), String> {
    if is_loopback_host(host) {
        return Ok(());
    }
    Err(format!(
        "Not measured: this page comes from {host}, and fwit loads no host that you did not \
         name. Open it from this machine: cargo xtask demo."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_hosts_are_local() {
        for local in ["localhost:7080", "127.0.0.1", "[::1]:80", "x.localhost"] {
            assert!(is_loopback_host(local), "{local}");
        }
        for hosted in ["fwit.example", "192.168.1.5:80", ""] {
            assert!(!is_loopback_host(hosted), "{hosted}");
        }
    }

    #[test]
    fn allows_calibration_only_on_loopback_hosts() {
        for host in ["localhost:8080", "127.0.0.1:8290", "[::1]:80", "l1.localhost", "127.0.0.1"] {
            assert_eq!(check_calibration_allowed(host), Ok(()), "{host}");
        }
        for host in ["fwit.example.org", "192.168.1.7:8080", "localhost.example.org", "127.a.org"] {
            let message = check_calibration_allowed(host).unwrap_err();
            assert!(
                message.contains(&format!("comes from {host},")) && message.contains("xtask demo")
            );
        }
        assert!(check_calibration_allowed("").is_err());
    }
}
