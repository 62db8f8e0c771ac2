//! The dimensions that run files state, with one submodule for each source.

mod imports;
mod load;
mod plan;
mod tags;

pub(super) use self::imports::import_dimensions;
pub(in crate::grouping) use self::load::describe_load;
pub(super) use self::load::load_dimensions;
pub(super) use self::plan::plan_dimensions;
pub(super) use self::tags::tag_dimensions;
use super::{Dimension, DimensionKind};
use crate::run::view::RunView;

/// A dimension with the `value` of each run.
fn stated_by(
    runs: &[&RunView],
    kind: DimensionKind,
    name: &str,
    value: &dyn Fn(&RunView) -> Option<String>,
) -> Dimension {
    Dimension::new(kind, name, runs.iter().map(|run| value(run).unwrap_or_default()).collect())
}
