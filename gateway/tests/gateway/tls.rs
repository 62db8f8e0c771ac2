//! Nodes with TLS: which certificates are accepted, and HTTP/2.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::http::Version;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::future::join_all;
use futures_util::{SinkExt, StreamExt};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use crate::harness::{
    API_KEY, GatewayProcess, KEY_ENV_VAR, PAGE_ORIGIN, assert_readable_by_page,
    startup_failure_output, with_timeout,
};
use crate::node::MockNode;

/// A node's certificate, and a file with the certificate that verifies it.
struct TestCertificate {
    der: CertificateDer<'static>,
    key: KeyPair,
    file: PathBuf,
    _folder: tempfile::TempDir,
}

impl TestCertificate {
    fn new(der: CertificateDer<'static>, key: KeyPair, ca_der: &[u8]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ca.pem");
        let text = STANDARD.encode(ca_der);
        let pem = format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n");
        std::fs::write(&file, pem).unwrap();
        Self { der, key, file, _folder: folder }
    }

    /// A self-signed certificate. With `authority`, it is also its own authority, as `openssl req
    /// -x509` makes it.
    fn self_signed(name: &str, is_ca: bool) -> Self {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new([name.to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        if is_ca {
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        }
        let certificate = params.self_signed(&key).unwrap();
        Self::new(certificate.der().clone(), key, certificate.der())
    }

    fn ca_signed(name: &str) -> Self {
        let mut params = CertificateParams::new([]).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let authority = params.self_signed(&key).unwrap();
        let issuer = Issuer::new(params, key);
        let key = KeyPair::generate().unwrap();
        let params = CertificateParams::new([name.to_owned()]).unwrap();
        let certificate = params.signed_by(&key, &issuer).unwrap();
        Self::new(certificate.der().clone(), key, authority.der())
    }

    fn tls_acceptor(&self, protocols: &[&str]) -> TlsAcceptor {
        let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(self.key.serialize_der()));
        #[expect(deprecated, reason = "fwit uses ring")]
        let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![self.der.clone()], key)
            .unwrap();
        config.alpn_protocols = protocols.iter().map(|p| p.as_bytes().to_vec()).collect();
        TlsAcceptor::from(Arc::new(config))
    }

    fn ca_flag(&self) -> String {
        format!("--ca={}", self.file.display())
    }
}

#[tokio::test]
async fn accepts_certificate_trusted_through_ca_flag() {
    for certificate in [
        TestCertificate::self_signed("127.0.0.1", false),
        TestCertificate::self_signed("127.0.0.1", true),
        TestCertificate::ca_signed("127.0.0.1"),
    ] {
        let node = MockNode::start_with_tls(Some(certificate.tls_acceptor(&[]))).await;
        let gateway = GatewayProcess::start(
            &[&node.url],
            &[&certificate.ca_flag(), "--key-env", KEY_ENV_VAR],
        );
        let response = gateway.get_as_page("/a").await;
        assert_readable_by_page(&response, "TLS");
        assert_eq!(response.text().await.unwrap(), "GET /a\n");
        assert_eq!(node.take_only_request().headers["authorization"], format!("Bearer {API_KEY}"));
        assert!(!gateway.stop_and_read_output().contains("WARNING"));
    }
}

#[tokio::test]
async fn rejects_untrusted_certificate_with_reason() {
    let self_signed = TestCertificate::self_signed("127.0.0.1", false);
    let authority = TestCertificate::self_signed("127.0.0.1", true);
    let other = TestCertificate::self_signed("another", true);
    let name = TestCertificate::self_signed("other.example", true);
    let leaf = TestCertificate::ca_signed("other.example");
    for (certificate, flag, expected) in [
        (&self_signed, None, "UnknownIssuer"),
        (&self_signed, Some(other.ca_flag()), "UnknownIssuer"),
        (&authority, Some(other.ca_flag()), "CaUsedAsEndEntity"),
        (&name, Some(name.ca_flag()), "not valid for name"),
        (&leaf, Some(leaf.ca_flag()), "not valid for name"),
    ] {
        let node = MockNode::start_with_tls(Some(certificate.tls_acceptor(&[]))).await;
        let flags: Vec<&str> = flag.iter().map(String::as_str).collect();
        let gateway = GatewayProcess::start(&[&node.url], &flags);
        let response = gateway.get_as_page("/a").await;
        assert_eq!(response.status(), 502, "{expected}");
        assert_readable_by_page(&response, expected);
        let text = response.text().await.unwrap();
        assert!(text.contains(expected), "{expected}: {text}");
        assert_eq!(text.contains("--ca FILE"), !expected.contains("name"), "{text}");
        assert!(node.received_requests().is_empty());
    }
}

#[tokio::test]
async fn insecure_flag_accepts_any_certificate_and_warns() {
    let certificate = TestCertificate::self_signed("other.example", true);
    let node = MockNode::start_with_tls(Some(certificate.tls_acceptor(&["h2"]))).await;
    let gateway = GatewayProcess::start(&[&node.url], &["--insecure"]);
    assert_eq!(gateway.get_as_page("/a").await.status(), 200);
    assert!(
        gateway.stop_and_read_output().contains("WARNING: --insecure: no certificate is checked")
    );
}

#[tokio::test]
async fn uses_http2_when_node_offers_it() {
    let certificate = TestCertificate::self_signed("127.0.0.1", false);
    let node = MockNode::start_with_tls(Some(certificate.tls_acceptor(&["h2", "http/1.1"]))).await;
    let gateway =
        GatewayProcess::start(&[&node.url], &[&certificate.ca_flag(), "--key-env", KEY_ENV_VAR]);
    assert_eq!(gateway.get_as_page("/a").await.status(), 200);
    let many = (0..50).map(|i| gateway.page_request("POST", "/back").body(format!("{i}")).send());
    for (i, response) in join_all(many).await.into_iter().enumerate() {
        assert_eq!(response.unwrap().text().await.unwrap(), i.to_string());
    }
    let seen = node.received_requests();
    assert!(seen.len() == 51 && seen.iter().all(|seen| seen.version == Version::HTTP_2));
    assert!(seen.iter().all(|seen| !seen.headers.contains_key("host")));
    assert_eq!(node.connections.load(Ordering::Relaxed), 1);
    let moved =
        gateway.page_request("POST", "/redirect/307").header("to", "/x").send().await.unwrap();
    assert_eq!(moved.headers()["fwit-leader"], gateway.node_url(0));

    let url = gateway.node_url(0).replace("http://", "ws://") + "/socket";
    let mut request = url.into_client_request().unwrap();
    request.headers_mut().insert("origin", PAGE_ORIGIN.parse().unwrap());
    let (mut socket, _) = with_timeout(tokio_tungstenite::connect_async(request)).await.unwrap();
    socket.send(Message::text("hello")).await.unwrap();
    assert_eq!(with_timeout(socket.next()).await.unwrap().unwrap(), Message::text("hello"));
    let seen = node.received_requests().pop().unwrap();
    assert_eq!(seen.version, Version::HTTP_11, "HTTP/2 has no upgrade");
    assert_eq!(seen.headers["authorization"], format!("Bearer {API_KEY}"));
}

#[tokio::test]
async fn a_truncated_http2_response_stays_truncated() {
    let certificate = TestCertificate::self_signed("127.0.0.1", false);
    let acceptor = certificate.tls_acceptor(&["h2"]);
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    let (begun, mut streams) = tokio::sync::mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            let Ok(socket) = acceptor.accept(socket).await else { continue };
            let Ok(mut connection) = h2::server::handshake(socket).await else { continue };
            let begun = begun.clone();
            tokio::spawn(async move {
                while let Some(Ok((request, mut sender))) = connection.accept().await {
                    let is_cut = request.uri().path() == "/cut";
                    let mut body =
                        sender.send_response(axum::http::Response::new(()), false).unwrap();
                    body.send_data("part".into(), !is_cut).unwrap();
                    if is_cut {
                        begun.send(body).unwrap();
                    }
                }
            });
        }
    });
    let gateway =
        GatewayProcess::start(&[&url], &[&certificate.ca_flag(), "--key-env", KEY_ENV_VAR]);
    assert_eq!(gateway.get_as_page("/whole").await.text().await.unwrap(), "part");
    let response = gateway.get_as_page("/cut").await;
    streams.recv().await.unwrap().send_reset(h2::Reason::NO_ERROR);
    assert!(with_timeout(response.text()).await.is_err());
}

#[test]
fn reports_unusable_ca_file() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("ca.pem");
    std::fs::write(&file, "nothing").unwrap();
    for (path, expected) in
        [(file, "contains no certificate"), (folder.path().join("x"), "can't be read")]
    {
        let ca = format!("--ca={}", path.display());
        let text =
            startup_failure_output(&["--node=a=https://127.0.0.1:1", "--token", "--port=0", &ca]);
        assert!(text.contains(expected), "{text}");
    }
}
