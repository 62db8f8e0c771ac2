//! The tabs of a result.

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ResultTab {
    #[default]
    Summary,
    Requests,
    Nodes,
    /// The single operations of a sweep.
    Operations,
    /// The further curves of a sweep.
    Curves,
    /// The runs of a ranking over time.
    OverTime,
    /// The tests of an experiment.
    Statistics,
    Details,
}

impl ResultTab {
    pub fn label(self) -> &'static str {
        match self {
            ResultTab::Summary => "Summary",
            ResultTab::Requests => "Requests",
            ResultTab::Nodes => "Nodes and clients",
            ResultTab::Operations => "Operations",
            ResultTab::Curves => "More curves",
            ResultTab::OverTime => "Over time",
            ResultTab::Statistics => "Statistics",
            ResultTab::Details => "Details",
        }
    }

    /// The tab that opens in its place in a view with these tabs.
    #[must_use]
    pub fn nearest_of(self, tabs: &[ResultTab]) -> ResultTab {
        let substitute = match self {
            ResultTab::Statistics | ResultTab::Nodes => ResultTab::Details,
            _ => ResultTab::Summary,
        };
        [self, substitute].into_iter().find(|tab| tabs.contains(tab)).unwrap_or_default()
    }
}
