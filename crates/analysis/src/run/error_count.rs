//! A number of failed requests, which the files of other tools may not have.

use fwit_run_file::import_source::MissingFailures;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorCount {
    Exact(u64),
    /// The file has these, and omits others. Never 0.
    AtLeast(u64),
    Unknown,
}

impl ErrorCount {
    pub fn new(counted: u64, missing: Option<MissingFailures>) -> ErrorCount {
        match (counted, missing) {
            (_, None) => ErrorCount::Exact(counted),
            (0, Some(_)) => ErrorCount::Unknown,
            (_, Some(_)) => ErrorCount::AtLeast(counted),
        }
    }

    pub fn is_exact(self) -> bool {
        matches!(self, ErrorCount::Exact(_))
    }

    /// Whether it is known that nothing failed.
    pub fn is_zero(self) -> bool {
        self == ErrorCount::Exact(0)
    }

    /// `figure` follows from the counted failures, as their share does.
    pub fn unless_unknown<T>(self, figure: T) -> Option<T> {
        (self != ErrorCount::Unknown).then_some(figure)
    }

    /// `counted` is the text of the counted failures, or of their share.
    pub fn qualify(self, counted: String) -> String {
        match self {
            ErrorCount::Exact(_) => counted,
            ErrorCount::AtLeast(_) => format!("≥{counted}"),
            ErrorCount::Unknown => "unknown".into(),
        }
    }
}
