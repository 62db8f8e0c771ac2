//! Serves the built page on a free port.

use std::path::{Path, PathBuf};

use anyhow::Result;
use xtask::page_server::PageServerProcess;

use crate::test_env;

/// A served page. The server stops when dropped.
#[derive(Debug)]
pub struct PageServer {
    served: PageServerProcess,
}

impl PageServer {
    /// Serves the page in `FWIT_DIST`.
    ///
    /// # Errors
    /// When `FWIT_DIST` or `FWIT_CLUSTER_BIN` is not set, or the page cannot be served.
    pub fn serve() -> Result<Self> {
        Self::serve_folder(&Self::dist_folder()?)
    }

    /// The folder of the built page.
    pub fn dist_folder() -> Result<PathBuf> {
        test_env::path_from_env("FWIT_DIST")
    }

    /// The folder of another build in `FWIT_BEFORE`. Measurements then compare the two builds.
    pub fn baseline_dist_folder() -> Option<PathBuf> {
        std::env::var_os("FWIT_BEFORE").map(PathBuf::from)
    }

    /// Serves the page in another folder.
    ///
    /// # Errors
    /// When `FWIT_CLUSTER_BIN` is not set, or the folder has no page.
    pub fn serve_folder(folder: &Path) -> Result<Self> {
        Ok(Self {
            served: PageServerProcess::serve(
                &test_env::path_from_env("FWIT_CLUSTER_BIN")?,
                folder,
                0,
            )?,
        })
    }

    /// The page's origin, `http://127.0.0.1:PORT`, as needed for a cluster's `--page-origin`.
    pub fn origin(&self) -> String {
        self.served.origin().to_owned()
    }

    /// The page's URL with a hash route such as `#/library`, or with none if `route` is empty.
    pub fn url(&self, route: &str) -> String {
        format!("{}/{route}", self.served.origin())
    }
}
