//! The building blocks of traffic shaping.

mod gate;
mod queue;
mod timer;

pub use gate::TrafficGate;
pub use queue::SingleServerQueue;
pub use timer::PreciseTimer;
