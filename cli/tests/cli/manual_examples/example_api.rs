//! The web application that the manual's examples load: a shop with tokens, a login form and keys.

use std::fs;
use std::path::Path;
use std::time::Duration;

use fwit_test_support::rest_api::{ApiRequest, RestApi};
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio_rustls::TlsAcceptor;

use crate::connections::certificates::Certificate;

const ORIGINS: [&str; 4] = [
    "http://127.0.0.1:8080",
    "http://127.0.0.1:9090",
    "https://api.example",
    "https://shop.example",
];
const TLS_PORT: &str = ":8443";
const LOGIN_FORM: &str =
    r#"<input name="csrf" value="c5rf0001"><input type="password" name="password">"#;
/// Above the threshold that the manual shows failing.
const SLOW_RESPONSE_TIME: Duration = Duration::from_millis(26);

pub struct ExampleApi {
    url: String,
    tls_port: u16,
    /// Runs the TLS proxy.
    _runtime: Runtime,
}

impl ExampleApi {
    pub fn is_used_by(code: &str) -> bool {
        ORIGINS.iter().any(|origin| code.contains(origin))
    }

    /// Also writes the files that the manual takes for granted into the folder.
    pub fn start(folder: &Path) -> ExampleApi {
        let api = RestApi::default();
        let mut last_id = 0;
        api.respond_instead(move |request, _| {
            last_id += 1;
            respond(request, last_id)
        });
        let url = api.serve();
        fs::write(folder.join("item.json"), r#"{"text": "a"}"#).unwrap();
        fs::write(folder.join("scan.pdf"), "%PDF-1.7").unwrap();
        fs::write(folder.join("admin.har"), recorded_login(&url).to_string()).unwrap();
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let tls_port = listener.local_addr().unwrap().port();
        let certificate = Certificate::for_names(&["127.0.0.1", "www.example"]);
        fs::write(folder.join("cert.pem"), certificate.to_pem()).unwrap();
        let acceptor = certificate.acceptor(false);
        runtime.spawn(proxy_tls(listener, acceptor, url.replace("http://", "")));
        ExampleApi { url, tls_port, _runtime: runtime }
    }

    /// Replaces the manual's addresses with this server's.
    pub fn localize(&self, code: &str) -> String {
        let code = code.replace(TLS_PORT, &format!(":{}", self.tls_port));
        ORIGINS.iter().fold(code, |code, origin| code.replace(origin, &self.url))
    }
}

fn respond(request: &ApiRequest, new_id: u64) -> Option<(u16, Value)> {
    let body = String::from_utf8_lossy(&request.body);
    let is_valid_form = body.contains("-password") && body.contains("csrf=c5rf0001");
    let is_logged_in =
        ["cookie", "authorization"].iter().any(|name| request.headers.contains_key(*name));
    Some(match (request.method.as_str(), request.path.as_str()) {
        ("POST", "/login") if request.json()["password"] == "secret" => {
            (200, json!({ "token": "token-of-alice" }))
        }
        ("POST", "/login") if is_valid_form => {
            (302, json!({ "location": "/orders", "cookies": ["session=0123456789"] }))
        }
        (_, "/login") => (200, LOGIN_FORM.into()),
        ("GET", "/orders") if !is_logged_in => (401, Value::Null),
        ("GET", "/products") => (200, json!({ "items": [{ "id": 1 }, { "id": 2 }] })),
        ("POST", "/orders") => (201, json!({ "id": new_id })),
        ("POST", "/keys") => (201, json!({ "id": new_id, "key": format!("api-key-{new_id}") })),
        ("POST", "/exports") => (201, json!({ "id": new_id })),
        ("GET", path) if path.starts_with("/exports/") => {
            (200, json!({ "state": "done", "url": path.replace("exports", "files") }))
        }
        ("GET", path) if path.starts_with("/files/") => (200, path.into()),
        ("POST", "/graphql") => (
            200,
            match request.json()["variables"]["id"].as_u64() {
                Some(id) => json!({ "data": { "product": { "id": id, "name": "Lamp" } } }),
                None => json!({ "errors": [{ "message": "The ID must be a number" }] }),
            },
        ),
        ("GET", "/report") => {
            std::thread::sleep(SLOW_RESPONSE_TIME);
            return None;
        }
        _ => return None,
    })
}

fn recorded_login(url: &str) -> Value {
    let entry = |request: Value, status: u16, html: &str, headers: Value| {
        let content = json!({ "mimeType": "text/html", "text": html });
        json!({ "request": request, "response": { "status": status, "headers": headers, "content": content } })
    };
    let login = format!("{url}/login");
    let form = json!({
        "mimeType": "application/x-www-form-urlencoded",
        "text": "user=alice&password=her-password&csrf=c5rf0001",
    });
    let session = |header: &str| json!({ "name": header, "value": "session=0123456789" });
    let redirect = json!([session("Set-Cookie"), { "name": "Location", "value": "/orders" }]);
    let get = |path: &str| json!({ "method": "GET", "url": format!("{url}{path}"), "headers": [session("Cookie")] });
    json!({ "log": { "entries": [
        entry(json!({ "method": "GET", "url": login }), 200, LOGIN_FORM, json!([])),
        entry(json!({ "method": "POST", "url": login, "postData": form }), 302, "", redirect),
        entry(get("/orders"), 200, "Orders", json!([])),
        entry(get("/products"), 200, "Products", json!([])),
    ] } })
}

async fn proxy_tls(listener: TcpListener, acceptor: TlsAcceptor, upstream: String) {
    while let Ok((client, _)) = listener.accept().await {
        let handshake = acceptor.accept(client);
        let server = TcpStream::connect(upstream.clone());
        tokio::spawn(async move {
            tokio::io::copy_bidirectional(&mut handshake.await?, &mut server.await?).await
        });
    }
}
