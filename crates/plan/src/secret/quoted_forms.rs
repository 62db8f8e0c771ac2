//! Lists the forms in which a server may quote a secret.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};

use super::escapes::{DECODERS, unescape};

/// A shorter secret would match by chance, so it is not searched for in Base64 or within words.
pub(super) const MIN_DISTINCTIVE_BYTES: usize = 6;

/// What a server may quote of a header or field: its whole value, a token without its scheme, the
/// value of a cookie or parameter, or the password of HTTP Basic.
pub fn quotable_parts(value: &str) -> Vec<String> {
    let (scheme, token) = value.split_once(' ').unwrap_or_default();
    let values = value.split([';', ',']).filter_map(|pair| Some(pair.split_once('=')?.1));
    let values = values.map(|text| text.trim_matches('"')).filter(|text| text.len() > 3);
    let basic = STANDARD.decode(token).ok().filter(|_| scheme.eq_ignore_ascii_case("basic"));
    let basic = basic.and_then(|bytes| String::from_utf8(bytes).ok());
    let password = basic.as_deref().and_then(|pair| Some(pair.split_once(':')?.1));
    [value, token].into_iter().chain(values).chain(password).map(String::from).collect()
}

/// The forms that undoing escapes does not turn back into the secret.
pub(super) fn secret_forms(secret: &str) -> Vec<Vec<u8>> {
    let secret = secret.trim();
    let mut forms: Vec<Vec<u8>> = vec![
        secret.into(),
        secret.replace(' ', "+").into(),
        secret.replace('\'', "''").into(),
        secret.replace('"', "\"\"").into(),
    ];
    // Frameworks percent-encode a cookie's value, and applications quote it decoded.
    for (marker, decode) in DECODERS.iter().filter(|(marker, _)| *marker == b'%') {
        let (decoded, _) = unescape(secret.as_bytes(), *marker, *decode);
        if (MIN_DISTINCTIVE_BYTES..secret.len()).contains(&decoded.len()) {
            forms.push(decoded);
        }
    }
    if !secret.is_ascii() {
        // Headers have no defined encoding, so a server may confuse UTF-8 and Latin-1.
        let latin1: Vec<u8> = secret.chars().map(|c| c as u8).collect();
        forms.push(secret.bytes().map(char::from).collect::<String>().into());
        forms.extend([String::from_utf8_lossy(&latin1).into_owned().into(), latin1]);
    }
    // Base64 encodes groups of three bytes, and the secret may begin at any of them.
    for offset in (0..3).filter(|_| secret.len() >= MIN_DISTINCTIVE_BYTES) {
        let bytes = [&[0; 2][..offset], secret.as_bytes()].concat();
        for text in [STANDARD_NO_PAD.encode(&bytes), URL_SAFE_NO_PAD.encode(&bytes)] {
            // A character encodes six bits, so the first and the last ones may depend on the text
            // around the secret.
            forms.extend(text.get((offset * 8).div_ceil(6)..bytes.len() * 8 / 6).map(Into::into));
        }
    }
    forms
}
