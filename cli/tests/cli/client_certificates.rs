//! `--client-cert` against a server that requires a certificate, natively and through the gateway.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::Stdio;
use std::sync::Arc;

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig, ServerConnection, StreamOwned};
use serde_json::json;
use tempfile::TempDir;

use crate::fwit_command;
use crate::pem::encode_pem;

/// Where the SEC1 key begins in a PKCS#8 key for P-256.
const SEC1_OFFSET: usize = 29;

/// With the line ends of Windows.
fn pem(label: &str, der: &[u8]) -> String {
    encode_pem(label, der).replace('\n', "\r\n")
}

fn parameters(name: &str, is_authority: bool) -> (CertificateParams, KeyPair) {
    let mut params = CertificateParams::new(["127.0.0.1".into()]).unwrap();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca =
        if is_authority { IsCa::Ca(BasicConstraints::Unconstrained) } else { IsCa::NoCa };
    (params, KeyPair::generate().unwrap())
}

/// Starts a server that accepts only certificates of its authority. Returns its URL, and a folder
/// with a plan, certificates and keys. The client's certificate has an intermediate authority.
pub fn start_server() -> (String, TempDir) {
    let folder = TempDir::new().unwrap();
    let write = |name: &str, text: String| fs::write(folder.path().join(name), text).unwrap();
    let (params, key) = parameters("root", true);
    let root = params.self_signed(&key).unwrap();
    let root_issuer = Issuer::new(params, key);
    let (params, key) = parameters("intermediate", true);
    let intermediate = params.signed_by(&key, &root_issuer).unwrap();
    let issuer = Issuer::new(params, key);
    let (params, key) = parameters("client", false);
    let client = pem("CERTIFICATE", params.signed_by(&key, &issuer).unwrap().der());
    let chain = client.clone() + &pem("CERTIFICATE", intermediate.der());
    let pkcs8 = key.serialize_der();
    write("ca.pem", pem("CERTIFICATE", root.der()));
    write("both.pem", pem("PRIVATE KEY", &pkcs8) + &chain);
    write("chain.pem", chain);
    write("without-chain.pem", client);
    write("sec1.key", pem("EC PRIVATE KEY", &pkcs8[SEC1_OFFSET..]));
    let (params, key) = parameters("server", false);
    write("other.key", pem("PRIVATE KEY", &key.serialize_der()));

    let mut roots = RootCertStore::empty();
    roots.add(root.der().clone()).unwrap();
    #[expect(deprecated, reason = "fwit uses ring")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone())
        .build()
        .unwrap();
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier);
    let certificate = params.signed_by(&key, &root_issuer).unwrap().der().clone();
    let config = Arc::new(
        config
            .with_single_cert(vec![certificate], PrivateKeyDer::Pkcs8(key.serialize_der().into()))
            .unwrap(),
    );
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            let mut stream = BufReader::new(StreamOwned::new(
                ServerConnection::new(config.clone()).unwrap(),
                socket,
            ));
            std::thread::spawn(move || {
                while stream.by_ref().lines().map_while(Result::ok).any(|line| line.is_empty()) {
                    let _ = stream
                        .get_mut()
                        .write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
                }
            });
        }
    });
    let get = json!({ "name": "get", "kind": "read", "key": "any", "request": { "method": "GET", "path": "/" } });
    let plan = json!({
        "cluster": { "dialect": "custom", "custom": { "title": "TLS", "operations": [get] }, "nodes": [{ "name": "n1", "url": url }] },
        "load": { "entities": 2, "warmup_s": 0, "duration_s": 1 },
    });
    write("plan.json", plan.to_string());
    (url, folder)
}

#[test]
fn a_native_run_presents_the_certificate_or_says_what_is_wrong() {
    let (_, folder) = start_server();
    for (flags, error) in [
        ("--client-cert both.pem", None),
        ("--client-cert chain.pem --client-key sec1.key", None),
        ("", Some("use --client-cert FILE --client-key FILE")),
        (
            "--client-cert without-chain.pem --client-key sec1.key",
            Some("may have rejected --client-cert"),
        ),
        ("--client-cert chain.pem --client-key other.key", Some("does not belong to")),
        ("--client-cert chain.pem", Some("contains no private key")),
        ("--client-cert sec1.key", Some("contains no certificate")),
    ] {
        let mut command =
            fwit_command(&folder, &["run", "plan.json", "--native", "--no-save", "--ca", "ca.pem"]);
        let output = command.args(flags.split_whitespace()).output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.success(), error.is_none(), "{flags}: {output:?}");
        assert!(message.contains(error.unwrap_or_default()), "{flags}: {message}");
    }
    let in_browser =
        fwit_command(&folder, &["run", "plan.json", "--client-cert", "both.pem"]).output().unwrap();
    assert!(
        !in_browser.status.success()
            && String::from_utf8_lossy(&in_browser.stderr).contains("--native")
    );
}

#[test]
fn an_untrusted_node_is_not_said_to_reject_the_certificate() {
    let (url, folder) = start_server();
    let args = ["run", &url, "--no-save", "--client-cert", "both.pem"];
    let output = fwit_command(&folder, &args).output().unwrap();
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(message.contains("--ca FILE") && !message.contains("--client-cert"), "{message}");
}

#[test]
fn the_gateway_presents_the_certificate_or_names_the_flags() {
    let (url, folder) = start_server();
    for (flags, expected) in [("--client-cert both.pem", "200 OK"), ("", "use --client-cert FILE")]
    {
        let mut command = fwit_command(
            &folder,
            &["gateway", "--ca", "ca.pem", "--port", "0", "--token", "--exit-on-stdin-eof"],
        );
        command.arg(format!("--node=n1={url}")).args(flags.split_whitespace());
        let mut gateway = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(gateway.stdout.take().unwrap()).lines().map(Result::unwrap);
        let address = lines
            .find_map(|line| {
                Some(line.split_once("http://")?.1.split_whitespace().next()?.to_string())
            })
            .unwrap();
        let (host, token) = address.split_once('/').unwrap();
        let mut socket = TcpStream::connect(host).unwrap();
        let mut response = String::new();
        write!(socket, "GET /{token}/ HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")
            .unwrap();
        socket.read_to_string(&mut response).unwrap();
        gateway.wait().unwrap();
        assert!(response.contains(expected), "{response}");
    }
}

#[test]
fn a_url_and_ab_take_the_certificate_flags() {
    let (url, folder) = start_server();
    let ab =
        ["ab", "plan.json", "--a-nodes", &url, "--b-nodes", &url, "--pairs", "2", "--period", "2"];
    for args in [&["run", &url, "-n", "5"][..], &ab] {
        let mut command = fwit_command(&folder, args);
        let output = command
            .args(["--no-save", "--ca", "ca.pem", "--client-cert", "both.pem"])
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
    }
    let output = fwit_command(&folder, &["run", &url, "--no-save"]).output().unwrap();
    assert!(
        !output.status.success() && String::from_utf8_lossy(&output.stderr).contains("certificate"),
        "{output:?}"
    );
}

#[test]
fn the_wrong_scheme_gets_a_hint() {
    let (url, folder) = start_server();
    let plain = TcpListener::bind("127.0.0.1:0").unwrap();
    let secure_url = format!("https://{}", plain.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut socket in plain.incoming().flatten() {
            let _ = socket.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n");
            let _ = socket.read_to_end(&mut Vec::new());
        }
    });
    for (url, hint) in [(url.replace("https", "http"), "use https://"), (secure_url, "use http://")]
    {
        let output = fwit_command(&folder, &["run", &url, "--protocol=etcd", "--insecure"])
            .output()
            .unwrap();
        assert!(String::from_utf8_lossy(&output.stderr).contains(hint), "{output:?}");
    }
}
