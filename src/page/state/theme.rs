//! The colour scheme that the user chose.

use leptos::prelude::*;

use crate::browser::prefs;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Theme {
    /// The system's scheme.
    System,
    Light,
    Dark,
}

impl Theme {
    /// Returns the next theme, for a button that cycles through them.
    pub fn next(self) -> Theme {
        match self {
            Theme::System => Theme::Light,
            Theme::Light => Theme::Dark,
            Theme::Dark => Theme::System,
        }
    }

    /// Returns the name that is stored and set as the root element's `data-theme`; `None` is the
    /// system's theme.
    pub fn data_theme_value(self) -> Option<&'static str> {
        match self {
            Theme::System => None,
            Theme::Light => Some("light"),
            Theme::Dark => Some("dark"),
        }
    }
}

#[derive(Clone, Copy)]
pub struct ThemeSetting(pub RwSignal<Theme>);

impl ThemeSetting {
    /// Reads the theme that was chosen on an earlier visit.
    pub fn new() -> ThemeSetting {
        ThemeSetting(RwSignal::new(match prefs::get_preference("theme").as_deref() {
            Some("light") => Theme::Light,
            Some("dark") => Theme::Dark,
            _ => Theme::System,
        }))
    }
}
