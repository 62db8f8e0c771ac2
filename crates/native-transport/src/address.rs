//! How a connection reaches a base URL.

use std::cell::{Cell, RefCell, RefMut};
use std::net::SocketAddr;
use std::rc::Rc;

use fwit_engine::environment::TransportError;
use fwit_plan::plan::BaseUrl;
use fwit_plan::url_parts::without_scheme;
use http::HeaderValue;
use http::uri::PathAndQuery;

use crate::options::{HttpVersionChoice, Proxy};
use crate::resolver::CachingResolver;
use crate::settings::HttpClientSettings;

#[derive(Debug)]
pub(crate) struct OriginAddress {
    pub(crate) settings: Rc<HttpClientSettings>,
    pub(crate) base: BaseUrl,
    /// Without the brackets of IPv6.
    pub(crate) host: String,
    /// For the header `Host`.
    pub(crate) authority: HeaderValue,
    /// `http://host:port`.
    pub(crate) root: String,
    /// Prefix of all paths.
    pub(crate) path: String,
    /// The target of the last HTTP/1.1 request. A request without variables has the same one.
    last_target: RefCell<PathAndQuery>,
    /// The address of the last TCP connection that was opened.
    reached: Cell<Option<SocketAddr>>,
    pub(crate) resolver: CachingResolver,
}

impl OriginAddress {
    pub(crate) fn new(
        base: &str,
        settings: Rc<HttpClientSettings>,
    ) -> Result<OriginAddress, TransportError> {
        let base = BaseUrl::parse(base).map_err(TransportError::Network)?;
        let root = base.origin();
        let authority = without_scheme(&root);
        let authority = HeaderValue::from_str(authority)
            .map_err(|_| TransportError::Network(format!("{root} can't be sent as a header")))?;
        let path = base.path().trim_end_matches('/').to_owned();
        let host = base.host().trim_matches(['[', ']']).to_owned();
        let last_target = RefCell::new(PathAndQuery::from_static("/"));
        let (reached, resolver) = Default::default();
        Ok(OriginAddress {
            settings,
            base,
            host,
            authority,
            root,
            path,
            last_target,
            reached,
            resolver,
        })
    }

    /// Whether a TCP connection was opened before.
    pub(crate) fn was_reached(&self) -> bool {
        self.reached.get().is_some()
    }

    pub(crate) fn reached_address(&self) -> Option<SocketAddr> {
        self.reached.get()
    }

    pub(crate) fn mark_reached(&self, address: SocketAddr) {
        self.reached.set(Some(address));
    }

    /// `HOST:PORT`, also with a default port.
    pub(crate) fn host_and_port(&self) -> String {
        format!("{}:{}", self.base.host(), self.base.port())
    }

    /// The proxy, if it gets the requests themselves instead of opening a tunnel.
    pub(crate) fn forwarding_proxy(&self) -> Option<&Proxy> {
        self.settings
            .options
            .proxy
            .as_ref()
            .filter(|_| !self.base.is_secure() && !self.may_use_http2())
    }

    pub(crate) fn may_use_http2(&self) -> bool {
        match self.settings.options.http_version {
            HttpVersionChoice::Negotiated => self.base.is_secure(),
            HttpVersionChoice::Http1Only => false,
            HttpVersionChoice::Http2PriorKnowledge => true,
        }
    }

    /// Refuses characters that would end a request line, and leaves out a fragment.
    pub(crate) fn parse_path(
        &self,
        path: &str,
    ) -> Result<RefMut<'_, PathAndQuery>, TransportError> {
        let mut last = self.last_target.borrow_mut();
        if last.as_str() != path {
            *last = PathAndQuery::try_from(path)
                .map_err(|error| TransportError::Network(format!("{path}: {error}")))?;
        }
        Ok(last)
    }
}
