//! What a connection reads and writes.

use tokio::io::{AsyncRead, AsyncWrite};

/// TCP, with or without a tunnel and TLS.
pub(crate) trait SocketStream: AsyncRead + AsyncWrite + Unpin {}
impl<T: AsyncRead + AsyncWrite + Unpin> SocketStream for T {}
