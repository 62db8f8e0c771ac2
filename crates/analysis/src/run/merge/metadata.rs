//! Describes a merged run by what its browsers have reported of themselves.

use std::collections::BTreeMap;

use fwit_plan::plan::split::PartKind;
use fwit_quantities::units::capitalize;
use fwit_run_file::browsers::BrowserResult;

use crate::run::view::RunEndReason;

/// How the merged run ended: like the browser that got furthest.
pub(super) fn merged_end_reason(browsers: &[BrowserResult]) -> RunEndReason {
    let any = |ended| browsers.iter().any(|b| b.ended == Some(ended));
    [RunEndReason::Completed, RunEndReason::Stopped]
        .into_iter()
        .find(|ended| any(*ended))
        .unwrap_or(RunEndReason::Recovered)
}

/// The environment that all browsers have in common. Each browser's own is saved with that browser.
pub(super) fn common_environment(
    browsers: &[BrowserResult],
    kind: PartKind,
) -> BTreeMap<String, String> {
    let mut environments = browsers.iter().filter(|b| b.ended.is_some()).map(|b| &b.environment);
    let mut common = environments.next().cloned().unwrap_or_default();
    environments.for_each(|other| common.retain(|label, text| other.get(label) == Some(text)));
    common.insert(format!("{}s", capitalize(kind.noun())), browsers.len().to_string());
    common
}
