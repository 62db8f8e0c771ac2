//! Tests the nginx and Caddy configurations of docs/reference/browser-access.md in front of etcd.
#![cfg(unix)]

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use fwit_e2e::EtcdCluster;
use fwit_e2e::cluster::find_free_port_range;
use xtask::optional_tools;

const PROXIES_DOC: &str = include_str!("../../../../docs/reference/browser-access.md");
const PROXY_TIMEOUT: Duration = Duration::from_secs(30);

struct ProxyProcess(Child);

impl Drop for ProxyProcess {
    fn drop(&mut self) {
        // Use SIGTERM instead of SIGKILL, so that nginx also ends its worker. The process may have
        // ended by itself.
        if let Ok(pid) = i32::try_from(self.0.id()) {
            let _ = nix::sys::signal::kill(
                nix::unistd::Pid::from_raw(pid),
                nix::sys::signal::Signal::SIGTERM,
            );
        }
        let _ = self.0.wait();
    }
}

/// A configuration from docs/reference/browser-access.md, changed to use ports that are free here.
fn proxy_config_from_docs(kind: &str, etcd: &EtcdCluster, first_port: u16) -> String {
    let text = PROXIES_DOC.split(&format!("```{kind}\n")).nth(1).expect("it is on the page");
    let mut text = text.split("```").next().unwrap().to_string();
    let nodes = etcd.plan_nodes_json();
    for (i, (proxy_port, etcd_port)) in
        [(8101, 2379), (8102, 22379), (8103, 32379)].into_iter().enumerate()
    {
        let url = nodes[i]["url"].as_str().unwrap();
        let port = url.rsplit(':').next().unwrap();
        let free = first_port + i as u16;
        for separator in [":", " "] {
            text = text.replace(&format!("{separator}{proxy_port}"), &format!("{separator}{free}"));
        }
        text = text.replace(&format!("127.0.0.1:{etcd_port}"), &format!("127.0.0.1:{port}"));
    }
    text
}

fn start_proxy(command: &mut Command) -> ProxyProcess {
    ProxyProcess(
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap(),
    )
}

/// Waits until each port accepts connections, then checks the responses to requests like those of a
/// browser.
fn assert_cors_and_timing_headers(first_port: u16) {
    let client =
        reqwest::blocking::Client::builder().no_proxy().timeout(PROXY_TIMEOUT).build().unwrap();
    for port in first_port..first_port + 3 {
        let url = format!("http://127.0.0.1:{port}/v3/kv/range");
        let deadline = Instant::now() + PROXY_TIMEOUT;
        while std::net::TcpStream::connect(("127.0.0.1", port)).is_err() {
            assert!(Instant::now() < deadline, "nothing listens at {port}");
            std::thread::sleep(Duration::from_millis(50));
        }
        let preflight = client
            .request(reqwest::Method::OPTIONS, &url)
            .header("Origin", "http://page.example")
            .header("Access-Control-Request-Method", "POST")
            .send()
            .unwrap();
        assert_eq!(preflight.status().as_u16(), 204);
        assert_eq!(preflight.headers()["access-control-max-age"], "86400");
        let post = |body: &'static str| {
            client.post(&url).header("Origin", "http://page.example").body(body).send().unwrap()
        };
        // A successful response, and an error.
        for (body, status) in [(r#"{"key":"YQ=="}"#, 200), ("{}", 400)] {
            let response = post(body);
            assert_eq!(response.status().as_u16(), status);
            for (name, origin) in [
                ("access-control-allow-origin", "http://127.0.0.1:8080"),
                ("timing-allow-origin", "*"),
            ] {
                let all: Vec<_> = response.headers().get_all(name).iter().collect();
                assert_eq!(all, [origin], "{name} of {status} at {port}");
            }
        }
    }
}

#[test]
fn nginx_config_adds_cors_and_timing_headers() {
    let Some(nginx) =
        optional_tools::find_program_or_skip("nginx", "apt-get install nginx").unwrap()
    else {
        return;
    };
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let folder = tempfile::tempdir().unwrap();
    let first = find_free_port_range(3).unwrap();
    let file =
        write_file(folder.path(), "nginx.conf", &proxy_config_from_docs("nginx", &etcd, first));
    let _running =
        start_proxy(Command::new(nginx).arg("-p").arg(folder.path()).arg("-c").arg(file).args([
            "-e",
            "stderr",
            "-g",
            "daemon off; pid nginx.pid;",
        ]));
    assert_cors_and_timing_headers(first);
}

#[test]
fn caddy_config_adds_cors_and_timing_headers() {
    let Some(caddy) =
        optional_tools::find_program_or_skip("caddy", "apt-get install caddy").unwrap()
    else {
        return;
    };
    let Some(etcd) = EtcdCluster::start().unwrap() else { return };
    let folder = tempfile::tempdir().unwrap();
    let first = find_free_port_range(3).unwrap();
    let file =
        write_file(folder.path(), "Caddyfile", &proxy_config_from_docs("caddy", &etcd, first));
    let _running = start_proxy(
        Command::new(caddy).args(["run", "--adapter", "caddyfile", "--config"]).arg(file),
    );
    assert_cors_and_timing_headers(first);
}

fn write_file(folder: &Path, name: &str, text: &str) -> std::path::PathBuf {
    let path = folder.join(name);
    std::fs::write(&path, text).unwrap();
    path
}
