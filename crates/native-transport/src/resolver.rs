//! Keeps the addresses of a name, because the resolver is not the tested system.

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::time::Instant;

/// After this time, one connection looks the name up again, so that a long run follows a failover.
const MAX_AGE: Duration = Duration::from_secs(60);

/// For one name.
#[derive(Debug, Default)]
pub(crate) struct CachingResolver(RefCell<Option<(Instant, Vec<SocketAddr>)>>);

impl CachingResolver {
    /// Fails only if no look-up has succeeded yet.
    pub(crate) async fn resolve(
        &self,
        look_up: impl AsyncFnOnce() -> io::Result<Vec<SocketAddr>>,
        now: Instant,
    ) -> io::Result<Vec<SocketAddr>> {
        let mut earlier = None;
        if let Some((asked_at, addresses)) = &mut *self.0.borrow_mut() {
            if now < *asked_at + MAX_AGE {
                return Ok(addresses.clone());
            }
            *asked_at = now;
            earlier = Some(addresses.clone());
        }
        let addresses = look_up().await.or_else(|error| earlier.ok_or(error))?;
        self.0.replace(Some((now, addresses.clone())));
        Ok(addresses)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_name_keeps_its_addresses_for_a_minute_and_after_a_failed_look_up() {
        let (resolver, start) = (CachingResolver::default(), Instant::now());
        for (at_s, answer, expected) in [
            (0, None, None),
            (1, Some(1), Some(1)),
            (60, Some(2), Some(1)),
            (61, None, Some(1)),
            (121, Some(3), Some(3)),
        ] {
            let look_up = async || {
                let port: u16 = answer.ok_or(io::ErrorKind::NotFound)?;
                Ok(vec![SocketAddr::from(([127, 0, 0, 1], port))])
            };
            let found = resolver.resolve(look_up, start + Duration::from_secs(at_s)).await;
            assert_eq!(found.ok().map(|addresses| addresses[0].port()), expected, "at {at_s} s");
        }
    }
}
