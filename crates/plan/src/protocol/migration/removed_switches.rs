//! Skips the switches of version 6 while a protocol is read. Errors keep their field and line, which
//! they would lose in an intermediate value.

use std::fmt;

use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, Visitor};

use crate::protocol::file::ProtocolFile;

const REMOVED_SWITCHES: [&str; 3] = ["cookies_per_pass", "typed_captures", "decode_html"];

/// Also returns whether one of them was on.
pub(super) fn read_without_removed_switches<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<(ProtocolFile, bool), D::Error> {
    deserializer.deserialize_map(FileVisitor)
}

struct FileVisitor;

impl<'de> Visitor<'de> for FileVisitor {
    type Value = (ProtocolFile, bool);

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Self::Value, A::Error> {
        let mut fields = CurrentFields { map, has_removed_switch: false };
        // This calls the derived function, and not the trait's.
        let file = ProtocolFile::deserialize(MapAccessDeserializer::new(&mut fields))?;
        Ok((file, fields.has_removed_switch))
    }
}

struct CurrentFields<A> {
    map: A,
    has_removed_switch: bool,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for CurrentFields<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        mut seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        loop {
            match self.map.next_key_seed(KeySeed(seed))? {
                None => return Ok(None),
                Some(Key::Current(key)) => return Ok(Some(key)),
                Some(Key::Removed(unused)) => seed = unused,
            }
            self.has_removed_switch |= self.map.next_value::<bool>()?;
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

struct KeySeed<K>(K);

enum Key<T, K> {
    Current(T),
    /// With the seed, which is still needed for the next key.
    Removed(K),
}

impl<'de, K: DeserializeSeed<'de>> DeserializeSeed<'de> for KeySeed<K> {
    type Value = Key<K::Value, K>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        let name = String::deserialize(deserializer)?;
        if REMOVED_SWITCHES.contains(&name.as_str()) {
            return Ok(Key::Removed(self.0));
        }
        self.0.deserialize(name.into_deserializer()).map(Key::Current)
    }
}
