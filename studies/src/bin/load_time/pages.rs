//! The pages to compare, and when each can be used.

use anyhow::Result;
use fwit_analysis::run::link::{LinkOptions, encode_run_link};
use fwit_e2e::PageServer;
use fwit_test_support::simulated;

use crate::host;

const HAS_CHART: &str = "document.querySelector('.chart-data-canvas[width]')";
const HAS_CONTROLS: &str = "window.fwit && document.querySelector('#main button')";

#[derive(Debug)]
pub(crate) struct BenchmarkedPage {
    pub(crate) name: &'static str,
    /// Of this build, and of the other one if there is one.
    pub(crate) urls: Vec<String>,
    /// A JavaScript expression that is true when the page can be used.
    pub(crate) ready_condition: &'static str,
}

/// The links have runs of one minute.
pub(crate) fn serve_all_pages() -> Result<Vec<BenchmarkedPage>> {
    let folders =
        [PageServer::dist_folder()?].into_iter().chain(PageServer::baseline_dist_folder());
    let hosts: Vec<String> =
        folders.map(|folder| host::serve_gzipped(&folder)).collect::<Result<_>>()?;
    let file = simulated::sample_run_file(60.0);
    let run = encode_run_link(&file, &LinkOptions::default())?;
    let compared =
        encode_run_link(&file, &LinkOptions { is_for_comparison: true, ..LinkOptions::default() })?;
    let page = |name, route: &str, ready_condition| BenchmarkedPage {
        name,
        urls: hosts.iter().map(|host| format!("{host}{route}")).collect(),
        ready_condition,
    };
    let link = format!("#/link?run={run}");
    let comparison = format!("#/compare/a,b?names=before,after&from={compared},{compared}");
    Ok(vec![
        page("the form", "", HAS_CONTROLS),
        page("a link's first chart", &link, HAS_CHART),
        page("a link's controls", &link, HAS_CONTROLS),
        page("a comparison link's first chart", &comparison, HAS_CHART),
    ])
}
