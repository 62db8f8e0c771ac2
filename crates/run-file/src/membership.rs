//! The test and the sweep that a result belongs to. Neither is a setting of its plan.
//!
//! Both are sent between worker and page, so each field is always serialized.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestMembership {
    pub id: String,
    /// The run's number in the test, from 1. It is 0 until a library has given it one.
    #[serde(default)]
    pub number: u32,
}

impl TestMembership {
    pub fn new(id: String) -> TestMembership {
        TestMembership { id, number: 0 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SweepMembership {
    pub id: String,
    /// The index of the run's settings, in the order in which their values were typed.
    pub combination: usize,
    /// How many different settings the sweep has planned.
    #[serde(default)]
    pub combinations: usize,
    /// How many runs the sweep has planned.
    pub runs: usize,
}
