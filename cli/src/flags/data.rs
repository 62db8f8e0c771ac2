//! The flags that supply data to a plan.

use clap::Args;
use fwit_plan::data::SuppliedInputs;

#[derive(Clone, Debug, Default, Args)]
pub struct DataFlags {
    /// What `--body` and `--header` supply.
    #[arg(skip)]
    pub from_target: SuppliedInputs,
    /// Supply a data file that the protocol uses: users=users.csv for ${users.email}. May be
    /// repeated
    #[arg(long, value_name = "NAME=FILE", help_heading = None)]
    pub data: Vec<String>,
}
