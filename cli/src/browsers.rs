//! Runs plans and experiments in browsers. Both implementations have the same interface.

#[cfg(not(feature = "webdriver"))]
mod unsupported;
#[cfg(feature = "webdriver")]
mod webdriver;

#[cfg(not(feature = "webdriver"))]
pub use unsupported::*;
#[cfg(feature = "webdriver")]
pub use webdriver::*;
