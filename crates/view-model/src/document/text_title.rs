//! The title of a document in Markdown and the terminal.

use super::Document;

/// Separates the names in the title of a comparison.
pub(super) const VERSUS: &str = " vs. ";

impl Document {
    /// The title on one line with the facts that it lacks: `before → after · 4 clients`.
    pub fn text_title(&self) -> String {
        let title = self.title_of_pair().unwrap_or_else(|| self.title.clone());
        let facts = self.facts.iter().filter(|fact| !self.title.contains(*fact));
        Vec::from_iter([&title].into_iter().chain(facts).map(String::as_str)).join(" · ")
    }

    /// `before → after`, if the title only names the two keys. Other titles may be the user's own.
    fn title_of_pair(&self) -> Option<String> {
        let [before, after] = &self.keys[..] else { return None };
        let names = [before.name.as_str(), after.name.as_str()];
        (self.title == names.join(VERSUS)).then(|| names.join(" → "))
    }
}
