//! Encodes the messages as bytes, with postcard.

use serde::{Deserialize, Serialize};

/// A message that could not be read.
#[derive(Debug, thiserror::Error)]
#[error("A message between page and worker could not be read ({0}). Reload the page.")]
pub struct MessageCodecError(#[from] postcard::Error);

/// Encodes a message.
///
/// # Errors
/// When a type can't be encoded, which is not the case for these messages.
pub fn encode_message<T: Serialize>(message: &T) -> Result<Vec<u8>, MessageCodecError> {
    Ok(postcard::to_stdvec(message)?)
}

pub fn decode_message<T: for<'a> Deserialize<'a>>(bytes: &[u8]) -> Result<T, MessageCodecError> {
    Ok(postcard::from_bytes(bytes)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{FromWorker, OpenFile, ToWorker};

    #[test]
    fn messages_round_trip_through_encoding() {
        let message = FromWorker::Snapshot(Box::default());
        assert_eq!(
            decode_message::<FromWorker>(&encode_message(&message).unwrap()).unwrap(),
            message
        );
    }

    #[test]
    fn truncated_messages_fail_to_decode() {
        let bytes = encode_message(&ToWorker::Query {
            number: 1,
            request: OpenFile { bytes: vec![1; 50] }.into(),
        })
        .unwrap();
        for cut in 0..bytes.len() {
            assert!(decode_message::<ToWorker>(&bytes[..cut]).is_err());
        }
    }
}
