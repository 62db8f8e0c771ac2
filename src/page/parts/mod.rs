//! Small components that several views share.

mod badge;
mod failures;
mod file_picker;
mod icon;
mod measure_switch;
mod menu;
mod method;
mod rename;

pub use badge::{Badge, Simulated, Tone};
pub use failures::failures;
pub use file_picker::FilePicker;
pub use icon::Icon;
pub use measure_switch::MeasureSwitch;
pub use menu::{Menu, MenuItem};
pub use method::{ManualLink, MethodLink};
pub use rename::RenameForm;
