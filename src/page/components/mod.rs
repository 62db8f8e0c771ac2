//! Small components that several views share.

mod badge;
mod failures;
mod file_picker;
mod help_links;
mod icon;
mod menu;
mod radio_switch;
mod rename;

pub use self::badge::{Badge, BadgeTone, SimulatedBadge};
pub use self::failures::render_error_list;
pub use self::file_picker::FilePicker;
pub use self::help_links::{ManualLink, StatisticalMethodLink};
pub use self::icon::{Icon, IconName};
pub use self::menu::{DropdownMenu, MenuItem, Popover};
pub use self::radio_switch::RadioSwitch;
pub use self::rename::RenameForm;
