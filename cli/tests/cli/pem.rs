//! Writes certificates and keys as PEM.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

pub fn encode_pem(label: &str, der: &[u8]) -> String {
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", STANDARD.encode(der))
}
