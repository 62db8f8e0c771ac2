//! Signs requests for S3 with AWS Signature Version 4.

use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use fwit_plan::protocol::{ProtocolRequest, RequestHeaders};

/// MinIO and most other stores accept this region.
const DEFAULT_REGION: &str = "us-east-1";

/// The parts of an API key `ACCESS_KEY:SECRET[:REGION[:SESSION_TOKEN]]`.
pub(super) struct SigningKey<'a> {
    credentials: Credentials,
    region: &'a str,
}

impl<'a> SigningKey<'a> {
    pub fn parse(key: &'a str) -> Result<SigningKey<'a>, String> {
        let mut parts = key.splitn(4, ':');
        let [Some(access_key), Some(secret), region, token] =
            std::array::from_fn(|_| parts.next().filter(|part| !part.is_empty()))
        else {
            return Err(
                "For S3, write the key as ACCESS_KEY:SECRET or ACCESS_KEY:SECRET:REGION.".into()
            );
        };
        let credentials = Credentials::new(access_key, secret, token.map(Into::into), None, "fwit");
        Ok(SigningKey { credentials, region: region.unwrap_or(DEFAULT_REGION) })
    }

    /// The request's headers, and those of its signature. `base` is the node's URL.
    pub fn sign(
        self,
        base: &str,
        request: &ProtocolRequest<'_>,
        unix_time_ms: i64,
    ) -> Result<RequestHeaders, String> {
        let failed =
            |error: &dyn std::fmt::Display| format!("the request can't be signed: {error}");
        // Unlike other services, S3 signs the path exactly as it is sent.
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        let identity = self.credentials.into();
        let params = SigningParams::builder()
            .identity(&identity)
            .region(self.region)
            .name("s3")
            .time(UNIX_EPOCH + Duration::from_millis(unix_time_ms.unsigned_abs()))
            .settings(settings)
            .build()
            .map_err(|error| failed(&error))?;
        let url = format!("{}{}", base.trim_end_matches('/'), request.path);
        let headers = request.headers.list.iter().map(|(name, value)| (&**name, &**value));
        let body = SignableBody::Bytes(request.body_bytes());
        let signature = SignableRequest::new(request.method.name(), url, headers, body)
            .and_then(|signable| sign(signable, &params.into()))
            .map_err(|error| failed(&error))?;
        let added = signature.output().headers();
        Ok(added.fold((*request.headers).clone(), |all, (name, value)| {
            all.with_header(name, value.into())
        }))
    }
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use fwit_plan::protocol::HttpMethod;

    use super::*;

    /// The examples of “Signature Calculations for the Authorization Header: Transferring Payload
    /// in a Single Chunk” in the Amazon S3 API Reference.
    #[test]
    fn signatures_equal_the_examples_of_aws() {
        let key = "AKIAIOSFODNN7EXAMPLE:wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
        let put_headers = [
            ("Date", "Fri, 24 May 2013 00:00:00 GMT"),
            ("x-amz-storage-class", "REDUCED_REDUNDANCY"),
        ];
        for (method, path, headers, body, signature) in [
            (
                HttpMethod::Get,
                "/test.txt",
                &[("Range", "bytes=0-9")][..],
                "",
                "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
            ),
            (
                HttpMethod::Put,
                "/test%24file.text",
                &put_headers,
                "Welcome to Amazon S3.",
                "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
            ),
            (
                HttpMethod::Get,
                "/?max-keys=2&prefix=J",
                &[],
                "",
                "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
            ),
        ] {
            let list =
                headers.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
            let headers = Cow::Owned(RequestHeaders::new(None, list));
            let request = ProtocolRequest {
                method,
                headers,
                body: body.into(),
                ..ProtocolRequest::get(path)
            };
            let signed = SigningKey::parse(key)
                .unwrap()
                .sign("https://examplebucket.s3.amazonaws.com", &request, 1_369_353_600_000)
                .unwrap();
            let (_, value) = signed.list.iter().find(|(name, _)| name == "authorization").unwrap();
            assert!(value.ends_with(&format!("Signature={signature}")), "{path}: {value}");
        }
    }

    #[test]
    fn a_key_may_have_a_region_and_a_session_token() {
        let key = SigningKey::parse("id:secret:garage:a:b").unwrap();
        assert_eq!((key.region, key.credentials.session_token()), ("garage", Some("a:b")));
        assert!(["id", "id:", ":secret"].iter().all(|key| SigningKey::parse(key).is_err()));
    }
}
