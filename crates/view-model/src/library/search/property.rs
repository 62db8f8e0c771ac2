//! The properties that the filter `is:` selects by.

use fwit_analysis::run::view::RunEndReason;

use crate::library::card::{LibraryCard, LibraryCardKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CardProperty {
    Experiment,
    Run,
    Simulated,
    Imported,
    Doubtful,
    Stopped,
    Recovered,
}

impl CardProperty {
    pub const ALL: [Self; 7] = [
        Self::Experiment,
        Self::Run,
        Self::Simulated,
        Self::Imported,
        Self::Doubtful,
        Self::Stopped,
        Self::Recovered,
    ];

    pub fn from_keyword(keyword: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|property| property.keyword() == keyword)
    }

    /// What follows `is:`.
    pub fn keyword(self) -> &'static str {
        match self {
            Self::Experiment => "experiment",
            Self::Run => "run",
            Self::Simulated => "simulated",
            Self::Imported => "imported",
            Self::Doubtful => "doubtful",
            Self::Stopped => "stopped",
            Self::Recovered => "recovered",
        }
    }

    pub fn applies_to(self, card: &LibraryCard) -> bool {
        match self {
            Self::Experiment => card.kind == LibraryCardKind::Experiment,
            Self::Run => card.kind == LibraryCardKind::Run,
            Self::Simulated => card.simulated,
            Self::Imported => card.imported_from().is_some(),
            Self::Doubtful => card.warning_count > 0,
            Self::Stopped => card.ended == RunEndReason::Stopped,
            Self::Recovered => card.ended == RunEndReason::Recovered,
        }
    }
}
