//! The etcd clusters that the manual's examples load. Each has one member.

use std::fs;
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use super::Server;
use crate::connections::certificates::Certificate;

const PORT: &str = ":2379";
const URL_WITH_USERS: &str = "http://10.0.0.1:2379";
const URL_WITH_CERTIFICATES: &str = "https://127.0.0.1:2379";
const KUBEADM_FOLDER: &str = "/etc/kubernetes/pki/etcd";
const START_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The user and the password, as the manual's `ETCD_KEY` has them.
pub const ROOT_LOGIN: &str = "root:password-of-the-examples";

pub struct ExampleEtcd {
    /// The client port of the cluster without access control.
    port: u16,
    /// The manual's URL of each other cluster, and the URL that replaces it.
    urls: Vec<(&'static str, String)>,
    members: Vec<Server>,
}

impl ExampleEtcd {
    pub fn is_used_by(code: &str) -> bool {
        code.contains(PORT)
    }

    /// Starts the clusters that `code` names, on the six ports from `port`. Also writes the
    /// certificates that the manual takes for granted into the folder.
    pub fn start(folder: &Path, port: u16, code: &str) -> ExampleEtcd {
        write_certificates(folder);
        let mut etcd = ExampleEtcd { port, urls: Vec::new(), members: Vec::new() };
        etcd.start_member(folder, "http", port, &[]);
        if code.contains(URL_WITH_USERS) {
            let url = etcd.start_member(folder, "http", port + 2, &[]);
            require_login(&url);
            etcd.urls.push((URL_WITH_USERS, url));
        }
        if code.contains(URL_WITH_CERTIFICATES) {
            let flags = [
                "--client-cert-auth",
                "--trusted-ca-file=ca.pem",
                "--cert-file=client.pem",
                "--key-file=client.key",
            ];
            let url = etcd.start_member(folder, "https", port + 4, &flags);
            etcd.urls.push((URL_WITH_CERTIFICATES, url));
        }
        etcd
    }

    /// Replaces the manual's addresses with those on loopback, and kubeadm's folder with the page's.
    pub fn localize(&self, code: &str) -> String {
        let code = code.replace(KUBEADM_FOLDER, ".");
        let code = self.urls.iter().fold(code, |code, (old, new)| code.replace(old, new));
        code.replace("//10.0.0.", "//127.0.0.").replace(PORT, &format!(":{}", self.port))
    }

    /// Returns its client URL. Its peer port follows `port`.
    fn start_member(&mut self, folder: &Path, scheme: &str, port: u16, flags: &[&str]) -> String {
        let url = format!("{scheme}://127.0.0.1:{port}");
        let mut command = Command::new("etcd");
        command.args(["--listen-client-urls", &url, "--advertise-client-urls", &url]);
        command.arg(format!("--listen-peer-urls=http://127.0.0.1:{}", port + 1));
        command.arg(format!("--data-dir=etcd-{port}")).args(flags).current_dir(folder);
        self.members.push(Server(command.stderr(Stdio::null()).spawn().unwrap()));
        let deadline = Instant::now() + START_TIMEOUT;
        while TcpStream::connect(("127.0.0.1", port)).is_err() {
            assert!(Instant::now() < deadline, "etcd did not start");
            thread::sleep(POLL_INTERVAL);
        }
        url
    }
}

/// One self-signed certificate serves as the authority's, the node's and the client's.
fn write_certificates(folder: &Path) {
    let certificate = Certificate::for_names(&["127.0.0.1"]);
    for name in ["ca.pem", "ca.crt", "client.pem", "healthcheck-client.crt"] {
        fs::write(folder.join(name), certificate.to_pem()).unwrap();
    }
    for name in ["client.key", "healthcheck-client.key"] {
        fs::write(folder.join(name), certificate.key_to_pem()).unwrap();
    }
}

fn require_login(url: &str) {
    let timeout = format!("{}s", START_TIMEOUT.as_secs());
    // The last command also grants the role `root` to that user.
    for words in [["user", "add", ROOT_LOGIN].as_slice(), &["auth", "enable"]] {
        let mut command = Command::new("etcdctl");
        command.args([
            "--endpoints",
            url,
            "--dial-timeout",
            &timeout,
            "--command-timeout",
            &timeout,
        ]);
        let output = command.args(words).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }
}
