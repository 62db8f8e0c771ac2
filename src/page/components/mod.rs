//! Small components that several views share.

mod badge;
mod failures;
mod file_picker;
mod help_links;
mod icon;
mod menu;
mod radio_switch;
mod rename;

pub use badge::{Badge, BadgeTone, SimulatedBadge};
pub use failures::render_error_list;
pub use file_picker::FilePicker;
pub use help_links::{ManualLink, StatisticalMethodLink};
pub use icon::Icon;
pub use menu::{DropdownMenu, MenuItem, Popover};
pub use radio_switch::RadioSwitch;
pub use rename::RenameForm;
