//! WebSockets: once the node has accepted the upgrade, bytes are copied in both directions.

use axum::http::Response;
use hyper::body::Incoming;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;

/// Copies bytes between the page and the node until both have closed, or one side fails.
pub fn spawn_tunnel(page: OnUpgrade, response: &mut Response<Incoming>) {
    let node = hyper::upgrade::on(response);
    tokio::spawn(async move {
        if let Ok((page, node)) = tokio::try_join!(page, node) {
            let mut page = TokioIo::new(page);
            let mut node = TokioIo::new(node);
            // If one side fails, the other is closed too.
            let _ = tokio::io::copy_bidirectional(&mut page, &mut node).await;
        }
    });
}
