//! Self-signed certificates, by default for the name `node.test`.

use std::sync::Arc;

use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::{ServerConfig, crypto};

use crate::pem::encode_pem;

pub const NAME: &str = "node.test";
const SEQUENCE_TAG: u8 = 0x30;
/// The tags of the fields that version 1 lacks: the version, and the extensions.
const VERSION_3_TAGS: [u8; 2] = [0xa0, 0xa3];

pub struct Certificate {
    der: Vec<u8>,
    key: Vec<u8>,
}

impl Certificate {
    pub fn self_signed() -> Certificate {
        Certificate::for_names(&[NAME])
    }

    pub fn for_names(names: &[&str]) -> Certificate {
        let names = Vec::from_iter(names.iter().copied().map(String::from));
        let certified = rcgen::generate_simple_self_signed(names).unwrap();
        Certificate {
            der: certified.cert.der().to_vec(),
            key: certified.signing_key.serialize_der(),
        }
    }

    /// Of X.509 version 1, which rcgen can't write. Its own signature is not valid.
    pub fn version_1() -> Certificate {
        let Certificate { der, key } = Certificate::self_signed();
        let mut parts = sequence_items(&der);
        let mut fields = sequence_items(&parts[0]);
        fields.retain(|field| !VERSION_3_TAGS.contains(&field[0]));
        parts[0] = sequence(&fields);
        Certificate { der: sequence(&parts), key }
    }

    pub fn to_pem(&self) -> String {
        encode_pem("CERTIFICATE", &self.der)
    }

    #[cfg(unix)]
    pub fn key_to_pem(&self) -> String {
        encode_pem("PRIVATE KEY", &self.key)
    }

    pub fn acceptor(&self, offers_http2: bool) -> TlsAcceptor {
        #[expect(deprecated, reason = "fwit uses ring")]
        let provider = Arc::new(crypto::ring::default_provider());
        let key = provider
            .key_provider
            .load_private_key(PrivatePkcs8KeyDer::from(self.key.clone()).into());
        let certified = CertifiedKey::new(vec![self.der.clone().into()], key.unwrap());
        let mut config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(certified)));
        config.alpn_protocols = offers_http2
            .then(|| b"h2".to_vec())
            .into_iter()
            .chain([b"http/1.1".to_vec()])
            .collect();
        TlsAcceptor::from(Arc::new(config))
    }
}

/// The lengths of a DER value's header and of its content.
fn lengths(value: &[u8]) -> (usize, usize) {
    match value[1] {
        0x81 => (3, value[2].into()),
        0x82 => (4, u16::from_be_bytes([value[2], value[3]]).into()),
        length => (2, length.into()),
    }
}

fn sequence_items(sequence: &[u8]) -> Vec<Vec<u8>> {
    let mut items = Vec::new();
    let mut rest = &sequence[lengths(sequence).0..];
    while !rest.is_empty() {
        let (header, content) = lengths(rest);
        let (item, after) = rest.split_at(header + content);
        items.push(item.to_vec());
        rest = after;
    }
    items
}

/// Its content must have at least 128 bytes.
fn sequence(items: &[Vec<u8>]) -> Vec<u8> {
    let content = items.concat();
    let length = match u16::try_from(content.len()).unwrap().to_be_bytes() {
        [0, low] => vec![0x81, low],
        [high, low] => vec![0x82, high, low],
    };
    [vec![SEQUENCE_TAG], length, content].concat()
}
