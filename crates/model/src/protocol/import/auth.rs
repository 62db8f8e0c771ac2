//! Chooses the header that carries the API key. Values of secrets are never kept.

use crate::protocol::file::AuthFile;

/// Kinds of credentials that stand before the key, in other headers than `Authorization` too.
const KINDS: [&str; 6] = ["basic", "bearer", "token", "apikey", "jwt", "key"];

/// The headers with secrets, and the number of requests that send each.
#[derive(Debug, Default)]
pub(super) struct Keys(Vec<(AuthFile, usize)>);

impl Keys {
    /// Adds the secrets of one request. A request has one API key: `Authorization`, if there is
    /// one.
    pub(super) fn add(&mut self, found: &[AuthFile], notes: &mut Vec<String>) {
        let is_first = |auth: &&AuthFile| auth.header.eq_ignore_ascii_case("authorization");
        let Some(key) = found.iter().find(is_first).or(found.first()).cloned() else { return };
        for other in found.iter().filter(|other| other.header != key.header) {
            notes.push(left_out(other, &key));
        }
        match self.0.iter_mut().find(|(known, _)| *known == key) {
            Some((_, count)) => *count += 1,
            None => self.0.push((key, 1)),
        }
    }

    /// The header that most requests send.
    pub(super) fn chosen(self, notes: &mut Vec<String>) -> Option<AuthFile> {
        let rank = |(auth, count): &(AuthFile, usize)| {
            (*count, auth.header.eq_ignore_ascii_case("authorization"))
        };
        let most = self.0.iter().map(rank).max()?;
        let key = self.0.iter().find(|entry| rank(entry) == most)?.0.clone();
        let what = if key.basic { " (user:password)" } else { "" };
        let note = format!("Type the API key{what}: it is sent in {}.", key.header);
        notes.insert(0, note);
        for (other, _) in self.0.iter().filter(|(other, _)| other.header != key.header) {
            notes.push(left_out(other, &key));
        }
        Some(key)
    }
}

fn left_out(other: &AuthFile, key: &AuthFile) -> String {
    format!("{} was left out: fwit sends one API key, in {}.", other.header, key.header)
}

/// How a header sends its secret.
pub(super) fn of_header(name: &str, value: &str) -> AuthFile {
    let name = name.trim();
    // A variable after the kind is left out already. The first word of a key must not be kept.
    let is_kind = |kind: &str| kind.len() < 20 && kind.bytes().all(|b| b.is_ascii_alphabetic());
    let kind = value.split_whitespace().next().filter(|kind| {
        KINDS.contains(&kind.to_ascii_lowercase().as_str())
            || name.eq_ignore_ascii_case("authorization")
                && value.trim().contains(' ')
                && is_kind(kind)
    });
    let basic = kind.is_some_and(|kind| kind.eq_ignore_ascii_case("basic"));
    let prefix = kind.filter(|_| !basic).map(|kind| format!("{kind} ")).unwrap_or_default();
    AuthFile { header: name.into(), prefix, basic }
}
