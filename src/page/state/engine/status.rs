//! The phase of the engine's current or last run.

/// The state of the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EngineStatus {
    /// Nothing was started yet.
    Idle,
    Starting,
    /// A run is in progress.
    Running,
    Stopping,
    /// The last run ended normally, and has this id.
    Done(String),
    /// The last run failed to start or to continue, with these errors.
    Failed(Vec<String>),
}

impl EngineStatus {
    /// Returns whether a run is in progress.
    pub fn is_busy(&self) -> bool {
        matches!(self, EngineStatus::Starting | EngineStatus::Running | EngineStatus::Stopping)
    }

    /// Returns the value of the root element's `data-fwit`.
    pub fn data_attribute_value(&self) -> &'static str {
        match self {
            EngineStatus::Idle => "idle",
            EngineStatus::Starting | EngineStatus::Running | EngineStatus::Stopping => "running",
            EngineStatus::Done(_) => "done",
            EngineStatus::Failed(_) => "error",
        }
    }
}
