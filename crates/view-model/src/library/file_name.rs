//! Names the file of a run.

/// File systems allow 255 bytes, which includes the ID and the suffix of a temporary file.
const MAX_NAME_BYTES: usize = 140;
const MAX_NAME_CHARS: usize = 80;

/// The name of a run's file: letters, digits and dashes from its name, followed by its ID.
pub fn run_file_name(name: &str, id: &str) -> String {
    let mut slug = String::new();

    for c in name[..name.floor_char_boundary(MAX_NAME_BYTES)].chars().take(MAX_NAME_CHARS) {
        if c.is_alphanumeric() {
            slug.push(c.to_ascii_lowercase());
        } else if !slug.ends_with('-') && !slug.is_empty() {
            slug.push('-');
        }
    }
    let slug = slug.trim_end_matches('-');
    if slug.is_empty() { format!("{id}.fwit.json") } else { format!("{slug}-{id}.fwit.json") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_names_fit_in_any_script() {
        assert!(run_file_name(&"負".repeat(100), &"x".repeat(64)).len() < 220);
    }

    #[test]
    fn file_names_contain_no_special_characters() {
        assert_eq!(run_file_name("50 clients, sticky!", "r-1"), "50-clients-sticky-r-1.fwit.json");
        assert_eq!(run_file_name("../..", "r"), "r.fwit.json");
    }
}
