//! Finds nodes that all report that they lead.

use fwit_run_file::format::RunFile;

pub(super) struct SeveralLeaders<'a>(Vec<&'a str>);

impl<'a> SeveralLeaders<'a> {
    /// `None` after a fault or an election, because a node's last report may then be outdated.
    pub(super) fn find(file: &'a RunFile) -> Option<SeveralLeaders<'a>> {
        let leaders = file.nodes.iter().filter(|node| node.leads == Some(true));
        let names = Vec::from_iter(leaders.map(|node| node.name.as_str()));
        let is_steady = file.faults.is_empty()
            && file.leadership.iter().all(|history| history.elections().is_empty());
        (names.len() > 1 && is_steady).then_some(SeveralLeaders(names))
    }

    pub(super) fn to_warning(&self) -> String {
        let names = self.0.join(" and ");
        format!("{names} each report that they lead. Check that they belong to one cluster.")
    }
}
