//! The routes that serve a built page.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::Context as _;
use axum::Router;
use axum::http::{HeaderName, HeaderValue};
use axum::response::Response;
use axum::routing::get;
use tokio::net::TcpListener;
use tower_http::services::ServeDir;

use crate::listen;

/// Headers of every response, the same as in Trunk.toml. With isolation (the Cross-Origin headers),
/// the page's clock has a resolution of 5 µs instead of 100 µs.
const PAGE_HEADERS: [(&str, &str); 5] = [
    ("Cache-Control", "no-cache"),
    ("Timing-Allow-Origin", "*"),
    ("Cross-Origin-Opener-Policy", "same-origin"),
    ("Cross-Origin-Embedder-Policy", "credentialless"),
    ("Cross-Origin-Resource-Policy", "cross-origin"),
];

/// Serves the files of a folder that contains a built page.
pub fn static_file_router(folder: &Path) -> anyhow::Result<Router> {
    anyhow::ensure!(
        folder.join("index.html").is_file(),
        "{} has no index.html: build the page first (`trunk build --release`)",
        folder.display()
    );
    Ok(Router::new().fallback_service(ServeDir::new(folder)))
}

/// Adds the headers that the page needs, and `/null`, a small response with which the page
/// calibrates itself.
pub fn with_page_headers_and_null_route(files: Router) -> Router {
    let null = async || "null\n";
    files
        .route("/null", get(null).post(null))
        .layer(axum::middleware::map_response(add_page_headers))
}

async fn add_page_headers(mut response: Response) -> Response {
    for (name, value) in PAGE_HEADERS {
        // Never fails, because all names are plain ASCII.
        if let Ok(name) = HeaderName::try_from(name) {
            response.headers_mut().insert(name, HeaderValue::from_static(value));
        }
    }
    response
}

/// Serves on loopback for as long as the process runs. Returns the origin, with the chosen port.
pub async fn serve_on_loopback(router: Router, port: u16) -> anyhow::Result<String> {
    spawn_servers(listen::bind_loopback_v4_and_v6(port).await?, &router)
}

/// Like [`serve_on_loopback`], but on one address of this machine.
///
/// # Errors
/// When the port is in use, or the machine has no such address.
pub async fn serve_on_address(router: Router, address: SocketAddr) -> anyhow::Result<String> {
    spawn_servers(vec![listen::bind_address(address, listen::PORT_FLAGS).await?], &router)
}

fn spawn_servers(listeners: Vec<TcpListener>, router: &Router) -> anyhow::Result<String> {
    let address = listeners.first().map(TcpListener::local_addr).transpose()?;
    for listener in listeners {
        tokio::spawn(listen::serve_http(listener, router.clone()));
    }
    address.map(|address| format!("http://{address}")).context("no address to listen on")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn page_headers_match_trunk_config() {
        let settings = include_str!("../../../Trunk.toml");
        let (_, headers) = settings.split_once("[serve.headers]\n").unwrap();
        let lines: Vec<&str> = headers.lines().take_while(|line| line.starts_with('"')).collect();
        let ours = PAGE_HEADERS.map(|(name, value)| format!("\"{name}\" = \"{value}\""));
        assert_eq!(lines, ours);
    }
}
