//! The steps of `cargo xtask test`, in their order.

use crate::optional_tools;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum TestStep {
    /// Formatting.
    Fmt,
    /// Compiles all native code and its tests, with lints.
    Clippy,
    /// The page's build, lints and size.
    Page,
    /// The native tests of the whole workspace.
    Native,
    /// Page, browser and cluster together.
    E2e,
    /// The short forms of the proofs. A default step only with CI=true.
    Proofs,
}

impl TestStep {
    /// All steps in their order. What the tests need is built first.
    pub const ALL: [Self; 6] =
        [Self::Fmt, Self::Clippy, Self::Page, Self::Native, Self::E2e, Self::Proofs];

    /// The `named` steps in the order of [`Self::ALL`], or the default steps if none is named.
    pub fn select(named: &[Self]) -> Vec<Self> {
        let is_chosen =
            |step: &Self| if named.is_empty() { step.is_default() } else { named.contains(step) };
        Self::ALL.into_iter().filter(is_chosen).collect()
    }

    fn is_default(self) -> bool {
        self != Self::Proofs || optional_tools::is_ci()
    }

    /// The step's name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fmt => "fmt",
            Self::Clippy => "clippy",
            Self::Native => "native",
            Self::Page => "page",
            Self::E2e => "e2e",
            Self::Proofs => "proofs",
        }
    }

    /// Whether the step is a build, which takes only seconds when nothing has changed.
    pub(super) fn is_build(self) -> bool {
        matches!(self, Self::Clippy | Self::Page)
    }
}
