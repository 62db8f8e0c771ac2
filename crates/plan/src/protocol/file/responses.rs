//! The parts of a protocol file that classify responses and find values in them.

use std::fmt;

use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::CapturePattern;

/// Where a response has a value to capture.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum CaptureSpec {
    /// A JSON pointer; empty for the body's whole text.
    Pointer(String),
    Header(String),
    /// The first group of a regular expression's first match in the body.
    Regex(#[cfg_attr(test, schemars(with = "String"))] CapturePattern),
    /// The value of the cookie with this name.
    Cookie(String),
    /// The first group of a regular expression's first match in the header `Location`.
    Location(#[cfg_attr(test, schemars(with = "String"))] CapturePattern),
}

impl CaptureSpec {
    /// What the server calls the value. A pattern usually contains that name.
    pub fn server_name(&self) -> &str {
        match self {
            CaptureSpec::Pointer(pointer) => pointer.rsplit('/').next().unwrap_or_default(),
            CaptureSpec::Header(name) | CaptureSpec::Cookie(name) => name,
            CaptureSpec::Regex(pattern) | CaptureSpec::Location(pattern) => pattern.as_str(),
        }
    }
}

impl fmt::Display for CaptureSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CaptureSpec::Pointer(pointer) if pointer.is_empty() => f.write_str("the whole body"),
            CaptureSpec::Pointer(pointer) => f.write_str(pointer),
            CaptureSpec::Header(name) => write!(f, "the header {name}"),
            CaptureSpec::Regex(pattern) => write!(f, "the pattern {}", pattern.as_str()),
            CaptureSpec::Location(pattern) => {
                write!(f, "the pattern {} of the header Location", pattern.as_str())
            }
            CaptureSpec::Cookie(name) => write!(f, "the cookie {name}"),
        }
    }
}

/// Assigns its class to the responses that match it. The first matching rule is used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ResponseRuleSpec {
    /// `200`, `2xx`, `500-503`, several with commas; left out for all statuses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
    /// A condition that the body must meet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub when: Option<BodyConditionSpec>,
    /// The class: `ok`, `not_found`, `conflict`, …
    pub class: String,
}

/// One expectation, or a list. A response must meet all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ExpectationList(pub Vec<ExpectationSpec>);

impl ExpectationList {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<ExpectationSpec> for ExpectationList {
    fn from_iter<I: IntoIterator<Item = ExpectationSpec>>(items: I) -> ExpectationList {
        ExpectationList(items.into_iter().collect())
    }
}

impl Serialize for ExpectationList {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0[..] {
            [only] => only.serialize(serializer),
            list => list.serialize(serializer),
        }
    }
}

// A derived untagged enum would hide which field of an object is wrong.
impl<'de> Deserialize<'de> for ExpectationList {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ExpectationList, D::Error> {
        deserializer.deserialize_any(ExpectationVisitor)
    }
}

struct ExpectationVisitor;

impl<'de> Visitor<'de> for ExpectationVisitor {
    type Value = ExpectationList;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a condition such as {status: 201}, or a list of conditions")
    }

    fn visit_unit<E>(self) -> Result<ExpectationList, E> {
        Ok(ExpectationList::default())
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<ExpectationList, A::Error> {
        let only = ExpectationSpec::deserialize(MapAccessDeserializer::new(map))?;
        Ok(ExpectationList(vec![only]))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<ExpectationList, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(list)).map(ExpectationList)
    }
}

/// The response that a request must get: a status, a condition, or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ExpectationSpec {
    /// `201`, `2xx`, `301-303`, or a list. An expected redirect is still followed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<Value>,
    /// The body must be a JSON object with these keys at its top level.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<String>,
    #[serde(flatten)]
    pub condition: BodyConditionSpec,
}

impl ExpectationSpec {
    pub fn status_text(&self) -> Option<String> {
        let status = self.status.as_ref()?;
        let list = status.as_array().map_or(std::slice::from_ref(status), Vec::as_slice);
        Some(
            Vec::from_iter(list.iter().map(|status| crate::json::text_of_value(status).0))
                .join(", "),
        )
    }

    /// Whether it tests the body or a header.
    pub fn tests_content(&self) -> bool {
        !self.keys.is_empty() || self.condition != BodyConditionSpec::default()
    }

    pub fn is_redirect(&self) -> bool {
        self.status_text().is_some_and(|text| {
            text.split(',').map(str::trim).all(|status| status.starts_with('3') && status != "304")
        })
    }
}

/// A condition on a body's whole text, on the value at a pointer in its JSON, or on a header.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct BodyConditionSpec {
    /// A JSON pointer (RFC 6901).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pointer: Option<String>,
    /// Whether there must be a value, which is not null.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub present: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is: Option<Value>,
    /// A pointer to a value that must be the same.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub same_as: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub starts_with: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub contains: Option<String>,
    /// Whether the body must be empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub empty: Option<bool>,
    /// The name of a header, which is tested instead of the body.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub header: Option<String>,
    /// The uncompressed body must have more bytes than this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub larger_than: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub smaller_than: Option<u64>,
}

/// Where a value is in a response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct ValueExtractorSpec {
    /// A JSON pointer; empty for the body's whole text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub pointer: String,
    /// How the value is encoded.
    #[serde(default, skip_serializing_if = "is_plain_encoding")]
    pub decode: ValueEncoding,
}

/// How a text is encoded in a response.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ValueEncoding {
    /// Not encoded. JSON that is not a string is returned as JSON text.
    #[default]
    Plain,
    Base64,
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "as serde calls it")]
fn is_plain_encoding(decode: &ValueEncoding) -> bool {
    *decode == ValueEncoding::Plain
}
