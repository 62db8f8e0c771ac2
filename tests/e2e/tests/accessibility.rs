//! A user works with a screen reader, or without a mouse.

pub mod axe;
mod keyboard;
