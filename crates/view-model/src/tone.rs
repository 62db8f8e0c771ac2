//! The semantic colours of tiles, cells and notes.

/// The meaning of a colour. The adjacent text always conveys the same meaning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ColorTone {
    #[default]
    Plain,
    Faint,
    Good,
    Warn,
    Bad,
}

impl ColorTone {
    pub fn css_name(self) -> &'static str {
        match self {
            ColorTone::Plain => "plain",
            ColorTone::Faint => "faint",
            ColorTone::Good => "good",
            ColorTone::Warn => "warn",
            ColorTone::Bad => "bad",
        }
    }
}
