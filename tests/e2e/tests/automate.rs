//! A script or a CI job runs a plan in browsers.

mod cli_run;
mod drive;
mod gate;
