//! Parses the user's pattern for paths.

use super::{MAX_PIECES, PathPattern, Piece};

fn is_valid_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "_- ".contains(c))
}

impl PathPattern {
    pub fn parse(text: &str) -> Result<PathPattern, String> {
        let mut pattern = PathPattern { pieces: Vec::new(), names: Vec::new() };
        let mut rest = text.trim().trim_start_matches("./").trim_matches('/');
        while !rest.is_empty() {
            rest = pattern.parse_piece(rest)?;
        }
        if pattern.pieces.len() > MAX_PIECES {
            return Err(format!("The pattern has more than {MAX_PIECES} parts. Write * for some."));
        }
        Ok(pattern)
    }

    /// Adds the piece at the start of `text`, and returns what follows it.
    fn parse_piece<'a>(&mut self, text: &'a str) -> Result<&'a str, String> {
        const ADVICE: &str = "Write names in braces, as in {stack}-{users}/run-{repeat}/*.";
        if text.starts_with('*') {
            self.pieces.push(Piece::Any { crosses_folders: text.starts_with("**") });
            return Ok(text.trim_start_matches('*'));
        }
        let Some(after_brace) = text.strip_prefix('{') else {
            let (literal, rest) = text.split_at(text.find(['{', '*']).unwrap_or(text.len()));
            self.pieces.push(Piece::Text(literal.into()));
            return Ok(rest);
        };
        let Some((name, rest)) =
            after_brace.split_once('}').filter(|(name, _)| is_valid_name(name))
        else {
            return Err(format!("The pattern has no valid name at “{text}”. {ADVICE}"));
        };
        if self.names.iter().any(|known| known == name) {
            return Err(format!("The pattern has {{{name}}} twice. Write * for one of them."));
        }
        self.names.push(name.into());
        self.pieces.push(Piece::Name);
        Ok(rest)
    }
}
