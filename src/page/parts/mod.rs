//! Small components that several views share.

mod badge;
mod failures;
mod file_picker;
mod icon;
mod measure_switch;
mod menu;
mod method;
mod rename;

pub use badge::{Badge, BadgeTone, SimulatedBadge};
pub use failures::render_error_list;
pub use file_picker::FilePicker;
pub use icon::Icon;
pub use measure_switch::MeasureSwitch;
pub use menu::{DropdownMenu, MenuItem};
pub use method::{ManualLink, MethodLink};
pub use rename::RenameForm;
